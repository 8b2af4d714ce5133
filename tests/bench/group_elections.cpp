// Counts false elections: a 10 MB block every 1.5 s over links of 200 Mbit/s, on disks where about every tenth
// flush takes 100 ms.
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <thread>

#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"
#include "tests/bench/rate_limited_link.hpp"

namespace conductor::bench {

using namespace conductor::test;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

constexpr double bytes_per_second = 200e6 / 8;

}  // namespace

void elections_case(const CaseOptions& options, Results& results) {
    std::map<std::size_t, std::unique_ptr<RateLimitedLink>> links;
    ClusterPlan plan;
    plan.environment = {{"OP_CONDUCTOR_METRICS_ENABLED", "true"},
                        {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
                        {"OP_CONDUCTOR_METRICS_PORT", "0"},
                        {"LD_PRELOAD", CONDUCTOR_SLOW_FLUSH_LIBRARY},
                        {"CONDUCTOR_SLOW_FLUSH_EVERY", "10"},
                        {"CONDUCTOR_SLOW_FLUSH_MS", "100"},
                        {"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", "1000000"}};  // the nodes stand still
    plan.advertise = [&links](std::size_t member, const std::string& address) {
        auto& link = links[member];
        if (!link) link = std::make_unique<RateLimitedLink>(address, bytes_per_second);
        return link->address();
    };
    plan.node_flags = {"--block-time-ms=1000"};
    Cluster cluster{"elections", plan};
    cluster.sequence();  // gives all members the same election timeout
    for (std::size_t i = 0; i < cluster.size(); ++i) cluster.node(i).sim("sim_stall", "[true]");
    const auto leader = cluster.leader();
    const auto block = block_of(10'000'000);
    std::this_thread::sleep_for(2s);
    const auto term = cluster.term(leader);
    int commits = 0;
    int failures = 0;
    std::vector<double> took;
    const auto until = Clock::now() + std::chrono::duration<double>(120 * options.scale);
    for (auto next = Clock::now(); Clock::now() < until; std::this_thread::sleep_until(next)) {
        took.push_back(cluster.commit(leader, block));
        ++(took.back() < 0 ? failures : commits);
        next = std::max(next + 1500ms, Clock::now());
    }
    const auto raised = cluster.term(cluster.leader()) - term;
    std::printf("%d commits of 10 MB, %d failed, p50 %.0f ms, p99 %.0f ms\n", commits, failures,
                quantile(took, 0.5), quantile(took, 0.99));
    results.add({"false elections, 10 MB on 200 Mbit/s", "", static_cast<double>(raised), 0, 0});
    results.add({"commits that failed there", "", static_cast<double>(failures), 0, 0});
}

}  // namespace conductor::bench
