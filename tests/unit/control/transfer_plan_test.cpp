// How a leader's verdict becomes a transfer.
#include "core/conductor/control/transfer_plan.hpp"

#include "tests/unit/control/leader_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a leader whose block timeout expires gives up, and waits briefly for its stop",
          "[control][transfer_plan]") {
    LeaderFixture leader;
    leader.situation.peers.rows.push_back(having_given_up(peer_c, 1));
    leader.choice.set_verdict({Motive::overdue, {{peer_b}, {peer_c}}});
    const auto plan = plan_transfer(leader.inputs(), leader.choice, {});
    CHECK(plan.gives_up);
    CHECK(plan.stop_wait == 100ms);
    CHECK(plan.request.stop);
    CHECK(plan.request.had_turns == std::vector{peer_c});
    CHECK(std::string{plan.lines.at(0).event} == "block_overdue");
}

TEST_CASE("Raft may choose the target only if no member reports, or the node is down",
          "[control][transfer_plan]") {
    LeaderFixture leader;
    leader.situation.health = unhealthy_status(FaultClass::hard);
    leader.choice.set_verdict({Motive::outranked, {{peer_b}}});
    const auto plan = [&] { return plan_transfer(leader.inputs(), leader.choice, {}); };
    CHECK_FALSE(plan().request.raft_may_choose);
    SECTION("no report") {
        leader.situation.peers.rows = {silent_peer(peer_b)};
    }
    SECTION("node down") {
        leader.situation.health = unhealthy_status(FaultClass::node_down);
    }
    CHECK(plan().request.raft_may_choose);
    CHECK_FALSE(plan().gives_up);
    CHECK(plan().stop_wait == 1s);
}
