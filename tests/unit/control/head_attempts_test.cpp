// What has been tried on one replicated head.
#include "core/conductor/control/head_attempts.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a node drops posted blocks after two starts that each end in a conflict",
          "[control][head_attempts]") {
    HeadAttempts attempts{BlockNumber{10}, 30s};
    const StartFailure left{WaitReason::left, "unsafe head mismatch"};
    attempts.started({});
    attempts.conflicting_block_refused(start_of_time);
    attempts.conflicting_block_refused(start_of_time);
    attempts.start_failed(start_of_time, left);
    CHECK_FALSE(attempts.drops_posted(start_of_time));
    CHECK_FALSE(attempts.refusal(true));

    attempts.started({});
    attempts.conflicting_block_refused(start_of_time);
    attempts.start_failed(start_of_time, left);
    CHECK(attempts.drops_posted(start_of_time + 29s));
    CHECK_FALSE(attempts.drops_posted(start_of_time + 30s));
    CHECK(attempts.refusal(false));
}

TEST_CASE("a block that was not taken is reported while the node lacks the head", "[control][head_attempts]") {
    HeadAttempts attempts{BlockNumber{10}, 30s};
    attempts.start_failed(start_of_time, {WaitReason::not_inserted, "unsafe head mismatch"});
    attempts.start_failed(start_of_time, {WaitReason::unconfirmed, "boom"});
    CHECK(attempts.refusal(true).value().why == WaitReason::not_inserted);
    CHECK_FALSE(attempts.refusal(false));
}

TEST_CASE("only the first offer of a block above the head is new", "[control][head_attempts]") {
    HeadAttempts attempts{BlockNumber{10}, 30s};
    CHECK_FALSE(attempts.block_offered(BlockNumber{10}));
    CHECK(attempts.block_offered(BlockNumber{11}));
    CHECK_FALSE(attempts.block_offered(BlockNumber{11}));
}
