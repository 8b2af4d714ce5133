#include "core/opstack/bindings/chain_facts.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/text.hpp"

namespace conductor::opstack {

namespace {

constexpr std::string_view fork_prefix = "forks.";
constexpr std::string_view time_suffix = "_time";

/// Lower case without underscores: sources differ in how they write fork names and hashes.
std::string normalized(std::string_view name) {
    auto out = text::lower(name);
    std::erase(out, '_');
    return out;
}

}  // namespace

ChainFacts facts_in_rollup_config(std::string_view json) {
    ChainFacts out;
    const auto add = [&out](const std::string& fact, const json::View& value) {
        if (const auto number = value.u64()) out[fact] = std::to_string(*number);
    };
    const auto rollup = json::View::parse(json);
    const auto genesis = rollup["genesis"];
    add("chain_id", rollup["l2_chain_id"]);
    add("l1_chain_id", rollup["l1_chain_id"]);
    add("block_time_s", rollup["block_time"]);
    add("max_sequencer_drift_s", rollup["max_sequencer_drift"]);
    add("seq_window_l1_blocks", rollup["seq_window_size"]);
    add("genesis_l2_time", genesis["l2_time"]);
    add("genesis_l2_number", genesis["l2"]["number"]);
    add("genesis_l1_number", genesis["l1"]["number"]);
    if (const auto hash = genesis["l2"]["hash"].string()) out["genesis_l2_hash"] = normalized(*hash);
    for (const auto& [key, value] : rollup.members())
        if (key.ends_with(time_suffix) && key != "block_time")
            add(std::string{fork_prefix} + normalized(key.substr(0, key.size() - time_suffix.size())), value);
    return out;
}

ChainFacts facts_in_chain_id(std::string_view json) {
    const auto quantity = json::View::parse(json);
    const auto id = quantity.u64();
    if (!id || !quantity.string()) return {};
    return {{"chain_id", std::to_string(*id)}};
}

ChainReport chain_in_lines(std::string_view lines) {
    constexpr std::string_view execution_prefix = "execution.";
    ChainReport out;
    for (const auto line : text::split(lines, '\n')) {
        const auto equals = line.find('=');
        if (equals == std::string_view::npos) continue;
        auto key = line.substr(0, equals);
        auto value = plugin::sanitize_text(line.substr(equals + 1));
        auto* part = &out.node;
        if (key.starts_with(execution_prefix)) {
            key.remove_prefix(execution_prefix.size());
            part = out.execution ? &*out.execution : &out.execution.emplace();
        }
        if (key == "error" || key == "unreachable") {
            part->error = std::move(value);
            part->unreachable = key == "unreachable";
        } else if (part != &out.node && key == "genesis_l2_hash") {
            out.execution_genesis = std::move(value);
        } else if (key.starts_with(fork_prefix)) {
            part->facts[normalized(plugin::sanitize_text(key))] = normalized(value);
        } else {
            part->facts[plugin::sanitize_text(key)] = normalized(value);
        }
    }
    return out;
}

std::vector<Mismatch> mismatches(const ChainFacts& configured, const ChainFacts& node) {
    const bool knows_forks =
        std::ranges::any_of(node, [](const auto& fact) { return fact.first.starts_with(fork_prefix); });
    std::vector<Mismatch> out;
    for (const auto& [fact, wanted] : configured) {
        const bool fork = fact.starts_with(fork_prefix);
        const auto reported =
            node.find(fork ? std::string{fork_prefix} + normalized(fact.substr(fork_prefix.size())) : fact);
        if (reported == node.end()) {
            if (fork && knows_forks) out.push_back({fact, wanted, "not scheduled"});
        } else if (reported->second != normalized(wanted)) {
            out.push_back({fact, wanted, reported->second});
        }
    }
    return out;
}

}  // namespace conductor::opstack
