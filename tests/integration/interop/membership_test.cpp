// Membership changes by a leader of either implementation, for members of the other one.
#include <catch2/catch.hpp>
#include <thread>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

std::string row(const char* suffrage, const ServerAddress& server) {
    return suffrage + (" " + server.id) + " " + server.address + "\n";
}

/// Waits until these members have this configuration.
bool all_have(const std::vector<Member*>& members, const std::string& configuration) {
    return eventually(time_limit, [&] {
        for (auto* member : members)
            if (member->configuration() != configuration) return false;
        return true;
    });
}

/// `leader` adds, promotes, demotes and removes `subject`, and adds it again.
void cycle_membership(Steady& steady, Member& leader, Member& subject) {
    REQUIRE(leader.start());
    REQUIRE(subject.start());
    REQUIRE(eventually(time_limit, [&] { return leader.leads(); }));
    std::uint64_t number = 1'000'000;
    const auto commit = [&] { return leader.commit(small_block(++number)); };
    for (int i = 0; i < 100; ++i) REQUIRE(commit() == "");  // more than fit into one request
    // After this wait the leader's term gauge is current.
    REQUIRE(eventually(time_limit, [&] { return leader.head_number() == number; }));

    const auto first = row("Voter", leader.server_address());
    REQUIRE(leader.add_nonvoter(subject.server_address()) == "");
    REQUIRE(all_have({&leader, &subject}, first + row("Nonvoter", subject.server_address())));
    REQUIRE(eventually(time_limit, [&] { return subject.head_number() == number; }));
    REQUIRE(leader.add_voter(subject.server_address()) == "");
    REQUIRE(all_have({&leader, &subject}, first + row("Voter", subject.server_address())));
    REQUIRE(leader.add_nonvoter(subject.server_address()) == "");
    REQUIRE(all_have({&leader, &subject}, first + row("Voter", subject.server_address())));
    REQUIRE(commit() == "");
    REQUIRE(leader.demote(subject.id()) == "");
    REQUIRE(all_have({&leader, &subject}, first + row("Nonvoter", subject.server_address())));
    REQUIRE(leader.demote("nobody") == "");
    REQUIRE(leader.remove("nobody") == "");
    REQUIRE(leader.remove(subject.id()) == "");
    REQUIRE(all_have({&leader}, first));
    REQUIRE(commit() == "");

    // The removed member must cause no election, even after the longest election timeout.
    const auto term = leader.term();
    std::this_thread::sleep_for(3500ms);
    steady.expect(leader.leads());
    steady.expect(leader.term() == term);

    REQUIRE(leader.add_voter(subject.server_address()) == "");
    REQUIRE(commit() == "");
    REQUIRE(all_have({&leader, &subject}, first + row("Voter", subject.server_address())));
    REQUIRE(eventually(time_limit, [&] { return subject.head_number() == number; }));

    auto& go = leader.is_go() ? leader : subject;
    auto& cpp_side = leader.is_go() ? subject : leader;
    const auto go_side = go.log();
    REQUIRE(cpp_side.log() == go_side);
}

}  // namespace

TEST_CASE(
    "a conductord member with an ID of 33 bytes is added, promoted, demoted, removed and added again by Go",
    "[integration][interop][membership][C-22][C-36][C-67][C-72][C-73]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        const TempDir work{"interop-membership"};
        GoPeer leader{"go-1", work.path() / "go", {true, {}, {}, {}}};
        ConductordPeer subject{"cpp-of-thirty-three-bytes-at-last", work.path() / "cpp", {}};
        REQUIRE(subject.id().size() == 33);
        cycle_membership(steady, leader, subject);
    });
}

TEST_CASE("a member of hashicorp/raft is added, promoted, demoted, removed and added again by conductord",
          "[integration][interop][membership][C-21][C-68][C-72][C-73]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        const TempDir work{"interop-membership"};
        ConductordPeer leader{"cpp-1", work.path() / "cpp", {true, {}, {}, {}}};
        GoPeer subject{"go-of-thirty-three-bytes-in-total", work.path() / "go", {}};
        cycle_membership(steady, leader, subject);
    });
}

