#include "core/daemon/cluster/outage_watch.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;

namespace {

const Instant outage_began{1000s};

peer_status::View view_with_peer(bool known, peer_status::Tristate active) {
    peer_status::PeerEntry row;
    row.known = known;
    row.status.active = active;
    peer_status::View view;
    view.rows.push_back(row);
    return view;
}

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

TEST_CASE("an interval counts as idle only if all sequencers are known to be stopped at both ends",
          "[daemon][outage]") {
    OutageWatch watch;
    CHECK(watch.sample(outage_began, true, {}) == Duration::zero());
    CHECK(watch.sample(outage_began + 1s, true, view_with_peer(true, peer_status::Tristate::no)) ==
          Duration{1s});
    CHECK(watch.sample(outage_began + 2s, true, view_with_peer(true, peer_status::Tristate::yes)) ==
          Duration::zero());
    CHECK(watch.sample(outage_began + 3s, true, view_with_peer(false, peer_status::Tristate::unknown)) ==
          Duration::zero());
    CHECK(watch.sample(outage_began + 4s, true, {}) == Duration::zero());
    CHECK(watch.sample(outage_began + 6s, true, {}) == Duration{2s});
    CHECK(watch.sample(outage_began + 7s, false, {}) == Duration::zero());
}
