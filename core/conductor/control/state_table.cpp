#include "core/conductor/control/state_table.hpp"

namespace conductor::control {

namespace {

constexpr Duration leader_contact_poll = std::chrono::milliseconds{50};

Choice as_follower(Instant now, const Situation& s, const LoopRules& rules) {
    if (s.sequencer.active() == Active::unknown) return {LoopAction::ask_active};
    if (s.sequencer.active() == Active::no) return {LoopAction::follow};
    // A sequencer that the loop has not started may be all that keeps the chain going: that of a member which
    // is just being set up, or one that an operator has started after the loss of the majority.
    if (!s.in_cluster && s.sequencer.started_by() != StartedBy::loop) return {LoopAction::leave_running};
    if (s.sequencer.started_by() == StartedBy::other) {
        if (!s.hears_leader) return {LoopAction::leave_running};
        // The leader may have died just before the start. Wait for its next heartbeat.
        if (s.leader_contact && *s.leader_contact < s.sequencer.active_since())
            return {LoopAction::leave_running, now + leader_contact_poll};
    }
    // A member that restarts beside its running sequencer may be elected in a moment.
    const auto grace_ends = s.grace_from + rules.startup_grace_span;
    if (!s.leader_known && now < grace_ends) return {LoopAction::leave_running, grace_ends};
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

Choice next_action(Instant now, const Situation& s, const LoopRules& rules) {
    // A single stop could halt another chain.
    if (s.node_chain != NodeChain::accepted && !s.owes_stop()) return {LoopAction::leave_running};
    if (!s.leads) return as_follower(now, s, rules);
    if (s.has_successor && s.may_hand_over) return {LoopAction::hand_over};
    if (s.node_chain == NodeChain::foreign)
        return {s.overridden ? LoopAction::leave_running : LoopAction::stop};
    if (rules.go_table && op_conductor_hands_over(s, rules))
        return {s.may_hand_over ? LoopAction::hand_over : LoopAction::leave_running};
    // A start would succeed, but bring no block, and the stop that follows would get no answer.
    if (s.stuck() && s.sequencer.active() != Active::yes) return {LoopAction::leave_running};
    // A sequencer that fails its checks is better than none.
    if (s.sequencer.active() != Active::yes) return {LoopAction::start};
    return {s.sibling ? LoopAction::stop_sibling : LoopAction::sequence};
}

}  // namespace conductor::control
