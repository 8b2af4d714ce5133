// The policy issues and abandons calls, schedules retries, and logs the result of an action.
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

void Policy::issue(Task task) {
    const bool starts = std::holds_alternative<StartSequencer>(task);
    const bool stops = std::holds_alternative<StopSequencer>(task);
    if (starts || stops) CONDUCTOR_CHECK(!s_.paused_or_not_ready());  // invariant "quiet pause"
    if (starts) CONDUCTOR_CHECK(s_.leads);                            // invariant "confirmed start"
    if (std::holds_alternative<AskActive>(task)) s_.sequencer.query_sent();
    if (starts) log_step("starting sequencer", "seq_start");
    if (stops) log_step("stopping sequencer", "seq_stop");
    if (std::holds_alternative<PostPayload>(task))
        log(Level::debug,
            settings_.start.names_op_node ? "posting unsafe head to op-node" : "posting a block to the node",
            "", {});
    const auto limit = limit_of(task);
    calls_.issue(now_, std::move(task), limit);
}

Duration Policy::limit_of(const Task& task) const {
    if (std::holds_alternative<StopSequencer>(task))
        return std::max(settings_.node_limit, s_.protections.stop_wait);
    if (target_of(task) == CallTarget::node) return settings_.node_limit;
    if (std::holds_alternative<AwaitCommit>(task)) return commit_wait().value_or(Duration::zero());
    if (std::holds_alternative<RankTargets>(task)) return settings_.rank_limit;
    if (std::holds_alternative<TransferLeadership>(task)) return settings_.transfer_limit;
    return settings_.confirm_limit;
}

void Policy::abort_action() {
    if (calls_.has<StartSequencer>() || stop_in_flight()) {
        s_.sequencer.outcome_unknown();
        s_.sequencer.make_query_due();
        log(Level::warn, "call to the sequencer was given up, its outcome is unknown", "",
            {{"action", std::string{stop_in_flight() ? "stop" : "start"}}});
    }
    calls_.abandon(CallTarget::node);
    calls_.abandon(CallTarget::raft);
    action_ = NoAction{};
}

void Policy::answer_resumes(const std::string& error) {
    for (const auto request : std::exchange(resumes_, {})) out_.replies.push_back({request, error});
}

void Policy::action_succeeded() {
    retries_.reset();
    if (chosen_.began_in == s_.prev) return;
    log(Level::info, "state changed", "state_changed",
        {{"prev_state", to_text(s_.prev)}, {"new_state", to_text(chosen_.began_in)}});
    out_.counts.push_back({.counter = Counter::state_changes, .success = true, .loop_state = chosen_.began_in});
    s_.prev = chosen_.began_in;
    s_.prev_presumed = false;
}

void Policy::action_failed(const std::string& error, const char* action, const char* reason) {
    const bool produces = s_.leads && s_.health.healthy && s_.sequencer.active() == Active::yes;
    const bool other_leads = !s_.leads && s_.hears_leader;
    const bool has_time = (produces || other_leads) && !s_.stopping;
    retries_.back_off(now_, has_time ? Urgency::tolerable : Urgency::halted);
    out_.counts.push_back(
        {.counter = Counter::failures, .success = false, .loop_state = {}, .action = action, .reason = reason});
    log(Level::debug, "exiting action with status and error", "",
        {{"status", to_text(chosen_.began_in)}, {"err", error}});
    log(retries_.failure_line(now_, error, "step_failed", chosen_.began_in));
}

void Policy::log(Level level, const char* message, const char* event, std::vector<LogField> fields) {
    out_.lines.push_back({level, message, event, std::move(fields)});
}

void Policy::log(std::optional<Line> line) {
    if (line) out_.lines.push_back(std::move(*line));
}

void Policy::log_step(const char* message, const char* event) {
    const auto loop_state = s_.loop_state();
    log(Level::info, message, event,
        {{"server", settings_.self.text()},
         {"leader", loop_state.leader},
         {"healthy", loop_state.healthy},
         {"active", loop_state.active}});
}

}  // namespace conductor::control
