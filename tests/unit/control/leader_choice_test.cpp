// A leader's judgement of itself.
#include "core/conductor/control/leader_choice.hpp"

#include "tests/unit/control/leader_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a leader that begins to fail a gate asks for reports once, and is outranked",
          "[control][leader_choice]") {
    LeaderFixture leader;
    CHECK_FALSE(leader.review().needs_reports);
    CHECK(leader.choice.verdict().motive == Motive::none);
    leader.situation.health = unhealthy_status(FaultClass::hard);
    CHECK(leader.review().needs_reports);
    CHECK_FALSE(leader.review().needs_reports);
    CHECK(leader.choice.verdict().motive == Motive::outranked);
}

TEST_CASE("a leader with blocks above the log is neither outranked nor timed", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.situation.health = unhealthy_status(FaultClass::hard);
    CHECK(expects_blocks(leader.inputs()));
    leader.node_head = BlockNumber{11};
    leader.review();
    CHECK(leader.choice.verdict().motive == Motive::none);
    CHECK_FALSE(expects_blocks(leader.inputs()));
}

TEST_CASE("health in the first seconds of a term does not shorten the block timeout",
          "[control][leader_choice]") {
    LeaderFixture leader;
    const bool settled = GENERATE(false, true);
    leader.now += settled ? 3000ms : 2999ms;
    leader.review();
    leader.situation.health = unhealthy_status(FaultClass::stale);
    leader.now = start_of_time + 5s;
    CHECK(leader.review().timed_out == settled);
}
