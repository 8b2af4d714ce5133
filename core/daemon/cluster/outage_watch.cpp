#include "core/daemon/cluster/outage_watch.hpp"

#include <algorithm>
#include <utility>

namespace conductor::daemon {

void OutageWatch::leader_known(Instant now, bool known) {
    elected_at_index_.reset();
    if (known) {
        lost_at_.reset();
    } else if (!lost_at_) {
        lost_at_ = now;
    }
}

void OutageWatch::elected(LogIndex last) {
    elected_at_index_ = last;
}

std::optional<Duration> OutageWatch::head_moved(Instant now, LogIndex index) {
    if (!lost_at_ || !elected_at_index_ || index <= *elected_at_index_) return std::nullopt;
    const auto took = now - *lost_at_;
    lost_at_.reset();
    return took;
}

void OutageWatch::block_stored(Instant now, BlockNumber number, std::uint64_t timestamp_s) {
    constexpr std::uint64_t longest_block_time_s = 60;
    const auto step_s = timestamp_s - std::exchange(stored_timestamp_s_, timestamp_s);
    if (number == std::exchange(stored_, number).next() && step_s <= longest_block_time_s)
        block_time_ = std::chrono::seconds{std::max<std::uint64_t>(step_s, 1)};
    count_until(now);
    last_block_at_ = now;
}

Duration OutageWatch::sample(Instant now, BlockNumber node_head) {
    if (!last_block_at_ || node_head > std::max(node_head_, stored_)) last_block_at_ = now;
    if (node_head != BlockNumber{}) node_head_ = node_head;
    count_until(now);
    return std::exchange(unreturned_, {});
}

// A late block is no outage. Once a whole slot is empty, the time counts from when the block was due.
void OutageWatch::count_until(Instant now) {
    if (!last_block_at_ || now - *last_block_at_ <= 2 * block_time_) return;
    unreturned_ += now - std::max(*last_block_at_ + block_time_, counted_until_);
    counted_until_ = now;
}

}  // namespace conductor::daemon
