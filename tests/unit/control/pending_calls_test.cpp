// The calls in flight.
#include "core/conductor/control/pending_calls.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a call to the node and one to Raft end independently", "[control][pending_calls]") {
    PendingCalls calls;
    calls.issue(start_of_time, StopSequencer{}, 10s);
    calls.issue(start_of_time + 1s, TransferLeadership{peer_b}, 5s);
    const auto issued = calls.take_issued();
    REQUIRE(issued.size() == 2);
    const auto ended = calls.answered(start_of_time + 3s, issued[1].call);
    REQUIRE(ended);
    CHECK(ended->took == 2s);
    CHECK_FALSE(calls.busy(CallTarget::raft));
    CHECK(calls.has<StopSequencer>());
}

TEST_CASE("any call replaces a query, which is cancelled only if it was made", "[control][pending_calls]") {
    PendingCalls calls;
    calls.issue(start_of_time, AskActive{}, 10s);
    const bool made = GENERATE(false, true);
    if (made) (void)calls.take_issued();
    calls.issue(start_of_time, AskHead{}, 10s);
    CHECK(calls.take_issued().size() == 1);
    CHECK(calls.take_abandoned().size() == (made ? 1U : 0U));
}

TEST_CASE("a call expires at its deadline, and its late response is ignored", "[control][pending_calls]") {
    PendingCalls calls;
    calls.issue(start_of_time, StopSequencer{}, 10s);
    const auto call = calls.take_issued().at(0).call;
    calls.shorten(CallTarget::node, start_of_time + 1s);
    calls.shorten(CallTarget::node, start_of_time + 5s);
    CHECK_FALSE(calls.expire(start_of_time + 999ms, CallTarget::node));
    CHECK(calls.expire(start_of_time + 1s, CallTarget::node));
    CHECK(calls.take_abandoned() == std::vector{call});
    CHECK_FALSE(calls.answered(start_of_time + 2s, call));
}
