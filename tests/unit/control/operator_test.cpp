// Operators' requests (pause, resume, waiver, override, shutdown), and the behaviour of a paused leader.
#include "core/conductor/control/policy.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

PolicySettings paused_settings() {
    auto made = settings();
    made.paused = true;
    return made;
}

}  // namespace

TEST_CASE("a resume is refused where the node does not answer, and the conductor stays paused",
          "[control][policy]") {
    PolicyDriver loop{paused_settings()};
    loop.refreshed(false);
    loop.send(ResumeRequest{OperatorRequestId{1}});
    loop.fail("active", FailureKind::unreachable, "connection refused");
    REQUIRE(loop.replies.size() == 1);
    CHECK(loop.replies[0].error ==
          "cannot resume because failed to get sequencer active status: connection refused");
    CHECK(loop.policy.situation().paused);
}

TEST_CASE("a resume does not wait longer than the limit for a node that hangs", "[control][policy]") {
    PolicyDriver loop{paused_settings()};
    loop.send(ResumeRequest{OperatorRequestId{1}});
    loop.pass(10s);
    REQUIRE(loop.replies.size() == 1);
    CHECK_FALSE(loop.replies[0].error.empty());
}

TEST_CASE("a pause that overtakes a resume wins", "[control][policy]") {
    PolicyDriver loop{paused_settings()};
    loop.send(ResumeRequest{OperatorRequestId{1}});
    loop.send(PauseRequest{OperatorRequestId{2}});
    REQUIRE(loop.replies.size() == 2);
    CHECK(loop.replies[0].request_id == OperatorRequestId{2});
    CHECK_FALSE(loop.replies[1].error.empty());
    loop.pass(10s);
    CHECK(loop.policy.situation().paused);
}

TEST_CASE("a pause abandons any call in flight", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    const bool transferring = GENERATE(true, false);
    if (transferring) {
        loop.answer("stop", Done{});
        loop.answer("rank", Ranked{});
        CHECK(loop.is_pending("transfer"));
    }
    loop.send(PauseRequest{OperatorRequestId{1}});
    CHECK_FALSE(loop.is_pending("stop"));
    CHECK_FALSE(loop.is_pending("transfer"));
    loop.called.clear();
    loop.refreshed(true);
    loop.pass(60s);
    CHECK(loop.called.empty());
}

TEST_CASE("a leader elected while paused yields once, to a member known healthy and unpaused",
          "[control][policy][S-64]") {
    PolicyDriver loop{paused_settings(), {silent_peer(peer_b), peer(peer_c)}};
    loop.refreshed(false);
    loop.win();
    loop.answer("rank", Ranked{{peer_b}});
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target == peer_c);
    loop.fail("transfer");
    loop.pass(60s);
    loop.see({peer(peer_b), peer(peer_c)});
    CHECK(loop.count_of("transfer") == 1);
    loop.follow();
    loop.win();  // a new term
    loop.answer("rank", Ranked{});
    CHECK(loop.count_of("transfer") == 2);
    loop.follow();
    CHECK(loop.in_flight.empty());
    CHECK(loop.counted(Counter::transfers, true) == 1);
}

TEST_CASE("a leader that has never met its node yields until a transfer succeeds", "[control][policy]") {
    auto with = settings();
    with.ready = false;
    with.active = Active::unknown;
    PolicyDriver loop{with, {silent_peer(peer_b)}};
    loop.send(HeadMoved{block(10)});
    loop.lead();
    loop.fail("active", FailureKind::unreachable);
    for (int attempt = 0; attempt < 3; ++attempt) {
        loop.pass(999ms);
        CHECK_FALSE(loop.is_pending("rank"));
        loop.pass(1ms);
        loop.answer("rank", Ranked{});
        CHECK(loop.target() == peer_b);
        loop.fail("transfer");
    }
}

