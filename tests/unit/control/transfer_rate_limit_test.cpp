// Leadership does not circle without limit while no member can sequence.
#include "core/conductor/control/transfer_rate_limit.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

// Elected on a stalled chain. All nodes lack more blocks than can be posted.
void elected_far_behind(PolicyDriver& loop) {
    loop.lead();
    loop.confirm(block(100), BlockNumber{90});
    loop.answer("head", HeadIs{block(10)});
}
void passes_on(PolicyDriver& loop) {
    loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    loop.follow();
}
PolicyDriver far_behind(PolicySettings with = settings()) {
    PolicyDriver loop{std::move(with),
                      {peer(peer_b, peer_status::Health::stalled), peer(peer_c, peer_status::Health::stalled)}};
    loop.follow();
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    return loop;
}

}  // namespace

TEST_CASE("every other voter may be tried at once, then the delay between transfers doubles to 30 s",
          "[control][pace]") {
    TransferRateLimit transfer_rate{{}};
    auto now = start_of_time;
    const std::size_t others = GENERATE(0U, 1U, 2U, 4U, 6U);
    for (std::size_t i = 0; i < std::max<std::size_t>(1, others); ++i) {
        CHECK_FALSE(transfer_rate.held_until(now, others));
        transfer_rate.handed_over(now);
    }
    for (const auto wait : {2s, 4s, 8s, 16s, 30s, 30s, 30s}) {
        CHECK(transfer_rate.held_until(now, others) == now + wait);
        CHECK(transfer_rate.held_until(now + wait - 1ns, others) == now + wait);
        CHECK_FALSE(transfer_rate.held_until(now + wait, others));
        now += wait;
        transfer_rate.handed_over(now);
    }
}

TEST_CASE("a minute without a transfer, or a new block, resets the limit", "[control][pace]") {
    TransferRateLimit transfer_rate{{}};
    for (int i = 0; i < 3; ++i) transfer_rate.handed_over(start_of_time);
    SECTION("a minute") {
        transfer_rate.handed_over(start_of_time + 60s);
        CHECK(transfer_rate.held_until(start_of_time + 60s, 1) == start_of_time + 62s);
    }
    SECTION("not less") {
        transfer_rate.handed_over(start_of_time + 59s);
        CHECK(transfer_rate.held_until(start_of_time + 59s, 1) == start_of_time + 59s + 16s);
    }
    SECTION("a block") {
        transfer_rate.reset();
        CHECK_FALSE(transfer_rate.held_until(start_of_time, 1));
        transfer_rate.handed_over(start_of_time);
        CHECK(transfer_rate.held_until(start_of_time, 1) == start_of_time + 2s);
    }
}

TEST_CASE("after one transfer per other voter the leader keeps leadership and retries its start",
          "[control][pace][policy]") {
    auto loop = far_behind();
    for (int i = 0; i < 2; ++i) {
        elected_far_behind(loop);
        passes_on(loop);
        loop.pass(5ms);
    }
    const auto last = loop.now;

    elected_far_behind(loop);
    CHECK_FALSE(loop.is_pending("rank"));
    while (loop.count_of("rank") < 3 && loop.now < last + 20s) {
        if (loop.is_pending("confirm")) {
            loop.confirm(block(100), BlockNumber{90});
            loop.answer("head", HeadIs{block(10)});
        }
        loop.pass(5ms);
    }
    CHECK(loop.now - last >= 1990ms);
    CHECK(loop.now - last <= 4s);          // 2 s plus the remaining backoff of the start
    CHECK(loop.count_of("confirm") >= 5);  // it retried meanwhile
    passes_on(loop);
    CHECK(loop.counted(Counter::transfers, true) == 3);
}

TEST_CASE("a member that leadership has come back to starts as soon as it can", "[control][pace][policy]") {
    auto loop = far_behind();
    for (int i = 0; i < 2; ++i) {
        elected_far_behind(loop);
        passes_on(loop);
    }
    elected_far_behind(loop);
    while (!loop.is_pending("confirm")) loop.pass(5ms);
    loop.confirm(block(100), BlockNumber{90});
    loop.answer("head", HeadIs{block(100)});  // gossip has closed the gap
    CHECK(loop.is_pending("start"));
    CHECK(loop.count_of("rank") == 2);
}

TEST_CASE("a member that cannot reach its node tries each other voter at once, then waits 2 s",
          "[control][pace][policy]") {
    PolicyDriver loop{settings(), {peer(peer_b)}};
    loop.follow();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    loop.lead();
    passes_on(loop);
    loop.pass(5ms);
    loop.lead();
    loop.pass(1990ms);
    CHECK_FALSE(loop.is_pending("rank"));
    loop.pass(10ms);
    CHECK(loop.is_pending("rank"));
}

// Seed 8001232 of tests/sim: the other could not start and brought leadership back within milliseconds.
TEST_CASE("the rate limit also applies to a paused leader", "[control][pace][policy]") {
    PolicyDriver loop{settings(), {peer(peer_b), peer(peer_c)}};
    loop.follow();
    loop.send(PauseRequest{OperatorRequestId{1}});
    for (long yields = 1; yields <= 2; ++yields) {
        loop.lead();
        REQUIRE(loop.count_of("transfer") == yields);
        loop.answer("transfer", Done{});
        loop.follow();
    }
    loop.lead();
    CHECK(loop.count_of("transfer") == 2);
    loop.pass(2s);
    loop.report_health(healthy_status());
    CHECK(loop.count_of("transfer") == 3);
}

TEST_CASE("a new block allows the next transfer at once", "[control][pace][policy]") {
    PolicyDriver loop{settings(), {peer(peer_b)}};
    loop.follow();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    loop.lead();
    passes_on(loop);
    loop.send(HeadMoved{block(11)});
    loop.lead();
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a leader that has been healthy transfers at once, regardless of earlier transfers",
          "[control][pace][policy][S-39]") {
    PolicyDriver loop{settings(), {peer(peer_b)}};
    loop.sequence();
    for (int i = 0; i < 3; ++i) {
        loop.report_health(unhealthy_status(FaultClass::hard));
        loop.answer("stop", Done{});
        passes_on(loop);
        loop.refreshed(false);
        loop.report_health(healthy_status());
        loop.refreshed(false);
        loop.sequence();
    }
    loop.report_health(unhealthy_status(FaultClass::hard));
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a transfer after which this member still leads does not count", "[control][pace][policy]") {
    PolicyDriver loop{settings(), {peer(peer_b)}};
    loop.follow();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    loop.lead();
    loop.answer("rank", Ranked{});
    SECTION("failed") {
        loop.fail("transfer", FailureKind::other, "leadership transfer timeout");
        loop.pass(100ms);
        CHECK(loop.is_pending("rank"));
    }
    SECTION("answered") {
        loop.answer("transfer", Done{});
        loop.pass(1s);
        CHECK(loop.is_pending("rank"));
    }
}

// Three sick members with compat=go passed leadership round 240 times a second.
TEST_CASE("under compat=go an unhealthy leader always transfers again after 100 ms",
          "[control][pace][policy]") {
    PolicyDriver loop{go_settings(), {peer(peer_b), peer(peer_c)}};
    loop.follow();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    for (long times = 1; times <= 20; ++times) {
        const auto last = loop.now;
        loop.lead();
        while (!loop.is_pending("rank") && loop.now < last + 1s) loop.pass(5ms);
        REQUIRE(loop.count_of("rank") == times);
        CHECK(loop.now - last == (times <= 2 ? 0ms : 100ms));
        passes_on(loop);
    }
}
