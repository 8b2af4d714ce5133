#include "core/opstack/bindings/node_admin.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/rpc/pending.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::opstack {

namespace {

using NodeAnswer = boost::asio::awaitable<rpc::Answer>;
using NodeArgument = std::optional<std::string>;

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
        if (direct) co_return direct;
    }
    const auto head = co_await node.head(NodeCalls::call_limit);
    if (!head) co_return driver_error(head.error());
    co_return completed.raw("unsafe_l2", block_json(*head)).text();
}

std::optional<std::uint64_t> block_number_in(const std::string& digits) {
    const auto written = digits.starts_with("0x") ? json::quote(digits) : digits;
    return json::View::parse(written).u64();
}

NodeAnswer answer_post(const NodeAdmin& admin, BlockNumber number) {
    const rpc::Pending<control::Answer> posted{admin.node.executor()};
    admin.post_stored(number, [posted](control::Answer answer) { posted.give(std::move(answer)); });
    const auto answer = co_await posted.wait();
    if (!answer) co_return rpc::application_error("context deadline exceeded");
    if (const auto* failed = std::get_if<control::Failed>(&*answer))
        co_return rpc::application_error(failed->text);
    co_return std::to_string(std::get<control::Done>(*answer).bytes);
}

NodeAnswer answer_block(NodeCalls& node, BlockNumber height) {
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
    if (overridden.error().status != CONDUCTOR_UNSUPPORTED) co_return driver_error(overridden.error());
    auto direct = co_await node.ask_op_node("admin_overrideLeader");
    if (direct) co_return direct;
    auto error = direct.error();
    error.message = "the driver lacks the function override_conductor; " + error.message;
    co_return error;
}

struct ProbeEnd {
    void operator()(std::atomic<int>* probes) const { --*probes; }
};

NodeAnswer pass_to_node(NodeAdmin admin, std::string method, NodeArgument argument, bool remote) {
    if (method == "may_override") {
        const bool possible = co_await admin.node.may_override();
        co_return json::encode(possible);
    }
    auto facts = admin.facts();
    facts.remote_caller = remote;
    if (auto refusal = node_call_refusal(facts, method); !refusal.empty()) {
        if (node_call_forks(facts, method)) co_return rpc::application_error(std::move(refusal));
        co_return rpc::RpcError{rpc::code::application, std::move(refusal), json::quote("declined")};
    }
    if (method == "admin_startSequencer" && facts.needs_probe) {
        bool overridden = false;
        auto probing =
            probe_override(admin.node, admin.probes, [&overridden](bool found) { overridden = found; });
        co_await std::move(probing);
        if (overridden) co_return rpc::application_error(override_kept);
    }
    if (method == "block_at" || method == "post_stored") {
        const auto number = block_number_in(argument.value_or(""));
        if (!number)
            co_return invalid_argument(method + R"( takes a block number as text, such as "31" or "0x1f")");
        const BlockNumber height{*number};
        if (method == "block_at") co_return co_await answer_block(admin.node, height);
        co_return co_await answer_post(admin, height);
    }
    if (method == "admin_startSequencer") co_return co_await answer_start(admin.node, std::move(argument));
    if (argument) co_return invalid_argument("too many arguments, want at most 0");
    if (method == "optimism_syncStatus") co_return co_await answer_status(admin.node);
    if (method == "admin_sequencerActive") co_return co_await answer_active(admin.node);
    if (method == "admin_stopSequencer") co_return co_await answer_stop(admin.node);
    co_return co_await answer_override(admin.node);
}

bool only_reads(std::string_view method) {
    return method == "optimism_syncStatus" || method == "admin_sequencerActive" || method == "block_at" ||
           method == "may_override" || method == "caller_may_override";
}

NodeAnswer call_node(NodeAdmin admin, rpc::Params params, const rpc::Caller& caller) {
    auto arguments = rpc::decode_params<std::string, NodeArgument>(params);
    if (!arguments) co_return arguments.error();
    auto method = std::move(std::get<0>(*arguments));
    auto argument = std::move(std::get<1>(*arguments));
    if (!only_reads(method))
        if (auto refusal = caller.pass.address_refusal("conductor_callNode", auth::Role::admin);
            !refusal.empty())
            co_return rpc::RpcError{rpc::code::denied, std::move(refusal), {}};
    const bool remote = !caller.pass.is_local_or_operator();
    if (method == "caller_may_override") co_return json::encode(!remote);
    const auto core = admin.node.executor();
    auto call = pass_to_node(std::move(admin), std::move(method), std::move(argument), remote);
    co_return co_await boost::asio::co_spawn(core, std::move(call), boost::asio::use_awaitable);
}

}  // namespace

void add_node_admin_method(rpc::MethodTable& table, const NodeAdmin& admin) {
    table.add_with_caller("conductor_callNode", rpc::Access::inspect(auth::Role::admin),
                          [admin](const rpc::Params& params, const rpc::Caller& caller) {
                              return call_node(admin, params, caller);
                          });
}

boost::asio::awaitable<void> confirm_stop(NodeCalls& node, StopConfirmed done) {
    const auto stopped = co_await node.stop_sequencer();
    if (stopped) co_return done(!stopped->already, {});
    // Base's node stops at once, but does not respond before its last block is committed.
    const auto active = co_await node.active();
    if (active && !*active) co_return done(true, {});
    const auto error = stopped.error().text;
    done(false, error.empty() ? "the call failed" : error);
}

bool can_probe_override(const config::Settings& settings) {
    return !settings.plugins.driver && settings.values.text("sequencer.start-mode") != "parameterless";
}

// op-node checks leadership before the hash, so only a node that skips its conductor complains about the hash.
// The call goes past the driver, which may compare the hash itself.
boost::asio::awaitable<void> probe_override(NodeCalls& node, std::atomic<int>& probes,
                                            std::function<void(bool)> done) {
    ++probes;
    const std::unique_ptr<std::atomic<int>, ProbeEnd> counted{&probes};  // also if the call is cancelled
    auto asking = node.ask_op_node("admin_startSequencer", json::Array{}.add(to_hex(BlockHash{})).text());
    const auto answer = co_await std::move(asking);
    if (!answer) {
        const auto& error = answer.error();
        co_return done(error.call_lost || error.message.find("block hash does not match") != std::string::npos);
    }
    (void)co_await node.stop_sequencer();  // it has ignored the hash
    done(true);
}

bool stops_sequencer(std::string_view method, std::string_view params) {
    if (method != "conductor_callNode") return false;
    const auto arguments = json::View::parse(params).elements();
    return !arguments.empty() && arguments.front().string() == "admin_stopSequencer";
}

}  // namespace conductor::opstack
