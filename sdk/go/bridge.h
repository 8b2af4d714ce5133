/* What the Go code needs from C, because cgo cannot call a function pointer. plugin.h and services.h are
 * copies, because a Go module holds only its own folder. A test keeps them equal to the originals. */
#ifndef CONDUCTOR_GO_BRIDGE_H
#define CONDUCTOR_GO_BRIDGE_H
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "services.h"

/* The receiver frees `data`. */
typedef struct bridge_buffer {
    char* data;
    size_t size;
    int truncated;
} bridge_buffer;

typedef struct bridge_reply {
    conductor_status status;
    int32_t http_status;
    bridge_buffer body;
} bridge_reply;

/* The type of the option selects the member. */
typedef struct bridge_value {
    conductor_status status;
    int64_t integer;
    double real;
    bridge_buffer text;
} bridge_value;

enum { BRIDGE_JSON, BRIDGE_GET, BRIDGE_POST };

#pragma GCC visibility push(hidden)
void bridge_write(const conductor_sink*, conductor_text);
int32_t bridge_cancelled(const conductor_call*);
/* In nanoseconds; 0 after the deadline. */
int64_t bridge_time_left(const conductor_call*);

uint32_t bridge_values(const conductor_host*, const char* key);
bridge_value bridge_option(const conductor_host*, const conductor_option*, uint32_t index);
void bridge_log(const conductor_host*, int32_t level, conductor_text message, const conductor_pair*,
                uint32_t count);
void bridge_gauge(const conductor_host*, const char* name, conductor_text label, double value);
void bridge_count(const conductor_host*, const char* name, conductor_text label, uint64_t delta);
uint32_t bridge_role(const conductor_host*);
/* `target` is the method or the path. INT64_MAX as `left_ns` means that there is no deadline. */
bridge_reply bridge_request(const conductor_host*, int verb, int cancel_fd, int64_t left_ns,
                            conductor_text endpoint, conductor_text target, conductor_text body);
#pragma GCC visibility pop
#endif
