// Scenarios of tests/architecture/scenarios.txt with three hosts: membership changes, leadership transfers,
// failures and disaster recovery.
#include <catch2/catch.hpp>
#include <set>

#include "core/lib/base/json_view.hpp"
#include "tests/integration/committing_cluster.hpp"
#include "tests/support/port.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

/// A cluster of three hosts with `peers.rpc`, optionally sequencing.
struct Hosts {
    explicit Hosts(const std::string& name) : sites{networked_hosts(name)} { REQUIRE(sites.form() == ""); }
    void sequence() { REQUIRE(sites.sequence()); }

    std::size_t leader() { return sites.leader_index(); }
    SimnodeProcess& node(std::size_t which) { return sites.at(which).node; }
    const std::string& id(std::size_t which) { return sites.at(which).id; }
    std::string address(std::size_t which) { return sites.at(which).daemon.raft_address(); }
    std::string at_leader(const std::string& method, const std::string& params) {
        return sites.call(leader(), method, params);
    }
    std::string members(std::size_t which) { return sites.call(which, "conductor_clusterMembership"); }
    std::uint64_t version(std::size_t which) {
        const auto text = members(which);
        const auto at = text.find("\"version\":");
        return at == std::string::npos ? 0 : std::strtoull(text.c_str() + at + 10, nullptr, 10);
    }
    std::uint64_t term(std::size_t which) {
        const auto status = sites.call(which, "conductor_status");
        return json::View::parse(status)["result"]["term"].u64().value();
    }
    /// How often `text` occurs in the logs of all members.
    std::size_t times_logged(std::string_view text) {
        std::size_t count = 0;
        for (std::size_t i = 0; i < 3; ++i) {
            const auto log = sites.at(i).daemon.process().output();
            for (auto at = log.find(text); at != std::string::npos; at = log.find(text, at + 1)) ++count;
        }
        return count;
    }
    bool has_member(const std::string& member, int suffrage) {
        const auto text = members(leader());
        const auto row = text.find("{\"id\":\"" + member + "\"");
        if (row == std::string::npos) return false;
        return has(text.substr(row, text.find('}', row) - row), "\"suffrage\":" + std::to_string(suffrage));
    }
    /// Waits until `which` leads and only its node sequences.
    bool takes_over(std::size_t which) {
        return eventually(time_limit,
                          [&] {
                              if (!sites.at(which).runs || !sites.leads(which)) return false;
                              return node(which).flag("active");
                          }) &&
               produces(which);
    }
    /// Waits for a leader other than `old`; -1 after a timeout.
    int successor_of(std::size_t old) {
        int found = -1;
        (void)eventually(time_limit, [&] {
            for (std::size_t i = 0; i < 3 && found < 0; ++i)
                if (i != old && sites.at(i).runs && sites.leads(i)) found = static_cast<int>(i);
            return found >= 0;
        });
        return found >= 0 && takes_over(static_cast<std::size_t>(found)) ? found : -1;
    }
    bool produces(std::size_t which, std::uint64_t more = 5) {
        const auto from = node(which).count("sealed");
        return eventually(time_limit, [&] { return node(which).count("sealed") >= from + more; });
    }
    /// Waits until all other members report `field` for `which` in conductor_peers.
    bool peers_report(std::size_t which, const std::string& field) {
        return eventually(time_limit, [&] {
            for (std::size_t i = 0; i < 3; ++i) {
                if (i == which || !sites.at(i).runs) continue;
                const auto table = sites.call(i, "conductor_peers");
                const auto row = table.find("{\"id\":\"" + id(which) + '"');
                if (row == std::string::npos) return false;
                if (!has(table.substr(row, table.find("\"guessed\"", row) - row), field)) return false;
            }
            return true;
        });
    }
    bool all_healthy() {
        for (std::size_t i = 0; i < 3; ++i)
            if (!peers_report(i, "\"health\":\"healthy\"")) return false;
        return true;
    }

    Sites sites;
};

struct Published {
    std::uint64_t unix_ms{0};
    std::uint64_t number{0};
    std::string hash;
};

