// Commit latency, memory and restart time as the log, the cluster and the blocks grow.
#include <chrono>
#include <cstdio>

#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"
#include "tests/bench/process_cost.hpp"

namespace conductor::bench {
namespace {

struct Shape {
    const char* name;
    std::size_t members;
    int entries;
    std::size_t entry_bytes;
    std::size_t commit_bytes;
};

// The usual log has `raft.trailing-logs` entries. They are small, so that ten times as many fit on a test disk.
constexpr Shape shapes[] = {
    {"usual log", 3, 10'240, 2'000, 500'000},        {"ten times the log", 3, 102'400, 2'000, 500'000},
    {"5 members", 5, 10'240, 2'000, 500'000},        {"7 members", 7, 10'240, 2'000, 500'000},
    {"10 MB blocks", 3, 64, 10'000'000, 10'000'000},
};

/// Milliseconds from the start of a killed member's process until it knows the leader.
double restart_ms(Cluster& cluster, std::size_t member) {
    cluster.daemon(member).process().kill_hard();
    const auto began = std::chrono::steady_clock::now();
    cluster.start(member);
    return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
}

/// Fills the log of a new cluster, measures it, and prints one row.
void measure(const Shape& shape, const ClusterPlan& plan, const CaseOptions& options) {
    Cluster cluster{"growth", plan};
    const auto leader = cluster.leader();
    const auto commit = [&](const test::RecordedBlock& block) {
        const auto took = cluster.commit(leader, block);
        if (took < 0) fail("a commit failed");
        return took;
    };
    const auto filler = block_of(shape.entry_bytes);
    const auto entries = static_cast<int>(shape.entries * options.scale);
    for (int i = 0; i < entries; ++i) commit(filler);

    const auto block = block_of(shape.commit_bytes);
    std::vector<double> took(options.repetitions > 0 ? static_cast<std::size_t>(options.repetitions) : 60);
    for (auto& one : took) {
        rest_after(block);
        one = commit(block);
    }
    const auto follower = (leader + 1) % cluster.size();
    std::printf("%-20s %-13s %8d %8.2f %8.2f %10.1f %12.1f ", shape.name,
                plan.op_conductor ? "op-conductor" : "conductord", entries, quantile(took, 0.5),
                quantile(took, 0.99), memory_mb(cluster.pid(leader), "VmRSS:"),
                memory_mb(cluster.pid(follower), "VmRSS:"));
    std::vector<double> restarts(9);
    for (auto& one : restarts) one = restart_ms(cluster, follower);
    std::printf("%11.0f\n", quantile(restarts, 0.5));
    std::fflush(stdout);
}

}  // namespace

void growth_case(const CaseOptions& options, Results& /*results*/) {
    if (options.op_conductor.empty()) std::puts(without_op_conductor);
    std::printf("%-20s %-13s %8s %8s %8s %10s %12s %11s\n", "cluster", "program", "entries", "p50 ms", "p99 ms",
                "leader MB", "follower MB", "restart ms");
    for (const auto& shape : shapes) {
        ClusterPlan plan;
        plan.size = shape.members;
        plan.environment["OP_CONDUCTOR_RAFT_TRAILING_LOGS"] = std::to_string(shape.entries);
        measure(shape, plan, options);
        if (!options.op_conductor.empty() && shape.commit_bytes <= largest_json_block_of_op_conductor)
            measure(shape, of_op_conductor(plan, options.op_conductor), options);
    }
}

}  // namespace conductor::bench
