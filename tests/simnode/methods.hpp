// The RPC methods of the three ports: those of op-node and op-geth as recorded in tests/data/engine, and
// `sim_*`. All referenced objects outlive the port.
#pragma once

#include "tests/simnode/node.hpp"
#include "tests/simnode/surface.hpp"

namespace conductor::simnode {

void add_consensus_methods(Surface& surface, Node& node);
void add_p2p_methods(Surface& surface, Node& node);  ///< of the consensus node
void add_execution_methods(Surface& surface, Node& node);

struct Controlled {
    Node& node;
    Surface& consensus;
    Surface& execution;
};
void add_control_methods(Surface& surface, Controlled& controlled);

}  // namespace conductor::simnode
