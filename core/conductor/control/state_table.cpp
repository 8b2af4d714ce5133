#include "core/conductor/control/state_table.hpp"

namespace conductor::control {

namespace {

constexpr Duration leader_contact_poll = std::chrono::milliseconds{50};

Choice wait_for(WaitReason reason, std::optional<Instant> recheck_at = {}) {
    return {LoopAction::wait, reason, recheck_at};
}

Choice as_follower(Instant now, const Situation& s, const LoopRules& rules) {
    if (s.sequencer.active() == Active::unknown) return {LoopAction::ask_active};
    if (s.sequencer.active() == Active::no) return {LoopAction::follow};
    // A sequencer that the loop has not started may be all that keeps the chain going: that of a member which
    // is just being set up, or one that an operator has started after the loss of the majority.
    if (!s.in_cluster && s.sequencer.started_by() != StartedBy::loop) return wait_for(WaitReason::no_cluster);
    if (s.sequencer.started_by() == StartedBy::other) {
        if (!s.hears_leader) return wait_for(WaitReason::started_by_hand);
        // The leader may have died just before the start. Wait for its next heartbeat.
        if (s.leader_contact && *s.leader_contact < s.sequencer.active_since())
            return wait_for(WaitReason::started_by_hand, now + leader_contact_poll);
    }
    // A member that restarts beside its running sequencer may be elected in a moment.
    const auto grace_ends = s.grace_from + rules.startup_grace_span;
    if (!s.leader_known && now < grace_ends) return wait_for(WaitReason::startup_grace, grace_ends);
    return {LoopAction::stop};
}

// op-conductor gives up an unhealthy sequencer at once, unless it was elected in that state: the whole chain
// has stalled then, and only new blocks make a head young again.
bool op_conductor_hands_over(const Situation& s, const LoopRules& rules) {
    if (s.health.healthy || (rules.hold_partial && s.health.only_partial)) return false;
    if (s.node_down()) return true;
    if (!s.loop_state().active) return s.prev.leader || s.prev.active;
    return s.health.fault == FaultClass::builder_partial ||
           s.prev != LoopState{.leader = true, .healthy = false, .active = false};
}

}  // namespace

std::optional<WaitReason> node_hold_of(const Situation& s) {
    // A shutdown keeps the plan with which it has begun.
    if (s.stopping ? s.keeps_off() : s.node_chain == NodeChain::foreign && !s.owes_stop())
        return WaitReason::other_chain;
    // Such a node must not be started. But if it has come back sequencing, only this loop can stop it.
    if (s.lacks_conductor && s.sequencer.active() != Active::yes) return WaitReason::no_conductor;
    return std::nullopt;
}

Choice next_action(Instant now, const Situation& s, const LoopRules& rules) {
    const bool foreign = s.node_chain == NodeChain::foreign;
    // A single stop could halt another chain. The verdict for a leader may come before the news of its
    // election.
    const bool undecided =
        s.node_chain == NodeChain::awaited || (s.node_chain == NodeChain::disputed && !s.leads);
    if ((foreign || undecided) && !s.owes_stop())
        return wait_for(foreign ? WaitReason::other_chain : WaitReason::chain_undecided);
    if (!s.leads) return as_follower(now, s, rules);
    if (s.has_successor && s.may_hand_over) return {LoopAction::hand_over};
    if (foreign) return s.overridden ? wait_for(WaitReason::other_chain) : Choice{LoopAction::stop};
    if (rules.go_table && op_conductor_hands_over(s, rules))
        return s.may_hand_over ? Choice{LoopAction::hand_over} : wait_for(WaitReason::rate_limit);
    // A start would succeed, but bring no block, and the stop that follows would get no answer.
    if (s.stuck() && s.sequencer.active() != Active::yes) return wait_for(WaitReason::node_stuck);
    if (s.awaits_turn && s.sequencer.active() != Active::yes) return wait_for(WaitReason::transferring);
    // A sequencer that fails its checks is better than none.
    if (s.sequencer.active() != Active::yes) return {LoopAction::start};
    // The sequencer of a disputed node may be a neighbour's.
    const bool may_stop = s.node_chain != NodeChain::disputed || s.owes_stop();
    return {s.sibling && may_stop ? LoopAction::stop_sibling : LoopAction::sequence};
}

}  // namespace conductor::control
