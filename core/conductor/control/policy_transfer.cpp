// The policy transfers leadership: when another member should lead, when this member is paused, and at
// shutdown.
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/conductor/control/transfer_plan.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

// ---- whether to hand over -----------------------------------------------------------------------------------

LeaderInputs Policy::leader_inputs() const {
    return {now_, settings_, s_, watch_, term_->starts, feed_.node_head(), runs<Starting>()};
}

void Policy::judge_succession() {
    recheck_at_.reset();
    s_.has_successor = false;
    if (!s_.leads) return;
    watch_.set_others(members_with_turns(s_.peers));
    const auto review = term_->choice.review(
        leader_inputs(), failed_targets_.to_avoid(now_, s_.peers, settings_.succession.pace));
    out_.poll = review.needs_reports;
    s_.has_successor = term_->choice.verdict().motive != Motive::none;
    s_.may_hand_over = now_ >= transfer_allowed_at();
    if (!s_.may_hand_over) recheck_at_ = transfer_allowed_at();
    if (review.timed_out && !s_.has_successor) watch_.give_up(now_, s_.term);
}

Instant Policy::transfer_allowed_at() const {
    const bool timed_out =
        watch_.deadline(term_->choice.fitness(leader_inputs())).value_or(Instant::max()) <= now_;
    return rate_limit_.allows_at({s_.health, s_.node.refuses, timed_out, term_->choice.has_produced()});
}

std::optional<Duration> Policy::commit_wait() const {
    return control::commit_wait(settings_, s_, watch_);
}

// A transfer that meets a seal costs that block, and Base's node would offer it for ever. But Base's tool
// allows the whole call only 500 ms.
std::optional<Duration> Policy::seal_wait(Instant now) const {
    constexpr Duration near = std::chrono::milliseconds{150};
    constexpr Duration longest = std::chrono::milliseconds{250};
    return commit_wait() && watch_.next_block_at() <= now + near ? std::optional{longest} : std::nullopt;
}

// A block that kona-node seals during the transfer is refused and published all the same. It can then displace
// the next leader's block on every node. Base's node offers it for ever. A start that is under way has the same
// effect.
void Policy::on(const TransferRequest& event) {
    const bool stops = s_.protections.guards_commits && !s_.stuck() && s_.leads && !s_.paused_or_not_ready() &&
                       !s_.overridden && !s_.stopping;
    if (!stops) return out_.replies.push_back({event.request_id, {}});
    transfers_.push_back(event.request_id);
    if (stop_in_flight()) return;
    abort_action();
    begin_stop(LoopAction::stop);
}

// If the transfer fails, the sequencer is started again after `settle_limit`.
void Policy::release_transfers() {
    if (transfers_.empty() || (stop_in_flight() && !s_.stuck())) return;
    if (term_) term_->settle_until = now_ + settings_.settle_limit;
    for (const auto request : std::exchange(transfers_, {})) out_.replies.push_back({request, {}});
}

// ---- handing over -------------------------------------------------------------------------------------------

void Policy::consulted(const Answer& answer) {
    action_ = NoAction{};
    if (term_->choice.strategy_answered(answer)) step_aside();
}

void Policy::step_aside() {
    auto plan = plan_transfer(leader_inputs(), term_->choice, chosen_.began_in);
    for (auto& line : plan.lines) log(std::move(line));
    if (plan.gives_up) watch_.give_up(now_, s_.term);
    rate_limit_.transfer_began(now_, s_.health);
    begin_hand_over(std::move(plan.request), plan.stop_wait);
}

void Policy::begin_hand_over(HandOverRequest request, Duration wait, bool idle) {
    request.failed = failed_targets_.recent(now_);
    request.merit = merit_of_best(s_.peers, request.successors);
    request.strategy_binds = settings_.strategy_binds;
    action_ = Transferring{{settings_.self, std::move(request), wait}, idle};
    carry_out(transfer()->begin(now_));
}

void Policy::carry_out(HandOverStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    for (auto& count : step.counts) out_.counts.push_back(count);
    for (const auto& id : step.failed) failed_targets_.failed(now_, id);
    if (step.node) issue(std::move(*step.node));
    if (step.raft) {
        if (const auto* transfer = std::get_if<TransferLeadership>(&*step.raft))
            failed_targets_.transfer_sent(transfer->target);
        issue(std::move(*step.raft));
    }
}

void Policy::hand_over_answered(const Task& task, const Answer& answer) {
    auto& run = *transfer();
    if (std::holds_alternative<StopSequencer>(task)) {
        const auto error = note_stop(answer);
        carry_out(run.node_answered(error.empty(), error));
    } else {
        carry_out(run.raft_answered(now_, answer));
    }
    if (run.ended()) conclude_hand_over();
}

void Policy::conclude_hand_over() {
    const auto [run, idle] = std::get<Transferring>(std::exchange(action_, NoAction{}));
    if (run.transferred() && s_.leads) term_->settle_until = now_ + settings_.settle_limit;
    const auto error = run.error();
    if (s_.stopping) {
        // Leadership may end during the wait for a commit. The stop is still due then.
        finished_ = s_.sequencer.active() == Active::no;
        if (run.stop_failed()) action_failed(error, "stop", "failed");
        return;
    }
    if (idle) return;
    if (!run.transferred()) {
        for (const auto& group : term_->choice.verdict().successors)
            for (const auto& id : group) failed_targets_.failed(now_, id);
        term_->starts.transfer_failed();
    }
    if (error.empty()) return action_succeeded();
    action_failed(error, run.stop_failed() ? "stop" : "transfer", "failed");
}

void Policy::consider_yield() {
    if (!s_.leads || !runs<NoAction>() || retries_.waits(now_)) return;
    auto step = term_->idle.next(leader_inputs(), now_ >= transfer_allowed_at());
    log(std::move(step.line));
    if (step.successors.empty()) return;
    if (step.repeats) retries_.wait_until(now_ + settings_.settle_limit);
    begin_hand_over({Cause::policy, false, std::move(step.successors)}, Duration::zero(), true);
}

// A leader stops its sequencer and transfers leadership, within `shutdown_limit`. It leaves the sequencer as it
// is if it is paused or not ready, if no member can take over, or if `shutdown.transfer-leadership` is off.
void Policy::begin_shutdown() {
    // A member that has just lost leadership stops its sequencer first, or two sequencers would run.
    if (settings_.transfer_at_shutdown && !s_.paused_or_not_ready() && !s_.leads &&
        (runs<Stopping>() || next_action(now_, s_, settings_.rules).action == LoopAction::stop)) {
        shutdown_deadline_ = now_ + settings_.shutdown_limit;
        if (runs<Stopping>()) return;
        chosen_.began_in = s_.loop_state();
        return begin_stop(LoopAction::stop);
    }
    const auto successors = best_members(s_.peers, peer_status::Continuation::ready);
    if (!settings_.transfer_at_shutdown || !s_.acts_as_leader() || successors.empty()) {
        finished_ = true;
        return;
    }
    chosen_.began_in = s_.loop_state();
    shutdown_deadline_ = now_ + settings_.shutdown_limit;
    begin_hand_over(
        {Cause::shutdown, s_.sequencer.active() != Active::no, successors, {}, true, commit_wait().has_value()},
        stop_wait(s_));
}

}  // namespace conductor::control
