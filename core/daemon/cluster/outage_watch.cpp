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
    block_time_.block_stored(number.value(), timestamp_s);
    stored_ = number;
    count_until(now);
    last_block_at_ = now;
    seen_by_sample_ = false;
}

Duration OutageWatch::sample(Instant now, BlockNumber node_head) {
    if (!last_block_at_ || node_head > std::max(node_head_, stored_)) {
        last_block_at_ = now;
        seen_by_sample_ = true;
    }
    if (node_head != BlockNumber{}) node_head_ = node_head;
    count_until(now);
    return std::exchange(unreturned_, {});
}

// A late block is no outage. Once a whole slot is empty, the time counts from when the block was due.
void OutageWatch::count_until(Instant now) {
    using namespace std::chrono_literals;
    const Duration slot = std::max<Duration>(block_time_.median().value_or(2s), seen_by_sample_ ? 1s : 0s);
    if (!last_block_at_ || now - *last_block_at_ <= 2 * slot) return;
    unreturned_ += now - std::max(*last_block_at_ + slot, counted_until_);
    counted_until_ = now;
}

}  // namespace conductor::daemon
