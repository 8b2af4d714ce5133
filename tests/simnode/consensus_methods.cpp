#include <array>

#include "core/conductor/payload/scalar.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/json_write.hpp"
#include "tests/simnode/json.hpp"
#include "tests/simnode/methods.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using rpc::Access;
using rpc::Answer;

namespace {

std::string l1_json(const Node& node, std::uint64_t number) {
    const auto& settings = node.settings();
    JsonObject out;
    out.text("hash", to_hex(l1_hash(settings.seed, number, node.l1_branch(number))));
    out.number("number", number);
    out.text(
        "parentHash",
        to_hex(number == 0 ? BlockHash{} : l1_hash(settings.seed, number - 1, node.l1_branch(number - 1))));
    out.number("timestamp", settings.genesis_time_s + 12 * number);
    return out.done();
}

std::string l2_json(const Node& node, const Envelope& block, std::uint64_t skew_s) {
    JsonObject l1;
    l1.text("hash", to_hex(origin_of(block, node.settings().seed)));
    l1.number("number", block.number.value());
    JsonObject out;
    out.text("hash", to_hex(block.hash));
    out.number("number", block.number.value());
    out.text("parentHash", to_hex(block.parent));
    out.number("timestamp", block.timestamp_s - std::min(skew_s, block.timestamp_s));
    out.raw("l1origin", l1.done());
    out.number("sequenceNumber", 0);
    return out.done();
}

std::string zero_l1_json() {
    const auto zero = '"' + to_hex(BlockHash{}) + '"';
    return R"({"hash":)" + zero + R"(,"number":0,"parentHash":)" + zero + R"(,"timestamp":0})";
}

std::string zero_l2_json() {
    const auto zero = '"' + to_hex(BlockHash{}) + '"';
    return R"({"hash":)" + zero + R"(,"number":0,"parentHash":)" + zero +
           R"(,"timestamp":0,"l1origin":{"hash":)" + zero + R"(,"number":0},"sequenceNumber":0})";
}

std::string sync_status(const Node& node) {
    const auto& chain = node.chain();
    const auto l1 = l1_json(node, node.misbehaviour.hides_l1 ? 0 : chain.own_head().number.value() + 1);
    const auto unsafe = l2_json(node, node.own_head(), node.misbehaviour.unsafe_skew_s);
    const auto& safe_head = node.misbehaviour.safe_at_head ? node.own_head() : chain.safe_head();
    const auto safe = node.first_reset.lacks_safe_head() || node.misbehaviour.unstarted
                          ? zero_l2_json()
                          : l2_json(node, safe_head, node.misbehaviour.safe_skew_s);
    const auto unless_reset = [&](const std::string& block) {
        return node.resetting() ? zero_l2_json() : block;
    };
    const auto finalized = l2_json(node, chain.genesis(), 0);
    JsonObject out;
    const auto& stuck_at = node.misbehaviour.derived_until;
    const auto derived = stuck_at ? l1_json(node, *stuck_at) : l1;
    out.raw("current_l1", node.first_reset.runs() || node.misbehaviour.unstarted ? zero_l1_json() : derived);
    out.raw("current_l1_finalized", l1_json(node, 0));
    out.raw("head_l1",
            node.misbehaviour.behind_l1 ? l1_json(node, chain.own_head().number.value() + 1000) : l1);
    out.raw("safe_l1", l1);
    out.raw("finalized_l1", l1_json(node, 0));
    out.raw("unsafe_l2", unless_reset(unsafe));
    out.raw("safe_l2", unless_reset(safe));
    out.raw("finalized_l2", finalized);
    out.raw("pending_safe_l2", stuck_at ? finalized : safe);
    out.raw("cross_unsafe_l2", unsafe);
    out.raw("local_safe_l2", unless_reset(safe));
    return out.done();
}

std::string rollup_config(const Node& node) {
    const auto& settings = node.settings();
    constexpr std::string_view zero{"0x0000000000000000000000000000000000000000000000000000000000000000"};
    JsonObject l1, l2, system, genesis, out, op;
    l1.text("hash", to_hex(l1_hash(settings.seed, 0)));
    l1.number("number", 0);
    l2.text("hash", to_hex(node.chain().genesis().hash));
    l2.number("number", 0);
    system.text("batcherAddr", "0x49a291c0cf3ad3ebbd7997866a828da523d4fcbd");
    system.text("overhead", zero);
    system.text("scalar", "0x0100000000000000000000000000000000000000000000000000000000000000");
    system.number("gasLimit", 200'000'000);
    system.text("eip1559Params", "0x0000000000000000");
    system.text("operatorFeeParams", zero);
    system.number("minBaseFee", 0);
    system.number("daFootprintGasScalar", 0);
    genesis.raw("l1", l1.done());
    genesis.raw("l2", l2.done());
    genesis.number("l2_time", settings.genesis_time_s);
    genesis.raw("system_config", system.done());
    const auto block_time_s = static_cast<std::uint64_t>(settings.block_time.count() / 1000);
    out.raw("genesis", genesis.done());
    out.number("block_time", std::max<std::uint64_t>(block_time_s, 1));
    out.number("max_sequencer_drift", 600);
    out.number("seq_window_size", 10'000'000);
    out.number("channel_timeout", 300);
    out.number("l1_chain_id", 1337);
    if (node.is_kona())
        out.text("l2_chain_id", "simchain");  // as kona-node writes a chain that it knows
    else
        out.number("l2_chain_id", 901);
    for (const auto& fork : node.fork_times.all())
        if (fork.unix_s) out.number(fork.name + "_time", *fork.unix_s);
    if (node.hard_fork.change != HardFork::none)  // as if no slot had been missed
        out.number("rehearsal_time", settings.genesis_time_s +
                                         node.hard_fork.first_block * std::max<std::uint64_t>(block_time_s, 1));
    if (node.azul_time) out.raw("base", R"({"azul":)" + std::to_string(*node.azul_time) + "}");
    out.text("batch_inbox_address", "0xff00000000000000000000000000000000000901");
    out.text("deposit_contract_address", "0x00000000000000000000000000000000000de905");
    out.text("l1_system_config_address", "0x00000000000000000000000000000000000c0f16");
    op.number("eip1559Elasticity", 6);
    op.number("eip1559Denominator", 50);
    op.number("eip1559DenominatorCanyon", 250);
    out.raw("chain_op_config", op.done());
    return out.done();
}

// The two state roots are invented; no test checks the output root.
Answer output_at(const Node& node, const std::string& number_text) {
    std::array<std::uint8_t, 8> bytes{};
    const auto quoted = json::quote(number_text);
    const auto read = payload::read_quantity({json::Kind::string, quoted}, {"", "", "hexutil.Uint64"}, bytes);
    if (!read) return rpc::invalid_argument(0, read.error().text);
    std::uint64_t number = 0;
    for (std::size_t i = 8; i-- > 0;) number = number << 8U | bytes[i];
    const auto* const block = node.chain().at(number);
    if (block == nullptr)
        return rpc::application_error(
            "failed to get L2 block ref with sync status: failed to determine "
            "L2BlockRef of height " +
            std::to_string(number) + ", could not get payload: not found");
    const auto root = to_hex(l1_hash(node.settings().seed, number ^ 0xffff'ffff));
    JsonObject out;
    out.text("version", "0x0000000000000000000000000000000000000000000000000000000000000000");
    out.text("outputRoot", root);
    out.raw("blockRef", l2_json(node, *block, 0));
    out.text("withdrawalStorageRoot", root);
    out.text("stateRoot", root);
    out.raw("syncStatus", sync_status(node));
    return out.done();
}

asio::awaitable<Answer> start(Node& node, json::RawValue param) {
    BlockHash hash;
    const auto read = payload::read_fixed(param, {"", "", "common.Hash"}, hash.bytes);
    if (!read) co_return rpc::invalid_argument(0, read.error().text);
    auto starting = node.start(hash);
    co_return co_await std::move(starting);
}

// The Rust nodes ignore surplus arguments, and have one text for every wrong or missing one.
asio::awaitable<Answer> start_as_rust_node(Node& node, std::optional<json::RawValue> params) {
    BlockHash hash;
    const auto elements = rpc::positional(params, 1);
    const bool has_hash =
        elements && !elements->empty() && payload::read_fixed(elements->front(), {"", "", "B256"}, hash.bytes);
    if (!has_hash && node.settings().flavour != Flavour::kona)
        co_return rpc::RpcError{-32602, "Invalid params", {}};
    auto starting = node.start(hash);
    co_return co_await std::move(starting);
}

// op-node decodes an argument before it counts the arguments, and its handler panics if one is missing.
asio::awaitable<Answer> post_payload(Node& node, std::optional<json::RawValue> params) {
    const auto elements = rpc::positional(params, 1);
    if (!elements) co_return elements.error();
    const rpc::RpcError crashed{rpc::code::internal, "method handler crashed", {}};
    const bool given = !elements->empty() && elements->front().kind != json::Kind::null;
    std::optional<Envelope> block;
    if (given) {
        payload::Strictness as_go;
        as_go.strict = false;
        auto decoded = payload::envelope_from_json(elements->front().raw, as_go);
        const auto none = payload::missing_payload_refusal().message;
        if (!decoded && decoded.error().message == none) co_return crashed;
        if (!decoded) co_return rpc::RpcError{decoded.error().code, decoded.error().message, {}};
        block = std::move(*decoded);
    }
    if (elements->size() > 1) co_return rpc::too_many_arguments(1);
    if (!block) co_return crashed;
    auto posting = node.post(std::move(*block));
    co_return co_await std::move(posting);
}

}  // namespace

void add_consensus_methods(RpcPort& rpc_port, Node& node) {
    auto& table = rpc_port.methods;
    const auto write = Access::write(auth::any_role);
    table.add<>("admin_sequencerActive", write, [&node]() -> Answer {
        node.first_reset.sequencer_called();
        return std::string{node.active() ? "true" : "false"};
    });
    table.add<>("admin_conductorEnabled", write, [&node]() -> Answer {
        node.first_reset.sequencer_called();
        return std::string{node.misbehaviour.conductor_enabled.value_or(node.conductor.enabled()) ? "true"
                                                                                                  : "false"};
    });
    table.add<>("admin_overrideLeader", write, [&node] { return node.override_leader(); });
    if (node.settings().flavour == Flavour::op_node)
        table.add<json::RawValue>("admin_startSequencer", write,
                                  [&node](json::RawValue param) { return start(node, param); });
    else
        table.add_raw("admin_startSequencer", write, [&node](const std::optional<json::RawValue>& params) {
            return start_as_rust_node(node, params);
        });
    table.add<>("admin_resetDerivationPipeline", write, [&node] { return node.reset(); });
    table.add<>("admin_stopSequencer", write, [&node] { return node.stop(); });
    table.add_raw("admin_postUnsafePayload", write,
                  [&node](const std::optional<json::RawValue>& params) { return post_payload(node, params); });
    table.add<>("optimism_syncStatus", write, [&node]() -> Answer { return sync_status(node); });
    table.add<>("optimism_rollupConfig", write, [&node]() -> Answer { return rollup_config(node); });
    table.add<>("optimism_version", write,
                [&node]() -> Answer { return json::quote(node.is_base() ? "0.0.0" : "v1.19.0-dev"); });
    table.add<std::string>("optimism_outputAtBlock", write,
                           [&node](const std::string& number) { return output_at(node, number); });
    add_p2p_methods(rpc_port, node);
    table.add<>("health_status", write, []() -> Answer { return std::string{"\"v1.19.0\""}; });
    table.add<>("rpc_modules", write, [&table]() -> Answer { return table.modules(); });
}

}  // namespace conductor::simnode
