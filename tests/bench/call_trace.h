/* The shared memory in which call_trace.c records the system calls of all members for `bench_group breakdown`.
 */
#pragma once

enum TracedKind { traced_receive, traced_send, traced_write, traced_flush, traced_wake };
enum { trace_capacity = 1 << 15 };

struct TracedCall {
    enum TracedKind kind;
    int process, thread, descriptor;
    long bytes;
    double begin_ms, end_ms; /* CLOCK_MONOTONIC */
};

struct CallTrace {
    unsigned count; /* accessed atomically; may exceed the capacity */
    struct TracedCall calls[trace_capacity];
};
