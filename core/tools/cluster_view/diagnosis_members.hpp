// Finds a Raft port that only its own host can reach, which is the default of `consensus.addr`. `status`,
// `doctor` and the commands that add a member share this rule. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/advice.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

struct LoopbackFault {
    std::string text;  ///< a sentence without its full stop
    Advice advice;
};

/// Empty if all members may be on one machine, or if a proxy serves the advertised address.
[[nodiscard]] std::optional<LoopbackFault> loopback_fault(const Cluster& cluster, const Member& member);
/// Names the options that open the member's Raft port to other hosts.
[[nodiscard]] Advice loopback_remedy(const std::string& id);

}  // namespace conductor::cluster_view
