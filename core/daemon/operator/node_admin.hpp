// Lets conductorctl reach this member's op-node when it knows only the conductor's address
// (docs/conductorctl.md#access-to-op-node). The RPC port has no authentication, so `conductor_callNode` passes
// on five methods only, each under its own condition. The caller chooses no address and sees no credential.
// Any thread.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/rpc/methods.hpp"
#include "core/opstack/proxy/proxy.hpp"

namespace conductor::daemon {

/// All references outlive the method table.
struct NodeAdmin {
    rpc::Upstream& node;
    const control::RaftView& cluster;
    const control::ControlView& control;
    bool admin_enabled;  ///< `rpc.enable-admin`
};

/// Adds `conductor_callNode [method, block hash?]`.
void add_node_admin_method(rpc::MethodTable& table, NodeAdmin admin);

/// Call this before an override expires. If the member is paused and does not lead, its sequencer is stopped:
/// op-node keeps its own override and would go on publishing next to the leader's node.
boost::asio::awaitable<void> stop_overridden_sequencer(NodeAdmin admin);

}  // namespace conductor::daemon
