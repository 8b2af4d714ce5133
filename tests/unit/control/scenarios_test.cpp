// The scenarios of tests/architecture/scenarios.txt, as far as they concern the control loop of one member.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

constexpr const char* step_failed = "failed to execute step, queueing another one to retry";

const LoopState sick_follower{false, false, false};
const LoopState unhealthy_leader{true, false, false};

/// A sick follower that has just become leader.
void promote_sick(PolicyDriver& loop, FaultClass fault = FaultClass::stale) {
    loop.follow();
    loop.report_health(unhealthy_status(fault));
    loop.refreshed(false);
    REQUIRE(loop.prev() == sick_follower);
    loop.lead();
}
void transfer_works(PolicyDriver& loop) {
    if (loop.is_pending("rank")) loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    loop.follow();
    loop.refreshed(false);
}

}  // namespace

TEST_CASE("with compat=go an unhealthy follower that is elected and cannot start tries once, then transfers",
          "[control][S-35]") {
    PolicyDriver loop{go_settings()};
    promote_sick(loop);
    const bool fsm_readable = GENERATE(true, false);
    if (fsm_readable) {
        loop.confirm(block(10));
        loop.answer("head", HeadIs{block(8)});
    } else {
        loop.fail("confirm");
    }
    CHECK(loop.count_of("start") == 0);
    CHECK(loop.field("failed to start sequencer, transferring leadership instead", "server") == "seq-0");
    loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    CHECK(loop.count_of("transfer") == 1);
    CHECK(loop.prev() == unhealthy_leader);
    loop.follow();
    CHECK_FALSE(loop.policy.situation().leads);
    CHECK(loop.count_of("confirm") == 1);
}

TEST_CASE("a follower makes no call when its health changes", "[control][S-36]") {
    PolicyDriver loop;
    loop.follow();
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    CHECK(loop.line("server (follower) is not healthy") != nullptr);
    loop.report_health(healthy_status());
    loop.refreshed(false);
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    loop.pass(5s);
    for (const auto& name : loop.called) CHECK(name == "active");
}

TEST_CASE("an elected follower with equal heads starts exactly once, on that head", "[control][S-37]") {
    PolicyDriver loop;
    loop.follow();
    loop.lead();
    loop.answer_until_start();
    CHECK(std::get<StartSequencer>(loop.pending("start").task).head == block(10).hash);
    loop.answer("start", Done{});
    CHECK(loop.loop_state() == LoopState{true, true, true});
    loop.report_health(healthy_status());
    loop.refreshed(true);
    loop.pass(30s);
    CHECK(loop.count_of("start") == 1);
    CHECK(loop.prev() == LoopState{true, true, true});
    CHECK(loop.counted(Counter::starts, true) == 1);
}

TEST_CASE(
    "an elected follower one block behind posts, retries a failed post, and starts on the replicated head",
    "[control][S-37]") {
    const bool go = GENERATE(false, true);
    PolicyDriver loop{go ? go_settings() : settings(), {}};
    loop.follow();
    loop.lead();
    loop.confirm(block(10));
    loop.answer("head", HeadIs{block(9)});
    loop.fail("post");
    CHECK(loop.line("failed to post unsafe head payload envelope to the node") != nullptr);
    CHECK(loop.in_flight.empty());
    loop.pass(50ms);
    loop.confirm(block(10));
    loop.answer("head", HeadIs{block(9)});
    CHECK(std::get<PostPayload>(loop.pending("post").task).number == BlockNumber{10});
    loop.answer("post", Done{});
    if (!go) {
        loop.answer("head", HeadIs{block(10)});
        loop.confirm(block(10));
    }
    CHECK(std::get<StartSequencer>(loop.pending("start").task).head == block(10).hash);
    loop.answer("start", Done{});
    CHECK(loop.loop_state() == LoopState{true, true, true});
    CHECK(loop.field("latest unsafe block in consensus is not the same as the one in the node", "node_num") ==
          "9");
}

TEST_CASE("a leader that loses leadership stops exactly once", "[control][S-38]") {
    PolicyDriver loop;
    loop.sequence();
    loop.follow();
    CHECK(loop.field("stopping sequencer", "leader") == "false");
    loop.answer("stop", Done{false, hash(10)});
    loop.refreshed(false);
    loop.pass(30s);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.prev() == LoopState{false, true, false});
    CHECK(loop.field("stopped sequencer", "latestHead") == to_hex(hash(10)));
}

TEST_CASE("a conductor restarted beside an active sequencer stops it once, after the grace",
          "[control][S-38]") {
    auto with = settings();
    with.active = Active::yes;
    PolicyDriver loop{with};
    loop.refreshed(true);
    loop.pass(2999ms);
    CHECK(loop.count_of("stop") == 0);
    loop.pass(1ms);
    loop.answer("stop", Done{});
    loop.refreshed(false);
    loop.pass(30s);
    CHECK(loop.count_of("stop") == 1);
}