TEST_CASE("a leader elected while paused stays leader with a warning if no successor is known",
          "[control][policy][S-25]") {
    auto paused_b = peer(peer_b);
    paused_b.status.paused = peer_status::Tristate::yes;
    PolicyDriver loop{paused_settings(), {paused_b, silent_peer(peer_c)}};
    loop.refreshed(false);
    loop.lead();
    loop.pass(10s);
    CHECK(loop.count_of("rank") == 0);
    CHECK(loop.field("this leader cannot sequence, and no other member is known to be able to take over",
                     "server") == "seq-0");
    loop.see({peer(peer_b), silent_peer(peer_c)});
    loop.answer("rank", Ranked{});
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target == peer_b);
}

TEST_CASE("a paused leader and a shutdown choose the successor by the ranking", "[control][policy]") {
    auto preferred = peer(peer_c);
    preferred.status.priority = 1;
    const auto worse = GENERATE(peer(peer_b), peer(peer_b, peer_status::Health::stalled),
                                standby(peer_b, peer_status::Continuation::behind));
    const bool paused = GENERATE(true, false);
    PolicyDriver loop{paused ? paused_settings() : settings(), {worse, preferred}};
    loop.refreshed(false);
    loop.win();
    if (!paused) loop.send(StopRequest{});
    loop.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(loop.target() == peer_c);
}

TEST_CASE("a leader does not yield for a pause that came later, for a sequencer run by hand, or in compat=go",
          "[control][policy][S-4]") {
    SECTION("paused while leading") {
        PolicyDriver loop;
        loop.sequence();
        loop.send(PauseRequest{OperatorRequestId{1}});
        loop.refreshed(false);
        loop.pass(10s);
        CHECK(loop.count_of("rank") == 0);
    }
    SECTION("elected while paused, then resumed and paused again") {
        PolicyDriver loop{paused_settings()};
        loop.refreshed(true);
        loop.lead();
        loop.send(ResumeRequest{OperatorRequestId{1}});
        loop.refreshed(true);
        loop.send(PauseRequest{OperatorRequestId{2}});
        loop.refreshed(false);
        loop.pass(10s);
        CHECK(loop.count_of("rank") == 0);
    }
    SECTION("run by hand") {
        PolicyDriver loop{paused_settings()};
        loop.refreshed(true);
        loop.lead();
        loop.pass(10s);
        CHECK(loop.count_of("rank") == 0);
    }
    SECTION("compat=go") {
        auto with = go_settings();
        with.paused = true;
        PolicyDriver loop{with};
        loop.refreshed(false);
        loop.lead();
        loop.pass(10s);
        CHECK(loop.count_of("rank") == 0);
    }
}

TEST_CASE("before the node has answered its probe there is no start and no stop", "[control][policy]") {
    auto with = settings();
    with.ready = false;
    with.active = Active::unknown;
    PolicyDriver loop{with, {}};
    loop.lead();
    loop.fail("active", FailureKind::unreachable);
    loop.pass(60s);
    CHECK(loop.count_of("confirm") + loop.count_of("stop") == 0);
    loop.send(NodeReady{});
    loop.answer("active", ActiveIs{false});
    CHECK(loop.is_pending("confirm"));
}

TEST_CASE("a new process asks whether the node sequences before it acts as leader", "[control][policy]") {
    auto with = settings();
    with.ready = false;
    with.active = Active::unknown;
    PolicyDriver loop{with, {}};
    loop.fail("active", FailureKind::timed_out);  // the driver is still being created
    const bool elected_first = GENERATE(false, true);
    if (elected_first) loop.lead();
    loop.send(NodeReady{});
    if (!elected_first) loop.lead();
    REQUIRE(loop.pending_names() == "active ");

    SECTION("a running sequencer is left alone") {
        loop.answer("active", ActiveIs{true});
        loop.pass(30s);
        CHECK(loop.count_of("confirm") + loop.count_of("stop") == 0);
    }
    SECTION("on a stalled chain a stopped sequencer is started") {
        loop.report_health(unhealthy_status());
        loop.answer("active", ActiveIs{false});
        CHECK(loop.is_pending("confirm"));
        CHECK(loop.count_of("stop") + loop.count_of("rank") == 0);
    }
    SECTION("a failed query ends the wait") {
        loop.fail("active");
        loop.pass(with.backoff.min);
        CHECK(loop.is_pending("confirm"));
    }
    SECTION("a hanging query ends the wait at its time limit") {
        loop.pass(with.node_limit + with.backoff.min);
        CHECK(loop.is_pending("confirm"));
    }
}

