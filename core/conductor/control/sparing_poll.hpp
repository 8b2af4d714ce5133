// Decides when a node that polling disturbs is asked whether it sequences. A sequencer commits its blocks, so
// the node is asked only if its commits contradict its last answer. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "core/lib/base/clock.hpp"

namespace conductor::control {

class SparingPoll {
public:
    /// The node has answered a query, a start or a stop.
    void state_known(Instant now, bool active) {
        if (active && !active_) quiet_since_ = now;
        active_ = active;
        known_at_ = now;
        offered_ = false;
    }
    /// Whether or not the commit is accepted.
    void commit_offered() { offered_ = true; }
    void own_block_stored(Instant now) { quiet_since_ = now; }

    /// A node that is active without blocks may be busy with the very work that a query delays. So the pause
    /// between two queries doubles, until that work fits in.
    [[nodiscard]] bool is_due(Instant now, std::optional<Duration> block_time) const {
        if (!active_) return offered_;
        const auto shortest = block_time.value_or(usual_block_time) + late_block;
        const auto since = std::max(known_at_, quiet_since_);
        return now - since >= std::max(shortest, std::min(since - quiet_since_, longest_pause));
    }

private:
    static constexpr Duration usual_block_time = std::chrono::seconds{2};
    static constexpr Duration late_block = std::chrono::seconds{1};
    static constexpr Duration longest_pause = std::chrono::minutes{5};

    Instant known_at_{};
    Instant quiet_since_{};
    bool active_{false};
    bool offered_{false};  ///< since `known_at_`
};

}  // namespace conductor::control