TEST_CASE("a conductor that regains leadership after its restart never stops its sequencer",
          "[control][S-27]") {
    auto with = settings();
    with.active = Active::yes;
    PolicyDriver loop{with};
    loop.refreshed(true);
    loop.pass(1s);
    loop.lead();
    loop.refreshed(true);
    loop.pass(30s);
    CHECK(loop.count_of("stop") == 0);
    CHECK(loop.count_of("start") == 0);
    CHECK(loop.prev() == LoopState{true, true, true});
}

TEST_CASE(
    "a conductor that restarts beside an active sequencer and is elected unhealthy stops it, transfers, and "
    "starts it again if nobody takes over",
    "[control][S-39]") {
    const bool known = GENERATE(false, true);
    auto with = settings();
    with.active = known ? Active::yes : Active::unknown;
    PolicyDriver loop{with, {peer(peer_b)}};
    loop.refreshed(true);
    CHECK(loop.prev() == LoopState{false, true, true});
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.refreshed(true);
    loop.lead();
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    loop.fail("transfer", FailureKind::other, "cannot find peer");
    CHECK(loop.loop_state() == unhealthy_leader);
    loop.refreshed(false);
    loop.pass(50ms);
    loop.answer_until_start();
    loop.answer("start", Done{});
    loop.pass(9s);
    CHECK(loop.count_of("stop") == 1);
    loop.pass(1s);  // the target has failed 10 s ago
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("with compat=go a restarted conductor stops its sequencer at once", "[control][S-74]") {
    auto with = go_settings();
    with.active = Active::yes;
    PolicyDriver loop{with};
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a sequencing leader that turns unhealthy stops, then transfers", "[control][S-39]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    CHECK_FALSE(loop.is_pending("rank"));
    loop.answer("stop", Done{});
    transfer_works(loop);
    CHECK(loop.loop_state() == sick_follower);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("transfer") == 1);
    CHECK(loop.counted(Counter::transfers, true) == 1);
}

TEST_CASE(
    "with compat=go, if stop and transfer both fail, the state stays, both errors are logged and both calls "
    "are retried",
    "[control][S-39]") {
    PolicyDriver loop{go_settings()};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.fail("stop", FailureKind::remote_error, "x");
    loop.answer("rank", Ranked{});
    loop.fail("transfer", FailureKind::other, "leadership transfer timeout");
    CHECK(loop.loop_state() == LoopState{true, false, true});
    CHECK(loop.field(step_failed, "err") == "failed to stop sequencer: x\nleadership transfer timeout");
    CHECK(loop.field(step_failed, "status") == "leader: true, healthy: false, active: true");
    CHECK(loop.line("failed to transfer leadership") != nullptr);
    loop.refreshed(true);
    loop.pass(50ms);
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("with compat=go, the stop works and the transfer fails: only the transfer is tried again",
          "[control][S-39]") {
    PolicyDriver loop{go_settings()};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    loop.fail("transfer");
    CHECK(loop.loop_state() == unhealthy_leader);
    loop.refreshed(false);
    loop.pass(50ms);
    CHECK_FALSE(loop.is_pending("stop"));
    transfer_works(loop);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.loop_state() == sick_follower);
}

TEST_CASE("the stop fails and the transfer works: the stop is tried until it works", "[control][S-39]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.fail("stop");
    loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    loop.follow();
    CHECK(loop.loop_state() == LoopState{false, false, true});
    for (int i = 0; i < 3; ++i) {
        loop.fail("stop");
        loop.refreshed(true);
        loop.pass(10s);
    }
    loop.answer("stop", Done{});
    loop.refreshed(false);
    CHECK(loop.loop_state() == sick_follower);
    loop.pass(30s);
    CHECK(loop.count_of("stop") == 5);
}

TEST_CASE("a follower elected on a stalled chain starts, and waits without a transfer until it is healthy",
          "[control][S-40]") {
    const bool go = GENERATE(false, true);
    PolicyDriver loop{go ? go_settings() : settings()};
    promote_sick(loop);
    loop.answer_until_start();
    loop.answer("start", Done{});
    CHECK(loop.loop_state() == LoopState{true, false, true});
    CHECK(loop.prev() == unhealthy_leader);
    CHECK(loop.field(step_failed, "err") == "waiting for sequencing to become healthy by itself");
    loop.report_health(unhealthy_status());
    loop.refreshed(true);
    loop.pass(2s);
    CHECK(loop.count_of("transfer") + loop.count_of("rank") + loop.count_of("stop") == 0);
    loop.report_health(healthy_status());
    loop.refreshed(true);
    CHECK(loop.prev() == LoopState{true, true, true});
}

