// Failover after the leader is killed, and voting after a lost disk, with three daemons and three simnodes.
#include <signal.h>

#include <catch2/catch.hpp>
#include <sstream>

#include "tests/integration/three_hosts.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

const std::string leader_gone{"event=leader_gone"};

std::size_t times_logged(Site& site, const std::string& text) {
    std::istringstream lines{site.daemon.process().output()};
    std::size_t count = 0;
    for (std::string line; std::getline(lines, line);)
        if (line.find(text) != std::string::npos) ++count;
    return count;
}

std::string readiness(Site& site) {
    const auto answer = site.daemon.client()->get("/readyz");
    return answer ? std::to_string(answer->status) + " " + answer->body : "no answer";
}

/// A member other than `than` reports that it leads.
bool another_leads(Sites& sites, std::size_t than) {
    return eventually(time_limit, [&] {
        const auto leader = sites.leader();
        return leader >= 0 && static_cast<std::size_t>(leader) != than;
    });
}

struct Roles {
    std::size_t leader, lagging, wiped;
};

/// The leader and one follower acknowledge blocks that the other follower lacks. Then both are killed, and that
/// follower loses its disk. It is never seq-1, which has the bootstrap flag.
Roles lose_a_disk(Sites& sites, CommitAccount& account, std::uint64_t& number) {
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    for (int i = 0; i < 10; ++i) REQUIRE(sites.commit(account, small_block(number++)).empty());
    REQUIRE(sites.all_reach(number - 1));
    const auto leader = sites.leader_index();
    const auto [lagging, wiped] = Sites::others(leader);
    sites.kill(lagging);
    for (int i = 0; i < 10; ++i) REQUIRE(sites.commit(account, small_block(number++)).empty());
    sites.kill(wiped);
    sites.kill(leader);
    std::filesystem::remove_all(sites.at(wiped).daemon.store());
    return {leader, lagging, wiped};
}

/// Counts how often a leader is seen within 4 s, which is four heartbeat timeouts.
int leaders_seen(Sites& sites, const std::vector<std::size_t>& members) {
    int seen = 0;
    const auto until = std::chrono::steady_clock::now() + 4s;
    while (std::chrono::steady_clock::now() < until) {
        for (const auto i : members)
            if (sites.call(i, "conductor_leader").find("\"result\":true") != std::string::npos) ++seen;
        std::this_thread::sleep_for(20ms);
    }
    return seen;
}

}  // namespace

TEST_CASE("followers detect a killed leader by refused connections, but not a frozen one",
          "[integration][failover][C-91]") {
    Sites sites{three_hosts("failover-gone")};
    REQUIRE(sites.form() == "");
    CommitAccount account;
    std::uint64_t number = 1'000'000;
    REQUIRE(sites.commit(account, small_block(number++)).empty());

    const auto killed = sites.leader_index();
    sites.kill(killed);
    REQUIRE(another_leads(sites, killed));
    // The other follower may get the request for its vote before it has noticed anything itself.
    CHECK(sites.at(sites.leader_index()).daemon.process().line_with(leader_gone, time_limit));
    REQUIRE(sites.start(killed));
    REQUIRE(sites.commit(account, small_block(number++)).empty());
    REQUIRE(sites.all_reach(number - 1));

    const auto frozen = sites.leader_index();
    std::vector<std::size_t> before;
    for (std::size_t i = 0; i < sites.size(); ++i) before.push_back(times_logged(sites.at(i), leader_gone));
    sites.at(frozen).daemon.process().freeze();
    sites.at(frozen).runs = false;
    CHECK(another_leads(sites, frozen));
    CHECK(sites.commit(account, small_block(number++)).empty());
    sites.at(frozen).daemon.process().signal(SIGCONT);
    sites.at(frozen).runs = true;
    CHECK(sites.call(frozen, "conductor_leader").find("\"result\":false") != std::string::npos);
    CHECK(sites.all_reach(number - 1));
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK(times_logged(sites.at(i), leader_gone) == before[i]);
    }
    for (std::size_t i = 0; i < sites.size(); ++i) {
        CHECK(sites.at(i).daemon.stop() == 0);
        CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
    }
}

