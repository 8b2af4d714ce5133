// Where the time of one commit goes, on the leader and on the faster follower. The phases are derived from
// the system calls that call_trace.c records.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <map>
#include <span>

#include "tests/bench/call_trace.h"
#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"

namespace conductor::bench {
namespace {

struct Interval {
    double begin{0};
    double end{0};
    void include(const TracedCall& call) {
        if (begin == 0) begin = call.begin_ms;
        end = call.end_ms;
    }
};

/// The system calls of one member for one commit. An interval of zeros was not observed.
struct Timeline {
    Interval receive, wake, send, write, flush, answer;
};

// The payload's connections and its write are recognised by their size of at least `large` bytes.
Timeline timeline_of(std::span<const TracedCall> calls, pid_t process, long large) {
    std::map<std::pair<TracedKind, int>, long> total;
    for (const auto& call : calls)
        if (call.process == process) total[{call.kind, call.descriptor}] += call.bytes;

    Timeline line;
    int reader = 0;
    int log_file = -1;
    for (const auto& call : calls) {
        if (call.process != process) continue;
        const bool inbound = total[{traced_receive, call.descriptor}] >= large;
        if (call.kind == traced_receive && inbound && log_file < 0) {
            line.receive.include(call);
            line.wake = {};
            reader = call.thread;
        } else if (call.kind == traced_wake && call.thread == reader && line.wake.end == 0) {
            line.wake.include(call);
        } else if (call.kind == traced_send && inbound && log_file >= 0 && line.answer.end == 0) {
            line.answer.include(call);
        } else if (call.kind == traced_send && total[{traced_send, call.descriptor}] >= large) {
            if (call.bytes > 1024) line.send.include(call);  // not the empty append with the commit index
        } else if (call.kind == traced_write && call.bytes >= large && log_file < 0) {
            line.write.include(call);
            log_file = call.descriptor;
        } else if (call.kind == traced_flush && call.descriptor == log_file && line.flush.end == 0) {
            line.flush.include(call);
        }
    }
    return line;
}

struct Phase {
    const char* name;
    Interval time;
};

std::vector<Phase> phases_of(const Timeline& leader, const Timeline& fast, const Timeline& slow) {
    std::array durable{leader.flush.end, fast.answer.begin, slow.answer.begin};
    std::ranges::sort(durable);
    return {{"leader    read the body", leader.receive},
            {"leader    decode", {leader.receive.end, leader.wake.begin}},
            {"leader    queue for the network", {leader.wake.begin, leader.send.begin}},
            {"leader    send to both followers", leader.send},
            {"leader    queue for the disk, checksum", {leader.wake.begin, leader.write.begin}},
            {"leader    write", leader.write},
            {"leader    flush", leader.flush},
            {"follower  read the entry", fast.receive},
            {"follower  decode, queue, checksum", {fast.receive.end, fast.write.begin}},
            {"follower  write", fast.write},
            {"follower  flush", fast.flush},
            {"follower  answer", {fast.flush.end, fast.answer.begin}},
            {"leader    quorum to answer", {durable[1], leader.answer.begin}},
            {"leader    total", {leader.receive.begin, leader.answer.begin}}};
}

void print_breakdown(Cluster& cluster, CallTrace& trace, std::size_t ssz, bool binary, int commits) {
    const auto leader = cluster.leader();
    const auto block = block_of(ssz);
    const std::atomic_ref count{trace.count};
    std::vector<std::vector<Phase>> samples;
    for (int i = 0; i < commits; ++i) {
        count.store(0);
        const auto took = binary ? cluster.commit_binary(leader, block) : cluster.commit(leader, block);
        if (took < 0) fail("a commit failed");
        rest_after(block);
        const std::span calls{&trace.calls[0], std::min<std::size_t>(count.load(), trace_capacity)};
        std::array<Timeline, 3> lines;
        for (std::size_t member = 0; member < lines.size(); ++member)
            lines[member] =
                timeline_of(calls, cluster.pid((leader + member) % 3), static_cast<long>(ssz * 9 / 10));
        if (lines[2].answer.begin < lines[1].answer.begin) std::swap(lines[1], lines[2]);
        auto phases = phases_of(lines[0], lines[1], lines[2]);
        const auto observed = [](const Phase& one) {
            return one.time.begin > 0 && one.time.end >= one.time.begin;
        };
        if (std::ranges::all_of(phases, observed)) samples.push_back(std::move(phases));
    }
    std::printf("\n%g MB, %s: %zu of %d commits fully traced; ms, phases overlap\n%-40s %8s %8s %8s\n",
                static_cast<double>(ssz) / 1e6, binary ? "binary" : "JSON", samples.size(), commits, "phase",
                "starts", "p50", "p99");
    if (samples.empty()) fail("no commit was fully traced");
    for (std::size_t phase = 0; phase < samples.front().size(); ++phase) {
        std::vector<double> starts;
        std::vector<double> takes;
        for (const auto& sample : samples) {
            starts.push_back(sample[phase].time.begin - sample.front().time.begin);
            takes.push_back(sample[phase].time.end - sample[phase].time.begin);
        }
        std::printf("%-40s %8.2f %8.2f %8.2f\n", samples.front()[phase].name, quantile(starts, 0.5),
                    quantile(takes, 0.5), quantile(takes, 0.99));
    }
}

}  // namespace

void breakdown_case(const CaseOptions& options, Results& /*results*/) {
    const auto name = "/conductord-trace-" + std::to_string(::getpid());
    const int memory = ::shm_open(name.c_str(), O_RDWR | O_CREAT | O_EXCL, 0600);
    if (memory < 0 || ::ftruncate(memory, sizeof(CallTrace)) != 0) fail("cannot create shared memory");
    void* const trace = ::mmap(nullptr, sizeof(CallTrace), PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
    if (trace == MAP_FAILED) fail("cannot map shared memory");
    ::close(memory);

    auto plan = short_log();
    plan.environment["LD_PRELOAD"] = CONDUCTOR_CALL_TRACE_LIBRARY;
    plan.environment["CONDUCTOR_CALL_TRACE"] = name;
    Cluster cluster{"breakdown", plan};
    ::shm_unlink(name.c_str());
    cluster.warm_up(options.scale);
    for (const std::size_t ssz : {2'000U, 100'000U, 500'000U, 1'300'000U, 2'000'000U, 10'000'000U})
        for (const bool binary : {false, true})
            print_breakdown(cluster, *static_cast<CallTrace*>(trace), ssz, binary,
                            options.repetitions > 0 ? options.repetitions : 50);
    ::munmap(trace, sizeof(CallTrace));
}

}  // namespace conductor::bench
