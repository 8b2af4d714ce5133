// The one place that turns the traits of a node, and what its operator has set, into the rules that protect it
// (docs/nodes.md#node-detection-and-protections). Pure.
#pragma once

#include <optional>

#include "core/conductor/peer_status/node_traits.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

using peer_status::NodeTraits;

/// A node that responds confirms its stop within this time, and then publishes no further block beside the next
/// leader's. A frozen or stuck one must not hold up the transfer.
inline constexpr Duration brief_stop_wait = std::chrono::milliseconds{100};

/// What the operator has set. It wins over the traits.
struct ProtectionChoices {
    std::optional<Duration> stop_wait{};  ///< `control.stop-soft-timeout`
    bool long_wait_guards_commits{true};  ///< off: a long `stop_wait` only restores op-conductor's
    bool demands_fast_failover{false};    ///< `raft.fast-failover=true`, and not only by default
};

struct Protections {
    /// No commit of this node may be refused if that can be avoided. So it is stopped before an operator's
    /// transfer too, and its silence alone moves no leadership.
    bool guards_commits{false};
    Duration stop_wait{std::chrono::seconds{1}};  ///< for the node's stop, before a transfer
    Duration overdue_stop_wait{brief_stop_wait};  ///< the same after a turn, or for a dead node
    bool spares_polls{false};                     ///< see SparingPoll
    bool probes_override{true};                   ///< the node may keep an override of its own
};

[[nodiscard]] Protections protections_for(const NodeTraits& node, const ProtectionChoices& chosen);

/// Whether a follower gives this leader op-conductor's election timeout, in place of a fast failover.
/// `leader_guards` is that leader's Protections::guards_commits, if it tells.
[[nodiscard]] bool is_patient_with_leader(const Protections& own, bool leader_guards,
                                          const ProtectionChoices& chosen);

}  // namespace conductor::control