TEST_CASE("a member of hashicorp/raft is known by a host name", "[integration][interop][membership][C-76]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go}};
    for (const std::size_t i : {0U, 1U}) REQUIRE(cluster.at(i).start());
    REQUIRE(cluster.leader() == 0);
    auto named = cluster.at(1).server_address();
    named.address.replace(0, named.address.find(':'), "localhost");
    REQUIRE(cluster.at(0).add_voter(named) == "");
    REQUIRE(cluster.commit_many(3) == "");
    CHECK(cluster.at(0).configuration() == row("Voter", cluster.at(0).server_address()) + row("Voter", named));
    REQUIRE(cluster.at(0).transfer_to(named) == "");
    REQUIRE(eventually(time_limit, [&] { return cluster.at(1).leads(); }));
    REQUIRE(cluster.commit_many(3) == "");
    CHECK(cluster.compare() == "");
}

TEST_CASE("a conductord leader refuses a change with the error text of hashicorp/raft",
          "[integration][interop][membership][C-71][C-83]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::go, Kind::conductord}};
    REQUIRE(cluster.form() == "");
    const auto refusals = [&](Member& leader) {
        const auto taken = cluster.at(1).address();
        return std::vector{leader.add_nonvoter({"C", taken}), leader.add_nonvoter({"", taken}),
                           leader.transfer_to(leader.server_address())};
    };
    auto go_side = refusals(cluster.at(0));
    go_side.push_back(cluster.go(0).command("/remove?id=nobody&prev=999"));
    CHECK(go_side.back().starts_with("configuration changed since 999 (latest is "));
    REQUIRE(cluster.make_leader(1) == "");
    auto cpp_side = refusals(cluster.at(1));
    cpp_side.push_back(cluster.conductord(1).call("conductor_removeServer", "[\"nobody\",999]"));
    for (std::size_t i = 0; i < go_side.size(); ++i) {
        INFO(cpp_side.at(i));
        CHECK_FALSE(go_side.at(i).empty());
        CHECK(cpp_side.at(i).find("\"message\":\"" + go_side.at(i) + "\"") != std::string::npos);
    }
}

TEST_CASE("the last voter stays in its cluster, with the error text of hashicorp/raft",
          "[integration][interop][membership][C-74]") {
    NEEDS_GO();
    const TempDir work{"interop-last-voter"};
    GoPeer go_side{"go-1", work.path() / "go", {true, {}, {}, {}}};
    ConductordPeer cpp_side{"cpp-1", work.path() / "cpp", {true, {}, {}, {}}};
    for (Member* sole : std::initializer_list<Member*>{&go_side, &cpp_side}) {
        REQUIRE(sole->start());
        REQUIRE(eventually(time_limit, [&] { return sole->leads(); }));
    }
    const auto refused = go_side.remove(go_side.id());
    CHECK(refused == "need at least one voter in configuration: {[]}");
    CHECK(cpp_side.remove(cpp_side.id()).find("\"message\":\"" + refused + "\"") != std::string::npos);
    CHECK(cpp_side.leads());
}

TEST_CASE("a conductord leader removes itself, keeps responding, and is added again without a restart",
          "[integration][interop][membership][C-75]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(3) == "");
    REQUIRE(cluster.at(0).remove(cluster.at(0).id()) == "");
    CHECK_FALSE(cluster.at(0).leads());
    const auto successor = cluster.leader();
    CHECK(successor != 0);
    REQUIRE(cluster.commit_many(3) == "");
    REQUIRE(cluster.at(successor).add_voter(cluster.at(0).server_address()) == "");
    REQUIRE(cluster.commit_many(3) == "");
    CHECK(cluster.compare() == "");
}

TEST_CASE("a member that is added under a busy hashicorp/raft leader votes when that leader dies",
          "[integration][interop][membership][C-86]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::go, Kind::go, Kind::conductord}};
    for (std::size_t i = 0; i < cluster.size(); ++i) REQUIRE(cluster.at(i).start());
    REQUIRE(cluster.leader() == 0);
    REQUIRE(cluster.at(0).add_voter(cluster.at(1).server_address()) == "");
    REQUIRE(cluster.commit_many(3) == "");
    {
        // hashicorp/raft sends an empty append only after 50 ms without a new entry.
        const std::jthread load{[&](const std::stop_token& stop) {
            while (!stop.stop_requested()) {
                (void)cluster.at(0).commit(cluster.next_block());
                std::this_thread::sleep_for(5ms);
            }
        }};
        REQUIRE(cluster.at(0).add_voter(cluster.at(2).server_address()) == "");
        CHECK(cluster.conductord(2).daemon().process().line_with("event=vote_free", time_limit));
        cluster.at(0).kill();
    }
    CHECK(cluster.leader() != 0);
    CHECK(cluster.commit_many(3) == "");
    CHECK(cluster.agree());
}
