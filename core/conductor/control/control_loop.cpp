#include "core/conductor/control/control_loop.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/stall.hpp"

namespace conductor::control {

// Wraps a callback, so that it does nothing once this object is destroyed.
template <class Callback>
auto ControlLoop::while_alive(Callback callback) const {
    return [alive = std::weak_ptr{alive_}, inner = std::move(callback)](auto&&... arguments) {
        if (!alive.expired()) inner(std::forward<decltype(arguments)>(arguments)...);
    };
}

ControlLoop::ControlLoop(PolicySettings policy, const HealthSchedulerSettings& checks, Dependencies deps)
    : deps_{std::move(deps)},
      always_eligible_{!policy.yield_when_idle},
      policy_{std::move(policy), deps_.core.now()},
      scheduler_{checks, deps_.core.now()},
      paused_{policy_.situation().paused} {
    CONDUCTOR_CHECK(deps_.eligibility != nullptr);
    CONDUCTOR_CHECK(deps_.request_exit != nullptr);
    enqueue(Tick{});
}

ControlLoop::~ControlLoop() {
    deps_.core.cancel_alarm();
}

// ---- events -------------------------------------------------------------------------------------------------

void ControlLoop::elected(Term term, bool by_chance, bool drained, BlockNumber logged) {
    leaves_office_.store(false);
    role_ = {.leads = true,
             .term = term,
             .leader_known = true,
             .by_chance = by_chance,
             .drained = drained,
             .logged = logged};
    enqueue(role_);
}

void ControlLoop::stepped_down(Term term) {
    role_ = {.leads = false, .term = term, .leader_known = false};
    enqueue(role_);
    end_commit_wait(false);
}

void ControlLoop::leader_changed(bool known, Term term, const ServerId& leader) {
    // This member may act as leader only after elected().
    role_.leader_known = known;
    role_.leader = leader;
    if (!role_.leads) role_.term = std::max(role_.term, term);
    enqueue(role_);
}

void ControlLoop::head_moved(Head head, std::uint64_t timestamp_s) {
    // Only the newest head matters, and the replay at startup reports many.
    if (!inbox_.empty() && std::holds_alternative<HeadMoved>(inbox_.back())) inbox_.pop_back();
    enqueue(HeadMoved{head, timestamp_s});
    end_commit_wait(!after_commit_.empty());
}

void ControlLoop::replace_checks(const std::vector<CheckPlan>& plans, std::vector<HealthCheck*> checks) {
    CONDUCTOR_CHECK(plans.size() == checks.size());
    deps_.checks = std::move(checks);
    carry_out(scheduler_.replace(deps_.core.now(), plans));
    request_turn();
}

void ControlLoop::after_next_commit(std::optional<Duration> wait, std::function<void()> then) {
    if (!wait) return then();
    if (after_commit_.empty()) commit_awaited_until_ = deps_.core.now() + *wait;
    after_commit_.push_back(std::move(then));
    request_turn();
}

// The flag is set before the node gets the response to its commit, and so before it begins the next block. If
// the transfer fails, the commit of that block clears it.
void ControlLoop::end_commit_wait(bool leaves) {
    leaves_office_.store(leaves);
    for (auto& then : std::exchange(after_commit_, {})) later(std::move(then));
}

bool ControlLoop::admits(Term term, const Head& offered, const std::optional<Head>& newest) {
    policy_.block_offered(deps_.core.now(), offered.number);
    if (admitted_in_ == term) return true;
    const auto& situation = policy_.situation();
    // The node offers its block again, so it need not be stopped for the short time of the first poll.
    if (policy_.added_rules().guards_first_block && situation.sequencer.active() == Active::yes &&
        !situation.peers.first_poll_ended())
        return false;
    if (!policy_.uncontested(offered, newest)) {
        sibling_refused();
        return false;
    }
    admitted_in_ = term;
    return true;
}

void ControlLoop::shut_down(std::function<void()> finished) {
    stopped_.store(true);
    if (finished_) return later(std::move(finished));
    on_finished_.push_back(std::move(finished));
    enqueue(StopRequest{});
}

// ---- operators' requests ------------------------------------------------------------------------------------

template <class OperatorRequest>
void ControlLoop::submit(OperatorDone done) {
    later([this, done = std::move(done)]() mutable {
        const OperatorRequestId id{++last_request_id_};
        operator_requests_.emplace(id, std::move(done));
        enqueue(OperatorRequest{id});
    });
}

void ControlLoop::pause(std::string /*by*/, OperatorDone done) {
    submit<PauseRequest>(std::move(done));
}

void ControlLoop::resume(OperatorDone done) {
    expect_pause(false);
    submit<ResumeRequest>(std::move(done));
}

void ControlLoop::waive_peer_check(OperatorDone done) {
    submit<WaivePeerCheckRequest>(std::move(done));
}

void ControlLoop::prepare_transfer(bool relays, std::function<void()> then) {
    const auto wait = relays ? policy_.commit_wait() : policy_.seal_wait(deps_.core.now());
    after_next_commit(wait, [this, then = std::move(then)] {
        submit<TransferRequest>([then](const std::string&) { then(); });
    });
}

void ControlLoop::override_leader(LeaderOverride request, OperatorDone done) {
    // The flag is set before posting, so that a restarted daemon reports its saved override even before the
    // core thread runs.
    const bool changes = overridden_.exchange(request.on) != request.on;
    later([this, changes, request = std::move(request), done = std::move(done)] {
        enqueue(OverrideSet{request.on});
        if (!changes) return done({});
        const LogField by{"by", request.by};
        const LogField lasts{"lasts", request.lasts ? go_duration(*request.lasts) : "until cleared"};
        if (request.on)
            deps_.observer.write_log({Level::warn,
                                      "leadership is overridden",
                                      "override_set",
                                      {by, lasts},
                                      Milestone::override_set,
                                      request.by});
        else
            deps_.observer.write_log({Level::warn,
                                      "override of leadership is cleared",
                                      "override_cleared",
                                      {by},
                                      Milestone::override_cleared,
                                      request.by});
        done({});
    });
}

void ControlLoop::stop(OperatorDone done) {
    later([this, done = std::move(done)] {
        stopped_.store(true);  // makes the RPC response announce that the connection closes
        done({});              // respond before the RPC server stops
        deps_.request_exit();
    });
}

// ---- turns -------------------------------------------------------------------------------------------------

void ControlLoop::enqueue(Event event) {
    inbox_.push_back(std::move(event));
    request_turn();
}

void ControlLoop::later(std::function<void()> work) {
    deps_.core.post([alive = std::weak_ptr{alive_}, work = std::move(work)] {
        if (!alive.expired()) work();
    });
}

void ControlLoop::request_turn() {
    if (std::exchange(turn_requested_, true)) return;
    later([this] { turn(); });
}

// Starts the health checks that are due, processes the queued events, and sets the alarm. An event that arrives
// during the turn, such as an immediate response, gets the next turn.
void ControlLoop::turn() {
    // Raft may have lost its leader while the event that says so is still queued.
    if (deps_.leader_contact) policy_.set_leader_contact(deps_.leader_contact().value_or(Instant::min()));
    if (deps_.contacts) policy_.set_contacts(deps_.contacts());
    const auto now = deps_.core.now();
    if (shows_stall(now, alarm_at_) && policy_.conductor_stalled(now, now - alarm_at_))
        deps_.observer.write_log(
            {Level::info,
             "the conductor has not run for a while, so its node gets more time for the block",
             "conductor_stalled",
             {{"late", go_duration(std::chrono::floor<std::chrono::milliseconds>(now - alarm_at_))}}});
    if (!after_commit_.empty() && now >= commit_awaited_until_) end_commit_wait(false);
    if (!finished_ && scheduler_.next_deadline(now) <= now) carry_out(scheduler_.wake(now, deps_.core.wall()));
    for (auto& event : std::exchange(inbox_, {})) {
        if (const auto* answered = std::get_if<Answered>(&event)) in_flight_.erase(answered->call);
        carry_out(policy_.step(now, event));
    }
    if (const auto due = policy_.next_deadline(); due && *due <= now) carry_out(policy_.step(now, Tick{}));

    if (const auto eligible = eligibility(); eligible != reported_eligibility_)
        deps_.eligibility(reported_eligibility_ = eligible);
    const auto ended = deps_.core.now();
    deps_.observer.turn_ended(ended - turn_ended_.value_or(now));
    turn_ended_ = ended;
    turn_requested_ = false;
    if (!inbox_.empty()) request_turn();
    set_alarm();
}

void ControlLoop::set_alarm() {
    if (finished_) return deps_.core.cancel_alarm();
    auto next = scheduler_.next_deadline(deps_.core.now());
    if (const auto due = policy_.next_deadline()) next = std::min(next, *due);
    if (!after_commit_.empty()) next = std::min(next, commit_awaited_until_);
    alarm_at_ = std::max(next, deps_.core.now());
    deps_.core.wake_at(next, while_alive([this] { request_turn(); }));
}

// A transaction that reaches a member which builds no block gets a hash, but no receipt.
void ControlLoop::judge_traffic() {
    constexpr Duration longest_block_gap = std::chrono::seconds{15};
    const auto& s = policy_.situation();
    const auto now = deps_.core.now();
    if (std::exchange(seen_head_, s.head) != s.head) head_seen_at_ = now;
    if (!s.overridden) {
        // An override stops no sequencer that was producing before this member learnt of it.
        const bool produces = s.sequencing() && admitted_in_ == s.term;
        return declines_traffic_.store(!produces && policy_.awaits_end_of_override());
    }
    // The chain may have gone on without this override. op-conductor does not report its sequencer, and a
    // removed member gets no log.
    const bool log_grows = s.hears_leader && !s.leads && s.head && now - head_seen_at_ < longest_block_gap;
    const bool other_sequences = std::ranges::any_of(s.peers.rows, [](const auto& row) {
        return row.known && row.status.active == peer_status::Tristate::yes;
    });
    declines_traffic_.store(!s.sequencing() && (log_grows || other_sequences));
}

// Carries out the decision in the order of its members. The state is published first, so that a caller never
// sees the old state after its response.
void ControlLoop::carry_out(const Decision& decision) {
    paused_.store(policy_.situation().paused);
    if (policy_.situation().paused) expect_pause(false);
    healthy_.store(policy_.situation().health.healthy);
    stops_node_.store(policy_.stops_node());
    judge_traffic();
    for (const auto call : decision.abandon)
        if (const auto pending = in_flight_.extract(call)) port(pending.mapped()).abandon(call);
    for (const auto& reply : decision.replies) {
        const auto asked = operator_requests_.extract(reply.request_id);
        CONDUCTOR_CHECK(!asked.empty());
        asked.mapped()(reply.error);
    }
    for (const auto& action : decision.actions) perform(action);
    for (const auto& line : decision.lines) deps_.observer.write_log(line);
    for (const auto& count : decision.counts) deps_.observer.count(count);
    if (decision.look && deps_.look) deps_.look();
    if (decision.poll && deps_.poll) deps_.poll();
    if (!decision.finished || std::exchange(finished_, true)) return;
    for (auto& finished : std::exchange(on_finished_, {})) later(std::move(finished));
}

void ControlLoop::perform(const Action& action) {
    const auto where = target_of(action.task);
    in_flight_.emplace(action.call, where);
    if (std::holds_alternative<StartSequencer>(action.task)) admitted_in_ = policy_.situation().term;
    const auto answered = [this, call = action.call](Answer answer) {
        if (in_flight_.contains(call)) enqueue(Answered{call, std::move(answer)});  // unless abandoned
    };
    if (std::holds_alternative<AwaitCommit>(action.task))
        return after_next_commit(policy_.commit_wait(), [answered] { answered(Done{}); });
    port(where).make(action, while_alive(answered));
}

void ControlLoop::carry_out(const SchedulerOutput& step) {
    if (step.wall_jumped)
        deps_.observer.write_log(
            {Level::warn, "the wall clock has jumped, skipping one round of health checks", "wall_jumped", {}});
    if (step.health) {
        if (step.ended) deps_.observer.round_ended(*step.health);
        note_health(*step.health);
        enqueue(HealthReported{*step.health, step.again});
    }
    for (const auto& begin : step.begin) {
        CONDUCTOR_CHECK(begin.check < deps_.checks.size());
        const auto found = [this, begin, begun = deps_.core.now()](const std::optional<Finding>& finding) {
            const auto* settings = scheduler_.settings_of(begin.instance);
            if (finding && settings != nullptr)
                deps_.observer.check_ended(*settings, deps_.core.now() - begun, *finding);
            carry_out(scheduler_.found(deps_.core.now(), begin.run_id, finding));
            request_turn();  // the next deadline may have moved
        };
        deps_.checks[begin.check]->judge(begin.limit, while_alive(found));
    }
}

void ControlLoop::note_health(const HealthStatus& health) {
    const bool same =
        health.healthy == health_.healthy && health.degraded == health_.degraded && health.text == health_.text;
    if (!health_since_ || !same) health_since_ = deps_.core.now();
    health_ = health;
}

CallPort& ControlLoop::port(CallTarget which) {
    return which == CallTarget::node ? deps_.node : deps_.raft;
}

Eligibility ControlLoop::eligibility() const {
    const auto& situation = policy_.situation();
    Eligibility now;
    now.eligible = always_eligible_ || !situation.is_idle();
    now.other_eligible = std::ranges::any_of(candidates(situation.peers), &peer_status::Candidate::eligible);
    if (!now.eligible) now.why = situation.paused ? "paused" : "not ready";
    if (!now.eligible && situation.keeps_off()) now.why = "its node is on another chain";
    if (policy_.witness()) now.why = "a witness";
    if (now.eligible && !situation.node.may_lead() && !situation.overrules_log()) {
        now.eligible = false;
        now.why =
            situation.node.forked_at ? "its node is on another branch" : "its node commits a conflicting block";
    }
    return now;
}

}  // namespace conductor::control
