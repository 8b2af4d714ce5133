// The policy stops and starts the sequencer, and tracks whether it is active.
#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/control/policy.hpp"

namespace conductor::control {

void Policy::begin_stop(LoopAction action) {
    plan_ = Plan::stop;
    action_ = action;
    say(Level::debug, "entering action with status", "", {{"status", to_text(entry_)}});
    issue(StopSequencer{});
}

void Policy::stop_ended(const Answer& answer) {
    plan_ = Plan::none;
    const auto error = note_stop(answer);
    finished_ = s_.stopping && error.empty();  // then it was the last thing to do
    if (!error.empty()) return row_failed(error, "stop", name_of(std::get<Failed>(answer).kind));
    s_.fell_idle = action_ == LoopAction::stop_sibling && s_.leads;  // it is to start again, stalled or not
    row_succeeded();
}

std::string Policy::note_stop(const Answer& answer) {
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        // It is presumed to produce until it says otherwise.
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
    s_.node_silent = s_.sibling = s_.fell_idle = false;
    refresh_due_ = refresh_due_ || !s_.leads;  // P-8: not believed before the node has said so
    out_.counts.push_back({Counter::stops, !done->already});
    if (done->already)
        say(Level::warn, "sequencer already stopped", "seq_stop_ok", {});
    else
        say(Level::info, "stopped sequencer", "seq_stop_ok",
            {{"latestHead", to_hex(done->head.value_or(BlockHash{}))}});
    return {};
}

void Policy::begin_start(LoopAction action) {
    plan_ = Plan::start;
    action_ = action;
    say(Level::debug, "entering action with status", "", {{"status", to_text(entry_)}});
    follow(start_.begin(start_inputs()));
}

void Policy::follow(StartStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    if (const auto* task = std::get_if<Task>(&step.action)) return issue(*task);
    if (const auto* wait = std::get_if<WaitUntil>(&step.action)) {
        start_wait_ = wait->when;
        return;
    }
    if (const auto* done = std::get_if<Started>(&step.action)) return started(*done);
    if (const auto* refusal = std::get_if<StartFailure>(&step.action)) return refused(*refusal);

    const auto& hand_over = std::get<HandOver>(step.action);
    refusal_ = hand_over.because;
    if (!start_failing_since_) start_failing_since_ = now_;
    say(Level::warn, "another voter should lead", "lead_handed_on",
        {{"why", std::string{name_of(hand_over.because.why)}}, {"err", hand_over.because.text}});
    begin_hand_over(Cause::policy, hand_over.targets);
}

void Policy::started(const Started& started) {
    plan_ = Plan::none;
    s_.active = Active::yes;
    s_.node_silent = s_.sibling = s_.fell_idle = s_.transfer_failed = false;
    if (!started.already) s_.wait_is_over = false;  // or it is stopped before it can make a block
    waived_ = false;
    refusal_.reset();
    start_failing_since_.reset();
    out_.counts.push_back({Counter::starts, !started.already});
    if (started.already)
        say(Level::warn, "sequencer already started.", "seq_start_ok", {});
    else
        say(Level::info, "started sequencer", "seq_start_ok",
            {{"head", to_hex(started.head)}, {"term", s_.term.value()}});
    row_succeeded();
}

void Policy::refused(const StartFailure& refusal) {
    plan_ = Plan::none;
    refusal_ = refusal;
    if (!start_failing_since_) start_failing_since_ = now_;
    if (refusal.outcome_unknown) s_.active = Active::unknown;
    out_.counts.push_back({Counter::start_failures, false});

    // 5.3: a leader that is sick and cannot start hands on. Not so where the start is held back by a rule that
    // binds the next leader as well: then only somebody known healthy makes a difference.
    const bool someone_healthy = std::ranges::any_of(s_.peers.rows, peer_status::healthy_candidate);
    // And where leadership has come back from others that could not either, it stays for a while.
    if (action_ != LoopAction::start_stalled || (refusal.hold && !someone_healthy) || stays_until())
        return row_failed(refusal.text, "start", name_of(refusal.why));
    say(Level::error, "failed to start sequencer, transferring leadership instead", "seq_start_failed",
        {{"server", settings_.self.text()}, {"err", refusal.text}});
    begin_hand_over(Cause::unhealthy);
}

void Policy::active_told(const Answer& answer) {
    s_.node_silent = std::holds_alternative<Failed>(answer);
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        answer_resumes("cannot resume because failed to get sequencer active status: " + failed->text);
        if (!hands_off() && plan_ == Plan::none && action_ == LoopAction::ask_active &&
            s_.active == Active::unknown)
            row_failed("failed to get sequencer active status: " + failed->text, "active",
                       name_of(failed->kind));
        return;
    }
    const auto* told = std::get_if<ActiveIs>(&answer);
    CONDUCTOR_CHECK(told != nullptr);
    const auto before = std::exchange(s_.active, peer_status::tristate(told->active));
    if (told->active && before != Active::yes) s_.active_since = now_;
    if (!told->active && (!s_.leads || hands_off())) s_.started_by = StartedBy::other;
    // Go has asked before it begins (2.1): who finds its node producing has not been idle before.
    if (std::exchange(prev_presumed_, false)) s_.prev.active = told->active;
    if (before != s_.active) {
        say(Level::info, "sequencer active status updated", "active_changed", {{"active", told->active}});
        if (before == Active::yes && s_.leads) s_.fell_idle = true;
        // Out of doubt is not out of trouble: a start that fails again and again keeps its back-off.
        if (before != Active::unknown || action_ == LoopAction::ask_active) state_event();
    }
    // A stop that was no stop is made again at once, and from then on with pauses.
    const bool denies = told->active && before == Active::no && !s_.leads;
    if (denies && stop_denied_) retry_at_ = now_ + backoff_.next(Urgency::tolerable);
    stop_denied_ = denies || (stop_denied_ && told->active);
    if (resumes_.empty()) return;
    answer_resumes({});
    s_.paused = false;
    state_event();
    say(Level::info, "OpConductor has been resumed", "resumed", {});
}

}  // namespace conductor::control