/// All blocks that the running nodes have published, oldest first.
std::vector<Published> published(Hosts& hosts) {
    std::vector<Published> all;
    const auto field = [](const std::string& object, const std::string& name) {
        return object.substr(object.find("\"" + name + "\":") + name.size() + 3);
    };
    for (std::size_t i = 0; i < 3; ++i) {
        if (!hosts.node(i).process().running()) continue;
        const auto list = hosts.node(i).sim("sim_produced", "[0]");
        for (auto at = list.find('{'); at != std::string::npos; at = list.find('{', at + 1)) {
            const auto object = list.substr(at, list.find('}', at) - at);
            all.push_back({std::strtoull(field(object, "unix_ms").c_str(), nullptr, 10),
                           std::strtoull(field(object, "number").c_str(), nullptr, 10),
                           field(object, "hash").substr(1, 66)});
        }
    }
    std::ranges::sort(all, {}, [](const auto& block) { return std::pair{block.unix_ms, block.number}; });
    return all;
}

/// The first number that was published with two hashes, and both hashes. Empty if there is none.
std::string conflicting_block(const std::vector<Published>& all) {
    std::map<std::uint64_t, std::string> seen;
    for (const auto& block : all) {
        const auto [first, fresh] = seen.emplace(block.number, block.hash);
        if (!fresh && first->second != block.hash)
            return std::to_string(block.number) + ": " + first->second + " and " + block.hash;
    }
    return {};
}

/// Two members become unhealthy. The third must lead after at most two transfers, and stay leader for `span`.
void check_only_healthy_member_leads(std::chrono::seconds span) {
    run_steady(patient_stall, [&](Steady& steady) {
        constexpr std::string_view peer_silent = "event=peer_unknown";
        Hosts hosts{"scenario-one-healthy"};
        hosts.sequence();
        REQUIRE(hosts.all_healthy());
        const auto unhealthy_leader = hosts.leader();
        const auto unhealthy_follower = (unhealthy_leader + 1) % 3;
        const auto healthy = 3 - unhealthy_leader - unhealthy_follower;
        const auto silences = hosts.times_logged(peer_silent);
        for (const auto i : {unhealthy_follower, unhealthy_leader})
            (void)hosts.node(i).sim("sim_peerCount", "[0]");
        REQUIRE(hosts.takes_over(healthy));
        const bool all_heard = hosts.times_logged(peer_silent) == silences;
        const auto until = std::chrono::steady_clock::now() + span;
        while (std::chrono::steady_clock::now() < until) {
            steady.expect(hosts.sites.leads(healthy));
            std::this_thread::sleep_for(100ms);
        }
        // A leader chooses by the responses of the others. While it has none, it may choose wrongly again.
        if (all_heard) REQUIRE(hosts.times_logged("msg=\"transferring leadership\"") <= 2);
        REQUIRE(conflicting_block(published(hosts)) == "");
    });
}

}  // namespace

