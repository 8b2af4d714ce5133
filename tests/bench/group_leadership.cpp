// The time without a leader, and without blocks, after a failure or a leadership transfer.
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <random>
#include <thread>

#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"

namespace conductor::bench {

using namespace conductor::test;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

double ms_since(Clock::time_point start) {
    return std::chrono::duration<double, std::milli>(Clock::now() - start).count();
}

/// A block of 1.3 MB a second, sealed by the leader's node; every conductor may be elected.
ClusterPlan with_large_blocks() {
    ClusterPlan plan;
    plan.node_flags = {"--block-time-ms=1000", "--payload-bytes=1300000"};
    return plan;
}

std::chrono::milliseconds random_delay(int from, int to) {
    static std::mt19937 random{7};
    return std::chrono::milliseconds{std::uniform_int_distribution{from, to}(random)};
}

void show_progress(int done, int of) {
    if (done % 25 == 0 || done == of) std::fprintf(stderr, "  %d of %d\n", done, of);
}

Row row_of(const std::string& name, const std::vector<double>& samples) {
    Row row{"group", name, {}, {}};
    row.subject.add_round(samples);
    print(row);
    std::printf("%-28s", name.c_str());
    for (const double q : {0.0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 1.0})
        std::printf(" %5.0f", quantile(samples, q));
    std::printf("  (least, 10, 25, 50, 75, 90, 95, 99 %%, most; ms)\n");
    return row;
}

}  // namespace

void failover_case(const CaseOptions& options, Results& results) {
    const int repetitions = options.repetitions > 0 ? options.repetitions : 200;
    Cluster cluster{"failover", with_large_blocks()};
    cluster.sequence();
    std::vector<double> took;
    for (int i = 0; i < repetitions; ++i) {
        const auto old = cluster.leader();
        std::this_thread::sleep_for(random_delay(300, 1300));
        if (!cluster.is_leader(old)) fail("leadership moved by itself");
        const auto start = Clock::now();
        cluster.kill(old);
        (void)cluster.leader(old);
        took.push_back(ms_since(start));
        cluster.start(old);
        if (!cluster.ready(old)) fail("the member does not become ready");
        show_progress(i + 1, repetitions);
    }
    const auto row = row_of("killed to next leader", took);
    results.add({"leader killed to next leader, p50", "ms", row.subject.p50(), 700, 550});
    results.add({"leader killed to next leader, p99", "ms", row.subject.p99(), 1100, 800});
}

void silent_case(const CaseOptions& options, Results& results) {
    const int repetitions = options.repetitions > 0 ? options.repetitions : 60;
    Cluster cluster{"silent", with_large_blocks()};
    cluster.sequence();
    std::vector<double> took;
    int stale_leaders = 0;
    for (int i = 0; i < repetitions; ++i) {
        const auto old = cluster.leader();
        std::this_thread::sleep_for(random_delay(300, 1300));
        const auto start = Clock::now();
        cluster.daemon(old).process().signal(SIGSTOP);
        (void)cluster.leader(old);
        took.push_back(ms_since(start));
        cluster.daemon(old).process().signal(SIGCONT);
        if (cluster.is_leader(old)) ++stale_leaders;  // its first response after SIGCONT
        show_progress(i + 1, repetitions);
    }
    const auto row = row_of("frozen to next leader", took);
    results.add({"leader frozen to next leader, p50", "ms", row.subject.p50(), 1000, 750});
    results.add({"leader frozen to next leader, p99", "ms", row.subject.p99(), 2100, 1800});
    results.add(
        {"thawed leaders that still reported leadership", "", static_cast<double>(stale_leaders), 0, 0});
}

