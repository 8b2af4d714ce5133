// Whether the chain stands because no node has the replicated head
// (docs/recovery.md#no-node-has-the-replicated-head). The diagnosis and `reset-head` share these rules, so that
// the command does what the diagnosis advises. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/advice.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// What the leader's node does in place of continuing the replicated head.
enum class HeadLoss : std::uint8_t {
    left,          ///< the chain's protocol has dropped that block
    other_branch,  ///< it is on another branch, for a reason that it does not tell
    dropped,       ///< it is below that block, and drops the posted blocks or builds rivals of them
    refused,       ///< its engine does not take the next stored block
    behind,        ///< it is below that block, and is not being repaired from the log
    unseen,        ///< its engine has that block, but it builds on another one, which the report does not show
};

struct LostHead {
    HeadLoss loss{};
    bool settled{false};  ///< false: the cluster may still get out of this state by itself
};

/// Empty if a node has the replicated head or can be given it from the log, or if an override explains the
/// state. Otherwise the cluster has one leader, and its report has both heads.
[[nodiscard]] std::optional<LostHead> lost_head(const Cluster& cluster);

/// The log grows, although every node has stood still for 10 s on a block that the log does not link.
/// op-conductor and `commit.on-sibling=go` let another chain's sequencer do that. If true, the leader's report
/// has both heads.
[[nodiscard]] bool log_follows_another_chain(const Cluster& cluster);

/// The member's node has the leader's replicated head, and nothing shows that it would not build on it.
[[nodiscard]] bool keeps_head(const Cluster& cluster, const Member& member);

/// The node is below the replicated head, and advances towards it. A start obstacle is then that of an earlier
/// attempt.
[[nodiscard]] bool is_being_repaired(const Report& report);

/// The node has refused a start, because it would build on another block than the newest one of its engine.
[[nodiscard]] bool disowns_head(const Report& report);

/// The ways out of a lost head. The last one is `reset-head`, unless a reset has given up that branch.
[[nodiscard]] Advice advice_for_lost_head(const Cluster& cluster, HeadLoss loss);

/// What ends the reorganisations of an expired sequencing window. It continues a condition.
inline constexpr const char* window_remedy =
    "put every node into recover mode (admin_setRecoverMode, or --sequencer.recover) and repair the batcher";

}  // namespace conductor::cluster_view
