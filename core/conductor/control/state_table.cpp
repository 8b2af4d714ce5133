// Decides when the sequencer is started or stopped and when leadership is transferred. Begin at next_action().
// A leader stops its sequencer with `hand_over`, `give_up` or `stop_sibling`, a follower with `stop`.
#include "core/conductor/control/state_table.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

constexpr Duration leader_contact_poll = std::chrono::milliseconds{50};

// A transfer cannot help: every other voter responds, and none could lead. True for a sole voter.
bool no_successor(const peer_status::View& view) {
    return view.all_voters_known() && !std::ranges::any_of(view.rows, peer_status::candidate);
}

Choice as_follower(Instant now, const Situation& s, const LoopRules& rules) {
    if (s.active == Active::unknown) return {LoopAction::ask_active};
    if (s.active == Active::no)
        return s.health.healthy ? Choice{LoopAction::follow} : Choice{LoopAction::follow_unhealthy};
    if (!s.in_cluster && s.started_by != StartedBy::loop) return {LoopAction::leave_running};
    if (s.started_by == StartedBy::other) {
        if (!s.hears_leader) return {LoopAction::leave_running};
        // The leader may have died just before the start. Wait for its next heartbeat.
        if (s.leader_contact && *s.leader_contact < s.active_since)
            return {LoopAction::leave_running, now + leader_contact_poll};
    }
    const auto grace_ends = s.grace_from + rules.startup_grace_span;
    if (rules.startup_grace && !s.leader_known && now < grace_ends) return {LoopAction::grace, grace_ends};
    return {LoopAction::stop};
}

// The wait ends if no block appears, if another voter is healthy, or after `recovery_grace`
// (docs/design/control-loop.md#waiting-for-health).
Choice waiting(Instant now, const Situation& s, const LoopRules& rules) {
    const auto since = s.waiting_since.value_or(now);
    const auto progress = std::max(since, s.progress_at.value_or(since));
    const auto stuck_at = progress + rules.progress_span;
    if (now >= stuck_at) return {LoopAction::hand_over, {}, true};

    // A voter that has not noticed the stall yet still reports to be healthy. Its report counts only after a
    // few rounds of checks.
    const auto settled_at = since + rules.recovery_settle;
    if (now >= settled_at && std::ranges::any_of(s.peers.rows, peer_status::healthy_candidate))
        return {LoopAction::hand_over, {}, true};

    const auto grace_ends = since + rules.recovery_grace;
    if (now >= grace_ends && !no_successor(s.peers)) return {LoopAction::hand_over, {}, true};

    auto again = stuck_at;
    if (now < settled_at) again = std::min(again, settled_at);
    if (now < grace_ends) again = std::min(again, grace_ends);
    return {LoopAction::wait, again};
}

// A leader that was healthy and now lacks only its builder keeps sequencing, unless a healthy voter is known.
bool only_builder_missing(const Situation& s, const LoopRules& rules) {
    return rules.hold_partial && s.prev == LoopState{.leader = true, .healthy = true, .active = true} &&
           s.health.only_partial && !std::ranges::any_of(s.peers.rows, peer_status::healthy_candidate);
}

std::optional<Instant> cooling_until(Instant now, const Situation& s, const LoopRules& rules) {
    if (!s.health.only_faults || !s.fault_transfer_at) return std::nullopt;
    const auto until = *s.fault_transfer_at + s.health.fault_cooldown.value_or(rules.fault_cooldown_span);
    return now < until ? std::optional{until} : std::nullopt;
}

Choice unhealthy_and_stopped(Instant now, const Situation& s, const LoopRules& rules) {
    const bool node_down = s.health.fault == FaultClass::node_down;
    if (!s.prev.leader && !s.prev.active && !node_down) return {LoopAction::start_stalled};
    if (s.health.only_stale && (s.needs_restart || s.all_gave_up)) return {LoopAction::start_stalled};
    if (s.health.only_stale && rules.start_after_failed_transfer && s.transfer_failed)
        return {LoopAction::start_stalled};
    if (s.needs_restart && only_builder_missing(s, rules))
        return {.action = LoopAction::start_stalled, .keeps_prev = true};
    if (const auto until = cooling_until(now, s, rules)) return {LoopAction::hold_fault, until};
    if (s.transfer_held_until) return {LoopAction::hold_leadership, s.transfer_held_until};
    return {LoopAction::transfer};
}

Choice unhealthy_and_active(Instant now, const Situation& s, const LoopRules& rules) {
    // The cause is common to all, such as L1. A sequencer that keeps running goes on as soon as it is gone.
    if (s.health.only_stale && s.all_gave_up)
        return {s.sibling ? LoopAction::stop_sibling : LoopAction::hold_leadership};
    const bool prevents_wait =
        s.health.fault == FaultClass::node_down || s.health.fault == FaultClass::builder_partial;
    const bool started_unhealthy = s.prev == LoopState{.leader = true, .healthy = false, .active = false};
    if (started_unhealthy && !prevents_wait && !s.wait_is_over) {
        if (s.sibling && s.health.only_stale) return {LoopAction::stop_sibling};
        return waiting(now, s, rules);
    }
    if (only_builder_missing(s, rules)) {
        if (s.sibling) return {.action = LoopAction::stop_sibling, .keeps_prev = true};
        return {LoopAction::hold_partial};
    }
    if (const auto until = cooling_until(now, s, rules)) return {LoopAction::hold_fault, until};
    if (s.transfer_held_until) return {LoopAction::hold_leadership, s.transfer_held_until};
    return {LoopAction::hand_over};
}

}  // namespace

Choice next_action(Instant now, const Situation& s, const LoopRules& rules) {
    if (!s.leads) return as_follower(now, s, rules);
    if (s.overdue != Overdue::nothing) return {LoopAction::give_up};
    // A stop does not make such a node drop its block, so this leader would never produce another one.
    if (s.node.offers_rival && !s.transfer_held_until &&
        std::ranges::any_of(s.peers.rows, peer_status::candidate))
        return {LoopAction::hand_over};
    const auto loop_state = s.loop_state();
    // A deep reorganisation makes every head old. Only new blocks cure that, so the leader that makes them
    // stays.
    const bool rebuilds = s.health.only_stale && s.rebuilding_until > now;
    if (loop_state.healthy || rebuilds) {
        const auto recheck_at = rebuilds ? s.rebuilding_until : std::nullopt;
        if (s.active != Active::yes) return {LoopAction::start, recheck_at};
        return {s.sibling ? LoopAction::stop_sibling : LoopAction::sequence, recheck_at};
    }
    return loop_state.active ? unhealthy_and_active(now, s, rules) : unhealthy_and_stopped(now, s, rules);
}

}  // namespace conductor::control
