// The RPC methods of the three ports: those of op-node and op-geth as recorded in tests/data/engine, and
// `sim_*`. All referenced objects outlive the port.
#pragma once

#include "tests/simnode/node.hpp"
#include "tests/simnode/rpc_port.hpp"

namespace conductor::simnode {

void add_consensus_methods(RpcPort& rpc_port, Node& node);
void add_p2p_methods(RpcPort& rpc_port, Node& node);  ///< of the consensus node
void add_execution_methods(RpcPort& rpc_port, Node& node);

/// The objects that the `sim_*` methods change.
struct ControlTargets {
    Node& node;
    RpcPort& consensus;
    RpcPort& execution;
};
void add_control_methods(RpcPort& rpc_port, ControlTargets& targets);

}  // namespace conductor::simnode
