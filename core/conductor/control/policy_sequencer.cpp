// The policy stops and starts the sequencer, and tracks whether it is active. This file only carries the
// actions out. state_table.cpp decides when, except for the stop at shutdown (policy_transfer.cpp).
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

void Policy::begin_stop(LoopAction action) {
    plan_ = Plan::stop;
    action_ = action;
    log(Level::debug, "entering action with status", "", {{"status", to_text(entry_)}});
    issue(StopSequencer{});
}

void Policy::stop_ended(const Answer& answer) {
    plan_ = Plan::none;
    const auto error = note_stop(answer);
    finished_ = s_.stopping && error.empty();  // the stop was the last step of the shutdown
    if (!error.empty()) return action_failed(error, "stop", name_of(std::get<Failed>(answer).kind));
    s_.needs_restart =
        action_ == LoopAction::stop_sibling && s_.leads;  // restart it even if the chain has stalled
    action_succeeded();
}

std::string Policy::note_stop(const Answer& answer) {
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        // The sequencer counts as active until the node reports otherwise.
        s_.active = Active::yes;
        if (failed->kind == FailureKind::unreachable || failed->kind == FailureKind::timed_out)
            s_.node_silent = true;
        refresh_due_ = true;
        out_.counts.push_back({Counter::stop_failures, false});
        return "failed to stop sequencer: " + failed->text;
    }
    const auto* done = std::get_if<Done>(&answer);
    CONDUCTOR_CHECK(done != nullptr);
    s_.active = Active::no;
    s_.node_silent = s_.sibling = s_.needs_restart = false;
    refresh_due_ = refresh_due_ || !s_.leads;  // a follower verifies the stop
    out_.counts.push_back({Counter::stops, !done->already});
    if (done->already)
        log(Level::warn, "sequencer already stopped", "seq_stop_ok", {});
    else
        log(Level::info, "stopped sequencer", "seq_stop_ok",
            {{"latestHead", to_hex(done->head.value_or(BlockHash{}))}});
    mark(Milestone::sequencer_stopped);
    return {};
}

void Policy::begin_start(LoopAction action) {
    plan_ = Plan::start;
    action_ = action;
    log(Level::debug, "entering action with status", "", {{"status", to_text(entry_)}});
    carry_out(start_.begin(start_inputs()));
}

StartInputs Policy::start_inputs() const {
    constexpr Duration usual = std::chrono::seconds{2};
    const auto block_time = settings_.depth_by_block_time ? watch_.block_time().value_or(usual) : usual;
    const auto factor = static_cast<std::uint64_t>(usual * 11 / 10 / std::clamp(block_time, usual / 10, usual));
    // One rival after a start may be a crash of the node. After two it drops what it is given, for a reason
    // that its driver does not show. It gets another try now and then, because that reason may pass.
    const bool drops_posted = futile_starts_ >= 2 && now_ < futile_at_ + settings_.target_memory;
    return {s_.term,
            s_.peers,
            waived_,
            newest_,
            s_.node,
            !transfer_held_until(),
            std::min<std::uint64_t>(factor, 10),
            drops_posted,
            now_ < s_.grace_from + quiet_span};
}

void Policy::carry_out(StartStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    if (const auto* task = std::get_if<Task>(&step.action)) return issue(*task);
    if (const auto* wait = std::get_if<WaitUntil>(&step.action)) {
        start_wait_ = wait->when;
        return;
    }
    if (const auto* done = std::get_if<Started>(&step.action)) return started(*done);
    if (const auto* refusal = std::get_if<StartFailure>(&step.action)) return refused(*refusal);

    const auto& hand_over = std::get<HandOver>(step.action);
    start_failure_ = hand_over.because;
    if (!start_failing_since_) start_failing_since_ = now_;
    log(Level::warn, "another voter should lead", "lead_handed_on",
        {{"why", std::string{name_of(hand_over.because.why)}}, {"err", hand_over.because.text}});
    mark(Milestone::start_given_up, hand_over.because.text);
    begin_hand_over(Cause::policy, hand_over.targets);
}

