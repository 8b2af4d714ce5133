// Extracts the facts of a chain from a rollup config or a node's response, and compares two sets of facts.
// Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/json_view.hpp"

namespace conductor::opstack {

/// Keys as in a profile: `chain_id`, `block_time_s`, `forks.canyon`. Numbers are decimal.
using ChainFacts = std::map<std::string, std::string, std::less<>>;

struct RollupProblem {
    std::string text;        ///< names the key
    std::string_view value;  ///< the place in the rollup configuration
    bool known_key{true};    ///< false if only its ending `_time` suggests a fork
};
/// Leaves out each fact that has a problem.
[[nodiscard]] ChainFacts read_rollup_facts(const json::View& rollup, std::vector<RollupProblem>& problems);

/// From a result of `optimism_rollupConfig` or a rollup.json. Empty for any other text.
[[nodiscard]] ChainFacts facts_in_rollup_config(std::string_view json);
/// Why facts of a rollup.json are not compared: it has none, or a known key has another type.
[[nodiscard]] std::vector<std::string> rollup_config_problems(std::string_view json);
/// From a result of `eth_chainId`.
[[nodiscard]] ChainFacts facts_in_chain_id(std::string_view json);

/// What one process of the node says of its chain.
struct ChainPart {
    ChainFacts facts;
    std::string error;        ///< empty if it responded with a result
    bool unreachable{false};  ///< the error is no rejection, so a later attempt may succeed
};
struct ChainReport {
    ChainPart node;
    std::optional<ChainPart> execution;            ///< empty if the node has no separate execution client
    std::optional<std::string> execution_genesis;  ///< hash of its block at the node's `genesis_l2_number`
};
/// From the result of a driver's `chain_facts` (docs/design/plugin-contract.md#drivers).
[[nodiscard]] ChainReport chain_in_lines(std::string_view lines);

struct Mismatch {
    std::string fact;
    std::string configured;
    std::string node;  ///< `not scheduled` if the node lacks the fork
};
/// The facts that have different values on the two sides. A fact that one side lacks is ignored, except for a
/// configured fork that the node lacks although it reports other forks.
[[nodiscard]] std::vector<Mismatch> mismatches(const ChainFacts& configured, const ChainFacts& node);

}  // namespace conductor::opstack
