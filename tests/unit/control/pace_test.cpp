// Leadership does not circle without limit while no member can sequence.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

void passes_on(PolicyDriver& loop) {
    loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    loop.follow();
}
void elected_with_a_gap(PolicyDriver& loop) {
    loop.lead();
    loop.confirm(block(100), BlockNumber{90});
    loop.answer("head", HeadIs{block(10)});
}
/// It has handed over twice, and wins the fifth election, so it leads again, because the log does not reach
/// down to its node.
PolicyDriver back_again() {
    PolicyDriver loop;
    for (int i = 0; i < 2; ++i) {
        elected_with_a_gap(loop);
        passes_on(loop);
    }
    elected_with_a_gap(loop);
    return loop;
}
PolicyDriver without_a_node(PolicySettings with = settings()) {
    PolicyDriver loop{std::move(with)};
    loop.follow();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    return loop;
}

}  // namespace

TEST_CASE("once leadership circles, a leader retries its start for 10 s", "[control][pace]") {
    auto loop = back_again();
    const auto elected = loop.now;
    while (!loop.is_pending("rank") && loop.now < elected + 20s) {
        if (loop.is_pending("confirm")) {
            loop.confirm(block(100), BlockNumber{90});
            loop.answer("head", HeadIs{block(10)});
        }
        loop.pass(10ms);
    }
    CHECK(loop.now - elected == 10s);
    CHECK(loop.count_of("confirm") >= 5);
    passes_on(loop);
    CHECK(loop.counted(Counter::transfers, true) == 3);
}

TEST_CASE("the pace does not keep a node that refuses connections", "[control][pace]") {
    auto loop = back_again();
    const bool refuses = GENERATE(false, true);
    loop.send(NodeJudged{{.silent_since = loop.now, .refuses = refuses}});
    CHECK(loop.is_pending("rank") == refuses);
}

TEST_CASE("a node that starts again and again without a block does not keep its turn", "[control][pace]") {
    BlockWatch watch{2s, 5s, 23s};
    watch.expect(start_of_time, true);
    watch.begin_anew(start_of_time + 1s);
    watch.begin_anew(start_of_time + 2s);
    CHECK(watch.deadline(Fitness::healthy) == start_of_time + 3s);
}

TEST_CASE("a member that leadership has come back to starts as soon as it can", "[control][pace]") {
    auto loop = back_again();
    loop.pass(50ms);
    loop.confirm(block(100), BlockNumber{90});
    loop.answer("head", HeadIs{block(100)});  // gossip has closed the gap
    loop.answer("start", Done{});
    loop.pass(10s);
    CHECK(loop.count_of("rank") == 2);
    CHECK(loop.count_of("stop") == 0);
}

TEST_CASE("a handover is held back only if it repeats itself", "[control][pace][S-39]") {
    PolicyDriver loop;
    for (int i = 0; i < 2; ++i) {
        elected_with_a_gap(loop);
        passes_on(loop);
    }
    const auto rest = GENERATE(as<Duration>{}, 9s, 10s);
    loop.pass(rest);
    elected_with_a_gap(loop);
    CHECK(loop.is_pending("rank") == (rest == 10s));
}

TEST_CASE("the failures of other leaders hold no handover back", "[control][pace]") {
    PolicyDriver loop;
    for (int election = 0; election < 10; ++election) loop.follow();
    elected_with_a_gap(loop);
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a leader that fails a gate tries a ready member again after 10 s", "[control][pace]") {
    PolicyDriver loop{settings(), {peer(peer_b)}};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    loop.fail("transfer");
    loop.pass(50ms);
    loop.answer_until_start();
    loop.answer("start", Done{});
    loop.pass(9s);
    CHECK(loop.count_of("stop") == 1);
    loop.pass(1s);
    CHECK(loop.count_of("stop") == 2);
}

// The other member may be unable to start, and bring leadership back within milliseconds.
TEST_CASE("the pace also applies to a paused leader", "[control][pace]") {
    PolicyDriver loop;
    loop.follow();
    loop.send(PauseRequest{OperatorRequestId{1}});
    for (int yields = 0; yields < 2; ++yields) {
        loop.win();
        passes_on(loop);
    }
    loop.win();
    loop.pass(9999ms);
    CHECK_FALSE(loop.is_pending("rank"));
    loop.pass(1ms);
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a transfer after which this member still leads does not count", "[control][pace]") {
    auto loop = without_a_node();
    loop.lead();
    for (int attempt = 0; attempt < 4; ++attempt) {
        loop.answer("rank", Ranked{});
        loop.answer("transfer", Done{});
        loop.pass(1s);
    }
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("checks without a result cause one transfer per cooldown", "[control][pace]") {
    auto health = unhealthy_status(FaultClass::hard);
    health.only_faults = true;
    health.fault_cooldown = GENERATE(60s, 90s);
    PolicyDriver loop;
    loop.report_health(health);
    loop.refreshed(false);
    loop.lead();
    passes_on(loop);
    loop.sequence();
    loop.pass(health.fault_cooldown - 1ms);
    CHECK_FALSE(loop.is_pending("stop"));
    SECTION("the cooldown ends") {
        loop.pass(1ms);
    }
    SECTION("a check fails with a result") {
        loop.report_health(unhealthy_status(FaultClass::hard));
    }
    CHECK(loop.is_pending("stop"));
}

// Three sick members with compat=go passed leadership round 240 times a second.
TEST_CASE("under compat=go an unhealthy leader always transfers again after 100 ms", "[control][pace]") {
    auto loop = without_a_node(go_settings());
    for (long times = 1; times <= 20; ++times) {
        const auto last = loop.now;
        loop.lead();
        while (!loop.is_pending("rank") && loop.now < last + 1s) loop.pass(5ms);
        REQUIRE(loop.count_of("rank") == times);
        CHECK(loop.now - last == (times <= 2 ? 0ms : 100ms));
        passes_on(loop);
    }
}
