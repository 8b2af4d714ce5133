// In a cluster of conductord and hashicorp/raft all members end with the same log and head, under either kind
// of leader.
#include <array>
#include <catch2/catch.hpp>
#include <random>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kib = 1024;
constexpr std::array<std::size_t, 6> payload_bytes{1 * kib,    20 * kib,       200 * kib,
                                                   1024 * kib, 3 * 1024 * kib, 10 * 1024 * kib};

/// Every member leads, commits payloads of 1 KB to 10 MB, transfers leadership to every other member, and is
/// killed.
void transfer_to_and_kill_each_member(const std::vector<Kind>& kinds) {
    MixedCluster cluster{kinds};
    REQUIRE(cluster.form() == "");

    // Each pair in turn: 0 to 1, 1 to 2, 2 to 0, 0 to 2, 2 to 1, 1 to 0.
    for (const std::size_t successor : {1U, 2U, 0U, 2U, 1U, 0U}) {
        REQUIRE(cluster.make_leader(successor) == "");
        INFO(cluster.at(successor).id() << " leads");
        for (const auto bytes : payload_bytes)
            if (bytes <= 200 * kib || successor != 0) REQUIRE(cluster.commit(bytes) == "");
        REQUIRE(cluster.agree());
    }
    for (std::size_t victim = 0; victim < cluster.size(); ++victim) {
        INFO(cluster.at(victim).id() << " is killed");
        if (victim != 1) REQUIRE(cluster.make_leader(victim) == "");  // a follower dies too
        cluster.at(victim).kill();
        REQUIRE(cluster.commit_many(5) == "");
        REQUIRE(cluster.at(victim).start());
        REQUIRE(cluster.commit_many(5) == "");
        REQUIRE(cluster.agree());
    }
    CHECK(cluster.compare() == "");
}

}  // namespace

TEST_CASE("two hashicorp/raft members and one conductord keep equal logs through transfers and kills",
          "[integration][interop][C-50][C-55][C-68][C-77][C-78][C-84]") {
    NEEDS_GO();
    transfer_to_and_kill_each_member({Kind::conductord, Kind::go, Kind::go});
}

TEST_CASE("one hashicorp/raft member and two conductords keep equal logs through transfers and kills",
          "[integration][interop][C-50][C-55][C-68][C-77][C-78]") {
    NEEDS_GO();
    transfer_to_and_kill_each_member({Kind::go, Kind::conductord, Kind::conductord});
}

TEST_CASE("logs stay equal if the other kind of member bootstraps", "[.][slow][interop]") {
    NEEDS_GO();
    transfer_to_and_kill_each_member(GENERATE(std::vector{Kind::go, Kind::conductord, Kind::go},
                                              std::vector{Kind::conductord, Kind::go, Kind::conductord}));
}