TEST_CASE("the startup grace period begins only when the node is ready", "[control][policy]") {
    auto with = settings();
    with.ready = false;
    with.active = Active::unknown;
    PolicyDriver loop{with};
    loop.refreshed(true);
    loop.pass(10s);
    loop.send(NodeReady{});
    loop.refreshed(true);
    loop.pass(2999ms);
    CHECK(loop.count_of("stop") == 0);
    loop.pass(1ms);
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a follower and a paused leader ignore a refused sibling", "[control][policy]") {
    PolicyDriver loop;
    SECTION("follower") {
        loop.follow();
    }
    SECTION("paused") {
        loop.sequence();
        loop.send(PauseRequest{OperatorRequestId{1}});
    }
    loop.send(SiblingRefused{});
    CHECK_FALSE(loop.policy.situation().sibling);
    CHECK(loop.count_of("stop") == 0);
}

TEST_CASE("after a start with unknown outcome a transfer also stops the sequencer", "[control][policy]") {
    const bool go = GENERATE(true, false);
    PolicyDriver loop{go ? go_settings() : settings(), {peer(peer_b, peer_status::Health::stalled)}};
    loop.follow();
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    loop.lead();
    loop.answer_until_start();
    loop.pass(10s);
    if (!go) loop.report_health(unhealthy_status(FaultClass::hard));
    CHECK(loop.is_pending("stop"));
    CHECK(loop.line("failed to start sequencer, transferring leadership instead") != nullptr);
}

TEST_CASE("a waiver ends with the term or with the next successful start", "[control][policy]") {
    PolicyDriver loop{settings(), {silent_peer(peer_b)}};
    loop.send(WaivePeerCheckRequest{OperatorRequestId{1}});
    CHECK(loop.replies.back().error == "node is not the leader");
    loop.lead();
    loop.confirm(std::nullopt);
    loop.answer("head", HeadIs{block(7)});
    CHECK(loop.policy.start_refusal()->why == WaitReason::no_unsafe_head);
    CHECK(loop.policy.start_wedged(loop.now));
    loop.send(WaivePeerCheckRequest{OperatorRequestId{2}});
    CHECK(loop.replies.back().error.empty());
    loop.confirm(std::nullopt);
    loop.answer("head", HeadIs{block(7)});
    loop.answer("start", Done{});
    loop.report_health(healthy_status());
    loop.answer("active", ActiveIs{false});
    loop.confirm(std::nullopt);
    loop.answer("head", HeadIs{block(7)});
    CHECK_FALSE(loop.is_pending("start"));
}

TEST_CASE("a member's own override changes only its reports", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(OverrideSet{true});
    loop.pass(10s);
    CHECK(loop.called.empty());
    CHECK(loop.policy.situation().overridden);
    loop.follow();
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a leader's shutdown stops the sequencer and transfers leadership", "[control][policy][S-26]") {
    PolicyDriver loop;
    loop.sequence();
    CHECK_FALSE(loop.send(StopRequest{}).finished);
    loop.answer("stop", Done{});
    CHECK(std::get<RankTargets>(loop.pending("rank").task).cause == Cause::shutdown);
    loop.answer("rank", Ranked{{peer_b}});
    loop.answer("transfer", Done{});
    CHECK(loop.finished);
    CHECK_FALSE(loop.policy.next_deadline().has_value());
}

TEST_CASE("a shutdown takes at most 5 s", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(StopRequest{});
    loop.pass(1s);
    if (loop.is_pending("rank")) loop.answer("rank", Ranked{{peer_b}});
    loop.pass(3999ms);
    CHECK_FALSE(loop.finished);
    loop.pass(1ms);
    CHECK(loop.finished);
}