TEST_CASE("a new leader that cannot reach its node transfers leadership without a start", "[control][S-40]") {
    PolicyDriver loop;
    promote_sick(loop, FaultClass::node_down);
    CHECK_FALSE(loop.is_pending("confirm"));
    transfer_works(loop);
    CHECK(loop.count_of("start") == 0);
}

TEST_CASE("with compat=go, a builder that fails while the leader waits ends the wait", "[control][S-40]") {
    PolicyDriver loop{go_settings()};
    promote_sick(loop);
    loop.answer_until_start();
    loop.answer("start", Done{});
    loop.report_health(unhealthy_status(FaultClass::builder_partial));
    loop.answer("stop", Done{});
    transfer_works(loop);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("transfer") == 1);
}

TEST_CASE("a leader whose builder is down or unreachable stops and transfers once", "[control][S-41]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(GENERATE(FaultClass::builder_down, FaultClass::builder_unreachable)));
    loop.answer("stop", Done{});
    transfer_works(loop);
    loop.pass(30s);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("transfer") == 1);
}

TEST_CASE("a pause during a hanging start is acknowledged in the same step, and no call follows",
          "[control][S-42]") {
    PolicyDriver loop;
    loop.lead();
    loop.answer_until_start();
    const auto hanging = loop.pending("start").call;
    loop.pass(3s);
    const auto decision = loop.send(PauseRequest{OperatorRequestId{7}});
    REQUIRE(decision.replies.size() == 1);
    CHECK(decision.replies[0].request_id == OperatorRequestId{7});
    CHECK(decision.replies[0].error.empty());
    CHECK(decision.abandon == std::vector<Call>{hanging});
    loop.send(Answered{hanging, Done{}});  // too late, so it is ignored
    CHECK(loop.policy.situation().sequencer.active() == Active::unknown);
    loop.refreshed(true);
    loop.called.clear();
    loop.pass(60s);
    CHECK(loop.called.empty());

    loop.send(ResumeRequest{OperatorRequestId{8}});
    loop.answer("active", ActiveIs{true});
    CHECK(loop.replies.back().request_id == OperatorRequestId{8});
    CHECK_FALSE(loop.policy.situation().paused);
    CHECK(loop.loop_state() == LoopState{true, true, true});
    CHECK(loop.count_of("start") == 0);
}

TEST_CASE("a paused leader whose health toggles makes no start, no stop and no transfer", "[control][S-43]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(PauseRequest{OperatorRequestId{1}});
    for (int i = 0; i < 10; ++i) {
        loop.report_health(i % 2 ? healthy_status() : unhealthy_status(FaultClass::hard));
        loop.refreshed(i % 3 == 0);
        loop.pass(1s);
    }
    for (const auto& name : loop.called) CHECK(name == "active");
}

TEST_CASE("pause and resume are idempotent, and a paused conductor can be stopped", "[control][S-43]") {
    PolicyDriver loop;
    loop.send(PauseRequest{OperatorRequestId{1}});
    loop.send(PauseRequest{OperatorRequestId{2}});
    loop.send(ResumeRequest{OperatorRequestId{3}});
    loop.answer("active", ActiveIs{false});
    loop.send(ResumeRequest{OperatorRequestId{4}});
    REQUIRE(loop.replies.size() == 4);
    for (const auto& reply : loop.replies) CHECK(reply.error.empty());
    loop.send(PauseRequest{OperatorRequestId{5}});
    CHECK(loop.send(StopRequest{}).finished);
}

TEST_CASE("a node that was restarted under a leader sequences again without a change of leadership",
          "[control][S-44]") {
    PolicyDriver loop;
    loop.sequence();
    const auto health = GENERATE(healthy_status(), unhealthy_status(FaultClass::stale));
    loop.report_health(healthy_status());
    loop.answer("active", ActiveIs{false});
    loop.report_health(health);  // whether or not the head has aged meanwhile
    loop.answer_until_start();
    loop.answer("start", Done{});
    CHECK(loop.loop_state().active);
    CHECK(loop.count_of("transfer") + loop.count_of("rank") == 0);
}

