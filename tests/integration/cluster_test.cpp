// Three daemons, set up as an operator does it: bootstrap, two voters added by RPC, then failures of the
// leader.
#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "tests/integration/three_hosts.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

/// Hashes of the blocks that this node sealed and made its head. All of them were acknowledged.
std::set<std::string> produced_by(const SimnodeProcess& node) {
    const std::string key{"\"hash\":\""};
    std::set<std::string> hashes;
    const auto list = node.sim("sim_produced", "[0]");
    for (auto at = list.find(key); at != std::string::npos; at = list.find(key, at + 1))
        hashes.insert(list.substr(at + key.size(), 66));
    return hashes;
}

std::set<std::string> blocks_in(const std::filesystem::path& store) {
    const auto blocks = blocks_in_log(store);
    if (!blocks) throw std::runtime_error(blocks.error());
    std::set<std::string> hashes;
    for (const auto& [hash, ssz] : *blocks) hashes.insert(to_hex(hash));
    return hashes;
}

/// The entry of another member in conductor_peers of `site`; empty if there is none.
std::string row_of(Sites& sites, std::size_t site, std::size_t other) {
    const auto table = sites.call(site, "conductor_peers");
    const auto begin = table.find("{\"id\":\"" + sites.at(other).id + '"');
    if (begin == std::string::npos) return {};
    return table.substr(begin, table.find("\"guessed\"", begin) - begin);
}

/// Waits until all other members report `field` for `other` in conductor_peers.
bool peers_report(Sites& sites, std::size_t other, const std::string& field) {
    return eventually(time_limit, [&] {
        for (std::size_t i = 0; i < sites.size(); ++i)
            if (i != other && row_of(sites, i, other).find(field) == std::string::npos) return false;
        return true;
    });
}

}  // namespace

TEST_CASE("a cluster of three loses no acknowledged block when its leader is killed",
          "[integration][cluster][S-3]") {
    Sites sites{three_hosts("conductord-cluster")};
    REQUIRE(sites.form().empty());
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK(eventually(time_limit, [&] {
            const auto members = sites.call(i, "conductor_clusterMembership");
            return members.find("\"seq-2\",\"addr\":\"" + sites.at(1).daemon.raft_address() +
                                "\",\"suffrage\":0") != std::string::npos &&
                   members.find("\"seq-3\",\"addr\":\"" + sites.at(2).daemon.raft_address() +
                                "\",\"suffrage\":0") != std::string::npos;
        }));
        CHECK(eventually(time_limit, [&] {
            const auto& leader = sites.at(sites.leader_index()).id;
            return sites.call(i, "conductor_leaderWithID").find("\"id\":\"" + leader + '"') !=
                   std::string::npos;
        }));
    }

    CommitAccount account;
    std::uint64_t number = 1'000'000;
    for (const auto& block : blocks()) REQUIRE(sites.commit(account, at_height(block, number++)).empty());
    for (int i = 0; i < 50; ++i, ++number) REQUIRE(sites.commit(account, small_block(number)).empty());

    const auto dead = sites.leader_index();
    sites.kill(dead);
    for (int i = 0; i < 50; ++i, ++number) REQUIRE(sites.commit(account, small_block(number)).empty());
    const auto successor = sites.leader();
    REQUIRE(successor != static_cast<int>(dead));
    for (const auto* series : {"failover_duration_seconds_count 1\n", "raft_last_contact_seconds{peer=\"seq-",
                               "raft_peer_next_index{peer=\"seq-"}) {
        INFO(series);
        CHECK(eventually(time_limit, [&] {  // gauges are updated once a second
            const auto scrape = sites.metrics(static_cast<std::size_t>(successor));
            return scrape.find("\nop_conductor_" + std::string{series}) != std::string::npos;
        }));
    }

    REQUIRE(sites.start(dead));
    for (int i = 0; i < 10; ++i, ++number) REQUIRE(sites.commit(account, small_block(number)).empty());
    REQUIRE(sites.all_reach(number - 1));
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK(sites.at(i).daemon.stop() == 0);
        CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
    }
}