TEST_CASE("a membership change succeeds only at the leader and with the current version",
          "[cluster][scenario][S-6][S-7][S-8][S-11]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-members"};
        const auto leader = hosts.leader();
        const auto follower = (leader + 1) % 3;
        REQUIRE(eventually(time_limit, [&] {
            return hosts.version(0) != 0 && hosts.version(0) == hosts.version(1) &&
                   hosts.version(1) == hosts.version(2);
        }));
        const auto version = hosts.version(leader);
        ConductorDaemon fourth{
            {conductord_program(),
             hosts.sites.work(),
             "seq-4",
             patient_timeouts({{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}, {"OP_CONDUCTOR_PAUSED", "true"}}),
             {}}};
        fourth.start();
        REQUIRE(fourth.serves());
        const auto params = "[\"seq-4\",\"" + fourth.raft_address() + "\",";

        const auto stale = hosts.at_leader("conductor_addServerAsNonvoter", params + "18446744073709551615]");
        REQUIRE(has(stale, "configuration changed since"));
        REQUIRE(hosts.version(leader) == version);
        REQUIRE(has(hosts.at_leader("conductor_addServerAsNonvoter", params + "0]"), "\"result\":null"));
        REQUIRE(hosts.has_member("seq-4", 1));
        const auto with_four = hosts.version(leader);
        REQUIRE(with_four > version);

        REQUIRE(has(hosts.sites.call(follower, "conductor_removeServer", "[\"seq-4\",0]"),
                    "node is not the leader"));
        REQUIRE(has(hosts.at_leader("conductor_removeServer", "[\"seq-4\"," + std::to_string(version) + "]"),
                    "configuration changed since"));
        REQUIRE(hosts.has_member("seq-4", 1));
        REQUIRE(has(hosts.at_leader("conductor_removeServer", "[\"seq-4\"," + std::to_string(with_four) + "]"),
                    "\"result\":null"));
        REQUIRE_FALSE(has(hosts.members(leader), "seq-4"));

        // Of two requests with the same version, one succeeds.
        const auto now = std::to_string(hosts.version(leader));
        const auto first = hosts.at_leader("conductor_addServerAsNonvoter", params + now + "]");
        const auto second =
            hosts.at_leader("conductor_demoteVoter", "[\"" + hosts.id(follower) + "\"," + now + "]");
        REQUIRE(has(first, "\"result\":null"));
        REQUIRE(has(second, "configuration changed since"));

        const auto before = hosts.members(leader);
        const auto closed = free_port();
        const auto refused = hosts.at_leader("conductor_addServerAsVoter",
                                             "[\"seq-5\",\"127.0.0.1:" + std::to_string(closed) + "\",0]");
        REQUIRE(has(refused, "connection refused"));
        REQUIRE(hosts.members(leader) == before);
        steady.expect(hosts.sites.leads(leader));
    });
}

TEST_CASE("a nonvoter never becomes leader when voters die", "[cluster][scenario][S-6]") {
    Hosts hosts{"scenario-nonvoter"};
    const auto leader = hosts.leader();
    const auto demoted = (leader + 1) % 3;
    const auto successor = 3 - leader - demoted;
    ConductorDaemon fourth{
        {conductord_program(),
         hosts.sites.work(),
         "seq-4",
         patient_timeouts({{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}, {"OP_CONDUCTOR_PAUSED", "true"}}),
         {}}};
    fourth.start();
    REQUIRE(fourth.serves());
    REQUIRE(
        has(hosts.at_leader("conductor_addServerAsVoter", "[\"seq-4\",\"" + fourth.raft_address() + "\",0]"),
            "\"result\":null"));
    REQUIRE(
        has(hosts.at_leader("conductor_demoteVoter", "[\"" + hosts.id(demoted) + "\",0]"), "\"result\":null"));
    hosts.sites.kill(leader);
    CHECK(eventually(time_limit, [&] {
        return hosts.sites.leads(successor) ||
               has(rpc_call(*fourth.client(), "conductor_leader"), "\"result\":true");
    }));
    CHECK_FALSE(hosts.sites.leads(demoted));
}

TEST_CASE("a voter that is demoted and promoted misses no block and causes no election",
          "[cluster][scenario][S-9]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-demote"};
        hosts.sequence();
        const auto leader = hosts.leader();
        const auto other = (leader + 1) % 3;
        const auto term = hosts.term(leader);
        const auto failed = hosts.node(leader).count("commits_failed");
        const auto stops = hosts.times_logged("stopping sequencer");
        REQUIRE(has(hosts.at_leader("conductor_demoteVoter", "[\"" + hosts.id(other) + "\",0]"),
                    "\"result\":null"));
        REQUIRE(hosts.has_member(hosts.id(other), 1));
        REQUIRE(hosts.produces(hosts.leader()));
        REQUIRE(hosts.sites.add_voter(hosts.leader(), other) == "");
        REQUIRE(hosts.has_member(hosts.id(other), 0));
        REQUIRE(hosts.produces(hosts.leader()));
        steady.expect(hosts.sites.leads(leader));
        const auto all = published(hosts);
        REQUIRE(conflicting_block(all) == "");
        // A block is missed only through an election, a failed commit or a stop.
        steady.expect(hosts.term(leader) == term);
        steady.expect(hosts.node(leader).count("commits_failed") == failed);
        steady.expect(hosts.times_logged("stopping sequencer") == stops);
    });
}