void Policy::started(const Started& started) {
    plan_ = Plan::none;
    s_.active = Active::yes;
    s_.node_silent = s_.sibling = s_.needs_restart = s_.transfer_failed = false;
    if (!started.already) s_.wait_is_over = false;  // give it time to make a block
    if (!started.already) watch_.node_worked(now_);
    waived_ = false;
    started_on_newest_ = !started.already;
    start_failure_.reset();
    start_failing_since_.reset();
    out_.counts.push_back({Counter::starts, !started.already});
    if (started.already)
        log(Level::warn, "sequencer already started.", "seq_start_ok", {});
    else
        log(Level::info, "started sequencer", "seq_start_ok",
            {{"head", to_hex(started.head)}, {"term", s_.term.value()}});
    mark(Milestone::sequencer_started);
    action_succeeded();
}

void Policy::refused(const StartFailure& refusal) {
    plan_ = Plan::none;
    start_failure_ = refusal;
    if (!start_failing_since_) start_failing_since_ = now_;
    if (refusal.outcome_unknown) s_.active = Active::unknown;
    out_.counts.push_back({Counter::start_failures, false});

    // An unhealthy leader that cannot start transfers leadership. If the obstacle would hold back the next
    // leader too, it does so only if a healthy voter is known.
    const bool healthy_voter = std::ranges::any_of(s_.peers.rows, peer_status::healthy_candidate);
    // The rate limit on transfers applies here too.
    if (action_ != LoopAction::start_stalled || (refusal.hold && !healthy_voter) || transfer_held_until())
        return action_failed(refusal.text, "start", name_of(refusal.why));
    log(Level::error, "failed to start sequencer, transferring leadership instead", "seq_start_failed",
        {{"server", settings_.self.text()}, {"err", refusal.text}});
    mark(Milestone::start_given_up, refusal.text);
    begin_hand_over(Cause::unhealthy);
}

void Policy::active_reported(const Answer& answer) {
    awaits_active_ = false;
    s_.node_silent = std::holds_alternative<Failed>(answer);
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        answer_resumes("cannot resume because failed to get sequencer active status: " + failed->text);
        if (!paused_or_not_ready() && plan_ == Plan::none && action_ == LoopAction::ask_active &&
            s_.active == Active::unknown)
            action_failed("failed to get sequencer active status: " + failed->text, "active",
                          name_of(failed->kind));
        return;
    }
    const auto* reported = std::get_if<ActiveIs>(&answer);
    CONDUCTOR_CHECK(reported != nullptr);
    const auto before = std::exchange(s_.active, peer_status::tristate(reported->active));
    if (reported->active && before != Active::yes) s_.active_since = now_;
    if (!reported->active && (!s_.leads || paused_or_not_ready())) s_.started_by = StartedBy::other;
    // op-conductor asks the node before its loop begins, so the first response also sets the previous state.
    if (std::exchange(prev_presumed_, false)) s_.prev.active = reported->active;
    if (before != s_.active) {
        log(Level::info, "sequencer active status updated", "active_changed", {{"active", reported->active}});
        if (before == Active::yes && s_.leads) s_.needs_restart = true;
        // Learning the outcome of a failed start is no change of state, so repeated failures keep their
        // backoff.
        if (before != Active::unknown || action_ == LoopAction::ask_active) reset_backoff();
    }
    // If the node keeps sequencing after a confirmed stop, the stop is repeated: once immediately, then with
    // backoff.
    const bool denies = reported->active && before == Active::no && !s_.leads;
    if (denies && stop_denied_) retry_at_ = now_ + backoff_.next(Urgency::tolerable);
    stop_denied_ = denies || (stop_denied_ && reported->active);
    if (resumes_.empty()) return;
    answer_resumes({});
    s_.paused = false;
    reset_backoff();
    log(Level::info, "OpConductor has been resumed", "resumed", {});
}

}  // namespace conductor::control