TEST_CASE("when leader and node are killed, another member sequences on top of every committed block",
          "[integration][cluster][S-17]") {
    Sites sites{three_hosts("conductord-failover")};
    REQUIRE(sites.form().empty());
    REQUIRE(sites.start_by_hand());
    const auto head = [&] { return sites.at(sites.leader_index()).node.head_number(); };
    REQUIRE(eventually(time_limit, [&] { return head() >= 5; }));
    for (std::size_t i = 0; i < sites.size(); ++i)
        REQUIRE(sites.call(i, "conductor_resume").find("\"result\":null") != std::string::npos);
    REQUIRE(eventually(time_limit, [&] { return head() >= 20; }));
    const auto dead = sites.leader_index();
    const auto before = produced_by(sites.at(dead).node);
    sites.kill_with_node(dead);

    const auto leader = sites.leader();
    REQUIRE(leader >= 0);
    auto& next = sites.at(static_cast<std::size_t>(leader)).node;
    // A moving head would prove nothing: the conductor may still post a block of the old leader.
    REQUIRE(eventually(time_limit, [&] { return next.flag("active") && produced_by(next).size() >= 20; }));
    const auto after = produced_by(next);

    for (std::size_t i = 0; i < sites.size(); ++i) {
        if (i == dead) continue;
        CHECK(sites.at(i).daemon.stop() == 0);
    }
    for (std::size_t i = 0; i < sites.size(); ++i) {
        if (i == dead) continue;
        INFO(sites.at(i).id);
        const auto stored = blocks_in(sites.at(i).daemon.store());
        CHECK(std::ranges::includes(stored, before));
    }
    CHECK(std::ranges::includes(blocks_in(sites.at(static_cast<std::size_t>(leader)).daemon.store()), after));
}

TEST_CASE("members know each other's status, and an unhealthy leader transfers leadership to a healthy member",
          "[integration][cluster]") {
    Sites sites{three_hosts("conductord-peers")};
    sites.configure_peers();
    REQUIRE(sites.form().empty());
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK(peers_report(sites, i, "\"paused\":true"));
        CHECK(peers_report(sites, i, "\"health\":\"healthy\""));
        CHECK(peers_report(sites, i, "\"ready\":true"));
    }
    REQUIRE(sites.sequence());
    const auto leader = sites.leader_index();
    const auto follower = Sites::others(leader)[0];
    CHECK(peers_report(sites, leader, "\"paused\":false"));
    CHECK(peers_report(sites, leader, "\"active\":true"));
    CHECK(peers_report(sites, follower, "\"active\":false"));
    CHECK(eventually(time_limit, [&] {
        return sites.metric(leader, R"(op_conductor_peer_rpc_known{guessed="false",peer=")" +
                                        sites.at(follower).id + "\"}") == 1;
    }));

    const auto unhealthy = sites.leader_index();
    (void)sites.at(unhealthy).node.sim("sim_peerCount", "[0]");
    CHECK(peers_report(sites, unhealthy, "\"health\":\"unhealthy\""));
    const auto report = sites.call(unhealthy, "conductor_healthReport");
    CHECK(report.find("{\"verdict\":\"unhealthy\"") != std::string::npos);
    CHECK(report.find("\"instance\":\"op-node-peers\"") != std::string::npos);
    REQUIRE(eventually(time_limit, [&] { return sites.leader() != static_cast<int>(unhealthy); }));
    const auto successor = sites.leader_index();
    auto& next = sites.at(successor).node;
    const auto head = next.head_number();
    CHECK(eventually(time_limit, [&] { return next.flag("active") && next.head_number() >= head + 10; }));
    CHECK(eventually(time_limit, [&] { return !sites.at(unhealthy).node.flag("active"); }));
    CHECK(peers_report(sites, successor, "\"active\":true"));

    const auto other = 3 - unhealthy - successor;
    sites.kill_with_node(unhealthy);
    CHECK(eventually(time_limit, [&] {
        return row_of(sites, other, unhealthy).find("\"health\":null") != std::string::npos;
    }));
    CHECK(sites.at(other).daemon.process().line_with("another conductor does not answer", time_limit));
    for (const auto i : {successor, other}) CHECK(sites.at(i).daemon.stop() == 0);
}