TEST_CASE("a leader that removes itself gets a successor, keeps running, and can be added again",
          "[cluster][scenario][S-10]") {
    Hosts hosts{"scenario-remove-self"};
    hosts.sequence();
    const auto old = hosts.leader();
    REQUIRE(hosts.all_healthy());
    const auto gone = hosts.at_leader("conductor_removeServer", "[\"" + hosts.id(old) + "\",0]");
    CHECK(has(gone, "\"result\":null"));
    const auto successor = hosts.successor_of(old);
    REQUIRE(successor >= 0);
    CHECK(hosts.sites.at(old).daemon.process().running());
    CHECK_FALSE(hosts.sites.leads(old));
    CHECK(eventually(time_limit, [&] { return !hosts.node(old).flag("active"); }));
    CHECK(hosts.sites.add_voter(static_cast<std::size_t>(successor), old) == "");
    CHECK(hosts.has_member(hosts.id(old), 0));
    CHECK(conflicting_block(published(hosts)) == "");
}

TEST_CASE("sequencing follows leadership transfers by RPC, with and without a target",
          "[cluster][scenario][S-13][S-14][S-15]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-transfer"};
        hosts.sequence();
        const auto first = hosts.leader();
        const auto follower = (first + 1) % 3;
        REQUIRE(has(hosts.sites.call(follower, "conductor_transferLeader"), "node is not the leader"));
        const auto to = [&](std::size_t which) {
            return "[\"" + hosts.id(which) + "\",\"" + hosts.address(which) + "\"]";
        };
        REQUIRE(has(hosts.sites.call(follower, "conductor_transferLeaderToServer", to(first)),
                    "node is not the leader"));
        REQUIRE(has(hosts.sites.call(first, "conductor_transferLeaderToServer", to(first)),
                    "cannot transfer leadership to itself"));
        REQUIRE(has(hosts.sites.call(first, "conductor_transferLeaderToServer", "[\"seq-9\",\"127.0.0.1:1\"]"),
                    "cannot find replication state for"));
        steady.expect(hosts.sites.leads(first));
        REQUIRE(hosts.all_healthy());

        const auto term = hosts.term(first);
        REQUIRE(has(hosts.sites.call(first, "conductor_transferLeader"), "\"result\":null"));
        const auto successor = hosts.successor_of(first);
        REQUIRE(successor >= 0);
        REQUIRE(eventually(time_limit, [&] { return !hosts.node(first).flag("active"); }));
        auto leader = static_cast<std::size_t>(successor);
        for (std::size_t turn = 0; turn < 3; ++turn) {
            const auto next = (leader + 1) % 3;
            INFO(hosts.id(leader) << " to " << hosts.id(next));
            REQUIRE(eventually(time_limit, [&] {
                return has(hosts.sites.call(leader, "conductor_transferLeaderToServer", to(next)),
                           "\"result\":null");
            }));
            REQUIRE(hosts.takes_over(next));
            REQUIRE_FALSE(hosts.sites.leads(leader));
            REQUIRE(eventually(time_limit, [&] { return !hosts.node(leader).flag("active"); }));
            leader = next;
        }
        const auto all = published(hosts);
        REQUIRE(conflicting_block(all) == "");
        steady.expect(hosts.term(leader) ==
                      term + 4);  // each target won at once, so nobody waited for a timeout
    });
}

// Outside the long stage, membership/setups_test.py kills the leader's node.
TEST_CASE("when the leader's node dies another host sequences, and no number is published twice",
          "[.][slow][cluster][scenario][S-16]") {
    Hosts hosts{"scenario-node-dies"};
    hosts.sequence();
    REQUIRE(hosts.all_healthy());
    const auto old = hosts.leader();
    auto before = published(hosts);
    hosts.node(old).kill();
    const auto successor = hosts.successor_of(old);
    REQUIRE(successor >= 0);
    const auto after = published(hosts);
    before.insert(before.end(), after.begin(), after.end());
    CHECK(conflicting_block(before) == "");
}

