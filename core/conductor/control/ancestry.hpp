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
    /// The log once had this block, and a reset has left it behind.
    std::function<bool(const Head&)> gave_up = [](const Head&) { return false; };
    std::optional<std::uint64_t> head_timestamp_s{};
};

/// A head that has not moved for this long is not being built on. It is more than two blocks of any chain.
inline constexpr Duration quiet_span = std::chrono::seconds{5};

/// A busy program answers within this time.
inline constexpr Duration silence_limit = std::chrono::seconds{2};

/// The node builds on `own`, although its execution client still has the descendant `newest` as its head.
struct Rewind {
    Head newest;
    Head own;
    friend bool operator==(const Rewind&, const Rewind&) = default;
};

/// The node's head at the last look.
struct Sighting {
    Head head;                       ///< zero until the node has answered
    std::optional<Instant> arrived;  ///< when it was first seen, unless the node has built or derived it itself
    bool first{true};                ///< no other head was seen before, so it may be much older
    friend bool operator==(const Sighting&, const Sighting&) = default;
};

/// What a member knows about its own node.
struct Standing {
    std::optional<Head> forked_at{};  ///< the node's head, if that is on another branch than the log
    bool offers_rival{false};         ///< it keeps committing blocks that contradict the log
    bool unstored{false};  ///< it may have published blocks under an override, and the log has not passed them
    std::optional<Rewind> rewind{};
    std::optional<Instant> left_since{};  ///< it has dropped stored blocks, so it counts as forked
    std::optional<Sighting> seen{};       ///< empty if nobody watches the node
    std::optional<Head> first_left{};     ///< as in peer_status::Status
    bool abandoned{false};                ///< as in peer_status::Status
    bool headless{false};                 ///< the consensus node has not told its own head at the last look
    /// Set if a program refuses connections, or has told no head for `silence_limit`: since when. It is not set
    /// if the node has committed a block during that silence, because then only a port is at fault.
    std::optional<Instant> silent_since{};
    bool refuses{false};                ///< that program refuses connections; any other silence is only a guess
    bool engine_silent{false};          ///< that program is the execution client
    std::optional<Instant> heard_at{};  ///< when the node last got a block by gossip
    /// The block on which the node would build, if `newest` is that of its execution client.
    [[nodiscard]] Head own_head(const Head& newest) const {
        return rewind && rewind->newest == newest ? rewind->own : newest;
    }
    [[nodiscard]] bool may_lead() const { return !forked_at && !offers_rival; }
    friend bool operator==(const Standing&, const Standing&) = default;
};

inline constexpr const char* conflict_error = "conflicting payload at head";

enum class Descent : std::uint8_t {
    on_chain,  ///< a stored block, the child of the head, or the first block of all
    rival,     ///< it contradicts the log, or lies below the head where the log cannot show it
    skips,     ///< blocks are missing between the head and it, so only the node can tell: see may_skip()
};
/// The commit rule. `chain` includes the entries that are not committed yet.
[[nodiscard]] Descent judge_commit(const Link& offered, const StoredChain& chain);
/// The rule for the newest block of a node that the control loop has compared with the replicated head.
[[nodiscard]] bool may_supersede(const Head& block, const StoredChain& chain);
/// Whether the log has, or has given up, the block or its parent. Block 0 counts too, because it has no parent.
[[nodiscard]] bool is_linked(const Link& offered, const StoredChain& chain);

/// What a node says of a block.
enum class Holding : std::uint8_t {
    has,
    has_another,  ///< of that number
    has_none,
    cannot_tell,  ///< its driver reads no blocks
    silent,       ///< the call has failed
};
/// `node_block` is the result of AskBlock for the number of the block with this hash.
[[nodiscard]] Holding holding_of(const BlockHash& hash, const Answer& node_block);
/// Whether a block that skips numbers may be stored, by what its node says of the newest stored block.
[[nodiscard]] bool may_skip(Holding newest);

/// The member's node is known to be at `replicated`, or at a descendant.
[[nodiscard]] bool has_block(const peer_status::Status& status, const Head& replicated);
/// The member does not report a node that is forked or offers rivals.
[[nodiscard]] bool may_lead(const peer_status::Status& status);
/// Whether a node is known to have `replicated`, so that block was published. `held_here`: the own node has it.
[[nodiscard]] bool any_node_has(const peer_status::View& peers, const Head& replicated, bool held_here);
/// What the own node adds to the reports of the others.
enum class OwnNode : std::uint8_t { none, undecided, keeps, left, left_for_abandoned };
/// Whether enough nodes have left the blocks from `first` to `replicated` that the log must give them up.
[[nodiscard]] bool protocol_overrules(const peer_status::View& peers, const Head& first, const Head& replicated,
                                      OwnNode own);
/// The member with the highest node among those that may have published blocks which the log lacks; null if
/// there is none. `held_here`: this member's own node has the replicated head.
[[nodiscard]] const peer_status::PeerEntry* member_ahead(const peer_status::View& peers, const Head& replicated,
                                                         bool held_here);
/// The member with the highest node in (`above`, `up_to`] among those that report unstored blocks on top of the
/// log; null if there is none.
[[nodiscard]] const peer_status::PeerEntry* member_with_unstored(const peer_status::View& peers,
                                                                 BlockNumber above, BlockNumber up_to);

}  // namespace conductor::control
