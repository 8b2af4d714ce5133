// The memory of failed transfers.
#include "core/conductor/control/failed_targets.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a failed target is avoided for longer if it sends no report", "[control][failed_targets]") {
    const peer_status::View peers{{peer(peer_b), silent_peer(peer_c)}};
    FailedTargets targets{30s};
    targets.failed(start_of_time, peer_b);
    targets.failed(start_of_time, peer_c);
    CHECK(targets.to_avoid(start_of_time + 9s, peers, 10s) == std::vector{peer_b, peer_c});
    CHECK(targets.to_avoid(start_of_time + 10s, peers, 10s) == std::vector{peer_c});
    CHECK(targets.to_avoid(start_of_time + 10s, {}, 10s) == std::vector{peer_b, peer_c});
    CHECK(targets.recent(start_of_time + 29s).size() == 2);
    CHECK(targets.recent(start_of_time + 30s).empty());
}

TEST_CASE("a target has failed if leadership returns without a block", "[control][failed_targets]") {
    const bool produced = GENERATE(false, true);
    FailedTargets targets{30s};
    targets.transfer_sent(peer_b);
    if (produced) targets.other_leader_produced();
    targets.term_began(start_of_time);
    CHECK(targets.recent(start_of_time).empty() == produced);
}
