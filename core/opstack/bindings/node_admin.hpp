// Lets conductorctl reach this member's node when it knows only the conductor's address
// (docs/conductorctl.md#access-to-op-node). The calls have op-node's names, results and errors, whatever node
// is behind the driver. The RPC port may lack authentication, so `conductor_callNode` offers few calls,
// each under its own condition. The caller chooses no address and sees no credential.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <string>

#include "core/conductor/rpc/methods.hpp"
#include "core/opstack/bindings/node_call_rule.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::opstack {

/// All references outlive the method table.
struct NodeAdmin {
    NodeCalls& node;
    std::function<NodeCallFacts()> facts;  ///< called on the core thread
    std::atomic<int>& probes;              ///< see probe_override()
    /// Carries out a control::PostPayload. Called on the core thread.
    std::function<void(BlockNumber, std::function<void(control::Answer)>)> post_stored{};
};

/// Adds `conductor_callNode [method, block hash or number?]`.
void add_node_admin_method(rpc::MethodTable& table, const NodeAdmin& admin);

/// The error is empty if the node has confirmed that it does not sequence.
using StopConfirmed = std::function<void(bool was_running, const std::string& error)>;
/// Stops the sequencer at the end of an override. Core thread.
boost::asio::awaitable<void> confirm_stop(NodeCalls& node, StopConfirmed done);

/// The node is op-node, as far as the settings tell. Another node might start on any hash.
[[nodiscard]] bool can_probe_override(const config::Settings& settings);
/// Finds out whether op-node has an override of its own. `probes` counts the probes under way; the conductor
/// must deny leadership meanwhile. Core thread.
boost::asio::awaitable<void> probe_override(NodeCalls& node, std::atomic<int>& probes,
                                            std::function<void(bool overridden)> done);

/// Whether this call of a conductor stops its node's sequencer. `params` is JSON.
[[nodiscard]] bool stops_sequencer(std::string_view method, std::string_view params);

}  // namespace conductor::opstack
