// Snapshots between conductord and hashicorp/raft, both ways, and logs that conflict with them.
#include <signal.h>

#include <catch2/catch.hpp>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

const MemberOptions snapshots_often{{}, 100ms, 20, 1};
constexpr std::size_t two_mebibytes = 2U << 20U;

std::uint64_t first_index(Member& member) {
    const auto lines = member.log();
    return lines.empty() ? 0 : lines.front().index;
}

/// Commits until the leader has compacted index 1 away. conductord always keeps 64 payloads.
void compact(MixedCluster& cluster, int blocks = 150) {
    REQUIRE(cluster.commit_many(blocks) == "");
    REQUIRE(cluster.commit(two_mebibytes) == "");
    std::this_thread::sleep_for(400ms);  // after the snapshot interval, conductord compacts at its next commit
    REQUIRE(cluster.commit_many(3) == "");
    // hashicorp/raft compacts in the background.
    auto& leader = cluster.at(cluster.leader());
    if (leader.is_go()) REQUIRE(eventually(time_limit, [&] { return first_index(leader) > 1; }));
}

}  // namespace

TEST_CASE("an empty hashicorp/raft member installs our snapshot and the entries after it",
          "[integration][interop][snapshot][C-51][C-59]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go}, snapshots_often};
    REQUIRE(cluster.at(0).start());
    REQUIRE(cluster.leader() == 0);
    compact(cluster);
    REQUIRE(cluster.at(1).start());
    REQUIRE(cluster.at(0).add_voter(cluster.at(1).server_address()) == "");
    REQUIRE(cluster.commit_many(10) == "");
    REQUIRE(cluster.agree());
    CHECK(cluster.go(1).state_number("restored") == 1);
    CHECK(cluster.go(1).head().size() == small_block(cluster.newest()).envelope.ssz.size());
    CHECK(cluster.compare() == "");
    CHECK(first_index(cluster.go(1)) > 1);
}

TEST_CASE("an empty conductord installs Go's snapshot and the entries after it",
          "[integration][interop][snapshot][C-58]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::go, Kind::conductord}, snapshots_often};
    REQUIRE(cluster.at(0).start());
    REQUIRE(cluster.leader() == 0);
    compact(cluster);
    REQUIRE(cluster.at(1).start());
    REQUIRE(cluster.at(0).add_voter(cluster.at(1).server_address()) == "");
    REQUIRE(cluster.commit_many(10) == "");
    REQUIRE(cluster.agree());

    // The snapshot survives a restart.
    cluster.at(1).kill();
    REQUIRE(cluster.at(1).start());
    REQUIRE(cluster.commit_many(10) == "");
    CHECK(cluster.compare() == "");
    CHECK(first_index(cluster.at(1)) > 1);
}

TEST_CASE("an uncommitted tail is removed from a hashicorp/raft member", "[integration][interop][C-52]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::conductord, Kind::go}};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(5) == "");
    REQUIRE(cluster.agree());
    const auto old_term = cluster.go(2).term();
    cluster.at(2).kill();
    REQUIRE(cluster.make_leader(1) == "");
    REQUIRE(cluster.commit_many(20) == "");

    cluster.go(2).add_uncommitted_tail(old_term, 50);
    REQUIRE(cluster.at(2).start());
    REQUIRE(cluster.commit_many(5) == "");
    CHECK(cluster.agree());
    CHECK(cluster.go(2).state_number("refused") == 0);
    CHECK(cluster.compare() == "");
}

TEST_CASE("a hashicorp/raft member whose tail conflicts with the snapshot is repaired",
          "[integration][interop][snapshot][C-65]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::conductord, Kind::go}, snapshots_often};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(5) == "");
    REQUIRE(cluster.agree());
    const auto old_term = cluster.go(2).term();
    cluster.at(2).kill();
    REQUIRE(cluster.make_leader(1) == "");
    compact(cluster);

    cluster.go(2).add_uncommitted_tail(old_term, 300);
    REQUIRE(cluster.at(2).start());
    REQUIRE(cluster.commit_many(5) == "");
    CHECK(cluster.agree());
    CHECK(cluster.go(2).state_number("restored") <= 3);
    CHECK(cluster.go(2).state_number("refused") == 0);
    CHECK(cluster.compare() == "");
}

TEST_CASE("a tail that conflicts with Go's snapshot is discarded", "[integration][interop][snapshot][C-63]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}, snapshots_often};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(5) == "");
    REQUIRE(cluster.agree());
    for (const std::size_t i : {1U, 2U}) REQUIRE(cluster.go(i).command("/fault?isolate=1") == "");
    for (std::uint64_t i = 0; i < 5; ++i) {
        // Append entries that no other member receives, while the lease lasts.
        const auto client = cluster.conductord(0).daemon().client(50ms);
        CommitAccount account;
        CHECK(account.commit(*client, small_block(9'000'000 + i)) != "");
    }
    cluster.at(0).kill();
    for (const std::size_t i : {1U, 2U}) REQUIRE(cluster.go(i).command("/fault?isolate=0") == "");
    compact(cluster);

    REQUIRE(cluster.at(0).start());
    REQUIRE(cluster.commit_many(5) == "");
    CHECK(cluster.agree());
    CHECK(cluster.compare() == "");
}

TEST_CASE("our heartbeats are answered by a hashicorp/raft that is busy with a snapshot",
          "[integration][interop][snapshot][C-11]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::conductord, Kind::go, Kind::conductord}, snapshots_often};
        REQUIRE(cluster.form() == "");
        REQUIRE(cluster.commit_many(5) == "");
        REQUIRE(cluster.agree());  // the term gauge is now current
        cluster.at(1).kill();
        compact(cluster);
        cluster.go(1).delay_restore(2500ms);
        REQUIRE(cluster.at(1).start());
        REQUIRE(eventually(time_limit, [&] { return cluster.go(1).state_number("restoring") == 1; }));
        cluster.at(2).signal(SIGSTOP);  // the quorum now needs the restoring member
        const auto term = cluster.at(0).term();
        bool always = true;
        while (cluster.go(1).state_number("restoring") == 1) always = always && cluster.at(0).leads();
        steady.expect(always);
        cluster.at(2).signal(SIGCONT);
        REQUIRE(cluster.commit_many(3) == "");
        steady.expect(cluster.at(0).term() == term);
        REQUIRE(cluster.compare() == "");
    });
}