TEST_CASE("if leadership is lost during a shutdown, it completes when the sequencer has stopped",
          "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(StopRequest{});
    loop.follow();
    CHECK_FALSE(loop.finished);
    loop.answer("stop", Done{});
    CHECK(loop.finished);
}

TEST_CASE("a shutdown without a transfer leaves the sequencer running", "[control][policy][S-26]") {
    auto with = settings();
    std::vector<peer_status::PeerEntry> rows{peer(peer_b)};
    SECTION("no successor is known") {
        rows = {silent_peer(peer_b)};
    }
    SECTION("the transfer is switched off") {
        with.transfer_at_shutdown = false;
    }
    SECTION("compat=go") {
        with = go_settings();
    }
    PolicyDriver loop{with, rows};
    loop.sequence();
    CHECK(loop.send(StopRequest{}).finished);
    CHECK(loop.called.empty());
}

TEST_CASE("a follower shuts down at once", "[control][policy]") {
    PolicyDriver loop;
    loop.follow();
    CHECK(loop.send(StopRequest{}).finished);
}

TEST_CASE("a shutdown right after the loss of leadership stops the sequencer first", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.follow();
    SECTION("while the sequencer is being stopped") {
        CHECK_FALSE(loop.send(StopRequest{}).finished);
        CHECK(loop.count_of("stop") == 1);
    }
    SECTION("while a stop that failed waits for its next try") {
        loop.fail("stop");
        loop.refreshed(true);
        CHECK_FALSE(loop.send(StopRequest{}).finished);
        CHECK(loop.count_of("stop") == 2);
    }
    SECTION("with a node that hangs") {
        loop.send(StopRequest{});
        loop.pass(4999ms);
        CHECK_FALSE(loop.finished);
        loop.pass(1ms);
        CHECK(loop.finished);
        return;
    }
    loop.answer("stop", Done{});
    CHECK(loop.finished);
    CHECK(loop.in_flight.empty());
}

TEST_CASE("a shutdown retries a refused stop", "[control][policy]") {
    const bool leads = GENERATE(true, false);
    PolicyDriver loop;
    loop.sequence();
    if (!leads) loop.follow();
    loop.send(StopRequest{});
    loop.fail("stop");
    if (leads) {
        loop.answer("rank", Ranked{{peer_b}});
        loop.answer("transfer", Done{});
    }
    CHECK_FALSE(loop.finished);
    loop.pass(50ms);
    SECTION("until it succeeds") {
        loop.fail("stop");
        loop.pass(100ms);
        loop.answer("stop", Done{});
        CHECK(loop.finished);
    }
    SECTION("until the time limit") {
        while (loop.now < start_of_time + 4990ms) {
            if (loop.is_pending("stop")) loop.fail("stop");
            loop.pass(10ms);
        }
        CHECK_FALSE(loop.finished);
        CHECK(loop.count_of("stop") > 5);
        loop.pass(10ms);
        CHECK(loop.finished);
    }
}

TEST_CASE("lines that operators alert on keep their keys", "[control][policy][S-57]") {
    PolicyDriver loop;
    loop.lead();
    CHECK(loop.field("Leadership status changed", "server") == "seq-0");
    CHECK(loop.field("Leadership status changed", "leader") == "true");
    loop.answer_until_start();
    CHECK(loop.field("starting sequencer", "active") == "false");
    CHECK(loop.field("comparing unsafe head", "consensus") == "10");
    loop.answer("start", Done{});
    CHECK(loop.field("state changed", "new_state") == "leader: true, healthy: true, active: true");
    loop.report_health(unhealthy_status(FaultClass::hard));
    CHECK(loop.field("Health state changed", "old") == "true");
    CHECK(loop.field("Sequencer is unhealthy", "err") == "sequencer is not healthy");
    CHECK(loop.field("stopping sequencer", "healthy") == "false");
    loop.answer("stop", Done{});
    CHECK(loop.field("transferring leadership", "server") == "seq-0");
}