namespace {

double wall_ms() {
    return std::chrono::duration<double, std::milli>(std::chrono::system_clock::now().time_since_epoch())
        .count();
}

/// The number after the first or the last `key` in a JSON list. Empty if the list has no such key.
std::optional<double> json_number(const std::string& list, const std::string& key, bool last) {
    const auto at = last ? list.rfind(key) : list.find(key);
    if (at == std::string::npos) return std::nullopt;
    return std::strtod(list.c_str() + at + key.size(), nullptr);
}

/// The last block that each node has produced.
class Production {
public:
    explicit Production(Cluster& cluster) : cluster_{cluster} {
        for (std::size_t i = 0; i < cluster.size(); ++i) {
            const auto list = cluster.node(i).sim("sim_produced", "[0]");
            last_.push_back(static_cast<std::uint64_t>(json_number(list, "\"seq\":", true).value_or(0)));
        }
    }
    /// Milliseconds from `start` until another node than `old` has its first acknowledged block.
    double time_to_other_block(std::size_t old, double start) {
        for (const auto until = Clock::now() + 30s; Clock::now() < until; std::this_thread::sleep_for(5ms))
            for (std::size_t i = 0; i < cluster_.size(); ++i) {
                if (i == old) continue;
                const auto list = cluster_.node(i).sim("sim_produced", "[" + std::to_string(last_[i]) + "]");
                if (const auto made = json_number(list, "\"unix_ms\":", false)) return *made - start;
            }
        fail("no node produces");
    }

private:
    Cluster& cluster_;
    std::vector<std::uint64_t> last_;
};

void await_production(Cluster& cluster, std::size_t dead = ~std::size_t{0}) {
    const auto leader = cluster.leader(dead);
    const bool produces = eventually(time_limit, [&] {
        const auto head = cluster.node(leader).head_number();
        return cluster.node(leader).flag("active") && head > 0;
    });
    if (!produces) fail("the leader does not produce");
}

double killed_ms(Cluster& cluster) {
    std::this_thread::sleep_for(random_delay(300, 800));
    const auto old = cluster.leader();
    Production production{cluster};
    const auto start = wall_ms();
    cluster.kill(old);
    const auto took = production.time_to_other_block(old, start);
    cluster.start(old);
    if (!cluster.ready(old)) fail("the member does not become ready");
    return took;
}

double frozen_ms(Cluster& cluster) {
    std::this_thread::sleep_for(random_delay(1200, 1700));  // longer than peers.poll-interval
    const auto old = cluster.leader();
    Production production{cluster};
    const auto start = wall_ms();
    cluster.daemon(old).process().signal(SIGSTOP);
    const auto took = production.time_to_other_block(old, start);
    cluster.daemon(old).process().signal(SIGCONT);
    if (!cluster.ready(old)) fail("the member does not become ready");
    return took;
}

/// Applies `change` to a cluster of each build and to one of op-conductor, in turn. The row is that of this
/// build.
Row time_without_blocks(const std::string& name, std::chrono::milliseconds block_time,
                        const std::function<double(Cluster&)>& change, int repetitions,
                        const CaseOptions& options, Results& results) {
    ClusterPlan plan;
    plan.node_flags = {"--block-time-ms=" + std::to_string(block_time.count())};
    auto clusters = one_per_build("leadership", plan, options.against);
    const bool with_go = !options.op_conductor.empty();
    if (with_go) clusters.emplace_back("op-conductor", of_op_conductor(plan, options.op_conductor));
    for (auto& cluster : clusters) cluster.sequence();
    if (options.repetitions > 0) repetitions = options.repetitions;
    std::vector<Series> took(clusters.size());
    for (int i = 0; i < repetitions; ++i) {
        for (std::size_t which = 0; which < clusters.size(); ++which) {
            await_production(clusters[which]);
            took[which].all.push_back(change(clusters[which]));
        }
        show_progress(i + 1, repetitions);
    }
    if (with_go) {
        row_of("op-conductor " + name, took.back().all);
        took.pop_back();
    }
    results.compare(name, "ms", medians(took));
    return row_of(name, took[0].all);
}

}  // namespace

void production_case(const CaseOptions& options, Results& results) {
    const auto row = time_without_blocks("killed to next block", 50ms, killed_ms, 60, options, results);
    results.add({"leader killed to a block elsewhere, p50", "ms", row.subject.p50(), 730, 570});
    results.add({"leader killed to a block elsewhere, p99", "ms", row.subject.p99(), 1200, 860});
}

void frozen_case(const CaseOptions& options, Results& results) {
    const auto row = time_without_blocks("frozen to next block", 50ms, frozen_ms, 40, options, results);
    results.add({"leader frozen to a block elsewhere, p50", "ms", row.subject.p50(), 1000, 750});
}

namespace {

/// Milliseconds from the request until the first block of the successor, whose node may be `behind`.
double transfer_ms(Cluster& cluster, bool behind) {
    const auto old = cluster.leader();
    const auto successor = (old + 1) % cluster.size();
    std::this_thread::sleep_for(random_delay(100, 300));
    if (behind) cluster.node(successor).sim("sim_lag", "[true]");
    if (behind) std::this_thread::sleep_for(20ms);
    const auto params =
        "[\"seq-" + std::to_string(successor + 1) + "\",\"" + cluster.daemon(successor).raft_address() + "\"]";
    Production production{cluster};
    const auto start = wall_ms();
    const auto answer = cluster.call(old, "conductor_transferLeaderToServer", params);
    if (answer.find("\"result\":null") == std::string::npos) fail("no transfer: " + answer);
    const auto took = production.time_to_other_block(old, start);
    if (behind) cluster.node(successor).sim("sim_lag", "[false]");
    return took;
}

}  // namespace

void transfer_case(const CaseOptions& options, Results& results) {
    for (const bool behind : {false, true}) {
        const std::string name{behind ? "transfer, standby behind" : "transfer"};
        const auto transfer = [behind](Cluster& cluster) { return transfer_ms(cluster, behind); };
        auto contenders = options;
        // op-conductor posts only one missing block, so it never starts a node that lacks more and gets no
        // gossip.
        if (behind) contenders.op_conductor.clear();
        const auto row = time_without_blocks(name, 20ms, transfer, 100, contenders, results);
        results.add({name + ", call to first block, p50", "ms", row.subject.p50(), behind ? 100.0 : 40.0,
                     behind ? 50.0 : 18.0});
        results.add({name + ", call to first block, p99", "ms", row.subject.p99(), behind ? 250.0 : 120.0,
                     behind ? 120.0 : 60.0});
    }
}

}  // namespace conductor::bench
