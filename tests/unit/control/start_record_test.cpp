// The results of the starts in one term.
#include "core/conductor/control/start_record.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("starts count as wedged from their first failure until one succeeds", "[control][start_record]") {
    StartRecord starts;
    starts.set_waiver(true);
    starts.failed(start_of_time, {WaitReason::start_failed, "boom"});
    starts.head_moved();
    starts.failed(start_of_time + 9s, {WaitReason::start_failed, "boom"});
    CHECK_FALSE(starts.wedged(start_of_time + 10s, 10s));
    CHECK(starts.wedged(start_of_time + 11s, 10s));
    CHECK(starts.waived());
    starts.succeeded();
    CHECK_FALSE(starts.wedged(start_of_time + 11s, 10s));
    CHECK_FALSE(starts.waived());
}

TEST_CASE("a failed transfer gives the node another try, but lifts no hold", "[control][start_record]") {
    StartRecord starts;
    starts.failed(start_of_time, {WaitReason::fork, "unsafe head mismatch"});
    CHECK(starts.rules_out_node());
    CHECK_FALSE(starts.holds_back_any_leader());
    starts.transfer_failed();
    CHECK_FALSE(starts.rules_out_node());

    starts.failed(start_of_time, {.why = WaitReason::peer_overridden, .text = "overridden", .hold = true});
    starts.transfer_failed();
    CHECK(starts.holds_back_any_leader());
    CHECK_FALSE(starts.rules_out_node());
}
