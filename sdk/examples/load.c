/* A check in plain C: unhealthy when the machine's load over one minute is above `max`. */
#define _DEFAULT_SOURCE
#include <conductor/note.h>
#include <conductor/services.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID "org.example.load"

typedef struct load {
    conductor_plugin table;
    double max;
} load;

static void put_text(const conductor_sink* to, const char* message) {
    const conductor_text text = {message, strlen(message)};
    if (to->append) (void)to->append(to->self, text);
}

static conductor_status judge(void* self, const conductor_call* call, conductor_finding* finding) {
    const load* state = self;
    char detail[80];
    double now;
    if (getloadavg(&now, 1) != 1) return put_text(&call->error, "the load cannot be read"), CONDUCTOR_INTERNAL;
    if (now <= state->max) {
        finding->verdict = CONDUCTOR_HEALTHY;
        return CONDUCTOR_OK;
    }
    finding->verdict = CONDUCTOR_UNHEALTHY; /* the class keeps its default, HARD */
    (void)snprintf(detail, sizeof detail, "load is %.2f, at most %.2f", now, state->max);
    put_text(&finding->reason, "load.high");
    put_text(&finding->detail, detail);
    return CONDUCTOR_OK;
}

static const conductor_health_check check = {sizeof(conductor_health_check), 0, judge};

static const void* extension(void* self, const char* id) {
    return (void)self, id && strcmp(id, CONDUCTOR_HEALTH_CHECK) == 0 ? &check : NULL;
}
static conductor_status start(void* self, const conductor_call* call) {
    return (void)self, (void)call, CONDUCTOR_OK;
}
static void stop(void* self, const conductor_call* call) {
    (void)self, (void)call;
}

static const conductor_option options[] = {
    {"max", "unhealthy above this load of one minute", "64.0", NULL, 1, 0, CONDUCTOR_REAL, 0}};
static const char* const reasons[] = {"load.high", NULL};
static const conductor_descriptor descriptor = {sizeof(conductor_descriptor),
                                                0,
                                                1,
                                                sizeof(conductor_option),
                                                0,
                                                sizeof(conductor_metric),
                                                ID,
                                                CONDUCTOR_HEALTH_CHECK,
                                                "Load",
                                                "1.0.0",
                                                "Load of the machine",
                                                options,
                                                NULL,
                                                reasons,
                                                0,
                                                0};

static const conductor_descriptor* describe(uint32_t index) {
    return index == 0 ? &descriptor : NULL;
}

static conductor_status create(const char* id, const conductor_host* host, const conductor_call* call,
                               const conductor_plugin** out) {
    const conductor_config* config = host->service(host, CONDUCTOR_CONFIG);
    load* created;
    if (!id || strcmp(id, ID) != 0) return put_text(&call->error, "another id"), CONDUCTOR_UNSUPPORTED;
    if (!config || !CONDUCTOR_HAS(conductor_config, config, real))
        return put_text(&call->error, "this host has no options"), CONDUCTOR_UNSUPPORTED;
    created = calloc(1, sizeof *created);
    if (!created) return CONDUCTOR_INTERNAL;
    if (config->real(host, "max", 0, &created->max) != CONDUCTOR_OK)
        return free(created), put_text(&call->error, "no value for option max"), CONDUCTOR_BAD_CONFIG;
    created->table.size = sizeof created->table;
    created->table.self = created;
    created->table.start = start;
    created->table.stop = stop;
    created->table.destroy = free; /* `self` is the pointer from calloc */
    created->table.extension = extension;
    *out = &created->table;
    return CONDUCTOR_OK;
}

CONDUCTOR_NOTE(note, CONDUCTOR_HEALTH_CHECK, ID, "1.0.0");

extern CONDUCTOR_EXPORTED const conductor_entry conductor_plugin_v1;
const conductor_entry conductor_plugin_v1 = {sizeof(conductor_entry),
                                             CONDUCTOR_ABI_MAGIC,
                                             CONDUCTOR_ABI_MAJOR,
                                             CONDUCTOR_ABI_MINOR,
                                             0,
                                             0,
                                             describe,
                                             create};
