// ControlLoop carries out each decision once and in order, and never blocks.
#include "core/conductor/control/control_loop.hpp"

#include "tests/unit/control/loop_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("each action that is decided is performed once, with its limit", "[control][conductor]") {
    LoopFixture fixture;
    REQUIRE(fixture.node.made.size() == 1);
    CHECK(fixture.node.count("active") == 1);
    CHECK(fixture.node.made[0].action.limit == 10s);

    fixture.sequence();
    fixture.core.pass(100ms);
    CHECK(fixture.node.count("head") == 1);
    CHECK(fixture.node.count("start") == 1);
    CHECK(fixture.raft.count("confirm") == 1);
    CHECK(std::get<StartSequencer>(fixture.node.last("start").action.task).head == hash(10));
    CHECK(fixture.observer.logged("started sequencer"));
    CHECK(std::ranges::count(fixture.observer.counts, Counter::starts, &Count::counter) == 1);
}

TEST_CASE("each call goes to its port", "[control][conductor]") {
    LoopFixture fixture;
    fixture.sequence();
    for (const auto& made : fixture.node.made) CHECK(target_of(made.action.task) == CallTarget::node);
    for (const auto& made : fixture.raft.made) CHECK(target_of(made.action.task) == CallTarget::raft);
    CHECK_FALSE(fixture.raft.made.empty());
}

TEST_CASE("an event reported during a call is processed after that call has returned", "[control][conductor]") {
    LoopFixture fixture;
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.conductor->elected(Term{2});
    CHECK(fixture.raft.made.empty());
    fixture.core.run();
    CHECK(fixture.raft.count("confirm") == 1);
}

TEST_CASE("an immediate response is processed like a later one", "[control][conductor]") {
    LoopFixture fixture;
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.raft.at_once = Confirmed{Term{2}, block(10), BlockNumber{1}};
    fixture.lead();
    CHECK(fixture.raft.count("confirm") == 1);
    CHECK(fixture.node.count("head") == 1);
}

TEST_CASE("a call is abandoned before the next call to the same port", "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    fixture.conductor->stepped_down(Term{3});
    fixture.core.run();
    const auto& log = fixture.node.log;
    const auto given_up = std::ranges::find(log, "abandon start");
    REQUIRE(given_up != log.end());
    CHECK(given_up + 1 != log.end());  // a query or a stop must follow
    CHECK(std::count(log.begin(), given_up, "make stop") == 0);
}

TEST_CASE("a call that hangs is abandoned at its limit, and tried again", "[control][conductor]") {
    LoopFixture fixture;
    fixture.checks[0].at_once = Finding{CheckStatus::healthy, FaultClass::hard, {}, {}};
    fixture.attempt();
    const auto call = fixture.node.last("start").action.call;
    fixture.core.pass(9900ms);
    CHECK(std::ranges::count(fixture.node.abandoned, call) == 0);
    fixture.core.pass(200ms);
    CHECK(std::ranges::count(fixture.node.abandoned, call) == 1);
    CHECK(fixture.observer.logged("failed to execute step, queueing another one to retry"));
    fixture.core.pass(1s);
    CHECK(fixture.raft.count("confirm") == 2);
}

TEST_CASE("a late response to an abandoned call is ignored", "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    OperatorResult pause;
    fixture.conductor->pause({}, pause.done());
    fixture.core.run();
    const auto before = fixture.conductor->policy().fingerprint(fixture.core.time);
    fixture.answer(fixture.node, "start", Done{});
    CHECK(fixture.conductor->policy().fingerprint(fixture.core.time) == before);
}

TEST_CASE("a second answer to one call changes nothing", "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    const auto done = fixture.node.last("start").done;
    done(Done{});
    done(Failed{FailureKind::remote_error, "boom"});
    fixture.core.run();
    CHECK(fixture.conductor->policy().situation().sequencer.active() == Active::yes);
}

TEST_CASE("a call that is answered and given up in the same turn is abandoned without harm",
          "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    OperatorResult pause;
    fixture.conductor->pause({}, pause.done());
    fixture.node.last("start").done(Done{});
    fixture.core.run();
    CHECK(pause.answers == 1);
    CHECK(fixture.conductor->paused());
}

