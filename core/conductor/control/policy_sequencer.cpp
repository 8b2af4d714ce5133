// The policy stops and starts the sequencer, feeds a standby's node, and tracks whether the node is active.
// This file only carries the actions out. state_table.cpp decides when, except for the stop at shutdown
// (policy_transfer.cpp).
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/conductor/control/standby.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

void Policy::begin_stop(LoopAction action) {
    action_ = Stopping{};
    chosen_.action = action;
    log(Level::debug, "entering action with status", "", {{"status", to_text(chosen_.began_in)}});
    issue(StopSequencer{});
}

void Policy::stop_ended(const Answer& answer) {
    action_ = NoAction{};
    const auto error = note_stop(answer);
    finished_ = s_.stopping && error.empty();  // the stop was the last step of the shutdown
    if (!error.empty()) return action_failed(error, "stop", name_of(std::get<Failed>(answer).kind));
    action_succeeded();
}

std::string Policy::note_stop(const Answer& answer) {
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        s_.sequencer.stop_failed(failed->kind);
        out_.counts.push_back({Counter::stop_failures, false});
        return "failed to stop sequencer: " + failed->text;
    }
    const auto* done = std::get_if<Done>(&answer);
    CONDUCTOR_CHECK(done != nullptr);
    s_.sequencer.stopped(now_, s_.leads, s_.spares_polls());
    s_.sibling = false;
    out_.counts.push_back({Counter::stops, !done->already});
    if (done->already)
        log(Level::warn, "sequencer already stopped", "seq_stop_ok", {});
    else
        log(Level::info, "stopped sequencer", "seq_stop_ok",
            {{"latestHead", to_hex(done->head.value_or(BlockHash{}))}});
    mark(Milestone::sequencer_stopped);
    return {};
}

void Policy::follow() {
    if (!s_.health.healthy && s_.health_is_new)
        log(Level::error, "server (follower) is not healthy", "follower_unhealthy",
            {{"server", settings_.self.text()}});
    action_succeeded();
    const bool feeds = may_feed({now_, settings_, s_, at_head_}, feed_.node_head());
    if (!feeds) feed_.abandon();
    // The post goes first, because on a slow node the next query is always due.
    auto task =
        calls_.busy(CallTarget::node) || !feeds ? std::nullopt : feed_.next(now_, head_is_published(s_));
    if (!task) return query_if_due();
    if (const auto* post = std::get_if<PostPayload>(&*task)) {
        out_.counts.push_back({Counter::fed, true});
        log(feed_.line_for(now_, *post));
    }
    action_ = Feeding{};
    issue(std::move(*task));
}

void Policy::feed_answered(const Answer& answer) {
    action_ = NoAction{};
    if (const auto* done = std::get_if<Done>(&answer)) feed_.post_accepted(now_, done->bytes);
    const auto* failed = std::get_if<Failed>(&answer);
    if (!failed) return;
    failed->kind == FailureKind::timed_out ? feed_.abandon() : feed_.post_failed(now_);
}

std::optional<StartFailure> Policy::head_refusal() const {
    return s_.head ? at_head_.refusal(feed_.node_head() < s_.head->number) : std::nullopt;
}

void Policy::fill(Instant now, peer_status::Status& status) const {
    status.gave_up_in = watch_.gave_up_in(now);
    status.gave_up = status.gave_up_in != Term{};
    report_rank({now, settings_, s_, at_head_}, feed_, status);
}

void Policy::begin_start() {
    action_ = Starting{};
    chosen_.began_in.active = false;
    log(Level::debug, "entering action with status", "", {{"status", to_text(chosen_.began_in)}});
    carry_out(term_->start.begin(start_inputs()));
}

