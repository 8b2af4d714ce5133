// Decides from the reports whether a member could lead, and whether the cluster can do without one. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"

namespace conductor::conductorctl {

struct Obstacle {
    std::string reason;
    std::string fix;
};

/// `cluster_view::why_unfit` with its advice as text.
[[nodiscard]] std::optional<Obstacle> unfit(const Cluster& cluster, const Member& member);
/// `cluster_view::why_not_leader` with its advice as text.
[[nodiscard]] std::optional<Obstacle> cannot_lead(const Cluster& cluster, const Member& member);

using cluster_view::best_successor;
using cluster_view::missing_log;

/// The ids of the members whose sequencer is active, strangers included.
[[nodiscard]] std::vector<std::string> active_sequencers(const Cluster& cluster);

/// For a chain that stands still: a start on this member's node would discard a block that another node or the
/// replicated log has.
[[nodiscard]] std::optional<Obstacle> stale_head(const Cluster& cluster, const Member& member);

/// The two reports are known to come from one cluster. Both may say that they lead, because a transfer can lie
/// between them.
[[nodiscard]] bool same_cluster(const Report& one, const Report& other);

}  // namespace conductor::conductorctl
