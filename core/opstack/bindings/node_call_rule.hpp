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
    bool needs_probe{false};    ///< refuse a start if the node turns out to have kept its override
    bool remote_caller{false};  ///< on another host, and without an operator's credential
    bool foreign_node{false};   ///< it is on another chain than the cluster
    bool owes_stop{false};      ///< this conductor has started or overridden its sequencer
};

inline constexpr const char* override_kept{
    "admin_startSequencer is refused, because op-node still has its override or did not respond; restart it"};

/// The call could start a node that has kept its own override, while no other member waits for it. A client
/// must not make such a call directly either.
[[nodiscard]] inline bool node_call_forks(const NodeCallFacts& facts, const std::string& method) {
    if (facts.foreign_node) return true;
    if (method == "admin_overrideLeader") return facts.override_ending;
    return method == "admin_startSequencer" &&
           (facts.override_ending || (facts.override_ended && !facts.leads));
}

/// Empty if the method may be passed on now.
[[nodiscard]] inline std::string node_call_refusal(const NodeCallFacts& facts, const std::string& method) {
    const bool starts = method == "admin_startSequencer" || method == "admin_overrideLeader";
    if (facts.foreign_node && (starts || (method == "admin_stopSequencer" && !facts.owes_stop)))
        return method + " is refused, because the node is on another chain than the cluster";
    if (method == "optimism_syncStatus" || method == "admin_sequencerActive" ||
        method == "admin_stopSequencer" || method == "block_at")
        return {};
    // Beside a leader, the control loop posts the blocks, unless it is paused.
    if (method == "post_stored")
        return facts.leader_known && !facts.paused ? method + " needs a pause, or a cluster without a leader"
                                                   : "";
    if (method != "admin_startSequencer" && method != "admin_overrideLeader")
        return "conductor_callNode does not pass this method on";
    if (!facts.paused) return method + " needs a paused conductor";
    if (node_call_forks(facts, method)) return method + " is refused, because the override is over";
    if (method == "admin_startSequencer") return {};  // its blocks still need a commit
    if (!facts.overridden) return method + " needs conductor_overrideLeader first";
    // An overridden node publishes without a commit. Next to a working leader that forks the chain.
    if (!facts.admin_enabled && facts.leader_known)
        return method + " needs rpc.enable-admin while the cluster has a leader";
    // For the same reason operators keep the node's admin port on loopback. The conductor must not open it.
    if (facts.remote_caller)
        return method + " needs a caller on the member's own host, or an operator's credential";
    return {};
}

}  // namespace conductor::opstack
