#include "core/opstack/proxy/node_upstream.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/lib/base/go_text.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

RpcError error_of(const http::RpcFailure& failure, const http::Endpoint& node) {
    using Kind = http::RpcFailure::Kind;
    if (failure.kind == Kind::remote)
        return {std::in_range<int>(failure.code) ? static_cast<int>(failure.code) : code::application,
                failure.message, failure.data};
    if (failure.kind == Kind::transport)  // the format of Go's url.Error
        return {code::application, "Post " + go_quote(node.shown()) + ": " + failure.message, {}, true};
    return application_error(failure.message);
}

}  // namespace

asio::awaitable<Answer> NodeUpstream::ask(Backend backend, std::string method, std::string params) {
    auto request = exchange(backend == Backend::execution ? nodes_.execution : nodes_.consensus,
                            std::move(method), std::move(params));
    co_return co_await asio::co_spawn(executor_, std::move(request), asio::use_awaitable);
}

asio::awaitable<Answer> NodeUpstream::exchange(http::Endpoint node, std::string method, std::string params) {
    http::RpcCall call{node, std::move(method), std::move(params)};
    call.limit = limit;
    call.answer_limit = answer_limit;
    // A retry could send a second transaction. The other methods only read, or are idempotent.
    call.repeat = call.method.starts_with("eth_send") ? http::Repeat::never : http::Repeat::once;
    auto answer = co_await client_.call(std::move(call));
    if (!answer) co_return error_of(answer.error(), node);
    co_return std::move(*answer);
}

}  // namespace conductor::rpc
