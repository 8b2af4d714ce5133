// A simulated sequencer node with its execution engine. It accepts blocks that extend its chain, and produces
// blocks while it is started. It survives restarts of its conductor.
#pragma once

#include <map>
#include <optional>

#include "checker.hpp"
#include "core/conductor/control/action.hpp"
#include "core/lib/base/bytes.hpp"

namespace conductor::sim {

class Sequencer {
public:
    struct FullBlock {
        Checker::Block block;
        Bytes bytes;
    };

    /// Accepts blocks in any order. The chain grows as far as they connect.
    void take(const FullBlock& known, Instant now) {
        blocks_.emplace(known.block.hash, known);
        children_.emplace(known.block.parent, known.block.hash);
        for (auto child = children_.find(head.hash); child != children_.end();
             child = children_.find(head.hash)) {
            head = {blocks_.at(child->second).block.number, child->second};
            chain_[head.number] = head.hash;
            moved_at = now;
        }
    }
    template <class Use>
    void for_each(const Use& use) const {
        for (const auto& [hash, known] : blocks_) use(known);
    }
    [[nodiscard]] const FullBlock* find(const BlockHash& hash) const {
        const auto found = blocks_.find(hash);
        return found == blocks_.end() ? nullptr : &found->second;
    }
    [[nodiscard]] std::optional<peer_status::Head> at(BlockNumber number) const {
        if (number == BlockNumber{}) return genesis();
        const auto found = chain_.find(number);
        if (found == chain_.end()) return std::nullopt;
        return peer_status::Head{number, found->second};
    }

    /// Block 0, which all share.
    [[nodiscard]] static peer_status::Head genesis() {
        peer_status::Head first;
        first.hash.bytes.fill(0x60);
        return first;
    }
    peer_status::Head head{genesis()};
    bool active{false};
    bool up{true};
    bool unhealthy{false};
    bool deaf{false};  ///< receives blocks only from its own conductor
    Duration slow{};   ///< an answer takes up to this long
    Instant moved_at{};

private:
    std::map<BlockHash, FullBlock> blocks_;
    std::map<BlockHash, BlockHash> children_;  ///< the first child that was seen of each block
    std::map<BlockNumber, BlockHash> chain_;
};

}  // namespace conductor::sim
