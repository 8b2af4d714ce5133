// Sends proxied calls to op-node and the execution client over HTTP. ask() may be called on any thread; the
// HTTP client runs on its own executor.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/opstack/proxy/proxy.hpp"

namespace conductor::rpc {

class NodeUpstream final : public Upstream {
public:
    struct Nodes {
        http::Endpoint execution;
        http::Endpoint consensus;
    };
    static constexpr Duration limit = std::chrono::seconds{10};  ///< op-conductor's timeout for op-node
    /// With full transactions, the JSON of a block is about six times its SSZ: 100 MB for the largest commit
    /// that the default limits allow. The limit only protects the memory from a node that sends without end.
    static constexpr std::size_t answer_limit = std::size_t{512} << 20U;

    /// `executor` is a strand or one thread. Destroy this object before the executor's context.
    NodeUpstream(boost::asio::any_io_executor executor, Nodes nodes)
        : executor_{std::move(executor)}, nodes_{std::move(nodes)} {}

    boost::asio::awaitable<Answer> ask(Backend backend, std::string method, std::string params) override;

private:
    boost::asio::awaitable<Answer> exchange(http::Endpoint node, std::string method, std::string params);

    boost::asio::any_io_executor executor_;
    Nodes nodes_;
    http::Client http_;
    http::JsonRpcClient client_{http_};
};

}  // namespace conductor::rpc
