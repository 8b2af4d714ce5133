/* Calls from Go to the host. */
#include "bridge.h"

#include <poll.h>
#include <string.h>
#include <time.h>

/* Null if the host lacks the service, or if its table ends before `member`. */
#define SERVICE(host, id, type, member) \
    ((const type*)find_service(host, id, offsetof(type, member) + sizeof(((type*)0)->member)))

static const void* find_service(const conductor_host* host, const char* id, size_t needed) {
    const uint32_t* size = host->service(host, id);
    return size != NULL && *size >= needed ? size : NULL;
}

static int32_t append(void* self, conductor_text text) {
    bridge_buffer* buffer = self;
    if (buffer->truncated || text.size == 0) return !buffer->truncated;
    char* grown = realloc(buffer->data, buffer->size + text.size);
    if (grown == NULL) {
        buffer->truncated = 1;
        return 0;
    }
    memcpy(grown + buffer->size, text.data, text.size);
    buffer->data = grown;
    buffer->size += text.size;
    return 1;
}

static uint64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000U + (uint64_t)now.tv_nsec;
}

void bridge_write(const conductor_sink* sink, conductor_text text) {
    if (sink->append != NULL && text.size != 0) sink->append(sink->self, text);
}

int32_t bridge_cancelled(const conductor_call* call) {
    return call->cancelled != NULL && call->cancelled(call);
}

int64_t bridge_time_left(const conductor_call* call) {
    const uint64_t now = now_ns();
    if (call->deadline_ns >= INT64_MAX) return INT64_MAX;
    return call->deadline_ns > now ? (int64_t)(call->deadline_ns - now) : 0;
}

uint32_t bridge_values(const conductor_host* host, const char* key) {
    const conductor_config* config = SERVICE(host, CONDUCTOR_CONFIG, conductor_config, string);
    return config == NULL ? 0 : config->count(host, key);
}

bridge_value bridge_option(const conductor_host* host, const conductor_option* option, uint32_t index) {
    const conductor_config* config = SERVICE(host, CONDUCTOR_CONFIG, conductor_config, string);
    bridge_value value = {.status = CONDUCTOR_UNSUPPORTED};
    if (config == NULL) return value;
    switch (option->type) {
        case CONDUCTOR_REAL:
            value.status = config->real(host, option->key, index, &value.real);
            break;
        case CONDUCTOR_STRING:
        case CONDUCTOR_CHOICE:
        case CONDUCTOR_ENDPOINT:
            value.status = config->string(host, option->key, index, (conductor_sink){&value.text, append});
            break;
        default:
            value.status = config->integer(host, option->key, index, &value.integer);
    }
    return value;
}

void bridge_log(const conductor_host* host, int32_t level, conductor_text message, const conductor_pair* pairs,
                uint32_t count) {
    const conductor_log* log = SERVICE(host, CONDUCTOR_LOG, conductor_log, write);
    if (log != NULL) log->write(host, level, message, pairs, count);
}

void bridge_gauge(const conductor_host* host, const char* name, conductor_text label, double value) {
    const conductor_metrics* metrics = SERVICE(host, CONDUCTOR_METRICS, conductor_metrics, gauge);
    if (metrics != NULL) metrics->gauge(host, name, label, value);
}

void bridge_count(const conductor_host* host, const char* name, conductor_text label, uint64_t delta) {
    const conductor_metrics* metrics = SERVICE(host, CONDUCTOR_METRICS, conductor_metrics, count);
    if (metrics != NULL) metrics->count(host, name, label, delta);
}

uint32_t bridge_role(const conductor_host* host) {
    const conductor_role* role = SERVICE(host, CONDUCTOR_ROLE, conductor_role, current);
    return role == NULL ? CONDUCTOR_UNKNOWN : role->current(host);
}

static int32_t request_cancelled(const conductor_call* call) {
    struct pollfd watched = {.fd = call->cancel_fd, .events = POLLIN};
    return bridge_time_left(call) == 0 || poll(&watched, 1, 0) == 1;
}

static int32_t discard(void* self, conductor_text text) {
    (void)self;
    (void)text;
    return 1;
}

bridge_reply bridge_request(const conductor_host* host, int verb, int cancel_fd, int64_t left_ns,
                            conductor_text endpoint, conductor_text target, conductor_text body) {
    const conductor_rpc* rpc = SERVICE(host, CONDUCTOR_RPC, conductor_rpc, post);
    bridge_reply reply = {.status = CONDUCTOR_UNSUPPORTED};
    if (rpc == NULL) return reply;
    const uint64_t deadline =
        left_ns == INT64_MAX ? UINT64_MAX : now_ns() + (uint64_t)(left_ns > 0 ? left_ns : 0);
    const conductor_call call = {sizeof call, cancel_fd, deadline, request_cancelled, {NULL, discard}};
    const conductor_sink sink = {&reply.body, append};
    if (verb == BRIDGE_JSON) reply.status = rpc->json(host, &call, endpoint, target, body, sink);
    if (verb == BRIDGE_GET) reply.status = rpc->get(host, &call, endpoint, target, &reply.http_status, sink);
    if (verb == BRIDGE_POST)
        reply.status = rpc->post(host, &call, endpoint, target, body, &reply.http_status, sink);
    return reply;
}
