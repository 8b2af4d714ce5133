#include "core/daemon/operator/node_admin.hpp"

#include <optional>
#include <string>
#include <utility>

#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

/// Empty if the method may be passed on now.
std::string node_call_refusal(const NodeAdmin& admin, const std::string& method) {
    if (method == "optimism_syncStatus" || method == "admin_sequencerActive" || method == "admin_stopSequencer")
        return {};
    if (method != "admin_startSequencer" && method != "admin_overrideLeader")
        return "conductor_callNode does not pass this method on";
    if (!admin.control.paused()) return method + " needs a paused conductor";
    if (method == "admin_startSequencer") return {};  // its blocks still need a commit
    if (!admin.control.leader_overridden()) return method + " needs conductor_overrideLeader first";
    // An overridden node publishes without a commit. Next to a working leader that forks the chain.
    if (!admin.admin_enabled && !admin.cluster.leader().id.empty())
        return method + " needs rpc.enable-admin while the cluster has a leader";
    return {};
}

boost::asio::awaitable<rpc::Answer> pass_to_node(NodeAdmin admin, std::string method,
                                                 std::optional<std::string> hash) {
    if (auto refusal = node_call_refusal(admin, method); !refusal.empty())
        co_return rpc::application_error(std::move(refusal));
    json::Array params;
    if (hash) params.add(*hash);
    auto call = admin.node.ask(rpc::Backend::consensus, std::move(method), params.text());
    co_return co_await std::move(call);
}

}  // namespace

void add_node_admin_method(rpc::MethodTable& table, NodeAdmin admin) {
    table.add<std::string, std::optional<std::string>>(
        "conductor_callNode", rpc::Access::write, [admin](std::string method, std::optional<std::string> hash) {
            return pass_to_node(admin, std::move(method), std::move(hash));
        });
}

boost::asio::awaitable<void> stop_overridden_sequencer(NodeAdmin admin) {
    if (!admin.control.paused() || admin.cluster.holds_lease()) co_return;
    auto call = admin.node.ask(rpc::Backend::consensus, "admin_stopSequencer", "[]");
    const auto stopped = co_await std::move(call);
    if (stopped) {
        logging::warn("stopped the sequencer because the override expires; restart op-node before resuming",
                      {{"event", "override_sequencer_stopped"}});
    } else if (stopped.error().message.find("not running") == std::string::npos) {
        logging::error("the override expires and the sequencer could not be stopped; restart op-node now",
                       {{"err", stopped.error().message}, {"event", "override_stop_failed"}});
    }
}

}  // namespace conductor::daemon
