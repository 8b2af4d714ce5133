// Reads the facts of the chain from the consensus node's rollup config and from the execution client.
#include <optional>

#include "plugins/driver-op-node/admin_driver.hpp"
#include "plugins/driver-op-node/partial_call.hpp"

namespace admin {

using conductor::ChainFacts;

namespace {

std::optional<std::uint64_t> number_at(const conductor::Json& json, const std::string& pointer) {
    try {
        return json.natural(pointer);
    } catch (const conductor::Failure&) {
        return std::nullopt;
    }
}

void add_number(ChainFacts& facts, std::string key, const conductor::Json& json, const std::string& pointer) {
    if (const auto number = number_at(json, pointer))
        facts.emplace_back(std::move(key), std::to_string(*number));
}

void add_hash(ChainFacts& facts, const char* key, const conductor::Json& json, const char* pointer) {
    conductor::Hash hash{};
    if (json.kind(pointer) == CONDUCTOR_JSON_STRING && parse_hash(json.string(pointer), hash.data()))
        facts.emplace_back(key, conductor::hash_to_hex(hash));
}

void add_error(ChainFacts& facts, const std::string& part, const conductor::Answer& answer) {
    if (answer.status == CONDUCTOR_CANCELLED) throw conductor::Failure(answer.status, answer.why());
    auto why = answer.why();
    std::replace(why.begin(), why.end(), '\n', ' ');
    const bool rejected = answer.status == CONDUCTOR_REMOTE_ERROR && answer.code() != 0;
    facts.emplace_back(part + (rejected ? "error" : "unreachable"), std::move(why));
}

// Each fork is a member `<name>_time`. The host cannot list members, so the text is searched for candidates.
void add_forks(ChainFacts& facts, const conductor::Json& config) {
    constexpr std::string_view suffix = "_time\"";
    const auto& raw = config.raw();
    for (auto end = raw.find(suffix); end != std::string::npos; end = raw.find(suffix, end + 1)) {
        const auto begin = raw.rfind('"', end) + 1;
        auto name = raw.substr(begin, end - begin);
        if (name == "block" ||
            name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string::npos)
            continue;
        const auto pointer = "/" + name + "_time";
        name.erase(std::remove(name.begin(), name.end(), '_'), name.end());
        add_number(facts, "forks." + name, config, pointer);
    }
}

void add_rollup_config(ChainFacts& facts, const conductor::Json& config) {
    add_number(facts, "chain_id", config, "/l2_chain_id");
    add_number(facts, "l1_chain_id", config, "/l1_chain_id");
    add_number(facts, "block_time_s", config, "/block_time");
    add_number(facts, "max_sequencer_drift_s", config, "/max_sequencer_drift");
    add_number(facts, "seq_window_l1_blocks", config, "/seq_window_size");
    add_number(facts, "genesis_l2_time", config, "/genesis/l2_time");
    add_number(facts, "genesis_l2_number", config, "/genesis/l2/number");
    add_number(facts, "genesis_l1_number", config, "/genesis/l1/number");
    add_hash(facts, "genesis_l2_hash", config, "/genesis/l2/hash");
    add_forks(facts, config);
}

}  // namespace

ChainFacts Driver::chain_facts(const conductor_call& call) {
    ChainFacts facts;
    // Each request gets half of the time left, so that a part of the node that hangs does not hide the other.
    const auto config = ask(PartialCall{host_, call, 2}, "optimism_rollupConfig");
    if (config.ok()) {
        add_rollup_config(facts, config);
    } else {
        add_error(facts, "", config);
    }

    const auto chain_id = host_.call(PartialCall{host_, call, 2}, execution_, "eth_chainId");
    if (!chain_id.ok()) {
        add_error(facts, "execution.", chain_id);
    } else if (chain_id.kind() == CONDUCTOR_JSON_STRING && number_at(chain_id, "")) {
        add_number(facts, "execution.chain_id", chain_id, "");
    } else {
        facts.emplace_back("execution.error", "the response names no chain");
    }
    if (!config.ok() || !chain_id.ok()) return facts;

    // Test networks often share a chain id, so the block that the consensus node calls genesis is read too.
    const auto genesis = quantity(number_at(config, "/genesis/l2/number").value_or(0));
    const auto found = host_.call(PartialCall{host_, call, 2}, execution_, "eth_getBlockByNumber",
                                  "[\"" + genesis + "\",false]");
    if (found.ok()) add_hash(facts, "execution.genesis_l2_hash", found, "/hash");
    return facts;
}

}  // namespace admin
