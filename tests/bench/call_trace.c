/* Preloaded into conductord: records the system calls of the commit path in the shared memory object
 * CONDUCTOR_CALL_TRACE. The daemon itself needs no instrumentation, so any build can be traced. */
#define _GNU_SOURCE
#include "call_trace.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static struct CallTrace* trace;

__attribute__((constructor)) static void attach(void) {
    const int memory = shm_open(getenv("CONDUCTOR_CALL_TRACE"), O_RDWR, 0);
    trace = mmap(NULL, sizeof *trace, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, memory, 0);
    if (trace == MAP_FAILED) abort();
    close(memory);
}

static double now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static void record(enum TracedKind kind, int descriptor, long bytes, double begin_ms) {
    const unsigned slot = __atomic_fetch_add(&trace->count, 1, __ATOMIC_RELAXED);
    if (slot < trace_capacity)
        trace->calls[slot] =
            (struct TracedCall){kind, getpid(), gettid(), descriptor, bytes, begin_ms, now_ms()};
}

#define TRACE(kind, type, name, parameters, arguments)               \
    type name parameters {                                           \
        static _Thread_local __typeof__(&(name)) real;               \
        if (!real) real = (__typeof__(real))dlsym(RTLD_NEXT, #name); \
        const double begin_ms = now_ms();                            \
        const type result = real arguments;                          \
        if (result >= 0) record(kind, fd, result, begin_ms);         \
        return result;                                               \
    }

TRACE(traced_receive, ssize_t, recv, (int fd, void* data, size_t size, int flags), (fd, data, size, flags))
TRACE(traced_receive, ssize_t, recvmsg, (int fd, struct msghdr* message, int flags), (fd, message, flags))
TRACE(traced_send, ssize_t, send, (int fd, const void* data, size_t size, int flags), (fd, data, size, flags))
TRACE(traced_send, ssize_t, sendmsg, (int fd, const struct msghdr* message, int flags), (fd, message, flags))
TRACE(traced_write, ssize_t, pwritev, (int fd, const struct iovec* data, int n, off_t at), (fd, data, n, at))
TRACE(traced_flush, int, fdatasync, (int fd), (fd))
/* Asio wakes the event loop of another thread with this call. */
TRACE(traced_wake, int, epoll_ctl, (int set, int op, int fd, struct epoll_event* event), (set, op, fd, event))
