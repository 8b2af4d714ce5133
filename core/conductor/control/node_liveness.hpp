// Whether a leader's node counts as alive, as a suspected failure or as dead
// (docs/design/control-loop.md#slow-and-dead-nodes). A value for one moment. Invariant: a node that responds,
// or of which no block is expected, is never dead. Pure.
#pragma once

#include <optional>

#include "core/conductor/control/situation.hpp"

namespace conductor::control {

class NodeLiveness {
public:
    struct Facts {
        const Situation& situation;
        std::optional<Instant> idle_since;  ///< a block has been expected without a sign of work
        Duration node_limit{};              ///< `node.rpc-timeout`
        bool start_failed{false};
        bool was_handed_block{false};  ///< a transfer has elected this leader, and it has produced nothing yet
        bool has_produced{true};       ///< in this term
        bool builds_unreached{false};  ///< a health check cannot reach the node, which has built a block since
        std::optional<Instant> spared_until{};  ///< it has the only copy of a block
    };

    NodeLiveness(Instant now, const Facts& facts);

    /// From when on the node counts as dead, which may be in the future. Empty if its silence moves no leader.
    [[nodiscard]] std::optional<Instant> dead_at() const { return dead_at_; }
    [[nodiscard]] bool dead() const { return dead_; }
    /// It counts as dead, but only its silence speaks against it, so it may be at work.
    [[nodiscard]] bool suspected() const { return dead_ && !confirmed_; }

private:
    bool confirmed_;
    std::optional<Instant> dead_at_;
    bool dead_;
};

}  // namespace conductor::control
