#include "core/conductor/control/lag_watch.hpp"

#include <utility>

namespace conductor::control {

namespace {

using Seconds = std::chrono::duration<double>;

constexpr Seconds lag_step{0.5};          // above the jitter of commits
constexpr unsigned steps_of_a_trend = 3;  // one slow block is one step, however long it takes

}  // namespace

// Only differences count, so the wall clock does not matter. Timestamps are whole seconds; on a faster chain
// the first block of each second is taken.
void LagWatch::block_stored(Instant now, std::uint64_t timestamp_s) {
    const auto before = std::exchange(newest_s_, timestamp_s);
    if (mark_ && timestamp_s == before) return;
    if (!mark_ || timestamp_s < before) {
        steps_lost_ = 0;
    } else {
        const auto lost = now - mark_->at - Seconds{static_cast<double>(timestamp_s - mark_->timestamp_s)};
        if (std::chrono::abs(lost) < lag_step) return;
        steps_lost_ = lost > Seconds::zero() ? steps_lost_ + 1 : 0;
    }
    mark_ = {now, timestamp_s};
}

bool LagWatch::falls_behind() const {
    return steps_lost_ >= steps_of_a_trend;
}

}  // namespace conductor::control