TEST_CASE("a leader that was elected unhealthy tries unknown members after the recovery grace",
          "[control][S-45]") {
    PolicyDriver loop{settings(), {silent_peer(peer_b), silent_peer(peer_c)}};
    promote_sick(loop, FaultClass::hard);
    loop.answer_until_start();
    loop.answer("start", Done{});
    for (int i = 0; i < 29; ++i) {
        loop.send(HeadMoved{block(static_cast<std::uint64_t>(11 + i))});
        loop.pass(1s);
    }
    CHECK(loop.count_of("stop") == 0);
    loop.send(HeadMoved{block(40)});
    loop.pass(1s);
    CHECK(loop.is_pending("stop"));
    loop.answer("stop", Done{});
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a leader five blocks behind posts them in order and starts", "[control][S-46]") {
    PolicyDriver loop;
    loop.lead();
    loop.confirm(block(10), BlockNumber{3});
    loop.answer("head", HeadIs{block(5)});
    for (std::uint64_t number = 6; number <= 10; ++number) {
        CHECK(std::get<PostPayload>(loop.pending("post").task).number == BlockNumber{number});
        loop.answer("post", Done{});
        loop.answer("head", HeadIs{block(number - 1)});  // not inserted yet
        loop.pass(50ms);
        loop.answer("head", HeadIs{block(number)});
    }
    loop.confirm(block(10));
    loop.answer("start", Done{});
    CHECK(loop.loop_state() == LoopState{true, true, true});
    CHECK(loop.count_of("confirm") == 2);  // the head is confirmed again after the repair
}

TEST_CASE("a leader that cannot repair its node tries once, then transfers to a voter that has the head",
          "[control][S-35][S-46][S-75]") {
    PolicyDriver loop{settings(), {standby(peer_b, peer_status::Continuation::behind), peer(peer_c)}};
    loop.lead();
    SECTION("the log lacks the payloads") {
        loop.confirm(block(10), std::nullopt);
        loop.answer("head", HeadIs{block(5)});
    }
    SECTION("a payload is too large") {
        loop.confirm(block(10));
        loop.answer("head", HeadIs{block(9)});
        loop.fail("post", FailureKind::refused, "413 Request Entity Too Large");
    }
    loop.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(loop.target() == peer_c);
    CHECK(loop.count_of("confirm") == 1);
    CHECK(loop.field(step_failed, "err") == "unsafe head mismatch");
    CHECK(loop.field("another voter should lead", "err") == "unsafe head mismatch");
}

TEST_CASE("a leader that is far behind repairs its node until another member is ready", "[control][S-46]") {
    using enum peer_status::Continuation;
    PolicyDriver loop{settings(), {standby(peer_b, behind), standby(peer_c, cannot)}};
    loop.send(HeadMoved{block(200)});
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    loop.lead();
    loop.confirm(block(200));
    loop.answer("head", HeadIs{block(10)});
    for (std::uint64_t number = 11; number <= 70; ++number) {
        loop.pass(1s);
        loop.answer("post", Done{});
        loop.answer("head", HeadIs{block(number)});
    }
    CHECK(loop.count_of("rank") == 0);
    SECTION("a member is ready") {
        loop.see({standby(peer_b, behind), standby(peer_c, ready)});
    }
    SECTION("a member is unknown, and the catch-up time has passed") {
        loop.see({standby(peer_b, behind), silent_peer(peer_c)});
    }
    CHECK_FALSE(loop.is_pending("post"));
    loop.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(loop.target() == peer_c);
}

TEST_CASE(
    "with compat=go a sole voter that is unhealthy finds no peer, and sequences again when its health returns",
    "[control][S-24]") {
    PolicyDriver loop{go_settings(), {}};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    for (int i = 0; i < 5; ++i) {
        if (loop.is_pending("rank")) loop.answer("rank", Ranked{});
        loop.fail("transfer", FailureKind::other, "cannot find peer");
        CHECK(loop.policy.situation().leads);
        loop.refreshed(false);
        loop.pass(2s);
    }
    if (loop.is_pending("rank")) loop.answer("rank", Ranked{});  // one more attempt is under way
    loop.fail("transfer", FailureKind::other, "cannot find peer");
    CHECK(loop.field("failed to transfer leadership", "err") == "cannot find peer");
    loop.report_health(healthy_status());
    loop.answer_until_start();
    loop.answer("start", Done{});
    CHECK(loop.loop_state() == LoopState{true, true, true});
}

TEST_CASE("an unhealthy leader without a successor starts its sequencer and never stops it",
          "[control][S-24]") {
    PolicyDriver loop{settings(), {}};
    if (GENERATE(false, true)) loop.see({standby(peer_b, peer_status::Continuation::cannot)});
    loop.send(HeadMoved{block(10)});
    promote_sick(loop, GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::builder_partial));
    loop.answer_until_start();
    loop.answer("start", Done{});
    loop.pass(10min);
    CHECK(loop.count_of("stop") + loop.count_of("rank") == 0);
    loop.report_health(healthy_status());
    CHECK(loop.loop_state() == LoopState{true, true, true});
}
