// A leader that is paused or not ready, or a witness.
#include "core/conductor/control/idle_leader.hpp"

#include "tests/unit/control/leader_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a member that was elected while paused tries once, and a witness again", "[control][idle_leader]") {
    LeaderFixture leader;
    leader.chosen.witness = GENERATE(false, true);
    leader.situation.paused = true;
    leader.situation.sequencer = SequencerState{Active::no};
    IdleLeader idle{true};
    CHECK(idle.next(leader.inputs(), false).successors.empty());
    CHECK(idle.next(leader.inputs(), true).successors == Successors{{peer_b}});
    CHECK(idle.next(leader.inputs(), true).successors.empty() == !leader.chosen.witness);
}

TEST_CASE("a leader that is paused later, or whose sequencer runs, stays", "[control][idle_leader]") {
    LeaderFixture leader;
    leader.situation.paused = true;
    IdleLeader idle{true};
    CHECK(idle.next(leader.inputs(), true).successors.empty());
    leader.situation.sequencer = SequencerState{Active::no};
    idle.became_eligible();
    CHECK(idle.next(leader.inputs(), true).successors.empty());
}

TEST_CASE("an idle leader without a successor warns once", "[control][idle_leader]") {
    LeaderFixture leader;
    leader.situation.paused = true;
    leader.situation.sequencer = SequencerState{Active::no};
    leader.situation.peers.rows = {silent_peer(peer_b)};
    IdleLeader idle{true};
    CHECK(idle.next(leader.inputs(), true).line);
    CHECK_FALSE(idle.next(leader.inputs(), true).line);
}

TEST_CASE("a paused member that a transfer has elected waits for the script, and asks anew",
          "[control][idle_leader]") {
    LeaderFixture leader;
    leader.situation.paused = true;
    leader.situation.sequencer = SequencerState{Active::no};
    IdleLeader idle{true, leader.now};
    auto step = idle.next(leader.inputs(), true);
    CHECK(step.successors.empty());
    leader.now = step.recheck_at.value();
    step = idle.next(leader.inputs(), true);
    CHECK(step.needs_answers);
    CHECK(step.successors.empty());
    leader.now = step.recheck_at.value();
    CHECK(leader.now == start_of_time + 3s);
    CHECK(idle.next(leader.inputs(), true).successors == Successors{{peer_b}});
}
