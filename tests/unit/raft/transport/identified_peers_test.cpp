#include <catch2/catch.hpp>

#include "core/raft/transport/handshake_pace.hpp"
#include "core/raft/transport/identified_peers.hpp"

using namespace conductor;
using namespace std::chrono_literals;

namespace {

constexpr consensus::Connection real_leader{1}, early_claim{2}, late_claim{3};
constexpr Instant outset = Instant{} + 1h;

transport::IdentifiedPeers three_peers() {
    transport::IdentifiedPeers peers{3, 100};
    for (const auto id : {real_leader, early_claim, late_claim}) REQUIRE_FALSE(peers.enter(id, outset));
    return peers;
}

}  // namespace

TEST_CASE("all incomplete messages but the largest share the budget", "[transport]") {
    auto peers = three_peers();
    CHECK_FALSE(peers.holds(early_claim, 60, outset));
    CHECK_FALSE(peers.holds(real_leader, 1'000'000, outset));
    CHECK_FALSE(peers.holds(late_claim, 40, outset));
    CHECK(peers.holds(late_claim, 41, outset));
    peers.completed(early_claim, 0, outset);
    CHECK_FALSE(peers.holds(late_claim, 100, outset));
}

TEST_CASE("room is taken from a stalled message, then from an unproven sender, then from the oldest",
          "[transport]") {
    auto peers = three_peers();
    REQUIRE_FALSE(peers.holds(real_leader, 60, outset));
    REQUIRE_FALSE(peers.holds(early_claim, 60, outset + 1ms));
    CHECK(peers.holds(late_claim, 60, outset + 2ms) == real_leader);
    peers.prove(real_leader);
    CHECK(peers.holds(late_claim, 60, outset + 3ms) == early_claim);
    CHECK(peers.holds(early_claim, 60, outset + 500ms) == early_claim);
    CHECK(peers.holds(late_claim, 60, outset + 1100ms) == real_leader);
}

TEST_CASE("a connection too many replaces the longest silent of the unproven ones", "[transport]") {
    auto peers = three_peers();
    peers.prove(real_leader);
    peers.completed(early_claim, 0, outset + 2s);
    peers.completed(late_claim, 0, outset + 1s);
    CHECK(peers.enter(consensus::Connection{4}, outset + 3s) == late_claim);
}

TEST_CASE("32 handshakes may begin at once, and 100 in each second", "[transport]") {
    transport::HandshakePace pace;
    int begun = 0;
    for (auto at = outset; at <= outset + 1s; at += 1ms)
        while (pace.admits(at)) ++begun;
    CHECK(begun == 132);
}
