// The policy beyond the numbered scenarios: siblings, queries of the node, strategies, failures, late
// responses, log lines and counts.
#include "core/conductor/control/policy.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a follower retries admin_sequencerActive with backoff", "[control][policy]") {
    auto with = settings();
    with.active = Active::unknown;
    PolicyDriver loop{with};
    loop.follow();
    for (int i = 0; i < 6; ++i) {
        loop.fail("active", FailureKind::unreachable);
        const auto failed_at = loop.now;
        CHECK_FALSE(loop.is_pending("active"));
        while (!loop.is_pending("active") && loop.now < failed_at + 11s) loop.pass(100ms);
        CHECK(loop.now - failed_at >= 2s);
    }
    loop.answer("active", ActiveIs{true});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a refused sibling leads to stop, post and start on the replicated head", "[control][policy][S-67]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(SiblingRefused{});
    loop.answer("stop", Done{});
    loop.confirm(block(11));
    loop.answer("head", HeadIs{block(10)});
    loop.answer("post", Done{});
    loop.answer("head", HeadIs{block(11)});
    loop.confirm(block(11));
    CHECK(std::get<StartSequencer>(loop.pending("start").task).head == block(11).hash);
    loop.answer("start", Done{});
    loop.refreshed(true);
    loop.pass(10s);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("transfer") == 0);
}

TEST_CASE("a refused sibling is also repaired during the wait for health", "[control][policy][S-67]") {
    PolicyDriver loop;
    loop.follow();
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    loop.lead();
    loop.answer_until_start();
    loop.answer("start", Done{});
    loop.refreshed(true);
    loop.send(SiblingRefused{});
    loop.answer("stop", Done{});
    loop.confirm(block(11));
    loop.answer("head", HeadIs{block(11)});
    loop.answer("start", Done{});
    loop.refreshed(true);
    loop.pass(2s);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("rank") == 0);
}

TEST_CASE("a refused sibling is also repaired without a builder, if no healthy voter is known",
          "[control][policy]") {
    PolicyDriver loop{settings(), {peer(peer_b, peer_status::Health::degraded)}};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::builder_partial));
    loop.refreshed(true);
    loop.send(SiblingRefused{});
    loop.answer("stop", Done{});
    loop.confirm(block(11));
    loop.answer("head", HeadIs{block(11)});
    loop.answer("start", Done{});
    loop.refreshed(true);
    loop.pass(10s);
    CHECK(loop.count_of("stop") == 1);
    CHECK(loop.count_of("rank") == 0);
    CHECK(loop.policy.situation().sequencer.active() == Active::yes);
}

TEST_CASE("after a reset of the head a voter on the abandoned branch does not get leadership",
          "[control][policy]") {
    auto on_dead_branch = peer(peer_b);
    on_dead_branch.status.head = block(13);
    PolicyDriver loop{settings(), {on_dead_branch, peer(peer_c)}};
    loop.send(HeadMoved{block(12)});
    loop.lead();
    const auto reset_to = GENERATE(block(10), Head{BlockNumber{12}, hash(99)});
    loop.send(HeadMoved{reset_to});
    loop.confirm(reset_to);
    loop.answer("head", HeadIs{reset_to});
    CHECK(std::get<StartSequencer>(loop.pending("start").task).head == reset_to.hash);
}

TEST_CASE("each health cycle asks whether the node produces", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    for (int i = 0; i < 5; ++i) {
        loop.report_health(healthy_status());
        loop.refreshed(true);
        loop.pass(1s);
    }
    CHECK(loop.count_of("active") == 5);
}

TEST_CASE("a hanging query is abandoned for an action", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(healthy_status());
    CHECK(loop.is_pending("active"));
    loop.report_health(unhealthy_status(FaultClass::hard));
    CHECK_FALSE(loop.is_pending("active"));
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a failed query keeps the last known state", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(healthy_status());
    loop.fail("active");
    CHECK(loop.policy.situation().sequencer.active() == Active::yes);
    CHECK(loop.in_flight.empty());
}

