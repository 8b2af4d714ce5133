// Three real conductors: frozen leaders, frozen transfer targets, and members that are added or move.
#include <csignal>

#include "tests/integration/committing_cluster.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

std::string member_params(Site& site) {
    return "[\"" + site.id + "\",\"" + site.daemon.raft_address() + "\"]";
}

}  // namespace

TEST_CASE("a frozen leader is replaced before raft.heartbeat-timeout, unless raft.fast-failover is off",
          "[leadership]") {
    const bool fast = GENERATE(true, false);
    CommittingCluster cluster{
        three_hosts("frozen-leader", {{"OP_CONDUCTOR_RAFT_HEARTBEAT_TIMEOUT", fast ? "60s" : "6s"},
                                      {"OP_CONDUCTOR_RAFT_FAST_FAILOVER", fast ? "true" : "false"}})};
    auto& sites = cluster.sites;
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    // A follower learns the lease timeouts of the others from their reports.
    for (std::size_t i = 0; i < sites.size(); ++i)
        REQUIRE(eventually(time_limit, [&] {
            const auto peers = sites.call(i, "conductor_peers");
            return peers.find("\"paused\":false") != peers.rfind("\"paused\":false");
        }));
    const auto old = sites.leader_index();
    const auto followers = Sites::others(old);
    sites.at(old).daemon.process().freeze();
    const auto frozen_at = std::chrono::steady_clock::now();
    // With fast failover the heartbeat timeout is longer than this wait, so it cannot cause the election.
    CHECK(eventually(time_limit, [&] { return sites.leads(followers[0]) || sites.leads(followers[1]); }));
    if (!fast) CHECK(std::chrono::steady_clock::now() - frozen_at > 3500ms);
    sites.at(old).daemon.process().signal(SIGCONT);
    CHECK_FALSE(sites.leads(old));
}

TEST_CASE("a transfer to a frozen member fails, names the leader, and causes no election later",
          "[leadership][C-80]") {
    run_steady(patient_stall, [&](Steady& steady) {
        CommittingCluster cluster{three_hosts("frozen-target")};
        auto& sites = cluster.sites;
        cluster.begin(3);
        REQUIRE(sites.all_reach(cluster.number));
        const auto leader = sites.leader_index();
        const auto target = Sites::others(leader)[0];
        const auto term = sites.metric(leader, "op_conductor_raft_term");
        const auto params = member_params(sites.at(target));
        sites.at(target).daemon.process().freeze();
        REQUIRE_THAT(sites.call(leader, "conductor_transferLeaderToServer", params),
                     Contains("leadership transfer timeout: the leader is " + sites.at(leader).id));
        sites.at(target).daemon.process().signal(SIGCONT);
        cluster.commit(3);
        REQUIRE(sites.all_reach(cluster.number));
        steady.expect(sites.metric(target, "op_conductor_raft_term") == term);

        const auto current = sites.leader_index();
        steady.expect(current == leader);
        if (current != leader) return;
        REQUIRE_THAT(sites.call(leader, "conductor_transferLeaderToServer", params),
                     Contains("\"result\":null"));
        REQUIRE(sites.leads(target));
    });
}

TEST_CASE("response and log warn of a new voter that is paused", "[leadership]") {
    Sites sites{three_hosts("paused-voter")};
    sites.configure_peers();
    for (std::size_t i = 0; i < 3; ++i) REQUIRE(sites.start(i));
    REQUIRE(sites.leader() == 0);
    CHECK_THAT(sites.call(0, "conductor_addServerAsVoter", member_params(sites.at(1))),
               Contains(R"("result":null,"warning":"seq-2 is paused)") && Contains("conductor_resume"));
    CHECK(sites.at(0).daemon.process().line_with("event=member_paused", time_limit));

    REQUIRE_THAT(sites.call(2, "conductor_resume"), Contains("\"result\":null"));
    CHECK_THAT(sites.call(sites.leader_index(), "conductor_addServerAsVoter", member_params(sites.at(2))),
               Contains("\"result\":null}"));
}

TEST_CASE("a voter that returns under a new address counts again after it is added with that address",
          "[leadership]") {
    CommittingCluster cluster{three_hosts("moved-voter")};
    auto& sites = cluster.sites;
    cluster.begin(3);
    REQUIRE(sites.stop(1) == 0);
    cluster.commit(3);
    const HeldPort port;
    const auto number = std::to_string(port.number());
    sites.at(1).daemon.set("OP_CONDUCTOR_CONSENSUS_PORT", number);
    REQUIRE(sites.start(1));
    CHECK_THAT(sites.call(sites.leader_index(), "conductor_addServerAsVoter",
                          R"(["seq-2","127.0.0.1:)" + number + "\"]"),
               Contains("\"result\":null"));
    REQUIRE(sites.all_reach(cluster.number));
    sites.kill(2);
    cluster.commit(3);
}
