/* The host's services: log, clock, metrics, options, role and JSON-RPC. conductor_host.service() returns each
 * table by id, or NULL if the host does not offer it to this kind of plugin. Any thread may call the functions
 * from create() until destroy() has returned. */
#ifndef CONDUCTOR_SERVICES_H
#define CONDUCTOR_SERVICES_H
#include "plugin.h"
#ifdef __cplusplus
extern "C" {
#endif

#define CONDUCTOR_LOG "conductor.host.log/1"
enum { CONDUCTOR_LOG_DEBUG = 1, CONDUCTOR_LOG_INFO = 2, CONDUCTOR_LOG_WARN = 3, CONDUCTOR_LOG_ERROR = 4 };
typedef struct conductor_pair {
    conductor_text key, value;
} conductor_pair; /* frozen */

typedef struct conductor_log {
    uint32_t size, reserved;
    void (*write)(const conductor_host*, int32_t level, conductor_text message, const conductor_pair*,
                  uint32_t count);
} conductor_log;

#define CONDUCTOR_CLOCK "conductor.host.clock/1"
typedef struct conductor_clock {
    uint32_t size, reserved;
    uint64_t (*monotonic_ns)(const conductor_host*);
    int64_t (*unix_ns)(const conductor_host*);
} conductor_clock;

#define CONDUCTOR_METRICS "conductor.host.metrics/1"
typedef struct conductor_metrics {
    uint32_t size, reserved;
    void (*gauge)(const conductor_host*, const char* name, conductor_text label_value, double value);
    void (*count)(const conductor_host*, const char* name, conductor_text label_value, uint64_t delta);
} conductor_metrics;

#define CONDUCTOR_CONFIG "conductor.host.config/1"
typedef struct conductor_config { /* fixed at create; OK, NOT_FOUND (no value), BAD_CONFIG (another type) */
    uint32_t size, reserved;
    uint32_t (*count)(const conductor_host*, const char* key); /* values: 0, 1, or the length of a LIST */
    conductor_status (*integer)(const conductor_host*, const char* key, uint32_t index,
                                int64_t* out); /* BOOL too */
    conductor_status (*real)(const conductor_host*, const char* key, uint32_t index, double* out);
    conductor_status (*string)(const conductor_host*, const char* key, uint32_t index, conductor_sink);
} conductor_config;

#define CONDUCTOR_ROLE "conductor.host.role/1"         /* since 0.3 */
enum { CONDUCTOR_FOLLOWER = 1, CONDUCTOR_LEADER = 2 }; /* CONDUCTOR_UNKNOWN until Raft runs */
typedef struct conductor_role {
    uint32_t size, reserved;
    /* This member's role in Raft. It may have changed when the call returns, so it cannot serve as a lock. */
    uint32_t (*current)(const conductor_host*);
} conductor_role;

#define CONDUCTOR_RPC "conductor.host.rpc/1"
enum {
    CONDUCTOR_JSON_MISSING = 0,
    CONDUCTOR_JSON_NULL = 1,
    CONDUCTOR_JSON_BOOL = 2,
    CONDUCTOR_JSON_NUMBER = 3,
    CONDUCTOR_JSON_STRING = 4,
    CONDUCTOR_JSON_ARRAY = 5,
    CONDUCTOR_JSON_OBJECT = 6
};
enum { CONDUCTOR_FITS_INT64 = 1, CONDUCTOR_FITS_UINT64 = 2, CONDUCTOR_FITS_REAL = 4 };
typedef struct conductor_json {         /* the caller sets size and text, select() the rest */
    uint32_t size, kind, fits, boolean; /* fits: which of the numbers hold the value; real is the nearest */
    int64_t as_int64;                   /* numbers, and strings "0x" + 1-16 hex digits; as_real takes 1-64 */
    uint64_t as_uint64;
    double as_real;
    uint64_t length;     /* elements, members, or bytes of the string */
    conductor_text raw;  /* the value as it stands in `json`, a slice of it: select() again to descend */
    conductor_sink text; /* takes a string, unescaped; append NULL: not wanted */
} conductor_json;

typedef struct conductor_rpc {
    uint32_t size, reserved;
    /* On OK, `result` gets the text of "result". Otherwise it gets the node's error object, or one from the
     * host: {"code":…,"message":…,"http":…}. */
    conductor_status (*json)(const conductor_host*, const conductor_call*, conductor_text endpoint,
                             conductor_text method, conductor_text params, conductor_sink result);
    conductor_status (*get)(const conductor_host*, const conductor_call*, conductor_text endpoint,
                            conductor_text path, int32_t* http_status,
                            conductor_sink body); /* OK: any HTTP status */
    /* Looks up an RFC 6901 pointer; "" is the whole text. A missing value gives OK with the kind MISSING,
     * invalid JSON gives REMOTE_ERROR, and an invalid pointer BAD_CONFIG. */
    conductor_status (*select)(const conductor_host*, conductor_text json, conductor_text pointer,
                               conductor_json* out);
    /* Since 0.3. As get(), but sends `json` in a POST. */
    conductor_status (*post)(const conductor_host*, const conductor_call*, conductor_text endpoint,
                             conductor_text path, conductor_text json, int32_t* http_status,
                             conductor_sink body);
} conductor_rpc;
#ifdef __cplusplus
}
#endif
#endif