TEST_CASE("a pause is acknowledged at once while a start hangs, and nothing is called after it",
          "[control][conductor][S-42]") {
    LoopFixture fixture;
    fixture.attempt();
    OperatorResult pause;
    fixture.conductor->pause({}, pause.done());
    CHECK(pause.answers == 0);  // never before pause() has returned
    fixture.core.run();         // no time has passed
    CHECK(pause.answers == 1);
    CHECK(pause.error.empty());
    CHECK(fixture.conductor->paused());
    CHECK(fixture.node.log.back() == "make active");  // only a query
    fixture.core.pass(60s);
    CHECK(fixture.node.count("start") == 1);
    CHECK(fixture.node.count("stop") == 0);
}

TEST_CASE("paused() is true before the pause is acknowledged", "[control][conductor]") {
    LoopFixture fixture;
    bool seen = false;
    fixture.conductor->pause({}, [&](const std::string&) { seen = fixture.conductor->paused(); });
    fixture.core.run();
    CHECK(seen);
}

TEST_CASE("pause, pause, resume, resume all succeed", "[control][conductor][S-43]") {
    LoopFixture fixture;
    fixture.answer(fixture.node, "active", ActiveIs{false});
    OperatorResult asked[4];
    fixture.conductor->pause({}, asked[0].done());
    fixture.conductor->pause({}, asked[1].done());
    fixture.core.run();
    fixture.conductor->resume(asked[2].done());
    fixture.core.run();
    CHECK(asked[2].answers == 0);
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.conductor->resume(asked[3].done());
    fixture.core.run();
    for (const auto& one : asked) {
        CHECK(one.answers == 1);
        CHECK(one.error.empty());
    }
    CHECK_FALSE(fixture.conductor->paused());
}

TEST_CASE("a shutdown abandons a hanging start and completes", "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    int finished = 0;
    fixture.conductor->shut_down([&] { ++finished; });
    CHECK(fixture.conductor->stopped());
    CHECK(finished == 0);
    fixture.core.run();
    CHECK(finished == 1);
    CHECK(std::ranges::count(fixture.node.log, "abandon start") == 1);
    CHECK(fixture.core.idle());  // no alarm keeps the process
    fixture.conductor->shut_down([&] { ++finished; });
    fixture.core.run();
    CHECK(finished == 2);
}

TEST_CASE("a leader's shutdown tries a transfer and completes in time although no call is answered",
          "[control][conductor]") {
    LoopFixture fixture;
    fixture.conductor->peers_seen({{peer(peer_b), peer(peer_c)}});
    fixture.sequence();
    bool finished = false;
    fixture.conductor->shut_down([&] { finished = true; });
    fixture.core.run();
    CHECK_FALSE(finished);
    CHECK(fixture.node.count("stop") == 1);
    fixture.core.pass(5s);
    CHECK(finished);
    CHECK(fixture.raft.count("rank") == 1);
    CHECK(fixture.raft.count("transfer") >= 1);
    CHECK(fixture.core.idle());
}

TEST_CASE("an operator's request after the shutdown is still answered", "[control][conductor]") {
    LoopFixture fixture;
    fixture.conductor->shut_down([] {});
    fixture.core.run();
    OperatorResult pause;
    OperatorResult resume;
    fixture.conductor->pause({}, pause.done());
    fixture.conductor->resume(resume.done());
    fixture.core.run();
    CHECK(pause.answers == 1);
    CHECK(resume.error == "cannot resume because the conductor is stopping");
}

TEST_CASE("the loss of leadership is processed before the response to its transfer", "[control][conductor]") {
    LoopFixture fixture;
    fixture.conductor->peers_seen({{peer(peer_b)}});
    fixture.sequence();
    fixture.core.pass(1s);
    fixture.checks[0].answer(CheckStatus::unhealthy);
    fixture.core.run();
    fixture.answer(fixture.node, "stop", Done{});
    fixture.answer(fixture.raft, "rank", Ranked{});
    REQUIRE(fixture.raft.count("transfer") == 1);
    // In the order in which Raft reports them within one step.
    fixture.conductor->stepped_down(Term{2});
    fixture.raft.last("transfer").done(Done{});
    fixture.core.run();
    CHECK_FALSE(fixture.conductor->policy().situation().leads);
    fixture.core.pass(10s);
    CHECK(fixture.raft.count("transfer") == 1);
    const auto transfers = std::ranges::count(fixture.observer.counts, Counter::transfers, &Count::counter);
    CHECK(transfers == 1);
}

