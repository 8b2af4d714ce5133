/* Calls from the host to Go: the ELF note, the exported symbol and the function tables. */
#include <string.h>

#include "_cgo_export.h"

#define TEXT_(x) #x
#define TEXT(x) TEXT_(x)

/* Go cannot compute a note from the author's source. The type 2 makes the daemon read the ids and versions from
 * the struct tags in the library's constant data. */
__attribute__((used, section(".note.conductord"), aligned(4))) static const struct {
    uint32_t name_size, text_size, type;
    char name[12], text[12];
} note = {11, 12, 2, "conductord", "abi=" TEXT(CONDUCTOR_ABI_MAJOR) "." TEXT(CONDUCTOR_ABI_MINOR) "\n"};

/* C must not keep a Go pointer, so `handle` is a cgo.Handle. */
typedef struct instance {
    conductor_plugin table;
    const char* kind;
    uintptr_t handle;
} instance;

static uintptr_t handle_of(void* self) {
    return ((instance*)self)->handle;
}

static int usable(const conductor_call* call) {
    return call != NULL && CONDUCTOR_HAS(conductor_call, call, error);
}

static conductor_status judge(void* self, const conductor_call* call, conductor_finding* out) {
    if (!usable(call) || !CONDUCTOR_HAS(conductor_finding, out, detail)) return CONDUCTOR_INTERNAL;
    return conductorGoJudge(handle_of(self), (conductor_call*)call, out);
}

static conductor_status observe(void* self, const conductor_call* call, const conductor_event* event) {
    if (!usable(call) || !CONDUCTOR_HAS(conductor_event, event, json)) return CONDUCTOR_INTERNAL;
    return conductorGoObserve(handle_of(self), (conductor_call*)call, (conductor_event*)event);
}

static conductor_status start(void* self, const conductor_call* call) {
    return usable(call) ? conductorGoStart(handle_of(self), (conductor_call*)call) : CONDUCTOR_INTERNAL;
}

static void stop(void* self, const conductor_call* call) {
    if (usable(call)) conductorGoStop(handle_of(self), (conductor_call*)call);
}

static void destroy(void* self) {
    conductorGoDestroy(handle_of(self));
    free(self);
}

static const void* extension(void* self, const char* id) {
    static const conductor_health_check check = {sizeof check, 0, judge};
    static const conductor_observer observer = {sizeof observer, 0, observe};
    if (id == NULL || strcmp(id, ((instance*)self)->kind) != 0) return NULL;
    return strcmp(id, CONDUCTOR_OBSERVER) == 0 ? (const void*)&observer : &check;
}

static const conductor_descriptor* describe(uint32_t index) {
    return conductorGoDescribe(index);
}

static conductor_status create(const char* id, const conductor_host* host, const conductor_call* call,
                               const conductor_plugin** out) {
    if (id == NULL || host == NULL || !CONDUCTOR_HAS(conductor_host, host, service))
        return CONDUCTOR_UNSUPPORTED;
    uint32_t index = 0;
    const conductor_descriptor* wanted = describe(index);
    while (wanted != NULL && strcmp(wanted->id, id) != 0) wanted = describe(++index);
    if (wanted == NULL) return CONDUCTOR_UNSUPPORTED;

    instance* self = usable(call) ? malloc(sizeof *self) : NULL;
    if (self == NULL) return CONDUCTOR_INTERNAL;
    *self = (instance){{sizeof self->table, 0, self, start, stop, destroy, extension}, wanted->kind, 0};
    const conductor_status status =
        conductorGoCreate(index, (conductor_host*)host, (conductor_call*)call, &self->handle);
    if (status < 0)
        free(self);
    else
        *out = &self->table;
    return status;
}

__attribute__((visibility("default"))) const conductor_entry conductor_plugin_v1 = {sizeof(conductor_entry),
                                                                                    CONDUCTOR_ABI_MAGIC,
                                                                                    CONDUCTOR_ABI_MAJOR,
                                                                                    CONDUCTOR_ABI_MINOR,
                                                                                    0,
                                                                                    0,
                                                                                    describe,
                                                                                    create};
