#include "core/daemon/operator/status_method.hpp"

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

}  // namespace

void add_status_method(rpc::MethodTable& table, ControlRuntime& runtime) {
    table.add<>("conductor_status", rpc::Access::read, [&runtime] { return status_response(&runtime); });
}

}  // namespace conductor::daemon
