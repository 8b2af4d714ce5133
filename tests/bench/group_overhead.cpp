// Compares idle memory, idle processor time, start time, and the cost of scrapes with those of other builds.
#include <chrono>
#include <cstdio>
#include <deque>
#include <thread>

#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"
#include "tests/bench/process_cost.hpp"

namespace conductor::bench {
namespace {

using namespace conductor::test;
using namespace std::chrono_literals;

/// Returns the mean of `measure(pid)` over the members of each cluster.
template <class Measure>
std::vector<double> per_member(std::deque<Cluster>& clusters, Measure measure) {
    std::vector<double> means;
    for (auto& cluster : clusters) {
        double sum = 0;
        for (std::size_t i = 0; i < cluster.size(); ++i) sum += measure(cluster.pid(i));
        means.push_back(sum / static_cast<double>(cluster.size()));
    }
    return means;
}

std::vector<double> idle_percent(std::deque<Cluster>& clusters, double seconds) {
    const auto before = per_member(clusters, cpu_seconds);
    std::this_thread::sleep_for(std::chrono::duration<double>{seconds});
    auto percent = per_member(clusters, cpu_seconds);
    for (std::size_t i = 0; i < percent.size(); ++i) percent[i] = 100 * (percent[i] - before[i]) / seconds;
    return percent;
}

void compare_idle(const CaseOptions& options, Results& results) {
    ClusterPlan plan;
    plan.node_flags = {"--block-time-ms=1000"};
    auto clusters = one_per_build("idle", plan, options.against);
    std::this_thread::sleep_for(8s);  // the members prepare their spare segments
    results.compare("idle resident memory", "MB",
                    per_member(clusters, [](pid_t pid) { return memory_mb(pid, "VmRSS:"); }));
    results.compare("idle anonymous memory", "MB",
                    per_member(clusters, [](pid_t pid) { return memory_mb(pid, "RssAnon:"); }));
    results.compare("idle processor time", "%", idle_percent(clusters, 30 * options.scale));
}

/// Restarts a sole voter and returns the milliseconds until it leads.
double start_ms(ConductorDaemon& daemon) {
    daemon.process().kill_hard();
    const auto began = std::chrono::steady_clock::now();
    daemon.start();
    if (!daemon.leads()) fail("the daemon does not lead:\n" + daemon.process().state_and_log());
    return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
}

void compare_start(int megabytes, const CaseOptions& options, Results& results) {
    ClusterPlan plan;
    plan.size = 1;
    auto clusters = one_per_build("start", plan, options.against);
    const auto block = block_of(1'000'000);
    for (int i = 0; i < megabytes; ++i)
        for (auto& cluster : clusters)
            if (cluster.commit_binary(0, block) < 0) fail("a commit failed");
    std::this_thread::sleep_for(3s);  // the members prepare their spare segments
    std::vector<Series> starts(clusters.size());
    for (int round = 0; round < (options.repetitions > 0 ? options.repetitions : 31); ++round)
        for (std::size_t i = 0; i < clusters.size(); ++i)
            starts[i].all.push_back(start_ms(clusters[i].daemon(0)));
    results.compare("start with " + std::to_string(megabytes) + " MB of log", "ms", medians(starts));
}

}  // namespace

void scraped_case(const CaseOptions& options, Results& results) {
    auto plan = short_log();
    plan.node_flags = {"--block-time-ms=1000"};
    plan.environment.insert({{"OP_CONDUCTOR_METRICS_ENABLED", "true"},
                             {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
                             {"OP_CONDUCTOR_METRICS_PORT", "0"}});
    auto clusters = one_per_build("scraped", plan, options.against);
    std::this_thread::sleep_for(8s);  // the members prepare their spare segments
    const auto print_idle = [&](const char* state) {
        const auto percent = idle_percent(clusters, 30 * options.scale);
        for (std::size_t i = 0; i < percent.size(); ++i)
            std::printf("idle and %s, build %zu: %.3f %%\n", state, i, percent[i]);
        return percent.front();
    };
    results.add({"idle with metrics, of a core", "%", print_idle("not scraped"), 1, 0.5});
    const std::jthread scraper{[&](const std::stop_token& stop) {
        for (; !stop.stop_requested(); std::this_thread::sleep_for(1s))
            for (auto& cluster : clusters)
                for (std::size_t i = 0; i < cluster.size(); ++i)
                    if (metrics_of(cluster.daemon(i)).empty()) fail("a scrape failed");
    }};
    print_idle("scraped");

    const auto block = block_of(500'000);
    std::vector<Series> commits(clusters.size());
    for (int round = 0; round < 600 * options.scale; ++round)
        for (std::size_t i = 0; i < clusters.size(); ++i) {
            commits[i].all.push_back(clusters[i].commit_binary(clusters[i].leader(), block));
            if (commits[i].all.back() < 0) fail("a commit failed");
            rest_after(block);
        }
    results.compare("binary commit of 0.5 MB, scraped", "ms", medians(commits));
}

void overhead_case(const CaseOptions& options, Results& results) {
    compare_idle(options, results);
    compare_start(0, options, results);
    compare_start(1000, options, results);
}

}  // namespace conductor::bench
