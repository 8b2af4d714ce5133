// A member whose own process has not run. See docs/design/raft.md#stalls.
#include "leader_fixture.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

namespace {

Output stall(Node& node, Duration span) {
    const auto due = node.raft.next_deadline();
    node.now += span;
    node.raft.woke(node.now, due);
    return node.step(Tick{});
}

}  // namespace

TEST_CASE("a leader that has stalled keeps its office, but not its lease", "[consensus][stall]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    const auto out = stall(node, 2s);
    CHECK_FALSE(out.stepped_down);
    CHECK_FALSE(node.raft.holds_lease(node.now));

    SECTION("a majority answers a new request") {
        settle(node, out, "b");
        CHECK(node.raft.holds_lease(node.now));
        CHECK_FALSE(stall(node, 2s).stepped_down);
    }
    SECTION("a second stall without a contact is no excuse") {
        CHECK(stall(node, 2s).stepped_down);
    }
}

TEST_CASE("a follower that has stalled waits for one round of heartbeats", "[consensus][stall]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    CHECK(sent<VoteRequest>(stall(node, 3s)).empty());
    CHECK(node.raft.next_deadline() == node.now + 200ms);
    CHECK(sent<VoteRequest>(stall(node, 3s)).size() == 2);
}
