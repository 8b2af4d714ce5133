// Queries the latest block of the local execution client for status responses. The query is asynchronous, and
// after an error or timeout the head is unknown. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/conductor/peer_status/table.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::daemon {

class ExecutionHead {
public:
    using Done = std::function<void(std::optional<peer_status::Head>)>;

    /// If `node` is an error, the head is always unknown. `limit` is the timeout of each query.
    ExecutionHead(boost::asio::io_context& core, Result<http::Endpoint, ErrorText> node, Duration limit)
        : core_{core}, node_{std::move(node)}, limit_{limit} {}

    /// Concurrent callers share one query.
    void ask(Done done);
    /// Must complete before this object is destroyed. Waiting callers get no callback.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> query();

    boost::asio::io_context& core_;
    Result<http::Endpoint, ErrorText> node_;
    Duration limit_;
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    std::vector<Done> waiting_;
    TaskGroup tasks_;
};

/// Parses a result of `eth_getBlockByNumber`. Empty if it has no valid number and hash.
[[nodiscard]] std::optional<peer_status::Head> head_in(std::string_view block);

}  // namespace conductor::daemon
