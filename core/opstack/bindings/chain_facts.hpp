// Extracts the facts of a chain from a rollup config or a node's response, and compares two sets of facts.
// Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace conductor::opstack {

/// Keys as in a profile: `chain_id`, `block_time_s`, `forks.canyon`. Numbers are decimal.
using ChainFacts = std::map<std::string, std::string, std::less<>>;

/// From a result of `optimism_rollupConfig` or a rollup.json. Empty for any other text.
[[nodiscard]] ChainFacts facts_in_rollup_config(std::string_view json);
/// From a result of `eth_chainId`.
[[nodiscard]] ChainFacts facts_in_chain_id(std::string_view json);

struct Mismatch {
    std::string fact;
    std::string configured;
    std::string node;  ///< `not scheduled` if the node lacks the fork
};
/// The facts that have different values on the two sides. A fact that one side lacks is ignored, except for a
/// configured fork that the node lacks although it reports other forks.
[[nodiscard]] std::vector<Mismatch> mismatches(const ChainFacts& configured, const ChainFacts& node);

}  // namespace conductor::opstack
