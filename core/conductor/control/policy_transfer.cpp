// The policy transfers leadership: when the sequencer fails, when this member is paused, and at shutdown.
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

bool better_successor(const peer_status::Status& a, const peer_status::Status& b) {
    if (a.health != b.health) return a.health < b.health;
    return a.head.value_or(Head{}).number > b.head.value_or(Head{}).number;
}

}  // namespace

void Policy::begin_hand_over(Cause cause, std::vector<ServerId> targets) {
    plan_ = Plan::hand_over;
    if (s_.health.only_faults && cause == Cause::unhealthy) s_.fault_transfer_at = now_;
    run_.emplace(now_, settings_.self,
                 HandOverRequest{cause, s_.active != Active::no, std::move(targets), failed_targets()},
                 settings_.stop_soft_timeout);
    carry_out(run_->begin());
}

void Policy::carry_out(HandOverStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    for (auto& count : step.counts) out_.counts.push_back(count);
    for (const auto& id : step.failed) failed_targets_[id] = now_;
    if (step.node) issue(std::move(*step.node));
    if (step.raft) {
        if (const auto* transfer = std::get_if<TransferLeadership>(&*step.raft)) {
            last_target_ = transfer->target;
            last_transfer_at_ = now_;
        }
        issue(std::move(*step.raft));
    }
}

void Policy::hand_over_answered(const Task& task, const Answer& answer) {
    CONDUCTOR_CHECK(run_.has_value());
    if (std::holds_alternative<StopSequencer>(task)) {
        const auto error = note_stop(answer);
        carry_out(run_->node_answered(error.empty(), error));
    } else {
        carry_out(run_->raft_answered(answer));
    }
    if (run_ && run_->ended()) conclude_hand_over();
}

std::optional<Instant> Policy::transfer_held_until() const {
    const auto& rows = s_.peers.rows;
    const auto others =
        std::ranges::count_if(rows, [](const peer_status::PeerEntry& row) { return row.member.voter; });
    return transfer_rate_.held_until(now_, static_cast<std::size_t>(others));
}

void Policy::conclude_hand_over() {
    const auto run = *std::exchange(run_, std::nullopt);
    const bool yielding = std::exchange(plan_, Plan::none) == Plan::yield;
    if (run.transferred() && s_.leads) settle_until_ = now_ + settings_.settle_limit;
    const auto error = run.error();
    if (s_.stopping) {
        finished_ = !run.stop_failed();
        if (!finished_) action_failed(error, "stop", "failed");
        return;
    }
    if (yielding) return;
    if (!run.transferred()) s_.transfer_failed = true;
    if (error.empty()) return action_succeeded();
    action_failed(error, run.stop_failed() ? "stop" : "transfer", "failed");
}

// A leader that was elected while paused or not ready transfers leadership once per term, to a member that
// reports to be fit and not paused. It does not while an operator runs its sequencer by hand, because blocks
// are being produced.
void Policy::consider_yield() {
    if (!settings_.yield_when_idle || !s_.leads || !elected_idle_ || yielded_ || plan_ != Plan::none) return;
    const bool idle = s_.active == Active::no || (!s_.ready && s_.active != Active::yes);
    // The target may fail to start and return leadership at once, so the rate limit applies. The next round of
    // health checks tries again.
    if (!idle || transfer_held_until()) return;

    const peer_status::PeerEntry* successor = nullptr;
    for (const auto& row : s_.peers.rows)
        if (peer_status::candidate(row) && (!successor || better_successor(row.status, successor->status)))
            successor = &row;
    if (!successor) {
        if (!std::exchange(warned_no_successor_, true))
            log(Level::warn, "leading while paused, and no other member is known to be able to take over",
                "leads_idle", {{"server", settings_.self.text()}});
        return;
    }
    yielded_ = true;
    plan_ = Plan::yield;
    run_.emplace(now_, settings_.self, HandOverRequest{Cause::policy, false, {successor->member.id}, {}},
                 settings_.stop_soft_timeout);
    carry_out(run_->begin());
}

// A leader stops its sequencer and transfers leadership, within `shutdown_limit`. It leaves the sequencer as it
// is if it is paused or not ready, if no member can take over, or if `shutdown.transfer-leadership` is off.
void Policy::begin_shutdown() {
    // A member that has just lost leadership stops its sequencer first, or two sequencers would run.
    if (settings_.transfer_at_shutdown && !paused_or_not_ready() && !s_.leads &&
        (plan_ == Plan::stop || next_action(now_, s_, settings_.rules).action == LoopAction::stop)) {
        shutdown_deadline_ = now_ + settings_.shutdown_limit;
        if (plan_ == Plan::stop) return;
        entry_ = s_.loop_state();
        return begin_stop(LoopAction::stop);
    }
    const bool has_successor = std::ranges::any_of(s_.peers.rows, peer_status::candidate);
    if (!settings_.transfer_at_shutdown || !s_.leads || paused_or_not_ready() || !has_successor) {
        finished_ = true;
        return;
    }
    entry_ = s_.loop_state();
    shutdown_deadline_ = now_ + settings_.shutdown_limit;
    begin_hand_over(Cause::shutdown);
}

std::vector<FailedTarget> Policy::failed_targets() const {
    std::vector<FailedTarget> failed;
    for (const auto& [id, when] : failed_targets_)
        if (now_ - when < settings_.target_memory) failed.push_back({id, now_ - when});
    return failed;
}

}  // namespace conductor::control
