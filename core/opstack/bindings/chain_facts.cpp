#include "core/opstack/bindings/chain_facts.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/config/derived_limits.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::opstack {

using config::block_time_of;
using config::fork_prefix;

namespace {

/// Lower case without underscores: sources differ in how they write fork names and hashes.
std::string normalized(std::string_view name) {
    auto out = text::lower(name);
    std::erase(out, '_');
    return out;
}

bool are_equal_fork_times(const std::string& one, const std::string& other, const ChainFacts& chain) {
    return config::effective_fork_time(one, chain) == config::effective_fork_time(other, chain);
}

}  // namespace

ChainFacts facts_in_rollup_config(std::string_view json) {
    std::vector<config::RollupProblem> ignored;
    return config::read_rollup_facts(json::View::parse(json), ignored);
}

ChainFacts facts_in_chain_id(std::string_view json) {
    const auto quantity = json::View::parse(json);
    const auto id = quantity.u64();
    if (!id || !quantity.string()) return {};
    return {{"chain_id", std::to_string(*id)}};
}

peer_status::ChainIdentity identity_of(const ChainFacts& facts) {
    const auto value = [&](std::string_view fact) {
        const auto found = facts.find(fact);
        return found == facts.end() ? std::string{} : normalized(found->second);
    };
    const auto number = value("genesis_l2_number");
    return {value("chain_id"), value("l1_chain_id"),
            number.empty() || number == "0" ? value("genesis_l2_hash") : ""};
}

ChainReport chain_in_lines(std::string_view lines) {
    constexpr std::string_view execution_prefix = "execution.";
    ChainReport out;
    for (const auto line : text::split(lines, '\n')) {
        const auto equals = line.find('=');
        if (equals == std::string_view::npos) continue;
        auto key = line.substr(0, equals);
        if (key == "rollup_config") {
            out.node.facts.merge(facts_in_rollup_config(line.substr(equals + 1)));
            continue;
        }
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
        } else if (part == &out.node && key == "peer_id") {
            out.gossip.own_id = std::move(value);
        } else if (part == &out.node && key == "connected_peer") {
            out.gossip.connected.push_back(std::move(value));
        } else if (part == &out.node && key == "peer_timeout_s") {
            // The figure also sets how often the node is asked.
            if (const auto seconds = text::to_integer<int>(value).value_or(0); seconds >= 4 && seconds <= 3600)
                out.gossip.timeout = std::chrono::seconds{seconds};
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
            if (fork && knows_forks && !config::effective_fork_time(wanted, configured).empty())
                out.push_back({fact, wanted, "not scheduled"});
        } else if (fork) {
            if (!are_equal_fork_times(wanted, reported->second, node) &&
                !are_equal_fork_times(wanted, reported->second, configured))
                out.push_back({fact, wanted, reported->second});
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
