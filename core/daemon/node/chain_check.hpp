// Compares the chain id and rollup config of the nodes with the configured network. A difference is logged as a
// warning and never stops the daemon. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/config/settings.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/chain_facts.hpp"

namespace conductor::daemon {

/// `facts`, or those of `rollup.config` if `facts` is empty, with the fork overrides applied.
[[nodiscard]] opstack::ChainFacts facts_for(const config::NetworkSettings& network, opstack::ChainFacts facts);

class ChainCheck {
public:
    /// `facts` comes from facts_for(). Reads the CA files of https endpoints.
    ChainCheck(boost::asio::io_context& core, const config::Settings& settings, opstack::ChainFacts facts);

    /// Queries each node until it responds, at most 20 times. Does nothing if no network is configured.
    void begin();
    /// Must complete before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Responses = std::map<std::string, opstack::ChainFacts>;  ///< by method
    struct Query {
        http::Endpoint node;
        std::string method;
        opstack::ChainFacts (*read)(std::string_view);
    };
    boost::asio::awaitable<void> run();
    void log_rejection(const std::string& method, const std::string& error) const;
    void compare(const Responses& responses) const;

    boost::asio::io_context& core_;
    const config::Settings& settings_;
    opstack::ChainFacts facts_;
    std::vector<Query> pending_;  ///< not answered yet
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
