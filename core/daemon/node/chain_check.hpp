// Asks the node for its chain and its peers, and compares that chain with the configured network. A
// difference is logged and reported, and never stops the daemon. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <string>

#include "core/conductor/member/ports.hpp"
#include "core/conductor/report/report.hpp"
#include "core/config/settings.hpp"
#include "core/opstack/bindings/chain_facts.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

/// `facts`, or those of `rollup.config` if `facts` is empty, with the fork overrides applied.
[[nodiscard]] opstack::ChainFacts facts_for(const config::NetworkSettings& network, opstack::ChainFacts facts);

class ChainCheck {
public:
    /// `facts` comes from facts_for().
    ChainCheck(opstack::NodeCalls& node, const config::Settings& settings, opstack::ChainFacts facts);

    boost::asio::awaitable<member::ChainAnswer> ask();

    /// Sets `wrong_chain`, `chain` and `configured_chain`.
    void fill(report::Report& report) const;
    /// As the node has last told it.
    [[nodiscard]] std::optional<Duration> block_time() const;

private:
    /// Such as `op-sepolia has the chain_id 11155420, and the node 901`; empty if no difference is known.
    [[nodiscard]] std::string wrong_chain() const;
    [[nodiscard]] const std::string& source() const;
    using Responses = std::map<std::string, opstack::ChainFacts>;  ///< by part: `node` or `execution`
    void log_rejection(const std::string& part, const std::string& error) const;
    void compare(const Responses& responses) const;

    opstack::NodeCalls& node_;
    const config::Settings& settings_;
    opstack::ChainFacts facts_;
    Responses latest_;
    std::string engine_difference_;  ///< how the engine's chain differs from the node's
};

}  // namespace conductor::daemon
