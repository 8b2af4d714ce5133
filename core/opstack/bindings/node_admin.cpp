#include "core/opstack/bindings/node_admin.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::opstack {

namespace {

using NodeAnswer = boost::asio::awaitable<rpc::Answer>;
using NodeArgument = std::optional<std::string>;

/// Empty if the method may be passed on now.
std::string node_call_refusal(const NodeAdmin& admin, const std::string& method) {
    if (method == "optimism_syncStatus" || method == "admin_sequencerActive" ||
        method == "admin_stopSequencer" || method == "block_at")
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

rpc::RpcError invalid_argument(std::string text) {
    return {rpc::code::invalid_params, std::move(text), {}};
}

// A driver passes on the node's text but not its code. Clients recognise a disabled API by the code, so it is
// restored from the texts of op-node and kona-node.
rpc::RpcError driver_error(const plugin::CallError& error) {
    const auto said = text::lower(error.text);
    const bool unknown = said.find("does not exist/is not available") != std::string::npos ||
                         said.find("method not found") != std::string::npos;
    return {unknown ? rpc::code::method_not_found : rpc::code::application, error.text, {}};
}

std::string block_json(const plugin::Block& block) {
    json::Object out;
    out.add("hash", to_hex(block.hash)).add("number", block.number.value());
    return out.add("parentHash", to_hex(block.parent)).add("timestamp", block.timestamp_s).text();
}

NodeAnswer answer_status(NodeCalls& node) {
    auto status = co_await node.status();
    json::Object completed;
    if (status) {
        const auto fields = json::View::parse(*status);
        if (!fields.is_object()) co_return rpc::application_error("the driver's status is not a JSON object");
        if (fields["unsafe_l2"].exists()) co_return std::move(*status);
        for (const auto& [key, value] : fields.members()) completed.raw(key, value.raw());
    } else if (status.error().status != CONDUCTOR_UNSUPPORTED) {
        co_return driver_error(status.error());
    } else {
        auto direct = co_await node.ask_op_node("optimism_syncStatus");
        if (direct || direct.error().code != rpc::code::method_not_found) co_return direct;
    }
    const auto head = co_await node.head(NodeCalls::call_limit);
    if (!head) co_return driver_error(head.error());
    co_return completed.raw("unsafe_l2", block_json(*head)).text();
}

NodeAnswer answer_block(NodeCalls& node, NodeArgument argument) {
    const auto digits = argument.value_or("");
    const auto written = digits.starts_with("0x") ? json::quote(digits) : digits;
    const auto number = json::View::parse(written).u64();
    if (!number)
        co_return invalid_argument("block_at takes a block number as text, such as \"31\" or \"0x1f\"");
    const BlockNumber height{*number};
    const auto block = co_await node.block_at(height);
    if (!block) co_return driver_error(block.error());
    const auto& found = *block;
    if (!found) co_return std::string{"null"};
    co_return block_json(*found);
}

NodeAnswer answer_active(NodeCalls& node) {
    const auto active = co_await node.active();
    if (!active) co_return driver_error(active.error());
    co_return json::encode(*active);
}

NodeAnswer answer_start(NodeCalls& node, NodeArgument argument) {
    std::optional<BlockHash> head;
    if (argument) {
        const auto bytes = from_hex(*argument);
        auto& hash = head.emplace();
        if (!bytes || bytes->size() != hash.bytes.size())
            co_return invalid_argument("invalid argument 0: a block hash is 0x and 64 hex digits");
        std::ranges::copy(*bytes, hash.bytes.begin());
    }
    const auto started = co_await node.start_sequencer(head);
    if (started && started->already) co_return rpc::application_error("sequencer already running");
    if (started) co_return std::string{"null"};
    // The driver cannot start without a hash, but its node may.
    if (!head && started.error().status == CONDUCTOR_BAD_CONFIG)
        co_return co_await node.ask_op_node("admin_startSequencer");
    co_return driver_error(started.error());
}

NodeAnswer answer_stop(NodeCalls& node) {
    const auto stopped = co_await node.stop_sequencer();
    if (!stopped) co_return driver_error(stopped.error());
    if (stopped->already) co_return rpc::application_error("sequencer not running");
    const auto& head = stopped->head;
    if (!head) co_return std::string{"null"};
    co_return json::quote(to_hex(*head));
}

NodeAnswer answer_override(NodeCalls& node) {
    const auto overridden = co_await node.override_conductor();
    if (overridden) co_return std::string{"null"};
    if (overridden.error().status == CONDUCTOR_UNSUPPORTED)
        co_return co_await node.ask_op_node("admin_overrideLeader");
    co_return driver_error(overridden.error());
}

NodeAnswer pass_to_node(NodeAdmin admin, std::string method, NodeArgument argument) {
    if (auto refusal = node_call_refusal(admin, method); !refusal.empty())
        co_return rpc::RpcError{rpc::code::application, std::move(refusal), json::quote("declined")};
    if (method == "block_at") co_return co_await answer_block(admin.node, std::move(argument));
    if (method == "admin_startSequencer") co_return co_await answer_start(admin.node, std::move(argument));
    if (argument) co_return invalid_argument("too many arguments, want at most 0");
    if (method == "optimism_syncStatus") co_return co_await answer_status(admin.node);
    if (method == "admin_sequencerActive") co_return co_await answer_active(admin.node);
    if (method == "admin_stopSequencer") co_return co_await answer_stop(admin.node);
    co_return co_await answer_override(admin.node);
}

NodeAnswer pass_on_core_thread(NodeAdmin admin, std::string method, NodeArgument argument) {
    auto call = pass_to_node(admin, std::move(method), std::move(argument));
    co_return co_await boost::asio::co_spawn(admin.node.executor(), std::move(call),
                                             boost::asio::use_awaitable);
}

}  // namespace

void add_node_admin_method(rpc::MethodTable& table, NodeAdmin admin) {
    table.add<std::string, NodeArgument>(
        "conductor_callNode", rpc::Access::write, [admin](std::string method, NodeArgument argument) {
            return pass_on_core_thread(admin, std::move(method), std::move(argument));
        });
}

boost::asio::awaitable<void> stop_overridden_sequencer(NodeAdmin admin) {
    if (!admin.control.paused() || admin.cluster.holds_lease()) co_return;
    const auto stopped = co_await admin.node.stop_sequencer();
    if (!stopped) {
        logging::error("the override expires and the sequencer could not be stopped; restart op-node now",
                       {{"err", stopped.error().text}, {"event", "override_stop_failed"}});
    } else if (!stopped->already) {
        logging::warn("stopped the sequencer because the override expires; restart op-node before resuming",
                      {{"event", "override_sequencer_stopped"}});
    }
}

}  // namespace conductor::opstack
