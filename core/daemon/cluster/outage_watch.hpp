// Measures how long the cluster had no leader and no blocks, for `failover_duration_seconds` and
// `time_without_active_sequencer_seconds_total`. Pure: every event comes with its time.
#pragma once

#include <optional>

#include "core/conductor/control/block_time.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::daemon {

class OutageWatch {
public:
    /// Reports whether another member is known to lead. Pass false when this member steps down.
    void leader_known(Instant now, bool known);
    /// This node leads, with a log that ends at `last`.
    void elected(LogIndex last);
    /// Entry `index` has moved the head. Returns the duration of the failover if this is the first payload of
    /// this leader. Entries of earlier leaders do not show that the chain continues.
    [[nodiscard]] std::optional<Duration> head_moved(Instant now, LogIndex index);

    void block_stored(Instant now, BlockNumber number, std::uint64_t timestamp_s);
    /// Call it about once a second. Returns the time without blocks that no earlier call has returned. The head
    /// of this member's node shows the blocks that its log lacks, as under an override.
    [[nodiscard]] Duration sample(Instant now, BlockNumber node_head);

private:
    void count_until(Instant now);

    std::optional<Instant> lost_at_;
    std::optional<LogIndex> elected_at_index_;
    std::optional<Instant> last_block_at_;
    Instant counted_until_{};
    Duration unreturned_{};
    bool seen_by_sample_{false};  ///< the last block, so shorter gaps than a second do not show
    control::BlockTime block_time_;
    BlockNumber stored_;
    BlockNumber node_head_;
};

}  // namespace conductor::daemon