StartInputs Policy::start_inputs() const {
    // A member that was elected to reset the log needs time for that, however long ago its node has left.
    auto node = s_.node;
    if (term_ && node.left_since && s_.overrules_log())
        node.left_since = std::max(*node.left_since, term_->choice.elected_at());
    return {s_.term,
            s_.peers,
            term_ && term_->starts.waived(),
            s_.head,
            node,
            term_ && now_ >= transfer_allowed_at(),
            at_head_.drops_posted(now_),
            now_ < s_.grace_from + quiet_span};
}

void Policy::carry_out(StartStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    if (const auto* task = std::get_if<Task>(&step.action)) return issue(*task);
    if (const auto* wait = std::get_if<WaitUntil>(&step.action)) {
        action_ = Starting{wait->when};
        return;
    }
    if (const auto* done = std::get_if<Started>(&step.action)) return started(*done);
    if (const auto* refusal = std::get_if<StartFailure>(&step.action)) return refused(*refusal);

    const auto& hand_over = std::get<HandOver>(step.action);
    term_->starts.failed(now_, hand_over.because);
    term_->choice.set_verdict({Motive::unable, {{hand_over.target}}});
    chosen_.action = LoopAction::hand_over;
    step_aside();
}

void Policy::started(const Started& started) {
    action_ = NoAction{};
    s_.sequencer.started(now_);
    s_.sibling = false;
    if (!started.already) watch_.begin_anew(now_);
    at_head_.started(started);
    term_->starts.succeeded();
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
    action_ = NoAction{};
    term_->starts.failed(now_, refusal);
    if (refusal.outcome_unknown) s_.sequencer.outcome_unknown();
    out_.counts.push_back({Counter::start_failures, false});
    if (block_not_taken(refusal.why)) feed_.refused(now_);
    at_head_.start_failed(now_, refusal);
    // op-conductor hands over if it fails to start an unhealthy sequencer.
    if (!settings_.rules.go_table || s_.health.healthy || now_ < transfer_allowed_at())
        return action_failed(refusal.text, "start", name_of(refusal.why));
    term_->choice.set_verdict({});
    chosen_.action = LoopAction::hand_over;
    step_aside();
}

void Policy::query_failed(const Failed& failed) {
    s_.sequencer.query_failed(failed.kind);
    answer_resumes("cannot resume because failed to get sequencer active status: " + failed.text);
    const bool is_the_action =
        !s_.paused_or_not_ready() && runs<NoAction>() && chosen_.action == LoopAction::ask_active;
    if (is_the_action && s_.sequencer.active() == Active::unknown)
        action_failed("failed to get sequencer active status: " + failed.text, "active", name_of(failed.kind));
}

void Policy::query_answered(const Answer& answer) {
    if (const auto* failed = std::get_if<Failed>(&answer)) return query_failed(*failed);
    CONDUCTOR_CHECK(std::holds_alternative<ActiveIs>(answer));
    const bool active = std::get<ActiveIs>(answer).active;
    const auto before = s_.sequencer.active();
    const bool ignores_stops = s_.sequencer.query_answered(now_, active, s_.leads);
    if (!active && !s_.acts_as_leader()) s_.sequencer.set_started_by(StartedBy::other);
    // op-conductor asks the node before its loop begins, so the first response also sets the previous state.
    if (std::exchange(s_.prev_presumed, false)) s_.prev.active = active;
    if (before != s_.sequencer.active()) {
        log(Level::info, "sequencer active status updated", "active_changed", {{"active", active}});
        // Learning the outcome of a failed start is no change of state, so repeated failures keep their
        // backoff.
        if (before != Active::unknown || chosen_.action == LoopAction::ask_active) retries_.reset();
    }
    // A stop that the node has ignored is repeated: once immediately, then with backoff.
    if (ignores_stops) retries_.back_off(now_, Urgency::tolerable);
    if (resumes_.empty()) return;
    answer_resumes({});
    s_.paused = s_.founder = false;
    retries_.reset();
    log(Level::info, "OpConductor has been resumed", "resumed", {});
}

}  // namespace conductor::control
