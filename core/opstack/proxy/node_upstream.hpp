// Sends proxied calls to op-node and the execution client over HTTP. ask() may be called on any thread; the
// HTTP client runs on its own executor.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/http/memory_budget.hpp"
#include "core/opstack/proxy/proxy.hpp"

namespace conductor::rpc {

class NodeUpstream final : public Upstream {
public:
    struct Nodes {
        http::Endpoint execution;
        http::Endpoint consensus;
    };
    static constexpr Duration limit = std::chrono::seconds{10};  ///< op-conductor's timeout for op-node
    static constexpr std::size_t max_waiting = 1024;             ///< calls that wait for a connection

    /// `executor` is a strand or one thread. Destroy this object before the executor's context.
    NodeUpstream(boost::asio::any_io_executor executor, Nodes nodes,
                 std::shared_ptr<http::MemoryBudget> answers = http::make_answer_budget(),
                 std::size_t max_connections = 64, std::size_t answer_limit = http::largest_answer)
        : executor_{std::move(executor)},
          nodes_{std::move(nodes)},
          answers_{std::move(answers)},
          max_connections_{max_connections},
          answer_limit_{answer_limit} {}

    boost::asio::awaitable<Answer> ask(Backend backend, std::string method, std::string params) override;

private:
    boost::asio::awaitable<void> exchange(http::RpcCall call, Answer& answer);

    boost::asio::any_io_executor executor_;
    Nodes nodes_;
    std::shared_ptr<http::MemoryBudget> answers_;
    std::size_t max_connections_;
    std::size_t answer_limit_;
    std::size_t under_way_{0};
    std::size_t waiting_{0};
    http::Client http_;
    http::JsonRpcClient client_{http_};
};

}  // namespace conductor::rpc
