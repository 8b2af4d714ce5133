// The conditions under which `conductor_callNode` passes a call on to the node
// (docs/conductorctl.md#access-to-op-node). Pure; any thread.
#pragma once

#include <string>

namespace conductor::opstack {

struct NodeCallFacts {
    bool paused{false};
    bool overridden{false};
    bool override_ending{false};
    bool override_ended{false};
    bool leads{false};
    bool leader_known{false};
    bool admin_enabled{false};  ///< `rpc.enable-admin`
};

/// Empty if the method may be passed on now.
[[nodiscard]] inline std::string node_call_refusal(const NodeCallFacts& facts, const std::string& method) {
    if (method == "optimism_syncStatus" || method == "admin_sequencerActive" ||
        method == "admin_stopSequencer" || method == "block_at")
        return {};
    if (method != "admin_startSequencer" && method != "admin_overrideLeader")
        return "conductor_callNode does not pass this method on";
    if (!facts.paused) return method + " needs a paused conductor";
    if (facts.override_ending) return method + " is refused while the override ends";
    if (method == "admin_startSequencer") {
        // Only a node that has kept its own override would start here, and no other member would wait for it.
        if (facts.override_ended && !facts.leads)
            return method + " needs leadership after an override has ended";
        return {};
    }
    if (!facts.overridden) return method + " needs conductor_overrideLeader first";
    // An overridden node publishes without a commit. Next to a working leader that forks the chain.
    if (!facts.admin_enabled && facts.leader_known)
        return method + " needs rpc.enable-admin while the cluster has a leader";
    return {};
}

}  // namespace conductor::opstack
