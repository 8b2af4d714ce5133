// Compares the chain id and rollup config of the nodes with the configured network. A difference is logged as a
// warning and never stops the daemon. `status` shows it if it means another chain. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <string>

#include "core/conductor/config/settings.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/chain_facts.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

/// `facts`, or those of `rollup.config` if `facts` is empty, with the fork overrides applied.
[[nodiscard]] opstack::ChainFacts facts_for(const config::NetworkSettings& network, opstack::ChainFacts facts);

class ChainCheck {
public:
    /// `facts` comes from facts_for().
    ChainCheck(opstack::NodeCalls& node, const config::Settings& settings, opstack::ChainFacts facts);

    /// Asks the driver again and again, because a node may restart with other settings. Does nothing if no
    /// network
    /// is configured.
    void begin();
    /// Must complete before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

    /// Such as `op-sepolia has the chain_id 11155420, and the node 901`; empty if the chain is right or
    /// unknown.
    [[nodiscard]] std::string wrong_chain() const;

private:
    [[nodiscard]] const std::string& source() const;
    using Responses = std::map<std::string, opstack::ChainFacts>;  ///< by part: `node` or `execution`
    boost::asio::awaitable<void> run();
    void log_rejection(const std::string& part, const std::string& error) const;
    void compare(const Responses& responses) const;

    opstack::NodeCalls& node_;
    const config::Settings& settings_;
    opstack::ChainFacts facts_;
    Responses latest_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
