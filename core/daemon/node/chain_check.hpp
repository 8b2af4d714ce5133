// Compares the nodes with the network that they are configured for, once they answer: chain id and rollup
// config. A difference is a warning for a person, never a reason to stop (plugin-abi §10). Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/settings.hpp"
#include "core/daemon/node/chain_facts.hpp"
#include "core/http/jsonrpc_client.hpp"
#include "core/runtime/task_group.hpp"

namespace conductor::daemon {

/// `facts` of the network; where there are none, those of the rollup config that the settings name.
[[nodiscard]] ChainFacts facts_for(const config::NetworkSettings& network, ChainFacts facts);

class ChainCheck {
public:
    /// `facts` as for facts_for(). Reads whose certificates count, where a node is asked over https.
    ChainCheck(boost::asio::io_context& core, const config::Settings& settings, ChainFacts facts);

    /// Asks each node until it has answered, for a while. Without facts it asks nobody.
    void begin();
    /// Before this object goes.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Responses = std::map<std::string, ChainFacts>;  ///< by method
    struct Query {
        http::Endpoint node;
        std::string method;
        ChainFacts (*read)(std::string_view);
    };
    boost::asio::awaitable<void> run();
    void log_rejection(const std::string& method, const std::string& error) const;
    void compare(const Responses& responses) const;

    boost::asio::io_context& core_;
    const config::Settings& settings_;
    ChainFacts facts_;
    std::vector<Query> pending_;  ///< not answered yet
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
