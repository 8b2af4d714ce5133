// Decides whether a node is on the chain of its cluster (docs/design/control-loop.md#node-of-another-chain).
// The member, the diagnosis and `bootstrap` all ask here. Pure.
#pragma once

#include <cstdint>
#include <span>

#include "core/conductor/peer_status/chain_identity.hpp"

namespace conductor::peer_status {

/// What a member says of its node.
struct ChainClaim {
    ChainIdentity chain{};
    /// The node has been seen with the head of the Raft log while it named this chain, as its engine did.
    bool proven{false};
};

enum class ChainVerdict : std::uint8_t {
    accepted,
    disputed,  ///< another node names another chain, and nothing shows which of them is right
    foreign,
};

/// `others` has one claim for each other node of the cluster. `profile` is the configured chain of `own`.
[[nodiscard]] ChainVerdict judge_chain(const ChainClaim& own, std::span<const ChainClaim> others,
                                       bool log_has_block, const ChainIdentity& profile);

}  // namespace conductor::peer_status
