// Extracts the facts of a chain from a rollup config or a node's response, and compares two sets of facts.
// Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/control/gossip_evidence.hpp"
#include "core/conductor/peer_status/chain_identity.hpp"

namespace conductor::opstack {

/// Keys as in a profile: `chain_id`, `block_time_s`, `forks.canyon`. Numbers are decimal.
using ChainFacts = std::map<std::string, std::string, std::less<>>;

/// From a result of `optimism_rollupConfig` or a rollup.json. Empty for any other text.
[[nodiscard]] ChainFacts facts_in_rollup_config(std::string_view json);
/// From a result of `eth_chainId`.
[[nodiscard]] ChainFacts facts_in_chain_id(std::string_view json);
/// The genesis of a chain that has migrated is not its block 0, and is left out.
[[nodiscard]] peer_status::ChainIdentity identity_of(const ChainFacts& facts);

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
    control::GossipPeers gossip;
    bool not_offered{false};  ///< neither the driver nor the node can tell; `node.error` says so
};
/// From the result of a driver's `chain_facts` (docs/design/plugin-contract.md#drivers).
[[nodiscard]] ChainReport chain_in_lines(std::string_view lines);

struct Mismatch {
    std::string fact;
    std::string configured;
    std::string node;  ///< `not scheduled` if the node lacks the fork
};
/// The facts that have different values on the two sides. A fact that one side lacks is ignored, except for a
/// configured fork that the node lacks although it reports other forks. Fork times up to genesis are equal.
[[nodiscard]] std::vector<Mismatch> mismatches(const ChainFacts& configured, const ChainFacts& node);

}  // namespace conductor::opstack
