// Links between members that are cut, one-way or half-open, and a frozen leader.
#include <signal.h>

#include <catch2/catch.hpp>
#include <thread>

#include "tests/integration/committing_cluster.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// A networked cluster that has committed something.
struct NetworkedCluster : CommittingCluster {
    explicit NetworkedCluster(const SitesSetup& setup) : CommittingCluster{setup} {
        begin(3);
        REQUIRE(sites.all_reach(number));  // the term gauge is now current
        REQUIRE(term(leader) > 0);
    }
    double term(std::size_t which) { return sites.metric(which, "op_conductor_raft_term").value_or(-1); }
    [[nodiscard]] const std::string& id(std::size_t which) { return sites.at(which).id; }
    [[nodiscard]] std::size_t other(std::size_t which) const { return (leader + which) % 3; }
    /// Waits for a leader other than `old`; -1 after `time_limit`.
    int successor_of(std::size_t old) {
        int successor = -1;
        (void)eventually(time_limit, [&] {
            for (std::size_t i = 0; i < 3; ++i)
                if (i != old && sites.at(i).runs && sites.leads(i)) successor = static_cast<int>(i);
            return successor >= 0;
        });
        return successor;
    }
};

}  // namespace

TEST_CASE("a leader that is cut off in one or both directions steps down and is replaced",
          "[cluster][links][S-18][C-54]") {
    NetworkedCluster cluster{networked_hosts("cluster-cut-leader")};
    for (const auto* way : {"both ways", "it hears nothing", "it is not heard"}) {
        INFO(way);
        const auto old = cluster.sites.leader_index();
        for (std::size_t i = 0; i < 3; ++i) {
            if (i == old) continue;
            if (way != std::string{"it is not heard"})
                cluster.sites.network().cut(cluster.id(i), cluster.id(old));
            if (way != std::string{"it hears nothing"})
                cluster.sites.network().cut(cluster.id(old), cluster.id(i));
        }
        CHECK(eventually(time_limit, [&] { return !cluster.sites.leads(old); }));
        const auto successor = cluster.successor_of(old);
        REQUIRE(successor >= 0);
        const auto refused = cluster.account.commit(*cluster.sites.at(old).daemon.client(),
                                                    small_block(cluster.number + 1'000'000));
        CHECK(refused.find("node is not the leader") != std::string::npos);
        cluster.commit(5);
        cluster.sites.network().heal();
        cluster.commit(5);
        REQUIRE(cluster.sites.all_reach(cluster.number));
    }
    cluster.verify_logs();
}

TEST_CASE("a follower with a one-way link to the leader causes no election, and catches up",
          "[cluster][links][C-25][C-35]") {
    run_steady(default_stall, [&](Steady& steady) {
        NetworkedCluster cluster{with_product_timeouts(networked_hosts("cluster-cut-follower"))};
        const auto term = cluster.term(cluster.leader);
        const auto follower = cluster.other(1);
        for (const bool deaf : {true, false}) {
            INFO((deaf ? "it hears no leader" : "no leader hears it"));
            const auto from = deaf ? cluster.leader : follower;
            const auto to = deaf ? follower : cluster.leader;
            cluster.sites.network().cut(cluster.id(from), cluster.id(to));
            const auto until = std::chrono::steady_clock::now() + 4s;
            while (std::chrono::steady_clock::now() < until) {
                cluster.commit(2);
                steady.expect(cluster.sites.leads(cluster.leader));
            }
            cluster.sites.network().heal();
            cluster.commit(3);
            REQUIRE(cluster.sites.all_reach(cluster.number));
        }
        steady.expect(cluster.sites.leader() == static_cast<int>(cluster.leader));
        steady.expect(cluster.term(cluster.leader) == term);
        cluster.verify_logs();
    });
}

TEST_CASE("half-open connections of any member are detected and replaced", "[cluster][links]") {
    NetworkedCluster cluster{networked_hosts("cluster-half-open")};
    for (std::size_t host = 0; host < 3; ++host) {
        INFO("connections of " << cluster.id(host) << " are forgotten");
        cluster.sites.network().forget_connections_of(cluster.id(host));
        cluster.commit(5);
        REQUIRE(cluster.sites.all_reach(cluster.number));
    }
    cluster.verify_logs();
}

TEST_CASE("a leader that was frozen for ten seconds denies leadership from its first response",
          "[cluster][links][C-90]") {
    run_steady(patient_stall, [&](Steady& steady) {
        NetworkedCluster cluster{networked_hosts("cluster-frozen")};
        const auto old = cluster.leader;
        auto& frozen = cluster.sites.at(old).daemon;
        frozen.process().freeze();
        cluster.sites.at(old).runs = false;  // it cannot respond
        const auto successor = cluster.successor_of(old);
        REQUIRE(successor >= 0);
        cluster.commit(20);
        claim_parent(cluster.sites.at(old).node, small_block(3'000'000));

        // These requests wait in its sockets until it continues. Only one is a commit, because a second
        // would replace it while the node is asked for the parent.
        std::vector<std::string> answers(20);
        constexpr std::size_t commit = 1;
        std::vector<std::thread> callers;
        for (std::size_t i = 0; i < answers.size(); ++i)
            callers.emplace_back([&, i] {
                const auto client = frozen.client(20s);
                CommitAccount unacknowledged;
                answers[i] = i != commit ? rpc_call(*client, "conductor_leader")
                                         : unacknowledged.commit(*client, small_block(3'000'000));
            });
        std::this_thread::sleep_for(10s);
        frozen.process().signal(SIGCONT);
        for (auto& thread : callers) thread.join();
        for (std::size_t i = 0; i < answers.size(); ++i) {
            INFO(answers[i]);
            if (i != commit)
                REQUIRE(answers[i].find("\"result\":false") != std::string::npos);
            else
                REQUIRE(answers[i].find("leader") != std::string::npos);
        }
        const auto until = std::chrono::steady_clock::now() + 2s;
        while (std::chrono::steady_clock::now() < until) REQUIRE_FALSE(cluster.sites.leads(old));
        cluster.sites.at(old).runs = true;
        steady.expect(cluster.sites.leader() == successor);
        cluster.commit(3);
        cluster.verify_logs();
    });
}
