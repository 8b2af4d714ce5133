// What the policy tells its parts and the rest of the member. Nothing here changes its state.
#include <algorithm>

#include "core/conductor/control/other_sequencer.hpp"
#include "core/conductor/control/policy.hpp"
#include "core/conductor/control/standby.hpp"
#include "core/conductor/control/state_table.hpp"

namespace conductor::control {

void Policy::fill(Instant now, peer_status::Status& status) const {
    status.gave_up_in = watch_.gave_up_in(now);
    status.gave_up = status.gave_up_in != Term{};
    status.gossip_lost_in = watch_.gossip_lost_in();
    watch_.turns().fill(settings_.self, status);
    report_rank({now, settings_, s_, at_head_}, feed_, status);
}

std::optional<Instant> Policy::next_deadline() const {
    if (shutdown_.finished) return std::nullopt;
    std::optional<Instant> next = shutdown_.deadline;
    const auto consider = [&](const std::optional<Instant>& when) {
        if (when && (!next || *when < *next)) next = when;
    };
    for (const auto target : {CallTarget::node, CallTarget::raft}) consider(calls_.deadline(target));
    if (const auto* start = std::get_if<Starting>(&action_)) consider(start->wait_until);
    if (const auto* transfer = std::get_if<Transferring>(&action_)) consider(transfer->run.next_deadline());
    for (const auto& row : s_.peers.rows) consider(row.expires);
    if (s_.stopping && runs<NoAction>()) consider(retries_.next_try());
    if (!s_.stopping) consider(recheck_at_);
    if (s_.is_idle() || s_.stopping) return next;
    consider(settles() ? term_->settle_until : retries_.next_try());
    if (const auto due = feed_.deadline(); due > now_) consider(due);
    if (!term_) return next;
    if (const auto due = watch_.deadline(term_->choice.fitness(leader_inputs())); due > now_) consider(due);
    if (const auto due = term_->choice.liveness(leader_inputs()).dead_at(); due > now_) consider(due);
    return next;
}

// The order is that of advance().
std::optional<WaitReason> Policy::wait_reason(Instant now) const {
    if (s_.stopping) return WaitReason::shutting_down;
    if (s_.is_idle()) return s_.idle_because();
    const auto choice = next_action(now, s_, settings_.rules);
    if (choice.action == LoopAction::ask_active || s_.awaits_first_answer()) return WaitReason::state_unknown;
    if (choice.reason || !term_ || s_.sequencer.active() == Active::yes) return choice.reason;
    if (const auto& failure = term_->starts.failure()) return failure->why;
    if (choice.action == LoopAction::hand_over || runs<Transferring>() || settles())
        return WaitReason::transferring;
    return runs<NoAction>() && retries_.waits(now) ? std::optional{WaitReason::backing_off} : std::nullopt;
}

bool Policy::uncontested(const Head& offered, const std::optional<Head>& newest) const {
    if (!settings_.added.guards_first_block) return true;
    return !awaits_end_of_override() && !(newest && is_contested(now_, offered, *newest, start_inputs()));
}

StartInputs Policy::start_inputs() const {
    StartInputs in{.term = s_.term, .peers = s_.peers, .newest = s_.head, .node = s_.node};
    in.drops_posted = at_head_.drops_posted(now_);
    in.just_began = now_ < s_.grace_from + quiet_span;
    if (!term_) return in;
    in.waived = term_->starts.waived();
    in.may_transfer = now_ >= transfer_allowed_at();
    // A member that was elected to reset the log needs time for that, however long ago its node has left.
    if (auto& left = in.node.left_since; left && s_.overrules_log())
        left = std::max(*left, term_->choice.elected_at());
    return in;
}

LeaderInputs Policy::leader_inputs() const {
    return {now_,
            settings_,
            s_,
            watch_,
            term_->starts,
            feed_.node_head(),
            runs<Starting>(),
            feed_.seen_at(),
            calls_.has<AskActive>() && now_ >= calls_.issued_at(CallTarget::node) + silence_limit};
}

Instant Policy::transfer_allowed_at() const {
    const auto timeout = watch_.deadline(term_->choice.fitness(leader_inputs()));
    return rate_limit_.allows_at(
        {s_.health, s_.node.refuses, timeout && *timeout <= now_, term_->choice.has_produced()});
}

}  // namespace conductor::control
