// Compares the chain id and rollup config of the nodes with the configured network. A difference is logged as a
// warning and never stops the daemon. Core thread.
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

    /// Asks the driver until each part of the node has responded, at most 20 times. Does nothing if no network
    /// is configured.
    void begin();
    /// Must complete before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Responses = std::map<std::string, opstack::ChainFacts>;  ///< by part: `node` or `execution`
    boost::asio::awaitable<void> run();
    void log_rejection(const std::string& part, const std::string& error) const;
    void compare(const Responses& responses) const;

    opstack::NodeCalls& node_;
    const config::Settings& settings_;
    opstack::ChainFacts facts_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