TEST_CASE("a leader cut off publishes nothing once its lease has ended, and follows when it is back",
          "[cluster][scenario][S-18]") {
    Hosts hosts{"scenario-cut"};
    hosts.sequence();
    REQUIRE(hosts.all_healthy());
    const auto old = hosts.leader();
    hosts.sites.network().cut_off(hosts.id(old));
    CHECK(eventually(time_limit, [&] {
        const bool replaced = hosts.sites.leads((old + 1) % 3) || hosts.sites.leads((old + 2) % 3);
        const bool still_leads = hosts.sites.leads(old);
        CHECK_FALSE((replaced && still_leads));  // the lease ends before another member is elected
        return !still_leads;
    }));
    const auto head = hosts.node(old).head_number();
    const auto failed = hosts.node(old).count("commits_failed");
    const auto successor = hosts.successor_of(old);
    REQUIRE(successor >= 0);
    CHECK(hosts.node(old).head_number() <= head + 1);
    if (hosts.node(old).count("commits_failed") > failed) {
        const auto status = hosts.node(old).sim("sim_status");
        CHECK((has(status, "node is not the leader") || has(status, "leadership lost while committing log")));
    }
    hosts.sites.network().heal();
    CHECK(eventually(time_limit, [&] { return !hosts.node(old).flag("active"); }));
    CHECK(eventually(time_limit, [&] {
        return hosts.node(old).head_number() + 3 >=
               hosts.node(static_cast<std::size_t>(successor)).head_number();
    }));
    CHECK(conflicting_block(published(hosts)) == "");
}

TEST_CASE(
    "when only the leader's conductor dies its node publishes nothing, and the restarted conductor stops it",
    "[cluster][scenario][S-17][S-19]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-conductor-dies"};
        hosts.sequence();
        REQUIRE(hosts.all_healthy());
        const auto old = hosts.leader();
        hosts.sites.at(old).daemon.set("OP_CONDUCTOR_PAUSED", "false");
        const auto sealed = [&] { return hosts.node(old).count("sealed"); };
        hosts.sites.kill(old);
        // The node may still count one block that was acknowledged just before the kill. It commits one block
        // at a time, so the count is final when a commit has failed.
        const auto at_kill = sealed();
        const auto failed = hosts.node(old).count("commits_failed");
        REQUIRE(eventually(time_limit, [&] { return hosts.node(old).count("commits_failed") > failed; }));
        const auto at_death = sealed();
        REQUIRE(at_death <= at_kill + 1);
        const auto successor = hosts.successor_of(old);
        REQUIRE(successor >= 0);
        REQUIRE(hosts.node(old).flag("active"));
        REQUIRE(sealed() == at_death);
        REQUIRE(hosts.sites.start(old));
        REQUIRE(eventually(time_limit, [&] { return !hosts.node(old).flag("active"); }));
        steady.expect(hosts.sites.leads(static_cast<std::size_t>(successor)));
        const auto all = published(hosts);
        REQUIRE(conflicting_block(all) == "");
        // The followers did not wait for a timeout. A killed process keeps its sockets until its flush has
        // ended.
        steady.expect(hosts.times_logged("event=leader_gone") > 0);
    });
}

TEST_CASE("without both standbys the leader stops publishing, and continues by itself when they return",
          "[cluster][scenario][S-20]") {
    Hosts hosts{"scenario-standbys-die"};
    hosts.sequence();
    REQUIRE(hosts.all_healthy());
    const auto old = hosts.leader();
    for (std::size_t i = 0; i < 3; ++i) {
        hosts.sites.at(i).daemon.set("OP_CONDUCTOR_PAUSED", "false");
        if (i != old) hosts.sites.kill(i);
    }
    CHECK(eventually(time_limit, [&] { return !hosts.sites.leads(old); }));
    CHECK(eventually(time_limit, [&] { return !hosts.node(old).flag("active"); }));
    const auto head = hosts.node(old).head_number();
    const auto rounds = hosts.node(old).count("opp2p_peerStats");  // one call in each round of health checks
    REQUIRE(eventually(time_limit, [&] { return hosts.node(old).count("opp2p_peerStats") >= rounds + 2; }));
    CHECK(hosts.node(old).head_number() == head);
    for (std::size_t i = 0; i < 3; ++i)
        if (i != old) REQUIRE(hosts.sites.start(i));
    REQUIRE(hosts.sites.leader() >= 0);
    CHECK(eventually(time_limit, [&] {
        for (std::size_t i = 0; i < 3; ++i)
            if (hosts.node(i).flag("active") && hosts.node(i).head_number() > head + 5) return true;
        return false;
    }));
    CHECK(conflicting_block(published(hosts)) == "");
}

