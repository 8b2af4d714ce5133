// Three real conductors: frozen leaders, frozen transfer targets, and members that are added or move.
#include <csignal>

#include "tests/integration/committing_cluster.hpp"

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
        three_hosts("frozen-leader", {{"OP_CONDUCTOR_RAFT_HEARTBEAT_TIMEOUT", fast ? "60s" : "5s"},
                                      {"OP_CONDUCTOR_RAFT_LEASE_TIMEOUT", "1500ms"},
                                      {"OP_CONDUCTOR_RAFT_FAST_FAILOVER", fast ? "true" : "false"}})};
    auto& sites = cluster.sites;
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    for (const std::size_t i : {1U, 2U})
        REQUIRE(eventually(time_limit,
                           [&] { return sites.at(i).node.head_number() >= 25; }));  // two polls of the peers
    REQUIRE(sites.leads(0));
    const auto frozen_at = std::chrono::steady_clock::now();
    sites.at(0).daemon.process().signal(SIGSTOP);
    // With fast failover the heartbeat timeout is longer than this wait, so it cannot cause the election.
    CHECK(eventually(time_limit, [&] { return sites.leads(1) || sites.leads(2); }));
    if (!fast) CHECK(std::chrono::steady_clock::now() - frozen_at > 3500ms);
    sites.at(0).daemon.process().signal(SIGCONT);
    CHECK_FALSE(sites.leads(0));
}

TEST_CASE("a transfer to a frozen member fails, names the leader, and causes no election later",
          "[leadership][C-80]") {
    CommittingCluster cluster{three_hosts("frozen-target")};
    auto& sites = cluster.sites;
    cluster.begin(3);
    REQUIRE(sites.all_reach(cluster.number));
    const auto term = sites.metric(0, "op_conductor_raft_term");
    const auto params = member_params(sites.at(1));
    sites.at(1).daemon.process().signal(SIGSTOP);
    CHECK_THAT(sites.call(0, "conductor_transferLeaderToServer", params),
               Contains("leadership transfer timeout: the leader is seq-1"));
    sites.at(1).daemon.process().signal(SIGCONT);
    cluster.commit(3);
    REQUIRE(sites.all_reach(cluster.number));
    CHECK(sites.metric(1, "op_conductor_raft_term") == term);

    CHECK_THAT(sites.call(0, "conductor_transferLeaderToServer", params), Contains("\"result\":null"));
    CHECK(sites.leads(1));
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
    CHECK_THAT(sites.call(0, "conductor_addServerAsVoter", member_params(sites.at(2))),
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
    CHECK_THAT(sites.call(0, "conductor_addServerAsVoter", R"(["seq-2","127.0.0.1:)" + number + "\"]"),
               Contains("\"result\":null"));
    REQUIRE(sites.all_reach(cluster.number));
    sites.kill(2);
    cluster.commit(3);
}
