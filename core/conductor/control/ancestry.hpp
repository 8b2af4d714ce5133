// Rules that compare blocks by descent and not by number (docs/design/control-loop.md#ancestry): which payload
// a leader may acknowledge, and which voter's node is really ahead. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/conductor/control/action.hpp"

namespace conductor::control {

/// A block with its parent.
struct Link {
    Head block;
    BlockHash parent;
};

/// The chain that a log holds.
struct StoredChain {
    std::optional<Head> head;
    /// The hash of the head's ancestor with this number, or of the head. Empty if the log cannot show it.
    std::function<std::optional<BlockHash>(BlockNumber)> hash_at;
};

/// What a member knows about its own node.
struct Standing {
    std::optional<Head> forked_at{};  ///< the node's head, if that is on another branch than the log
    bool offers_rival{false};         ///< it keeps committing blocks that contradict the log
    bool unstored{false};  ///< it may have published blocks under an override, and the log has not passed them
    [[nodiscard]] bool may_lead() const { return !forked_at && !offers_rival; }
    friend bool operator==(const Standing&, const Standing&) = default;
};

enum class Descent : std::uint8_t {
    on_chain,  ///< a stored block, the child of the head, or the first block of all
    rival,     ///< it contradicts the log, or lies below the head where the log cannot show it
    skips,     ///< blocks are missing between the head and it, so only the node can tell: see may_skip()
};
/// The commit rule. `chain` includes the entries that are not committed yet.
[[nodiscard]] Descent judge_commit(const Link& offered, const StoredChain& chain);
/// The rule for the newest block of a node that the control loop has compared with the replicated head.
[[nodiscard]] bool may_supersede(const Head& block, const StoredChain& chain);
/// Whether a block that skips numbers may be stored. `node_block` is the result of AskBlock for the number of
/// `stored`, and `active` the last known state of that node.
[[nodiscard]] bool may_skip(const Head& stored, const Answer& node_block, peer_status::Tristate active);

/// The member's node is known to be at `replicated`, or at a descendant.
[[nodiscard]] bool has_block(const peer_status::Status& status, const Head& replicated);
/// The member does not report a node that is forked or offers rivals.
[[nodiscard]] bool may_lead(const peer_status::Status& status);
/// The voter with the highest node among those that may have published blocks which the log lacks; null if
/// there is none. `held_here`: this member's own node has the replicated head.
[[nodiscard]] const peer_status::PeerEntry* voter_ahead(const peer_status::View& peers, const Head& replicated,
                                                        bool held_here);
/// The voter with the highest node in (`above`, `up_to`] among those that report unstored blocks on top of the
/// log; null if there is none.
[[nodiscard]] const peer_status::PeerEntry* voter_with_unstored(const peer_status::View& peers,
                                                                BlockNumber above, BlockNumber up_to);

}  // namespace conductor::control
