// Lets conductorctl reach this member's node when it knows only the conductor's address
// (docs/conductorctl.md#access-to-op-node). The calls have op-node's names, results and errors, whatever node
// is behind the driver. The RPC port has no authentication, so `conductor_callNode` offers six calls only, each
// under its own condition. The caller chooses no address and sees no credential.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/rpc/methods.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::opstack {

/// All references outlive the method table.
struct NodeAdmin {
    NodeCalls& node;
    const control::RaftView& cluster;
    const control::ControlView& control;
    bool admin_enabled;  ///< `rpc.enable-admin`
};

/// Adds `conductor_callNode [method, block hash or number?]`.
void add_node_admin_method(rpc::MethodTable& table, NodeAdmin admin);

/// Call this on the core thread before an override expires. If the member is paused and does not lead, its
/// sequencer is stopped: op-node keeps its own override and would go on publishing next to the leader's node.
boost::asio::awaitable<void> stop_overridden_sequencer(NodeAdmin admin);

}  // namespace conductor::opstack