TEST_CASE("a sequencer that was started by hand beside a follower is stopped", "[control][policy]") {
    PolicyDriver loop;
    loop.follow();
    loop.report_health(healthy_status());
    loop.answer("active", ActiveIs{true});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a stop that the node does not confirm is made again", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.follow();
    loop.answer("stop", Done{});
    loop.answer("active", ActiveIs{true});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a node that keeps sequencing after a stop is stopped again at once, then with backoff",
          "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.follow();
    for (int i = 0; i < 100 && loop.is_pending("stop"); ++i) {
        loop.answer("stop", Done{});
        loop.refreshed(true);
    }
    CHECK(loop.count_of("stop") == 2);
    loop.pass(2s);
    CHECK(loop.count_of("stop") == 3);
    loop.answer("stop", Done{});
    loop.refreshed(false);
    loop.report_health(healthy_status());
    loop.refreshed(true);  // it was started by hand
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a stop that hangs does not delay the transfer beyond the soft time-out", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.pass(999ms);
    CHECK_FALSE(loop.is_pending("rank"));
    loop.pass(1ms);
    loop.answer("rank", Ranked{{peer_c}});
    CHECK(loop.is_pending("stop"));
    CHECK(loop.is_pending("transfer"));
    loop.answer("transfer", Done{});
    loop.follow();
    CHECK(loop.is_pending("stop"));  // goes on in the background
    loop.pass(9s);
    CHECK(loop.count_of("stop") >= 1);
    loop.pass(20s);
    CHECK(loop.count_of("stop") >= 2);  // it timed out, and is tried again
}

TEST_CASE("leadership that returns while a stop hangs does not wait for the stop", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.follow();
    CHECK(loop.is_pending("stop"));
    loop.lead();
    CHECK(loop.is_pending("stop"));
    loop.pass(1s);
    CHECK_FALSE(loop.is_pending("stop"));
    loop.pass(50ms);
    loop.refreshed(true);
    CHECK(loop.loop_state() == LoopState{true, true, true});
}

TEST_CASE("a leader whose chain counts as stalled before its start is answered may make its first block",
          "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    loop.confirm(block(10));
    loop.report_health(unhealthy_status());
    loop.answer("head", HeadIs{block(10)});
    loop.answer("start", Done{});
    loop.refreshed(true);
    CHECK(loop.count_of("stop") == 0);
    loop.report_health(healthy_status());
    loop.refreshed(true);
    CHECK(loop.loop_state() == LoopState{true, true, true});
    CHECK(loop.count_of("transfer") == 0);
}

TEST_CASE("a loss of leadership ends a start attempt, and a start in flight counts as unknown",
          "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    const bool starting = GENERATE(true, false);
    if (starting) loop.answer_until_start();
    loop.follow();
    CHECK_FALSE(loop.is_pending("start"));
    CHECK_FALSE(loop.is_pending("confirm"));
    CHECK(loop.is_pending("active") == starting);
    if (!starting) return;
    loop.answer("active", ActiveIs{true});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("leadership that is lost and regained between two events restarts the attempt", "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    const auto stale = loop.pending("confirm").call;
    loop.lead();
    const auto fresh = loop.pending("confirm").call;
    CHECK(stale != fresh);
    loop.send(Answered{stale, Confirmed{loop.term, block(10), BlockNumber{1}}});
    CHECK_FALSE(loop.is_pending("head"));
}

TEST_CASE("a loss of health ends a start attempt if the state table asks for a transfer", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(healthy_status());
    loop.answer("active", ActiveIs{false});
    CHECK(loop.is_pending("confirm"));
    loop.report_health(unhealthy_status(FaultClass::node_down));
    CHECK_FALSE(loop.is_pending("confirm"));
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a start that fails is tried again first after 50 ms", "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    loop.answer_until_start();
    loop.fail("start", FailureKind::remote_error, "sequencer is not the leader, aborting");
    CHECK(loop.in_flight.empty());
    loop.pass(49ms);
    CHECK_FALSE(loop.is_pending("confirm"));
    loop.pass(1ms);
    CHECK(loop.is_pending("confirm"));
}

TEST_CASE("a start that fails for more than 10 s is wedged, and one that works is not", "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    const auto began = loop.now;
    while (loop.now < began + 11s) {
        if (loop.is_pending("confirm")) loop.fail("confirm");
        loop.pass(10ms);
        if (loop.now == began + 9s) CHECK_FALSE(loop.policy.start_wedged(loop.now));
    }
    CHECK(loop.policy.start_wedged(loop.now));
    CHECK(loop.policy.start_refusal()->why == WaitReason::unconfirmed);
    loop.pass(2s);
    loop.answer_until_start();
    loop.answer("start", Done{});
    CHECK_FALSE(loop.policy.start_wedged(loop.now));
    // 50 100 200 400 800 1600 2000 2000 2000 2000: no more than its back-off allows.
    CHECK(loop.count_of("confirm") <= 12);
}

TEST_CASE("with compat=go the strategy's targets are tried in order, then consensus chooses",
          "[control][policy][S-23]") {
    PolicyDriver loop{go_settings()};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{{peer_c, peer_b}});
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target == peer_c);
    loop.fail("transfer");
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target == peer_b);
    loop.fail("transfer");
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target.empty());
    CHECK(loop.line("all strategy targets failed, falling back to default leader transfer") != nullptr);
    loop.fail("transfer");
    CHECK(loop.counted(Counter::transfers, false) == 1);
    loop.refreshed(false);
    loop.pass(50ms);
    const auto& failed = std::get<RankTargets>(loop.pending("rank").task).failed;
    REQUIRE(failed.size() == 2);
    CHECK(failed[0] == FailedTarget{peer_b, 50ms});
}

