#include "core/daemon/operator/tool_methods.hpp"

#include <utility>

namespace conductor::daemon {

namespace {

rpc::Answer null_or_error(const std::string& error) {
    if (!error.empty()) return rpc::application_error(error);
    return std::string{"null"};
}

}  // namespace

void add_bootstrap_method(rpc::MethodTable& table, Bootstrapper bootstrap) {
    table.add<>("conductor_bootstrap", rpc::Access::write, [bootstrap = std::move(bootstrap)] {
        return rpc::answer_from_callback(bootstrap, &null_or_error);
    });
}

void add_status_method(rpc::MethodTable& table, ControlRuntime& runtime) {
    table.add<>("conductor_status", rpc::Access::read, [&runtime] {
        return rpc::answer_from_callback([&runtime](auto done) { runtime.report(std::move(done)); },
                                         &cluster_view::to_json);
    });
}

}  // namespace conductor::daemon