TEST_CASE("each round updates the health status and asks the node whether it sequences",
          "[control][conductor]") {
    LoopFixture fixture;
    fixture.answer(fixture.node, "active", ActiveIs{false});
    for (int round = 1; round <= 3; ++round) {
        fixture.core.pass(1s);
        REQUIRE(fixture.checks[0].limits.size() == static_cast<std::size_t>(round));
        fixture.checks[0].answer(CheckStatus::healthy);
        fixture.core.run();
        CHECK(fixture.observer.rounds.size() == static_cast<std::size_t>(round));
        CHECK(fixture.node.count("active") == 1 + round);
        fixture.answer(fixture.node, "active", ActiveIs{false});
    }
    CHECK(fixture.conductor->sequencer_healthy());
}

TEST_CASE("health checks continue and are reported while paused", "[control][conductor]") {
    auto paused = settings();
    paused.paused = true;
    LoopFixture fixture{paused};
    CHECK(fixture.conductor->paused());
    fixture.core.pass(1s);
    fixture.checks[0].answer(CheckStatus::unhealthy, FaultClass::node_down);
    fixture.core.run();
    CHECK_FALSE(fixture.conductor->sequencer_healthy());
    CHECK(fixture.observer.rounds.back().text == "cannot connect to sequencer rpc endpoints");
}

TEST_CASE("a hanging check keeps its last result, and then counts as unhealthy", "[control][conductor][S-48]") {
    LoopFixture fixture;
    fixture.core.pass(1s);
    fixture.checks[0].answer(CheckStatus::healthy);
    fixture.core.pass(1s);  // this run hangs: timeout after 5 s, result kept for 3 s more
    fixture.core.pass(7900ms);
    CHECK(fixture.conductor->sequencer_healthy());
    fixture.core.pass(200ms);
    CHECK_FALSE(fixture.conductor->sequencer_healthy());
    CHECK(fixture.conductor->policy().situation().health.only_faults);
}

TEST_CASE("a status that changes during a round is logged once in that round and once in the next",
          "[control][conductor]") {
    LoopFixture fixture{settings(), 2};
    const auto logged = [&](const std::string& message) {
        return std::ranges::count_if(fixture.observer.lines,
                                     [&](const Line& line) { return line.message == message; });
    };
    for (int round = 1; round <= 2; ++round) {
        fixture.core.pass(1s);
        fixture.checks[0].answer(CheckStatus::unhealthy, FaultClass::stale);
        fixture.checks[1].answer(CheckStatus::healthy);
        fixture.core.run();
        CHECK(fixture.observer.rounds.size() == static_cast<std::size_t>(round));
        CHECK(logged("Sequencer is unhealthy") == round);
        CHECK(logged("received health update") == round);
    }
    CHECK(logged("Health state changed") == 1);
    CHECK(fixture.conductor->policy().situation().health.text == "sequencer is not healthy");
}

TEST_CASE("a hanging check does not delay the result of another", "[control][conductor]") {
    LoopFixture fixture{settings(), 2};
    fixture.core.pass(1s);
    fixture.checks[1].answer(CheckStatus::unhealthy, FaultClass::stale);
    fixture.core.run();
    CHECK_FALSE(fixture.conductor->sequencer_healthy());
}

TEST_CASE("a conflicting payload at the head makes the leader stop and start again on the head",
          "[control][conductor]") {
    LoopFixture fixture;
    fixture.sequence();
    fixture.conductor->sibling_refused();
    fixture.core.run();
    CHECK(fixture.node.count("stop") == 1);
    fixture.answer(fixture.node, "stop", Done{});
    CHECK(fixture.raft.count("confirm") == 2);
}

TEST_CASE("an override changes responses and starts nothing", "[control][conductor]") {
    LoopFixture fixture;
    OperatorResult asked;
    fixture.conductor->override_leader({true, 90s, "10.0.0.9:4711"}, asked.done());
    CHECK(fixture.conductor->leader_overridden());  // before core has had a turn
    fixture.core.run();
    CHECK(asked.answers == 1);
    REQUIRE_FALSE(fixture.observer.lines.empty());
    const auto line = fixture.observer.lines.back();
    CHECK(std::string{line.message} == "leadership is overridden");
    CHECK(line.fields == std::vector<LogField>{{"by", "10.0.0.9:4711"}, {"lasts", "1m30s"}});
    CHECK(fixture.conductor->leader_overridden());
    CHECK(fixture.conductor->policy().situation().overridden);
    CHECK(fixture.node.count("start") == 0);
    fixture.conductor->override_leader({false}, asked.done());
    fixture.core.run();
    CHECK_FALSE(fixture.conductor->leader_overridden());
}

