// Keeps a leader whose node has the only copy of its newest block
// (docs/design/control-loop.md#the-only-copy-of-a-block). An op-node that publishes after its import repeats
// that import while its engine is away. A stop makes it drop the block, and no other node can publish it. An
// op-node that publishes first looks the same until a standby has imported the block. One object
// serves one term. Pure.
#pragma once

#include <optional>
#include <utility>

#include "core/conductor/control/situation.hpp"

namespace conductor::control {

class OnlyCopy {
public:
    struct Facts {
        const Situation& situation;
        std::optional<BlockNumber> node_head;
        std::optional<Instant> waits_since;  ///< for the next block; empty unless the last one is this leader's
        bool node_hangs{false};              ///< op-node has left a query open for `silence_limit`
    };

    /// Until then only the block timeout may move leadership. Empty if the node has no such block.
    [[nodiscard]] std::optional<Instant> protected_until(const Facts& facts) const;
    /// The leader would have given way, and waits for `block` instead. Returns whether that is new.
    bool spare(BlockNumber block) { return std::exchange(spared_, block) != block; }
    /// The last block that this leader has waited for.
    [[nodiscard]] std::optional<BlockNumber> spared() const { return spared_; }

    /// It covers an engine that is away for 5 s, op-node's pause of 1 s, and the import. A dead engine costs
    /// all of it.
    static constexpr Duration longest_wait = std::chrono::seconds{8};

private:
    std::optional<BlockNumber> spared_;
};

}  // namespace conductor::control
