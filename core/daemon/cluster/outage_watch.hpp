// Measures how long the cluster had no leader and no active sequencer, for `failover_duration_seconds` and
// `time_without_active_sequencer_seconds_total`. Pure: every event comes with its time.
#pragma once

#include <optional>

#include "core/conductor/peer_status/table.hpp"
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

    /// Call it about once a second. Returns the time since the last call if no sequencer was active at both
    /// calls. A member that does not respond counts as active.
    [[nodiscard]] Duration sample(Instant now, bool own_stopped, const peer_status::View& others);

private:
    std::optional<Instant> lost_at_;
    std::optional<LogIndex> elected_at_index_;
    std::optional<Instant> idle_since_;
};

}  // namespace conductor::daemon
