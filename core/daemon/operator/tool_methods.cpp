#include "core/daemon/operator/tool_methods.hpp"

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "core/rpc/pending.hpp"

namespace conductor::daemon {

namespace {

boost::asio::awaitable<rpc::Answer> status_response(ControlRuntime* runtime) {
    const rpc::Pending<cluster_view::Report> pending{co_await boost::asio::this_coro::executor};
    runtime->report([pending](cluster_view::Report filled) { pending.give(std::move(filled)); });
    const auto report = co_await pending.wait();
    if (!report) co_return rpc::application_error("request timed out");
    co_return cluster_view::to_json(*report);
}

boost::asio::awaitable<rpc::Answer> bootstrap_response(Bootstrapper bootstrap) {
    const rpc::Pending<std::string> pending{co_await boost::asio::this_coro::executor};
    bootstrap([pending](std::string result) { pending.give(std::move(result)); });
    const auto error = co_await pending.wait();
    if (!error) co_return rpc::application_error("request timed out");
    if (!error->empty()) co_return rpc::application_error(*error);
    co_return std::string{"null"};
}

}  // namespace

void add_bootstrap_method(rpc::MethodTable& table, Bootstrapper bootstrap) {
    table.add<>("conductor_bootstrap", rpc::Access::write,
                [bootstrap = std::move(bootstrap)] { return bootstrap_response(bootstrap); });
}

void add_status_method(rpc::MethodTable& table, ControlRuntime& runtime) {
    table.add<>("conductor_status", rpc::Access::read, [&runtime] { return status_response(&runtime); });
}

}  // namespace conductor::daemon
