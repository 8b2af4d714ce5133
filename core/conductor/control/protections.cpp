#include "core/conductor/control/protections.hpp"

namespace conductor::control {

namespace {

// Such a node stops only after the block that it is sealing. op-conductor waits as long.
constexpr Duration guarded_stop_wait = std::chrono::seconds{10};

}  // namespace

Protections protections_for(const NodeTraits& node, const ProtectionChoices& chosen) {
    Protections out;
    // A longer wait than the default is how an operator speaks for a node whose driver does not.
    out.guards_commits =
        node.refusal_harms || (chosen.stop_wait > out.stop_wait && chosen.long_wait_guards_commits);
    if (chosen.stop_wait || out.guards_commits)
        out.stop_wait = out.overdue_stop_wait = chosen.stop_wait.value_or(guarded_stop_wait);
    out.spares_polls = node.polling_disturbs;
    out.probes_override = !node.override_futile;
    return out;
}

// A stall of the leader's conductor that moves leadership refuses the commit in progress. op-conductor does not
// tell which node it has, so the follower's own node stands in for that one.
bool is_patient_with_leader(const Protections& own, bool leader_guards, const ProtectionChoices& chosen) {
    return (leader_guards || own.guards_commits) && !chosen.demands_fast_failover;
}

}  // namespace conductor::control
