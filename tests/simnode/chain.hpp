// The blocks that one node knows, and its head. Old blocks are dropped beyond a size limit; genesis stays.
// Pure; one thread.
#pragma once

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
};

/// The chain keeps at least `blocks` blocks, and more while their size is below `bytes`.
struct ChainLimits {
    std::size_t bytes{std::size_t{192} << 20U};
    std::size_t blocks{64};
};

class Chain {
public:
    static constexpr std::size_t max_queued = 64;

    explicit Chain(const Envelope& genesis, ChainLimits limits = {});

    [[nodiscard]] const Envelope& head() const { return canonical_.rbegin()->second; }
    [[nodiscard]] const Envelope& genesis() const { return canonical_.begin()->second; }
    /// The canonical block with this number; null if it is unknown or was dropped.
    [[nodiscard]] const Envelope* at(std::uint64_t number) const;
    /// Also finds blocks of abandoned branches.
    [[nodiscard]] const Envelope* find(const BlockHash& hash) const;
    [[nodiscard]] std::size_t queued() const { return waiting_.size(); }
    /// `depth` below the head, or genesis.
    [[nodiscard]] const Envelope& below_head(std::uint64_t depth) const;

    /// The hash was checked by the caller.
    Imported import(const Envelope& block);
    /// A fork choice: makes `block` the head. Its parent must be stored.
    void adopt(const Envelope& block);
    /// Steps back `depth` blocks, at most to genesis; the queue is forgotten.
    void rewind(std::uint64_t depth);

private:
    void append(const Envelope& block);
    void prune();

    ChainLimits limits_;
    std::map<std::uint64_t, Envelope> canonical_;
    std::map<BlockHash, Envelope> all_;
    std::multimap<BlockHash, Envelope> waiting_;  ///< by parent
    std::size_t bytes_{0};
};

}  // namespace conductor::simnode
