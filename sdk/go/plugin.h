/* The C interface between conductord and a plugin: the exported symbol, the lifecycle of an instance, and one
 * function table per plugin kind. Self-contained; for C11, C++17 and later.
 *
 * - No exception or C++ type crosses the interface, and no memory changes its owner.
 * - Each table begins with the size for which it was compiled. Check with CONDUCTOR_HAS that a member lies
 *   within that size before accessing it. New members are only appended.
 * - Padding is explicit and never read. Zero is always the safe default.
 *
 * docs/design/plugin-contract.md describes threads and time limits. */
#ifndef CONDUCTOR_PLUGIN_H
#define CONDUCTOR_PLUGIN_H
#include <stddef.h>
#include <stdint.h>
#if UINTPTR_MAX != UINT64_MAX
#error "conductor plugins are for 64-bit platforms: the sizes list of the ABI holds one layout"
#endif
#ifdef __cplusplus
extern "C" {
#endif

#define CONDUCTOR_ABI_MAGIC 0x314e4443u /* "CDN1" */
#define CONDUCTOR_ABI_MAJOR 0
#define CONDUCTOR_ABI_MINOR 3 /* a host loads every minor from 1 to its own */
#define CONDUCTOR_HAS(type, table, member) ((table)->size >= offsetof(type, member) + sizeof((table)->member))

/* Frozen value types: they never grow. */

/* UTF-8, no NUL at the end; borrowed for the time of the call. */
typedef struct conductor_text {
    const char* data;
    size_t size;
} conductor_text;

/* The caller's buffer: the only way to return text. */
typedef struct conductor_sink {
    void* self;
    /* Copies the text. Returns 1, or 0 if this or an earlier call was truncated. */
    int32_t (*append)(void* self, conductor_text);
} conductor_sink;

typedef struct conductor_block {  /* as the node states it */
    uint8_t hash[32], parent[32]; /* its own and its parent's hash, bytes in printed order */
    uint64_t number, timestamp_s; /* height; time of the header in unix seconds, the chain's unit */
} conductor_block;

typedef int32_t conductor_status; /* negative: failed, and call->error says why */
enum {
    CONDUCTOR_OK = 0,
    CONDUCTOR_ALREADY = 1,      /* success: it was already in that state */
    CONDUCTOR_BAD_CONFIG = -1,  /* an operator must change something */
    CONDUCTOR_UNSUPPORTED = -2, /* this plugin, host or node cannot do it */
    CONDUCTOR_TIMED_OUT = -3,
    CONDUCTOR_CANCELLED = -4,
    CONDUCTOR_UNREACHABLE = -5,  /* no response */
    CONDUCTOR_REMOTE_ERROR = -6, /* error or invalid response; may be retried */
    CONDUCTOR_INTERNAL = -7,
    CONDUCTOR_TRUNCATED = -8, /* the sink has only a prefix of the text */
    CONDUCTOR_REFUSED = -9,   /* rejected; a retry would fail too */
    CONDUCTOR_NOT_FOUND = -10
};

/* One call into a plugin. Valid until that call returns, even when it returns after its deadline. */
typedef struct conductor_call {
    uint32_t size;
    int32_t cancel_fd;    /* poll() only: readable once cancelled or late, and stays so; -1: none */
    uint64_t deadline_ns; /* on the host's monotonic clock (CLOCK_MONOTONIC) */
    int32_t (*cancelled)(const struct conductor_call*); /* 1 once cancelled or late; from any thread */
    conductor_sink error;                               /* the called thread only, like every sink */
} conductor_call;

/* The host of one instance. Valid from create() until destroy() has returned. */
typedef struct conductor_host {
    uint32_t size;
    uint16_t abi_major, abi_minor;
    conductor_text instance; /* its name in the configuration, [a-z0-9-]{1,63}, unique */
    /* One of the tables in services.h, or NULL: not offered. */
    const void* (*service)(const struct conductor_host*, const char* id);
} conductor_host;

enum {
    CONDUCTOR_BOOL = 1,
    CONDUCTOR_INT = 2,
    CONDUCTOR_REAL = 3,
    CONDUCTOR_STRING = 4,
    CONDUCTOR_DURATION = 5,
    CONDUCTOR_BYTES = 6,
    CONDUCTOR_CHOICE = 7,
    CONDUCTOR_ENDPOINT = 8
};
enum { CONDUCTOR_REQUIRED = 1, CONDUCTOR_SECRET = 2, CONDUCTOR_LIVE = 4, CONDUCTOR_LIST = 8 };
typedef struct conductor_option {                   /* walked with option_stride: may grow at its end */
    const char *key, *summary, *fallback, *choices; /* fallback as in the file, NULL: none; choices "a|b|c" */
    int64_t min, max;     /* of each value, inclusive (STRING: bytes); min > max: unchecked */
    uint32_t type, flags; /* unknown type or flag bit 0-15: refused; bits 16-31: ignored */
} conductor_option;

enum { CONDUCTOR_GAUGE = 1, CONDUCTOR_COUNTER = 2 };
typedef struct conductor_metric {       /* walked with metric_stride */
    const char *name, *summary, *label; /* label NULL: none; else at most 32 values, the rest is "other" */
    uint32_t type, flags;
} conductor_metric;

enum { CONDUCTOR_SINGLE = 1 }; /* never two instances at once: reload stops the old one first */
typedef struct conductor_descriptor {
    uint32_t size, flags, option_count, option_stride, metric_count, metric_stride;
    const char *id, *kind, *name, *version, *summary;
    const conductor_option* options;
    const conductor_metric* metrics;
    const char* const* reasons;       /* NULL-terminated slugs [a-z0-9._-]: the closed set of label values */
    uint64_t interval_ns, timeout_ns; /* requested schedule; 0: the host's default */
} conductor_descriptor;

typedef struct conductor_plugin { /* one instance */
    uint32_t size, reserved;
    void* self;
    conductor_status (*start)(void* self, const conductor_call*);
    void (*stop)(void* self, const conductor_call*); /* joins every thread the plugin made */
    void (*destroy)(void* self);
    /* The table of its kind, constant until destroy, or NULL. */
    const void* (*extension)(void* self, const char* id);
} conductor_plugin;

typedef struct conductor_entry { /* exported as: const conductor_entry conductor_plugin_v1 */
    uint32_t size, magic;
    uint16_t abi_major, abi_minor, min_host_minor, reserved;
    const conductor_descriptor* (*describe)(uint32_t index); /* NULL past the end; no side effects */
    conductor_status (*create)(const char* id, const conductor_host*, const conductor_call*,
                               const conductor_plugin** out);
} conductor_entry;

#define CONDUCTOR_HEALTH_CHECK "conductor.health-check/1"
enum {
    CONDUCTOR_UNKNOWN = 0,
    CONDUCTOR_HEALTHY = 1,
    CONDUCTOR_UNHEALTHY = 2,
    CONDUCTOR_DEGRADED = 3,
    CONDUCTOR_STALLED = 4
}; /* STALLED is only for members: fit, but the head is old because the chain has stopped */
enum {
    CONDUCTOR_HARD = 0,
    CONDUCTOR_STALE = 1,
    CONDUCTOR_NODE_DOWN = 2,
    CONDUCTOR_SUPERVISOR_DOWN = 3,
    CONDUCTOR_BUILDER_UNREACHABLE = 4,
    CONDUCTOR_BUILDER_PARTIAL = 5,
    CONDUCTOR_BUILDER_DOWN = 6
};
typedef struct conductor_finding { /* the host initialises it to UNKNOWN and HARD */
    uint32_t size, verdict, fault_class, reserved;
    int64_t since_unix_ns;         /* start of this state, for display only; 0: the host tracks it */
    conductor_sink reason, detail; /* a declared slug; free text for the log */
} conductor_finding;

typedef struct conductor_health_check {
    uint32_t size, reserved;
    /* Checks the sequencer once. May block until the deadline. If the check itself fails, the verdict is
     * UNKNOWN, so that a broken check does not stop a good sequencer. [worker; one call at a time per
     * `self`] */
    conductor_status (*judge)(void* self, const conductor_call*, conductor_finding*);
} conductor_health_check;

#define CONDUCTOR_SEQUENCER_DRIVER "conductor.sequencer-driver/1"
enum {
    CONDUCTOR_NEEDS_NO_HEAD = 1,
    /* Since 0.2. The host may call `active`, `unsafe_head`, `block_at`, `chain_facts`, `node_status` and
     * `reorganisation` on further threads while any other call runs. Without this flag it cancels such a query
     * when it needs the driver for a start or a stop. */
    CONDUCTOR_CONCURRENT_QUERIES = 2
};
/* Since 0.3. The host sets `size` and zeroes the rest. A block with a zero hash counts as not set. */
typedef struct conductor_reorganisation {
    uint32_t size, reserved;
    /* Set only if the chain's protocol has made the node drop its newest block: the ancestor of that block on
     * which the node would build. It is the newest block itself if the node has already forgotten the dropped
     * ones. A node that has lost blocks, or has not reached them, sets nothing. */
    conductor_block head;
    /* The newest block that the protocol itself has derived, if it is known and not above the newest block. Set
     * it also if the execution layer shows another branch. */
    conductor_block settled;
} conductor_reorganisation;

/* All functions run on the worker, one at a time. A call may block until its deadline (10 s by default) and
 * must then return TIMED_OUT or CANCELLED within 50 ms. UNREACHABLE means no response, and REMOTE_ERROR may be
 * retried. BAD_CONFIG means a disabled admin API or sequencer, or bad credentials. `out` and `head` are written
 * only on success. The driver must not cache the node's state. */
typedef struct conductor_sequencer_driver {
    uint32_t size, flags;
    /* Starts building on `head` (32 bytes). If the sequencer is running, on any head, returns ALREADY and
     * changes nothing. If the node has another head, returns REMOTE_ERROR; the driver must compare the heads if
     * the node does not. A NULL `head` is an operator's request to use the node's own head, and gives
     * BAD_CONFIG unless `flags` has NEEDS_NO_HEAD. After an error or cancellation the host queries `active`. */
    conductor_status (*start_sequencer)(void* self, const conductor_call*, const uint8_t* head);
    /* Returns ALREADY if the sequencer is not running. Sets `head` to the latest block hash, or to zeros if the
     * node does not report it. The driver must detect a stop that succeeded despite an error. After an error or
     * cancellation the host queries `active`. */
    conductor_status (*stop_sequencer)(void* self, const conductor_call*, uint8_t* head);
    conductor_status (*active)(void* self, const conductor_call*,
                               int32_t* out); /* 1 or 0, asked of the node each time */
    conductor_status (*conductor_enabled)(void* self, const conductor_call*,
                                          int32_t* out); /* UNSUPPORTED: cannot tell */
    /* The newest block of the execution layer, safe or not; the core keeps the sequencer stopped while it
     * fails. If the node has not reached that block yet, return the ancestor on which it would build: the host
     * then posts the rest. */
    conductor_status (*unsafe_head)(void* self, const conductor_call*, conductor_block* out);
    /* The canonical block of that height; NOT_FOUND if it is above the head or pruned. The host uses it to
     * check whether a block is an ancestor of the head. */
    conductor_status (*block_at)(void* self, const conductor_call*, uint64_t number, conductor_block* out);
    /* Posts a JSON envelope. OK means accepted, but possibly not yet the head (poll unsafe_head). A known block
     * gives OK or ALREADY. An oversized block or bad hash gives REFUSED, and the host stops posting. A node
     * that is still resetting gives REMOTE_ERROR. */
    conductor_status (*post_payload)(void* self, const conductor_call*, conductor_text envelope);
    /* Optional (NULL or UNSUPPORTED): the canonical payload of that height as JSON envelope, at most 32 MiB;
     * NOT_FOUND as above; TRUNCATED when the sink was cut. The core recomputes its hash before use. */
    conductor_status (*payload_at)(void* self, const conductor_call*, uint64_t number, conductor_sink envelope);

    /* Since 0.2, and all optional (NULL or UNSUPPORTED). For a missing one the host tries op-node's method at
     * `node.rpc`. */

    /* Makes the node build and publish blocks without asking its conductor, until the node restarts. Does not
     * start the sequencer. */
    conductor_status (*override_conductor)(void* self, const conductor_call*);
    /* What the node knows of its chain, one `key=value` per line. The keys are those of a profile's chain, such
     * as `chain_id`, `block_time_s` and `forks.canyon`; numbers are decimal. A node of two processes has more
     * keys: docs/design/plugin-contract.md#drivers. */
    conductor_status (*chain_facts)(void* self, const conductor_call*, conductor_sink lines);
    /* The node's own report for operators, as a JSON object of at most 1 MiB. `unsafe_l2.hash` is the block on
     * which a start would build; if `unsafe_l2` is absent, the host adds it from `unsafe_head`. */
    conductor_status (*node_status)(void* self, const conductor_call*, conductor_sink object);

    /* Since 0.3, and optional (NULL or UNSUPPORTED). Reports what the chain's protocol has decided about the
     * node's blocks; `newest` is what `unsafe_head` has just returned. The cluster gives up replicated blocks
     * on this evidence, so a driver that is in doubt sets nothing. A node that does not know its head yet gives
     * REMOTE_ERROR. If only an operator can help, return BAD_CONFIG with the text `CAUSE; REMEDY`. */
    conductor_status (*reorganisation)(void* self, const conductor_call*, const conductor_block* newest,
                                       conductor_reorganisation* out);
} conductor_sequencer_driver;

#define CONDUCTOR_LEADER_TRANSFER "conductor.leader-transfer/1"
#define CONDUCTOR_NEVER UINT64_MAX
enum { CONDUCTOR_NO = 1, CONDUCTOR_YES = 2 }; /* 0 is CONDUCTOR_UNKNOWN, which is neither */
enum {
    CONDUCTOR_CAUSE_UNHEALTHY = 1,
    CONDUCTOR_CAUSE_SHUTDOWN = 2,
    CONDUCTOR_CAUSE_OPERATOR = 3,
    CONDUCTOR_CAUSE_POLICY = 4
};
typedef struct conductor_member { /* walked with member_stride; from the host's peer table */
    conductor_text id, address;
    uint32_t voter;                        /* 1 or 0, from the replicated membership */
    uint32_t health, paused, overridden;   /* a verdict; UNKNOWN, NO or YES */
    uint32_t head_known, ready;            /* 0: head_number is invalid; UNKNOWN, NO or YES */
    uint64_t head_number;                  /* of its execution layer */
    uint64_t heard_age_ns, failure_age_ns; /* since its last answer, since a transfer to it failed; or NEVER */
} conductor_member;

typedef struct conductor_transfer {
    uint32_t size, cause, own, member_count, member_stride, head_known; /* own: index of the leader that asks */
    uint64_t head_number;                                               /* of the replicated value */
    const conductor_member* members;                                    /* by id, ascending as bytes */
    void* list;
    int32_t (*emit)(void* list, uint32_t index); /* best first; 0: non-voter, the leader, or duplicate */
} conductor_transfer;

typedef struct conductor_leader_transfer { /* no I/O; a member that it omits is the last resort */
    uint32_t size, reserved;
    conductor_status (*rank)(void* self, const conductor_call*, const conductor_transfer*);
} conductor_leader_transfer;

#define CONDUCTOR_NETWORK_PROFILE "conductor.network-profile/1"
typedef struct conductor_network_profile { /* truncated results are discarded */
    uint32_t size, reserved;
    conductor_status (*list)(void* self, const conductor_call*, conductor_sink names); /* one per line */
    conductor_status (*resolve)(void* self, const conductor_call*, conductor_text name, conductor_sink profile);
} conductor_network_profile; /* profile: text of a profile file; NOT_FOUND: unknown network */

#define CONDUCTOR_OBSERVER "conductor.observer/1" /* since 0.3 */
/* One entry of this member's history. No text has a control character, but operators and nodes choose parts of
 * them. */
typedef struct conductor_event {
    uint32_t size, planned; /* 1: a transfer without a fault, or the election that follows it */
    int64_t unix_ns;
    uint64_t term;
    conductor_text kind;       /* such as "elected"; docs/plugins.md#observers lists them, and more may come */
    conductor_text member;     /* id of the member that the event is about */
    conductor_text reason, by; /* may be empty; `by` is the operator */
    conductor_text line;       /* all of it for a person */
    conductor_text json;       /* all of it as an object */
} conductor_event;

typedef struct conductor_observer {
    uint32_t size, reserved;
    /* Gets the events in order, and may block until the deadline. After UNREACHABLE, REMOTE_ERROR or TIMED_OUT
     * it gets the same event again; after another error the event is lost. It returns ALREADY for an event
     * that it passes over, so that another member posts a problem in its place. [worker] */
    conductor_status (*observe)(void* self, const conductor_call*, const conductor_event*);
} conductor_observer;
#ifdef __cplusplus
}
#endif
#endif