TEST_CASE("a leader whose standbys are both unhealthy keeps sequencing and tries no transfer",
          "[cluster][scenario][S-21]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-standbys-unhealthy"};
        hosts.sequence();
        REQUIRE(hosts.all_healthy());
        const auto leader = hosts.leader();
        for (std::size_t i = 0; i < 3; ++i)
            if (i != leader) (void)hosts.node(i).sim("sim_peerCount", "[0]");
        for (std::size_t i = 0; i < 3; ++i)
            if (i != leader) REQUIRE(hosts.peers_report(i, "\"health\":\"unhealthy\""));
        REQUIRE(hosts.produces(hosts.leader(), 25));  // several rounds of health checks and polls
        steady.expect(hosts.sites.leads(leader));
        REQUIRE_FALSE(has(hosts.sites.at(leader).daemon.process().output(), "transferring leadership"));
    });
}

TEST_CASE("the only healthy member leads after at most two transfers, and stays leader",
          "[cluster][scenario][S-22]") {
    check_only_healthy_member_leads(8s);
}

TEST_CASE("the only healthy member stays leader for five minutes", "[.][slow][cluster][scenario][S-22]") {
    check_only_healthy_member_leads(300s);
}

TEST_CASE("a rolling restart with paused starts needs only transfers, and no election after a timeout",
          "[cluster][scenario][S-28]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-rolling"};
        hosts.sequence();
        REQUIRE(hosts.all_healthy());
        for (std::size_t i = 0; i < 3; ++i) {
            INFO(hosts.id(i));
            // A leader hands over only if its last poll has shown a member that can take over.
            for (std::size_t other = 0; other < 3; ++other) {
                REQUIRE(hosts.peers_report(other, "\"paused\":false"));
                REQUIRE(hosts.peers_report(other, "\"continues\":\"ready\""));
            }
            const bool led = hosts.leader() == i;
            const auto term = hosts.term(hosts.leader());
            REQUIRE(hosts.sites.stop(i) == 0);
            if (led)
                REQUIRE_THAT(hosts.sites.at(i).daemon.process().output(),
                             Catch::Contains("transferring leadership"));
            REQUIRE(hosts.sites.start(i));
            const auto leader = hosts.leader();
            REQUIRE(eventually(time_limit,
                               [&] { return hosts.node(leader).flag("active") && hosts.produces(leader, 1); }));
            REQUIRE(eventually(time_limit, [&] {
                return hosts.node(i).head_number() + 3 >= hosts.node(leader).head_number();
            }));
            REQUIRE(has(hosts.sites.call(i, "conductor_resume"), "\"result\":null"));
            REQUIRE(hosts.all_healthy());
            steady.expect(hosts.term(leader) == term + (led ? 1U : 0U));
        }
        const auto all = published(hosts);
        REQUIRE(conflicting_block(all) == "");
    });
}