TEST_CASE("the strategy orders equal members, and cannot put a worse one first", "[control][policy][S-23]") {
    const ServerId worse{"seq-3"};
    PolicyDriver loop{settings(), {peer(peer_b), peer(peer_c), peer(worse, peer_status::Health::degraded)}};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{{worse, peer_c}});
    for (const auto& expected : {peer_c, peer_b, worse}) {
        CHECK(loop.target() == expected);
        loop.fail("transfer");
    }
    CHECK_FALSE(loop.is_pending("transfer"));
}

TEST_CASE("round-robin logs op-conductor's lines for each attempt", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{{peer_b, peer_c}, RoundRobin{{"10.0.0.2:50050", "10.0.0.3:50050"}, 3}});
    const auto* attempt = loop.line("round-robin transferring leadership");
    REQUIRE(attempt != nullptr);
    CHECK(attempt->fields == std::vector<LogField>{{"from", settings().self.text()},
                                                   {"to", peer_b.text()},
                                                   {"targetAddr", "10.0.0.2:50050"},
                                                   {"attempt", std::uint64_t{1}},
                                                   {"totalVoters", std::uint64_t{3}}});
    loop.fail("transfer");
    const auto* failed = loop.line("failed to transfer leadership to voter, trying next");
    REQUIRE(failed != nullptr);
    CHECK(failed->fields.front() == LogField{"target", peer_b.text()});
    CHECK(failed->fields.back() == LogField{"attempt", std::uint64_t{1}});
    loop.fail("transfer");
    CHECK(loop.line("round-robin transfer failed for all voters, falling back to default leader transfer") !=
          nullptr);
    CHECK(std::get<TransferLeadership>(loop.pending("transfer").task).target.empty());
}

TEST_CASE("a transfer counts as done if one is in progress or this member is not the leader",
          "[control][policy][S-23]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    loop.fail("transfer", GENERATE(FailureKind::transfer_in_progress, FailureKind::not_leader));
    CHECK(loop.counted(Counter::transfers, true) == 1);
    CHECK(loop.line("failed to transfer leadership") == nullptr);
}

TEST_CASE("a successful transfer is repeated if this member still leads", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    loop.answer("transfer", Done{});
    loop.refreshed(false);
    CHECK(loop.policy.situation().leads);  // only Raft's events change it
    CHECK_FALSE(loop.is_pending("rank"));
    loop.pass(1s);
    CHECK(loop.is_pending("rank"));
}

TEST_CASE("a target that gave leadership back is remembered for 30 s", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{{peer_c}});
    loop.answer("transfer", Done{});
    loop.follow();
    loop.refreshed(false);
    loop.pass(1s);
    loop.report_health(unhealthy_status(FaultClass::node_down));
    loop.refreshed(false);
    loop.lead();
    const auto& failed = std::get<RankTargets>(loop.pending("rank").task).failed;
    REQUIRE(failed.size() == 1);
    CHECK(failed[0].id == peer_c);
}

