// What `tls.mode=require` and `auth.mode=enforce` cost. A locked and a plain cluster take turns. As op-node
// does, the client sends its token over plain loopback.
#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <random>
#include <thread>

#include "tests/bench/group_cases.hpp"
#include "tests/bench/group_cluster.hpp"
#include "tests/support/certificates.hpp"

namespace conductor::bench {

using Clock = std::chrono::steady_clock;

namespace {

class Locks {
public:
    Locks() {
        const auto file = work_.path() / "auth";
        std::ofstream{file} << "bench operator " << operator_token << "\nmembers member " << member_token
                            << "\n";
        std::filesystem::permissions(file, std::filesystem::perms::owner_read);
    }

    ClusterPlan applied_to(ClusterPlan plan) {
        plan.token = operator_token;
        plan.environment["OP_CONDUCTOR_AUTH_MODE"] = "enforce";
        plan.environment["OP_CONDUCTOR_AUTH_FILE"] = (work_.path() / "auth").string();
        plan.environment["OP_CONDUCTOR_TLS_MODE"] = "require";
        plan.environment["OP_CONDUCTOR_TLS_CA"] = authority_.ca().path;
        plan.prepare = [this](const std::string& id, test::ConductorDaemon& daemon) {
            const auto files = authority_.issue(id);
            std::filesystem::permissions(files.key.path, std::filesystem::perms::owner_read);
            daemon.set("OP_CONDUCTOR_TLS_CERT", files.cert.path);
            daemon.set("OP_CONDUCTOR_TLS_KEY", files.key.path);
        };
        return plan;
    }

private:
    static constexpr const char* operator_token = "operator-of-the-benchmark";
    static constexpr const char* member_token = "member-of-the-benchmark";
    test::TempDir work_{"bench-locks"};
    test::Authority authority_{"benchmark"};
};

/// The subject is the locked cluster, and the floor the plain one. They go first in turn.
Row take_turns(const std::string& name, Cluster& locked, Cluster& plain, int rounds, int in_round,
               const std::function<double(Cluster&)>& measure) {
    if (test::rpc_call(*locked.daemon(0).client(), "conductor_leader").find("\"result\"") != std::string::npos)
        fail("the locked cluster serves a caller without a token");
    Row row{"group locked", name, {}, {}};
    const std::array clusters{&locked, &plain};
    std::size_t first = 0;
    for (int round = 0; round < rounds; ++round) {
        std::array<std::vector<double>, 2> took;
        for (int i = 0; i < in_round; ++i, first = 1 - first)
            for (const auto turn : {first, 1 - first}) took[turn].push_back(measure(*clusters[turn]));
        row.subject.add_round(took[0]);
        row.floor.add_round(took[1]);
    }
    print(row);
    return row;
}

Row locked_commits(Locks& locks, const CaseOptions& options) {
    Cluster locked{"locked", locks.applied_to(short_log())};
    Cluster plain{"plain", short_log()};
    locked.warm_up(options.scale);
    plain.warm_up(options.scale);
    const auto block = block_of(1'300'000);
    const int rounds = std::max(1, static_cast<int>(12 * options.scale));
    return take_turns("commit 1.3MB", locked, plain, rounds, 20, [&](Cluster& cluster) {
        const auto took = cluster.commit(cluster.leader(), block);
        if (took < 0) fail("a commit failed");
        rest_after(block);
        return took;
    });
}

Row locked_failovers(Locks& locks, const CaseOptions& options) {
    ClusterPlan plan;
    plan.node_flags = {"--block-time-ms=1000"};
    Cluster locked{"locked", locks.applied_to(plan)};
    Cluster plain{"plain", plan};
    locked.sequence();
    plain.sequence();
    std::mt19937 random{7};
    const int repetitions = options.repetitions > 0 ? options.repetitions : 40;
    return take_turns("killed to next leader", locked, plain, 1, repetitions, [&](Cluster& cluster) {
        std::this_thread::sleep_for(std::chrono::milliseconds{std::uniform_int_distribution{100, 300}(random)});
        const auto old = cluster.leader();
        const auto start = Clock::now();
        cluster.kill(old);
        (void)cluster.leader(old);
        const auto took = std::chrono::duration<double, std::milli>(Clock::now() - start).count();
        cluster.start(old);
        if (!cluster.ready(old)) fail("the member does not become ready");
        return took;
    });
}

}  // namespace

void locked_case(const CaseOptions& options, Results& results) {
    Locks locks;
    const auto commits = locked_commits(locks, options);
    results.add({"locked commit 1.3MB, p50 against plain", "x", commits.subject.p50() / commits.floor.p50(),
                 1.35, 1.15});
    const auto failovers = locked_failovers(locks, options);
    results.add(
        {"locked failover, p50 above plain", "ms", failovers.subject.p50() - failovers.floor.p50(), 50, 10});
    print_table({commits, failovers});
}

}  // namespace conductor::bench
