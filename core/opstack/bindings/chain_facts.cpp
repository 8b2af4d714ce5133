#include "core/opstack/bindings/chain_facts.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/conductor/config/derived_limits.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/text.hpp"

namespace conductor::opstack {

using config::block_time_of;

namespace {

constexpr std::string_view fork_prefix = "forks.";
constexpr std::string_view time_suffix = "_time";

/// Lower case without underscores: sources differ in how they write fork names and hashes.
std::string normalized(std::string_view name) {
    auto out = text::lower(name);
    std::erase(out, '_');
    return out;
}

bool is_hash(std::string_view text) {
    return text.size() == 66 && text.starts_with("0x") &&
           text.find_first_not_of("0123456789abcdef", 2) == text.npos;
}

}  // namespace

// `null` means "not set": op-node writes it for a fork that is not scheduled.
ChainFacts read_rollup_facts(const json::View& rollup, std::vector<RollupProblem>& problems) {
    ChainFacts out;
    const auto wrong = [&problems](std::string_view key, const json::View& value, std::string_view wanted,
                                   bool known = true) {
        if (!value.is_null())
            problems.push_back({text::concat(key, " must be ", wanted, ", not ",
                                             plugin::sanitize_text(value.raw().substr(0, 40))),
                                value.raw(), known});
    };
    const auto add = [&](const std::string& fact, std::string_view key, const json::View& value,
                         bool known = true) {
        if (const auto number = value.u64())
            out[fact] = std::to_string(*number);
        else
            wrong(key, value, "a whole number without quotes", known);
    };
    const auto object = [&](std::string_view key, const json::View& value) {
        if (!value.is_object()) wrong(key, value, "an object");
        return value;
    };
    const auto genesis = object("genesis", rollup["genesis"]);
    const auto l2 = object("genesis.l2", genesis["l2"]);
    add("chain_id", "l2_chain_id", rollup["l2_chain_id"]);
    add("l1_chain_id", "l1_chain_id", rollup["l1_chain_id"]);
    if (const auto time = rollup["block_time"]; block_time_of(time.raw()))
        out["block_time_s"] = time.raw();
    else if (time.raw().find_first_not_of("-0123456789.") == std::string_view::npos)
        wrong("block_time", time, "above 0 and at most 86400");
    else
        add("block_time_s", "block_time", time);
    add("max_sequencer_drift_s", "max_sequencer_drift", rollup["max_sequencer_drift"]);
    add("seq_window_l1_blocks", "seq_window_size", rollup["seq_window_size"]);
    add("genesis_l2_time", "genesis.l2_time", genesis["l2_time"]);
    add("genesis_l2_number", "genesis.l2.number", l2["number"]);
    add("genesis_l1_number", "genesis.l1.number", object("genesis.l1", genesis["l1"])["number"]);
    if (const auto hash = l2["hash"].string(); hash && is_hash(normalized(*hash)))
        out["genesis_l2_hash"] = normalized(*hash);
    else
        wrong("genesis.l2.hash", l2["hash"], hash ? "0x and 64 hex digits" : "a string");
    for (const auto& [written, value] : rollup.members()) {
        const auto key = text::lower(written);  // op-node reads keys in any letter case
        if (!key.ends_with(time_suffix) || key == "block_time") continue;
        const auto fork = normalized(key.substr(0, key.size() - time_suffix.size()));
        if (!fork.empty() && fork.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") == fork.npos)
            add(std::string{fork_prefix} + fork, written, value, config::is_known_fork(fork));
    }
    return out;
}

ChainFacts facts_in_rollup_config(std::string_view json) {
    std::vector<RollupProblem> ignored;
    return read_rollup_facts(json::View::parse(json), ignored);
}

std::vector<std::string> rollup_config_problems(std::string_view json) {
    std::vector<RollupProblem> found;
    const auto rollup = json::View::parse(json);
    const auto facts = read_rollup_facts(rollup, found);
    std::vector<std::string> problems;
    problems.reserve(found.size() + 1);
    for (auto& problem : found) problems.push_back(std::move(problem.text));
    if (rollup["result"].is_object() && facts.empty())
        problems.emplace_back("it is a whole RPC response; save only its result, as with `jq .result`");
    else if (rollup["l2_chain_id"].is_null())
        problems.emplace_back("it has no l2_chain_id; is it op-node's rollup.json?");
    return problems;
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
        } else if (fact == "block_time_s" && wanted.find('.') != std::string::npos) {
            // op-node's rollup config has whole seconds, even if several blocks share a timestamp.
            if (reported->second.find('.') != std::string::npos &&
                block_time_of(reported->second) != block_time_of(wanted))
                out.push_back({fact, wanted, reported->second});
        } else if (reported->second != normalized(wanted)) {
            out.push_back({fact, wanted, reported->second});
        }
    }
    return out;
}

}  // namespace conductor::opstack
