// Latency and throughput of commits, and the latency of other calls during commits.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <deque>
#include <random>
#include <thread>
#include <utility>

#include "core/conductor/payload/transcode.hpp"
#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"
#include "tests/bench/group_floor.hpp"

namespace conductor::bench {

using namespace conductor::test;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

double floor_commit(HttpClient& client, const RecordedBlock& block) {
    const auto next = at_height(block, first_number);
    const auto start = Clock::now();
    const auto answer = client.post("/", "application/json", next.body);
    if (!answer || answer->status != 200) fail("the floor does not answer");
    return std::chrono::duration<double, std::milli>(Clock::now() - start).count();
}

double succeeded(double took) {
    if (took < 0) fail("a commit failed");
    return took;
}

struct Size {
    const char* name;
    std::size_t ssz;
    int commits;  ///< a round
    double must;  ///< times faster than op-conductor, for a binary commit
    double aim;
};
constexpr Size sizes[] = {{"2KB", 2'000, 20, 1.1, 1.5},     {"0.1MB", 100'000, 20, 1.4, 2},
                          {"0.5MB", 500'000, 40, 2.5, 3.5}, {"1.3MB", 1'300'000, 20, 2.5, 3.5},
                          {"2MB", 2'000'000, 15, 2.5, 3.5}, {"10MB", 10'000'000, 6, 2.5, 3.5}};

/// The size of a chain with five blocks a second.
bool is_small(const RecordedBlock& block) {
    return block.envelope.ssz.size() < 200'000;
}

int rounds_of(const CaseOptions& options, int usual) {
    return std::max(5, static_cast<int>(std::lround(usual * options.scale)));
}

std::string build_name(std::size_t index) {
    return "build " + std::to_string(index + 1);
}

/// The cluster under test and the clusters that it is compared with.
struct Contenders {
    Contenders(const CaseOptions& options, ClusterPlan plan) : ours{"commit", plan} {
        for (const auto& program : options.against) {
            std::printf("%s is %s\n", build_name(others.size()).c_str(), program.c_str());
            plan.program = program;
            others.emplace_back("against", plan);
        }
        if (!options.op_conductor.empty())
            go.emplace("op-conductor", of_op_conductor({}, options.op_conductor));
    }
    void warm_up(double scale) {
        if (!go) std::puts(without_op_conductor);
        ours.warm_up(scale);
        for (auto& other : others) other.warm_up(scale);
    }
    Cluster ours;
    std::deque<Cluster> others;
    std::optional<Cluster> go;
};

/// One way to commit a block, and its latencies.
struct Route {
    Series* series;
    std::function<double()> commit;
    std::vector<double> round{};
};

// The order is shuffled for every commit, so that no route always follows the same other one.
void run_round(std::vector<Route> routes, const RecordedBlock& block, int commits, bool back_to_back) {
    static std::mt19937 random{7};
    for (int i = 0; i < commits; ++i) {
        const auto began = Clock::now();
        std::ranges::shuffle(routes, random);
        for (auto& route : routes) {
            route.round.push_back(succeeded(route.commit()));
            if (!back_to_back) rest_after(block);
        }
        if (!back_to_back && is_small(block)) std::this_thread::sleep_until(began + 200ms);
    }
    for (const auto& route : routes) route.series->add_round(route.round);
}

// Base's fork of op-conductor takes SSZ at /commit-unsafe-payload; Optimism's does not have that path.
bool has_binary_commit(Cluster& cluster) {
    const auto client = cluster.daemon(cluster.leader()).client();
    const auto answer = client->post("/commit-unsafe-payload", "application/octet-stream", "");
    if (!answer) fail("op-conductor does not answer");
    return answer->status != 404;
}

void print_samples(const Row& row) {
    std::printf("samples of %s:", row.name.c_str());
    for (const auto ms : row.subject.all) std::printf(" %.2f", ms);
    std::puts("");
}

void measure_commits(Contenders& all, const std::string& log, const CaseOptions& options, Results& results) {
    const TempDir work{"bench-group-floor"};
    const ClusterFloor floor{3, work.path()};
    HttpClient floor_client{"127.0.0.1", floor.port(), 10s};
    std::this_thread::sleep_for(3s);  // the floor fills its files, and the members finish their spare segments
    const bool go_takes_binary = all.go && has_binary_commit(*all.go);
    if (all.go && !go_takes_binary) std::puts("this op-conductor has no binary commit; Base's fork has one");
    std::vector<Row> rows;
    for (const auto& size : sizes) {
        const auto block = block_of(size.ssz);
        const auto json_to = [&block](Cluster& cluster) {
            return [&block, &cluster, at = cluster.leader()] { return cluster.commit(at, block); };
        };
        const auto binary_to = [&block](Cluster& cluster) {
            return [&block, &cluster, at = cluster.leader()] { return cluster.commit_binary(at, block); };
        };
        Series json, binary, raw, go, go_binary;
        std::vector<Route> routes{{&json, json_to(all.ours)},
                                  {&binary, binary_to(all.ours)},
                                  {&raw, [&] { return floor_commit(floor_client, block); }}};
        // The binary commits give all builds the same load.
        std::vector<Series> other_json(all.others.size()), other_binary(all.others.size());
        for (std::size_t i = 0; i < all.others.size(); ++i) {
            routes.push_back({&other_json[i], json_to(all.others[i])});
            routes.push_back({&other_binary[i], binary_to(all.others[i])});
        }
        for (int i = 0; i < 3; ++i)
            for (const auto& route : routes) succeeded(route.commit());
        const int count = options.repetitions > 0 ? options.repetitions : size.commits;
        const bool with_go = all.go && size.ssz <= largest_json_block_of_op_conductor;
        std::vector<Route> go_routes;
        if (with_go) go_routes.push_back({&go, json_to(*all.go)});
        if (go_takes_binary) go_routes.push_back({&go_binary, binary_to(*all.go)});
        // Small blocks leave it little work, and their ratio is too close to 1 for separate rounds.
        if (is_small(block)) std::ranges::move(std::exchange(go_routes, {}), std::back_inserter(routes));
        for (int round = 0; round < rounds_of(options, 7); ++round) {
            run_round(routes, block, count, options.back_to_back);
            // In rounds of their own: its followers and its garbage collector work long after the response.
            for (const auto& route : go_routes) {
                run_round({route}, block, (count + 1) / 2, options.back_to_back);
                std::this_thread::sleep_for(500ms);
            }
        }
        const auto report = [&](const std::string& label, const Series& series) {
            rows.push_back({"group commit", label + " " + size.name, series, raw});
            print(rows.back());
            if (options.samples) print_samples(rows.back());
        };
        report("floor", raw);
        report("json", json);
        report("binary", binary);
        for (std::size_t i = 0; i < other_json.size(); ++i) {
            report(build_name(i) + " json", other_json[i]);
            report(build_name(i) + " binary", other_binary[i]);
        }
        if (with_go) report("op-conductor json", go);
        if (go_takes_binary) report("op-conductor binary", go_binary);
        const auto name = " commit " + (size.name + log);
        if (go_takes_binary) {
            results.add({"binary" + name + ", faster than op-conductor", "x", go_binary.p50() / binary.p50(),
                         size.must, size.aim, true});
            results.add({"binary" + name + ", p99 faster than op-conductor", "x",
                         go_binary.p99() / binary.p99(), 1, 2, true});
        }
        if (is_small(block)) continue;  // the other limits are for costs that grow with the block
        results.add({"JSON" + name + ", p50 against floor", "x", json.p50() / raw.p50(), 2.0, 1.4});
        results.add({"JSON" + name + ", p99 against own p50", "x", json.p99() / json.p50(), 2.5, 2});
        results.add({"binary" + name + ", p50 against floor", "x", binary.p50() / raw.p50(), 2.0, 1.25});
        results.add({"binary" + name + ", p50 against JSON", "x", binary.p50() / json.p50(), 1, 1});
        for (std::size_t i = 0; i < other_json.size(); ++i)
            results.add({"JSON" + name + ", p50 against " + build_name(i), "x",
                         json.p50() / other_json[i].p50(), 1.03, 1});
        if (with_go)
            results.add(
                {"JSON" + name + ", faster than op-conductor", "x", go.p50() / json.p50(), 10, 15, true});
    }
    print_table(rows);
}

void measure_unknown_keys(Cluster& cluster, const CaseOptions& options, Results& results) {
    const auto ordinary = block_of(600'000);
    auto forked = block_of(500'000);
    auto json = payload::envelope_to_json(forked.envelope);
    json.insert(json.size() - 2,
                R"(,"blockAccessList":"0x)" + std::string(200'000, 'c') + R"(","slotNumber":"0x1")");
    forked.envelope = *payload::envelope_from_json(json);
    const auto leader = cluster.leader();
    Series of_ordinary, of_forked;
    const std::vector<Route> routes{{&of_ordinary, [&] { return cluster.commit(leader, ordinary); }},
                                    {&of_forked, [&] { return cluster.commit(leader, forked); }}};
    for (int round = 0; round < rounds_of(options, 7); ++round)
        run_round(routes, ordinary, 40, options.back_to_back);
    print(Row{"group commit", "json 0.5MB + 0.1MB unknown", of_forked, of_ordinary});
    results.add({"0.5MB with 0.1MB of unknown keys, p50 against 0.6MB", "x",
                 of_forked.p50() / of_ordinary.p50(), 1.3, 1.2});
}

double commits_per_second(Cluster& cluster, int clients, double seconds) {
    const auto leader = cluster.leader();
    // All clients send the same height: a payload that is not newer is stored too. Their bytes differ, because
    // conductord stores identical payloads in flight only once.
    std::vector<std::string> bodies(static_cast<std::size_t>(clients));
    const auto number = cluster.next_number();
    const auto block = block_of(500'000);
    for (std::size_t i = 0; i < bodies.size(); ++i) {
        bodies[i] = at_height(block, number).body;
        const std::string key = R"("feeRecipient":"0x)";
        bodies[i].at(bodies[i].find(key) + key.size()) = static_cast<char>('0' + i);
    }
    std::atomic<int> count{0};
    std::vector<std::thread> threads;
    threads.reserve(bodies.size());
    const auto began = Clock::now();
    const auto elapsed = [began] { return std::chrono::duration<double>(Clock::now() - began).count(); };
    for (const auto& body : bodies)
        threads.emplace_back([&, body] {
            for (const auto client = cluster.daemon(leader).client(); elapsed() < seconds; ++count) {
                const auto answer = client->post("/", "application/json", body);
                if (!answer || answer->body.find("\"result\":null") == std::string::npos)
                    fail("a commit failed");
            }
        });
    for (auto& thread : threads) thread.join();
    const auto rate = count / elapsed();
    std::this_thread::sleep_for(500ms);  // the slower follower catches up
    return rate;
}

double floor_commits_per_second(const ClusterFloor& floor, double seconds) {
    HttpClient client{"127.0.0.1", floor.port(), 10s};
    const auto body = at_height(block_of(500'000), first_number).body;
    const auto began = Clock::now();
    for (int count = 1;; ++count) {
        if (!client.post("/", "application/json", body)) fail("the floor does not answer");
        const auto elapsed = std::chrono::duration<double>(Clock::now() - began).count();
        if (elapsed >= seconds) return count / elapsed;
    }
}

}  // namespace

void commit_case(const CaseOptions& options, Results& results) {
    Contenders all{options, short_log()};
    all.warm_up(options.scale);
    measure_commits(all, "", options, results);
    measure_unknown_keys(all.ours, options, results);
}

// A new log: each segment is written for the first time, while the next spares are being prepared.
void young_case(const CaseOptions& options, Results& results) {
    ClusterPlan plan;
    plan.environment["OP_CONDUCTOR_STORAGE_RETAIN_BYTES"] = "8589934592";  // no segment is recycled
    auto without_go = options;
    without_go.op_conductor.clear();
    Contenders all{without_go, plan};
    measure_commits(all, ", young log", options, results);
}

void throughput_case(const CaseOptions& options, Results& results) {
    Contenders all{options, short_log()};
    const TempDir work{"bench-group-floor"};
    const ClusterFloor floor{3, work.path()};
    all.warm_up(options.scale);
    for (const int clients : {1, 4}) {
        Series ours, go, raw;
        std::vector<Series> others(all.others.size());
        for (int round = 0; round < 3; ++round) {
            ours.all.push_back(commits_per_second(all.ours, clients, 3 * options.scale));
            // The floor serves one connection.
            if (clients == 1) raw.all.push_back(floor_commits_per_second(floor, 3 * options.scale));
            for (std::size_t i = 0; i < others.size(); ++i)
                others[i].all.push_back(commits_per_second(all.others[i], clients, 3 * options.scale));
            if (all.go) go.all.push_back(commits_per_second(*all.go, clients, 3 * options.scale));
        }
        const auto name = "0.5 MB, " + std::to_string(clients) + " client(s)";
        const auto report = [&name](const std::string& label, const Series& rates) {
            std::printf("%s, %-14s %8.1f commits/s; rounds:", name.c_str(), label.c_str(), rates.p50());
            for (const auto rate : rates.all) std::printf(" %.0f", rate);
            std::puts("");
        };
        if (clients == 1) report("floor", raw);
        report("conductord", ours);
        for (std::size_t i = 0; i < others.size(); ++i) {
            report(build_name(i), others[i]);
            results.add(
                {name + ", against " + build_name(i), "x", ours.p50() / others[i].p50(), 0.97, 1, true});
        }
        if (all.go) {
            report("op-conductor", go);
            results.add({name + ", against op-conductor", "x", ours.p50() / go.p50(), 12, 20, true});
        } else {
            const double must = clients == 1 ? 200 : 300;
            results.add({name, "/s", ours.p50(), must, 2 * must, true});
        }
    }
}

void leader_case(const CaseOptions& options, Results& results) {
    Cluster cluster{"leader", short_log()};
    const auto leader = cluster.leader();
    cluster.warm_up(options.scale);
    const auto block = block_of(2'000'000);
    std::atomic<bool> over{false};
    std::thread committer{[&] {
        const auto client = cluster.daemon(leader).client();
        for (auto next = Clock::now(); !over; std::this_thread::sleep_until(next)) {
            const auto commit = at_height(block, cluster.next_number());
            const auto answer = client->post("/", "application/json", commit.body);
            if (!answer || answer->status != 200) fail("a commit failed");
            next += 200ms;
        }
    }};
    Row row{"group", "conductor_leader by 2MB 5/s", {}, {}};
    std::vector<double> took;
    const auto until = Clock::now() + std::chrono::duration<double>(20 * options.scale);
    while (Clock::now() < until) {
        const auto start = Clock::now();
        if (!cluster.is_leader(leader)) fail("the leader has changed");
        took.push_back(std::chrono::duration<double, std::milli>(Clock::now() - start).count());
        std::this_thread::sleep_for(10ms);
    }
    over = true;
    committer.join();
    row.subject.add_round(took);
    print(row);
    results.add({"conductor_leader beside 2 MB commits, p50", "ms", row.subject.p50(), 0.3, 0.3});
    results.add({"conductor_leader beside 2 MB commits, p99", "ms", row.subject.p99(), 5, 5});
}

namespace {

/// Alternates commits between two clusters. `other` is reported as the floor.
Row alternate_commits(const std::string& name, Cluster& subject, Cluster& other, const RecordedBlock& block,
                      int rounds) {
    Row row{"group growth", name, {}, {}};
    const auto subject_leader = subject.leader();
    const auto other_leader = other.leader();
    for (int i = 0; i < 5; ++i) {
        succeeded(subject.commit(subject_leader, block));
        succeeded(other.commit(other_leader, block));
    }
    for (int round = 0; round < rounds; ++round) {
        std::vector<double> subject_ms;
        std::vector<double> other_ms;
        for (int i = 0; i < 20; ++i) {
            subject_ms.push_back(succeeded(subject.commit(subject_leader, block)));
            other_ms.push_back(succeeded(other.commit(other_leader, block)));
        }
        row.subject.add_round(subject_ms);
        row.floor.add_round(other_ms);
    }
    print(row);
    return row;
}

}  // namespace

void entries_case(const CaseOptions& options, Results& results) {
    Cluster few{"few", {}};
    Cluster many{"many", {}};
    const auto filler = block_of(20'000);
    const auto few_leader = few.leader();
    const auto many_leader = many.leader();
    for (int i = 0; i < 100; ++i) succeeded(few.commit(few_leader, filler));
    for (int i = 0; i < 10'000; ++i) succeeded(many.commit(many_leader, filler));
    const auto row = alternate_commits("10 000 entries against 100, 0.5MB", many, few, block_of(500'000),
                                       rounds_of(options, 9));
    results.add(
        {"commit p50, 10 000 entries against 100", "x", row.subject.p50() / row.floor.p50(), 1.1, 1.05});
}

// Also measures the floor with as many processes, because all members share this machine's cores.
void members_case(const CaseOptions& options, Results& results) {
    const auto block = block_of(500'000);
    Cluster three{"three", {}};
    const TempDir three_work{"bench-floor-3"};
    const ClusterFloor three_floor{3, three_work.path()};
    HttpClient three_client{"127.0.0.1", three_floor.port(), 10s};
    for (const std::size_t size : {5U, 7U}) {
        const auto name = std::to_string(size);
        ClusterPlan plan;
        plan.size = size;
        Cluster large{"members-" + name, plan};
        const TempDir work{"bench-floor-" + name};
        const ClusterFloor floor{size, work.path()};
        HttpClient client{"127.0.0.1", floor.port(), 10s};
        const auto row =
            alternate_commits(name + " members against 3, 0.5MB", large, three, block, rounds_of(options, 9));
        Row raw{"group growth", name + " processes against 3, 0.5MB", {}, {}};
        for (int round = 0; round < rounds_of(options, 9); ++round) {
            std::vector<double> of_large;
            std::vector<double> of_three;
            for (int i = 0; i < 20; ++i) {
                of_large.push_back(floor_commit(client, block));
                of_three.push_back(floor_commit(three_client, block));
            }
            raw.subject.add_round(of_large);
            raw.floor.add_round(of_three);
        }
        print(raw);
        results.add({"commit p50, " + name + " members against 3", "x", row.subject.p50() / row.floor.p50(),
                     size == 5 ? 2.0 : 3.0, size == 5 ? 1.7 : 2.4});
    }
}

}  // namespace conductor::bench
