// The blocks that one node knows, and its three heads: the engine's, the consensus node's own, and the safe
// one. Old blocks are dropped beyond a size limit; genesis stays.
// Pure; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "tests/simnode/block.hpp"

namespace conductor::simnode {

/// The result of importing a block.
enum class Imported : std::uint8_t {
    new_head,  ///< its parent was the head; queued descendants were imported too
    known,     ///< already stored
    old,       ///< unknown and not above the head; op-node ignores such blocks
    queued,    ///< waits for its parent
    ignored,   ///< the node takes no gossip now
    full,      ///< would have to wait, but the queue is full
    invalid,   ///< the engine refuses it
};

/// The chain keeps at least `blocks` blocks, and up to `most_blocks` while their size is below `bytes`.
struct ChainLimits {
    std::size_t bytes{std::size_t{192} << 20U};
    std::size_t blocks{64};
    std::size_t most_blocks{16'384};
};

class Chain {
public:
    static constexpr std::size_t max_queued = 64;

    explicit Chain(const Envelope& genesis, ChainLimits limits = {});

    /// The engine's `latest`.
    [[nodiscard]] const Envelope& head() const { return canonical_.rbegin()->second; }
    /// The block on which the consensus node builds and imports. It may be below head().
    [[nodiscard]] const Envelope& own_head() const { return own_ ? at_or_genesis(*own_) : head(); }
    [[nodiscard]] const Envelope& safe_head() const { return at_or_genesis(safe_); }
    [[nodiscard]] const Envelope& genesis() const { return canonical_.begin()->second; }
    /// The canonical block with this number; null if it is unknown or was dropped.
    [[nodiscard]] const Envelope* at(std::uint64_t number) const;
    /// Also finds blocks of abandoned branches.
    [[nodiscard]] const Envelope* find(const BlockHash& hash) const;
    [[nodiscard]] std::size_t queued() const { return waiting_.size(); }
    /// Whether the block is own_head() or one of its ancestors.
    [[nodiscard]] bool builds_on(const Envelope& block) const;

    /// The hash was checked by the caller.
    Imported import(const Envelope& block);
    /// Only the engine gets the block, as when it syncs from its peers.
    void sync_engine(const Envelope& block);
    /// A fork choice: makes `block` the head. Its parent must be stored.
    void adopt(const Envelope& block);
    /// Steps back `depth` blocks, at most to genesis; the queue is forgotten.
    void rewind(std::uint64_t depth);
    /// Makes the ancestor of that number the own head, and forgets the queue. The engine keeps its head until
    /// it gets a block of another branch.
    void fall_back(std::uint64_t number);
    /// A consensus node that starts takes the engine's head.
    void take_engine_head() { own_.reset(); }
    /// The safe head is never above the own head, and never moves to another branch by itself.
    void set_safe(std::uint64_t number) { safe_ = std::min(number, own_head().number.value()); }

private:
    [[nodiscard]] const Envelope& at_or_genesis(std::uint64_t number) const;
    void extend(const Envelope& block);
    void cut_above(std::uint64_t number);
    void append(const Envelope& block);
    void prune();

    ChainLimits limits_;
    std::map<std::uint64_t, Envelope> canonical_;
    std::map<BlockHash, Envelope> all_;
    std::multimap<std::uint64_t, BlockHash> numbers_;  ///< of all_, without genesis
    std::multimap<BlockHash, Envelope> waiting_;       ///< by parent
    std::optional<std::uint64_t> own_;                 ///< set while the own head is below the engine's
    std::uint64_t safe_{0};
    std::size_t bytes_{0};
};

}  // namespace conductor::simnode