TEST_CASE("a strategy that hangs is given up after half a second", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.pass(500ms);
    CHECK(loop.target() == peer_b);
}

TEST_CASE("a start that another member prevents causes no useless transfer", "[control][policy]") {
    auto overridden = peer(peer_c, peer_status::Health::stalled);
    overridden.status.overridden = peer_status::Tristate::yes;
    PolicyDriver loop{settings(), {peer(peer_b, peer_status::Health::stalled), overridden}};
    loop.follow();
    loop.report_health(unhealthy_status());
    loop.refreshed(false);
    loop.lead();
    CHECK(loop.policy.start_refusal()->why == WaitReason::peer_overridden);
    loop.pass(5s);
    CHECK(loop.count_of("rank") + loop.count_of("confirm") == 0);
    loop.see({peer(peer_b, peer_status::Health::stalled), peer(peer_c, peer_status::Health::stalled)});
    CHECK(loop.is_pending("confirm"));  // at once, not when the back-off ends
}

TEST_CASE("a new leader logs and counts another sequencer that stays active, and does not wait for it",
          "[control][policy]") {
    auto active = peer(peer_b);
    active.status.active = peer_status::Tristate::yes;
    auto chosen = settings();
    chosen.warn_active_sequencer = GENERATE(true, false);
    PolicyDriver loop{chosen, {active}};
    loop.lead();
    CHECK(loop.is_pending("confirm"));
    for (int second = 0; second < 6; ++second) {
        active.asked_at = loop.now;
        loop.see({active});
        CHECK(loop.counted(Counter::two_active, true) == (chosen.warn_active_sequencer && second >= 3 ? 1 : 0));
        loop.pass(1s);
    }
    if (chosen.warn_active_sequencer) CHECK(loop.field("another sequencer is still active", "peer") == "seq-1");
}

TEST_CASE("late and unknown answers change nothing", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    const auto before = loop.policy.fingerprint(loop.now);
    loop.send(Answered{Call{999}, Failed{}});
    loop.send(Answered{Call{1}, Done{}});
    CHECK(loop.policy.fingerprint(loop.now) == before);
    CHECK(loop.in_flight.empty());
}

TEST_CASE("a port that never responds does not block the policy", "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    loop.pass(60s);
    CHECK(loop.count_of("confirm") >= 8);
    CHECK(loop.field("failed to execute step, queueing another one to retry", "err") ==
          "unable to retrieve unsafe head from consensus: failed to apply barrier: context deadline exceeded");
}

TEST_CASE("each change of state is counted with the state in which its action began", "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    loop.answer_until_start();
    loop.answer("start", Done{});
    std::vector<LoopState> entered;
    for (const auto& count : loop.counts)
        if (count.counter == Counter::state_changes) entered.push_back(count.loop_state);
    CHECK(entered == std::vector<LoopState>{{true, true, false}, {true, true, true}});
}

TEST_CASE("already started or stopped counts as success=false, and a failure is counted separately",
          "[control][policy]") {
    PolicyDriver loop;
    loop.lead();
    loop.answer_until_start();
    loop.answer("start", Done{true, {}});
    CHECK(loop.counted(Counter::starts, false) == 1);
    loop.follow();
    loop.fail("stop");
    CHECK(loop.counted(Counter::stops, true) + loop.counted(Counter::stops, false) == 0);
    CHECK(loop.counted(Counter::stop_failures, false) == 1);
    loop.refreshed(true);
    loop.pass(10s);
    loop.answer("stop", Done{true, {}});
    CHECK(loop.counted(Counter::stops, false) == 1);
    CHECK(loop.line("sequencer already stopped") != nullptr);
}

TEST_CASE("a retry that waits for the end of a transfer is no deadline in the past", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.fail("stop");
    loop.answer("rank", Ranked{});
    loop.fail("transfer", FailureKind::transfer_in_progress);
    loop.pass(500ms);
    CHECK(loop.policy.next_deadline() > loop.now);
    loop.pass(500ms);
    CHECK(loop.is_pending("stop"));
}
