// Whether the chain moves, judged by the times at which the members saw their heads change. Timestamps of
// blocks are not used: they are old while a sequencer catches up, and wrong if a clock is. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// If the member's node sequences, its blocks reach no log. Otherwise only a stored block counts as produced,
/// because an active node also gets the blocks that it derives.
[[nodiscard]] bool builds_unstored(const Report& report);

/// The time since a member last saw a block of the chain. Empty if none has seen one since its start.
[[nodiscard]] std::optional<std::int64_t> newest_block_age_ms(const Cluster& cluster);

/// A member has seen a block, and the next one is not overdue (docs/design/conductorctl.md#a-stopped-chain).
[[nodiscard]] bool blocks_are_on_time(const Cluster& cluster);

/// The next block is overdue, and the member has seen none for four block times and 3 s, or for longer than its
/// health check allows.
[[nodiscard]] bool stands_still(const Cluster& cluster, const Report& report);
/// The member has stored a block within half of that time, or the next one is not overdue.
[[nodiscard]] bool stores_blocks(const Cluster& cluster, const Report& report);

/// The member's node has blocks that its log lacks, and is not known to contradict the log.
[[nodiscard]] bool above_the_log(const Report& report);

/// The member's stopped node has lately received blocks that its log lacks, so some sequencer is producing.
[[nodiscard]] bool gets_unstored_blocks(const Cluster& cluster, const Member& member);

/// After this time without a block, a sequencer that no report shows counts as stopped.
[[nodiscard]] std::int64_t longest_block_gap_ms(std::int64_t block_time_ms);

/// The member's stopped node is on another branch, and that branch has lately grown.
[[nodiscard]] bool follows_growing_branch(const Cluster& cluster, const Member& member);

/// The member has seen no block reach its node, but has not watched for long enough to rule one out.
[[nodiscard]] bool began_to_watch(const Report& report);

/// `3 s`, `12 min`, `5 h` or `2 days`, rounded down.
[[nodiscard]] std::string span_text(std::int64_t ms);

}  // namespace conductor::cluster_view