TEST_CASE("only a leader accepts conductor_waivePeerCheck", "[control][conductor]") {
    LoopFixture fixture;
    OperatorResult follower;
    fixture.conductor->waive_peer_check(follower.done());
    fixture.core.run();
    CHECK(follower.error == "node is not the leader");
    fixture.lead();
    OperatorResult leader;
    fixture.conductor->waive_peer_check(leader.done());
    fixture.core.run();
    CHECK(leader.answers == 1);
    CHECK(leader.error.empty());
}

TEST_CASE("an operator's stop is answered before the process is asked to exit", "[control][conductor]") {
    LoopFixture fixture;
    int left_when_answered = -1;
    fixture.conductor->stop([&](const std::string&) { left_when_answered = fixture.exit_requests; });
    fixture.core.run();
    CHECK(left_when_answered == 0);
    CHECK(fixture.exit_requests == 1);
}

TEST_CASE("of several queued heads only the newest is processed", "[control][conductor]") {
    LoopFixture fixture;
    for (std::uint64_t number = 1; number <= 5; ++number) fixture.conductor->head_moved(block(number));
    fixture.core.run();
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.lead();
    // The confirmed head is older than the applied one, so it is confirmed again before the start.
    fixture.answer(fixture.raft, "confirm", Confirmed{Term{2}, block(4), BlockNumber{1}});
    fixture.answer(fixture.node, "head", HeadIs{block(4)});
    CHECK(fixture.node.count("start") == 0);
    CHECK(fixture.raft.count("confirm") == 2);
}

TEST_CASE("nothing is started or stopped before the node is ready", "[control][conductor]") {
    auto starting = settings();
    starting.ready = false;
    LoopFixture fixture{starting};
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.lead();
    fixture.core.pass(500ms);
    CHECK(fixture.raft.made.empty());
    fixture.conductor->node_ready();
    fixture.core.run();
    fixture.answer(fixture.node, "active", ActiveIs{false});
    CHECK(fixture.raft.count("confirm") == 1);
}

TEST_CASE("a change of eligibility is reported with its reason", "[control][conductor]") {
    LoopFixture fixture;
    CHECK(fixture.eligible.empty());  // Raft assumes eligibility at first
    OperatorResult pause;
    fixture.conductor->pause({}, pause.done());
    fixture.core.run();
    REQUIRE(fixture.eligible.size() == 1);
    CHECK(fixture.eligible[0] == Eligibility{false, false, "paused"});
    fixture.conductor->peers_seen({{peer(peer_b)}});
    fixture.core.run();
    REQUIRE(fixture.eligible.size() == 2);
    CHECK(fixture.eligible[1].other_eligible);
    fixture.conductor->peers_seen({{peer(peer_b)}});
    fixture.core.run();
    CHECK(fixture.eligible.size() == 2);
}

TEST_CASE("a member that is not ready is ineligible, except with compat=go", "[control][conductor]") {
    auto starting = settings();
    starting.ready = false;
    starting.yield_when_idle = GENERATE(true, false);
    LoopFixture fixture{starting};
    CHECK(fixture.eligible.size() == (starting.yield_when_idle ? 1 : 0));
    fixture.conductor->node_ready();
    fixture.core.run();
    if (starting.yield_when_idle) CHECK(fixture.eligible.back().eligible);
}

TEST_CASE("callbacks do not reach a destroyed control loop", "[control][conductor]") {
    LoopFixture fixture;
    fixture.attempt();
    const auto late = fixture.node.last("start").done;
    fixture.core.pass(1s);
    REQUIRE_FALSE(fixture.checks[0].waiting.empty());
    const auto found = fixture.checks[0].waiting.back();
    fixture.conductor->pause({}, [](const std::string&) { FAIL("the conductor is gone"); });
    fixture.conductor.reset();
    late(Done{});
    found(Finding{CheckStatus::unhealthy, FaultClass::hard, {}, {}});
    fixture.core.run();
    CHECK(fixture.core.idle());
}

TEST_CASE("a start by hand survives an event that is queued before the loss of the leader",
          "[control][leaderless]") {
    LoopFixture fixture;
    fixture.conductor->leader_changed(true);
    fixture.answer(fixture.node, "active", ActiveIs{false});
    fixture.leader_contact = fixture.core.time;
    fixture.core.pass(2s);
    fixture.answer(fixture.node, "active", ActiveIs{true});
    REQUIRE(fixture.conductor->policy().situation().sequencing());
    fixture.leader_contact.reset();
    fixture.conductor->peers_seen({});
    fixture.conductor->leader_changed(false);
    fixture.core.run();
    CHECK(fixture.node.count("stop") == 0);
}