TEST_CASE("with raft.fast-failover off a killed leader is replaced after the usual timeout",
          "[integration][failover]") {
    Sites sites{three_hosts("failover-off")};
    for (std::size_t i = 0; i < sites.size(); ++i)
        sites.at(i).daemon.set("OP_CONDUCTOR_RAFT_FAST_FAILOVER", "false");
    REQUIRE(sites.form() == "");
    const auto killed = sites.leader_index();
    sites.kill(killed);
    REQUIRE(another_leads(sites, killed));
    for (std::size_t i = 0; i < sites.size(); ++i) CHECK(times_logged(sites.at(i), leader_gone) == 0);
}

TEST_CASE("a voter that lost its disk does not vote before it has caught up", "[integration][failover][S-71]") {
    Sites sites{three_hosts("failover-wiped")};
    CommitAccount account;
    std::uint64_t number = 1'000'000;
    const auto roles = lose_a_disk(sites, account, number);
    // With the patient timeouts no election would start while leaders_seen() watches.
    for (std::size_t i = 0; i < sites.size(); ++i) {
        sites.at(i).daemon.set("OP_CONDUCTOR_RAFT_HEARTBEAT_TIMEOUT", "1s");
        sites.at(i).daemon.set("OP_CONDUCTOR_RAFT_LEASE_TIMEOUT", "500ms");
    }

    // The pending membership query survives a kill. In the first run no conductor responds.
    REQUIRE(sites.start(roles.wiped));
    sites.kill(roles.wiped);
    REQUIRE(sites.start(roles.lagging));
    REQUIRE(sites.start(roles.wiped));
    CHECK(sites.at(roles.wiped).daemon.process().line_with("event=vote_held", time_limit));
    CHECK(leaders_seen(sites, {roles.lagging, roles.wiped}) == 0);
    CHECK(readiness(sites.at(roles.wiped)).find("503") == 0);
    CHECK(readiness(sites.at(roles.wiped)).find("vote is held") != std::string::npos);

    REQUIRE(sites.start(roles.leader));
    CHECK(sites.at(roles.wiped).daemon.process().line_with("event=vote_free", time_limit));
    for (int i = 0; i < 5; ++i) REQUIRE(sites.commit(account, small_block(number++)).empty());
    REQUIRE(sites.all_reach(number - 1));
    CHECK(eventually(time_limit, [&] { return readiness(sites.at(roles.wiped)).starts_with("200"); }));

    // It votes again: without the leader, the other two continue.
    const auto leader = sites.leader_index();
    sites.kill(leader);
    CHECK(sites.commit(account, small_block(number++)).empty());
    REQUIRE(sites.start(leader));
    REQUIRE(sites.all_reach(number - 1));
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK(sites.at(i).daemon.stop() == 0);
        CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
    }
}

TEST_CASE("raft.join=new lets a voter with an empty disk vote", "[integration][failover][S-71]") {
    Sites sites{three_hosts("failover-new")};
    CommitAccount account;
    std::uint64_t number = 1'000'000;
    const auto roles = lose_a_disk(sites, account, number);
    sites.at(roles.wiped).daemon.set("OP_CONDUCTOR_RAFT_JOIN", "new");
    REQUIRE(sites.start(roles.lagging));
    REQUIRE(sites.start(roles.wiped));
    CHECK(sites.leader_index() == roles.lagging);  // the operator has accepted the loss of the last blocks
}

TEST_CASE("a wiped member with the bootstrap flag rejoins its cluster and creates no second one",
          "[integration][failover]") {
    Sites sites{three_hosts("failover-bootstrap")};
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    CommitAccount account;
    std::uint64_t number = 1'000'000;
    for (int i = 0; i < 10; ++i) REQUIRE(sites.commit(account, small_block(number++)).empty());
    sites.kill(0);  // the one that bootstrapped, and still has the flag
    std::filesystem::remove_all(sites.at(0).daemon.store());
    REQUIRE(another_leads(sites, 0));

    REQUIRE(sites.start(0));
    CHECK(sites.at(0).daemon.process().line_with("event=not_bootstrapping", time_limit));
    for (int i = 0; i < 10; ++i) REQUIRE(sites.commit(account, small_block(number++)).empty());
    REQUIRE(sites.all_reach(number - 1));
    CHECK(eventually(time_limit, [&] {
        return sites.call(0, "conductor_clusterMembership") ==
               sites.call(sites.leader_index(), "conductor_clusterMembership");
    }));
    CHECK(sites.at(0).daemon.process().output().find("Raft cluster bootstrapped") == std::string::npos);
    for (std::size_t i = 0; i < sites.size(); ++i) {
        CHECK(sites.at(i).daemon.stop() == 0);
        CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
    }
}
