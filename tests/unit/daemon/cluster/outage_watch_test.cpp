#include "core/daemon/cluster/outage_watch.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;

namespace {

const Instant outage_began{1000s};

}  // namespace

TEST_CASE("a failover lasts from the loss of the leader to the new leader's first payload",
          "[daemon][outage]") {
    OutageWatch watch;
    watch.leader_known(outage_began, false);
    watch.leader_known(outage_began + 1s, false);  // still no leader
    watch.elected(LogIndex{7});
    CHECK_FALSE(watch.head_moved(outage_began + 2s, LogIndex{6}).has_value());  // replayed
    CHECK(watch.head_moved(outage_began + 3s, LogIndex{8}) == Duration{3s});
    CHECK_FALSE(watch.head_moved(outage_began + 4s, LogIndex{9}).has_value());
}

TEST_CASE("a failover that another member ends is not measured here", "[daemon][outage]") {
    OutageWatch watch;
    watch.leader_known(outage_began, false);
    watch.leader_known(outage_began + 1s, true);
    CHECK_FALSE(watch.head_moved(outage_began + 2s, LogIndex{8}).has_value());
    watch.elected(LogIndex{8});
    CHECK_FALSE(
        watch.head_moved(outage_began + 3s, LogIndex{9}).has_value());  // a leader was known all the time
}

TEST_CASE("a failover on a chain with five blocks a second counts as time without blocks", "[daemon][outage]") {
    OutageWatch watch;
    for (unsigned i = 0; i <= 20; ++i)
        watch.block_stored(outage_began + i * 200ms, BlockNumber{1 + i}, 100 + i / 5);
    CHECK(watch.sample(outage_began + 4100ms, BlockNumber{21}) == 0s);
    watch.block_stored(outage_began + 4700ms, BlockNumber{22}, 104);
    CHECK(watch.sample(outage_began + 4800ms, BlockNumber{22}) == 500ms);

    // Under an override the blocks show only in the node's head, and two samples can see the same one.
    CHECK(watch.sample(outage_began + 5800ms, BlockNumber{27}) == 0s);
    CHECK(watch.sample(outage_began + 6800ms, BlockNumber{27}) == 0s);
    CHECK(watch.sample(outage_began + 7800ms, BlockNumber{37}) == 0s);
}

TEST_CASE("the time without blocks counts from when a block was due", "[daemon][outage]") {
    OutageWatch watch;
    watch.block_stored(outage_began - 2s, BlockNumber{1}, 100);
    watch.block_stored(outage_began, BlockNumber{2}, 102);
    CHECK(watch.sample(outage_began + 3s, BlockNumber{2}) == 0s);
    CHECK(watch.sample(outage_began + 5s, {}) == 3s);  // the node is dead
    watch.block_stored(outage_began + 70s, BlockNumber{3}, 104);
    CHECK(watch.sample(outage_began + 71s, BlockNumber{3}) == 65s);
    for (unsigned i = 1; i < 10; ++i)  // an override
        CHECK(watch.sample(outage_began + 70s + i * 2s, BlockNumber{3 + i}) == 0s);
}