TEST_CASE("leadership goes to the healthy follower, never to the unhealthy one", "[integration][cluster]") {
    Sites sites{three_hosts("conductord-successor")};
    sites.configure_peers();
    REQUIRE(sites.form().empty());
    REQUIRE(sites.sequence());

    // Each follower is unhealthy once, so Raft's own choice would be wrong once.
    for (const std::size_t shift : {1U, 2U}) {
        const auto leader = sites.leader_index();
        const auto unhealthy = (leader + shift) % 3;
        const auto successor = 3 - leader - unhealthy;
        (void)sites.at(unhealthy).node.sim("sim_peerCount", "[0]");
        REQUIRE(peers_report(sites, unhealthy, "\"health\":\"unhealthy\""));
        REQUIRE(peers_report(sites, successor, "\"health\":\"healthy\""));
        (void)sites.at(leader).node.sim("sim_peerCount", "[0]");
        CHECK(eventually(time_limit, [&] { return sites.leader() == static_cast<int>(successor); }));
        CHECK(sites.at(leader).daemon.process().line_with(
            "\"transferring leadership to target\" target=" + sites.at(successor).id, time_limit));
        for (const auto i : {leader, unhealthy}) {
            (void)sites.at(i).node.sim("sim_peerCount", "[1]");
            REQUIRE(peers_report(sites, i, "\"health\":\"healthy\""));
        }
        REQUIRE(eventually(time_limit, [&] { return sites.at(successor).node.flag("active"); }));
    }
}

TEST_CASE("a member outside raft.allow-cidr gets no answer", "[integration][cluster]") {
    const TempDir work{"conductord-cidr"};
    const auto member = [&](const std::string& id, std::map<std::string, std::string> environment) {
        std::filesystem::create_directories(work.path() / id);
        return ConductorDaemon{
            {conductord_program(), work.path() / id, id, patient_timeouts(std::move(environment)), {}}};
    };
    auto first = member("seq-1", {});
    auto second = member(
        "seq-2", {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}, {"OP_CONDUCTOR_RAFT_ALLOW_CIDR", "10.0.0.0/8"}});
    first.start();
    second.start();
    REQUIRE(first.leads());
    REQUIRE(second.serves());
    const auto address = second.raft_address();
    REQUIRE_FALSE(address.empty());
    const auto answer =
        rpc_call(*first.client(), "conductor_addServerAsVoter", "[\"seq-2\",\"" + address + "\",0]");
    CHECK(answer.find("failed to add voter: seq-2 did not catch up") != std::string::npos);
    CHECK(rpc_call(*first.client(), "conductor_clusterMembership").find("seq-2") == std::string::npos);
}

TEST_CASE("a Raft port in use and an unresolvable advertised name fail with op-conductor's errors",
          "[integration][cluster]") {
    const TempDir work{"conductord-raft-port"};
    ConductorDaemon first{{conductord_program(), work.path(), "seq-1", {}, {}}};
    first.start();
    const auto address = first.raft_address();
    REQUIRE_FALSE(address.empty());

    const TempDir other{"conductord-raft-port-2"};
    const auto refusal = [&](std::map<std::string, std::string> environment) {
        ConductorDaemon daemon{{conductord_program(), other.path(), "seq-2", std::move(environment), {}}};
        daemon.start();
        CHECK(daemon.process().wait(time_limit) == 1);
        return daemon.process().output();
    };
    const auto in_use = refusal({{"OP_CONDUCTOR_CONSENSUS_PORT", address.substr(address.rfind(':') + 1)}});
    CHECK(in_use.find("failed to create raft tcp transport: listen tcp " + address +
                      ": bind: address already in use") != std::string::npos);
    const auto unknown = refusal({{"OP_CONDUCTOR_CONSENSUS_ADVERTISED", "no-port-here"}});
    CHECK(unknown.find("failed to resolve advertised TCP address \\\"no-port-here\\\": address no-port-here: "
                       "missing port in address") != std::string::npos);
    // With a wildcard address, each member would dial itself instead of the leader.
    const auto everywhere = refusal({{"OP_CONDUCTOR_CONSENSUS_ADVERTISED", "0.0.0.0:50050"}});
    CHECK(everywhere.find("local bind address is not advertisable") != std::string::npos);
}

TEST_CASE("the Raft configuration contains the advertised name", "[integration][cluster]") {
    const TempDir work{"conductord-advertised"};
    ConductorDaemon daemon{
        {conductord_program(),
         work.path(),
         "seq-1",
         {{"OP_CONDUCTOR_CONSENSUS_ADVERTISED", "localhost:50999"}, {"OP_CONDUCTOR_CONSENSUS_ADDR", "0.0.0.0"}},
         {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    CHECK(daemon.process().output().find("adAddr=127.0.0.1:50999 adIP=127.0.0.1 adPort=50999 adZone=") !=
          std::string::npos);
    CHECK(rpc_call(*daemon.client(), "conductor_clusterMembership").find("\"addr\":\"localhost:50999\"") !=
          std::string::npos);
}