TEST_CASE("a follower is replaced with no change of leader and never fewer than two voters",
          "[cluster][scenario][S-29]") {
    run_steady(patient_stall, [&](Steady& steady) {
        Hosts hosts{"scenario-replace"};
        const auto leader = hosts.leader();
        const auto old = (leader + 1) % 3;
        CommitAccount account;
        std::uint64_t number = 1'000'000;
        const auto commit = [&](int count) {
            for (int i = 0; i < count; ++i)
                commit_steadily(steady, hosts.sites, leader, account, small_block(++number));
        };
        commit(50);
        ConductorDaemon fresh{
            {conductord_program(),
             hosts.sites.work(),
             "seq-4",
             patient_timeouts({{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}, {"OP_CONDUCTOR_PAUSED", "true"}}),
             {}}};
        fresh.start();
        REQUIRE(fresh.serves());
        const auto params = "[\"seq-4\",\"" + fresh.raft_address() + "\",0]";
        REQUIRE(has(hosts.at_leader("conductor_addServerAsNonvoter", params), "\"result\":null"));
        commit(5);
        REQUIRE(has(hosts.at_leader("conductor_addServerAsVoter", params), "\"result\":null"));
        commit(5);
        REQUIRE(
            has(hosts.at_leader("conductor_removeServer", "[\"" + hosts.id(old) + "\",0]"), "\"result\":null"));
        hosts.sites.kill(old);
        commit(5);
        hosts.sites.kill(3 - leader - old);  // the quorum now needs the new member
        commit(5);
        steady.expect(hosts.sites.leads(leader));
        REQUIRE(fresh.stop() == 0);
        REQUIRE(compare_log(fresh.store(), account) == "");
    });
}

// Outside the long stage, membership/rpc_page_test.py and whole_chain_test.cpp take these steps.
TEST_CASE("after an override the cluster continues on the overridden node's chain without wiping a disk",
          "[.][slow][cluster][scenario][S-32][S-65]") {
    Hosts hosts{"scenario-disaster"};
    hosts.sequence();
    REQUIRE(hosts.all_healthy());
    const auto last = hosts.leader();
    for (std::size_t i = 0; i < 3; ++i) {
        hosts.sites.at(i).daemon.set("OP_CONDUCTOR_PAUSED", "false");
        if (i != last) hosts.sites.kill(i);
    }
    auto& node = hosts.node(last);
    REQUIRE(eventually(time_limit, [&] { return !hosts.sites.leads(last) && !node.flag("active"); }));
    CHECK(
        has(node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]"), "sequencer is not the leader"));
    REQUIRE(has(hosts.sites.call(last, "conductor_pause"), "\"result\":null"));
    REQUIRE(has(hosts.sites.call(last, "conductor_overrideLeader", "[true]"), "\"result\":null"));
    (void)node.cl("admin_overrideLeader");
    REQUIRE(result_of(node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]")) == "null");
    REQUIRE(hosts.produces(last, 50));

    for (std::size_t i = 0; i < 3; ++i)
        if (i != last) REQUIRE(hosts.sites.start(i));
    // Raft may elect the overridden member, because its log is the longest.
    CHECK(eventually(time_limit, [&] {
        return has(hosts.sites.call((last + 1) % 3, "conductor_leaderWithID"), "\"id\":\"seq-");
    }));
    const auto until = std::chrono::steady_clock::now() + 3s;
    while (std::chrono::steady_clock::now() < until)
        for (std::size_t i = 0; i < 3; ++i)
            if (i != last) REQUIRE_FALSE(hosts.node(i).flag("active"));

    (void)node.cl("admin_stopSequencer");
    const auto head = node.head_number();
    const auto hash = node.head_hash();
    (void)node.sim("sim_restart", "[0]");
    REQUIRE(has(hosts.sites.call(last, "conductor_overrideLeader", "[false]"), "\"result\":null"));
    REQUIRE(has(hosts.sites.call(last, "conductor_resume"), "\"result\":null"));
    CHECK(eventually(time_limit, [&] {
        for (std::size_t i = 0; i < 3; ++i)
            if (hosts.node(i).flag("active") && hosts.node(i).head_number() > head + 5) return true;
        return false;
    }));
    CHECK(conflicting_block(published(hosts)) == "");
    for (std::size_t i = 0; i < 3; ++i) {
        INFO(hosts.id(i));
        CHECK(eventually(time_limit, [&] {
            return has(hosts.node(i).sim("sim_payload", "[" + std::to_string(head) + "]"), hash);
        }));
    }
}
