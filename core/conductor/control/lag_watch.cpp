#include "core/conductor/control/lag_watch.hpp"

#include <utility>

namespace conductor::control {

namespace {

using Seconds = std::chrono::duration<double>;

constexpr Seconds lag_step{0.5};          // above the jitter of commits
constexpr unsigned steps_of_a_trend = 3;  // one slow block is one step, however long it takes
constexpr Duration steady_span = std::chrono::seconds{5};
constexpr Duration slow_reign = std::chrono::minutes{1};

}  // namespace

// Only differences count, so the wall clock does not matter. Timestamps are whole seconds; on a faster chain
// the first block of each second is taken.
void LagWatch::block_stored(Instant now, std::uint64_t timestamp_s) {
    const auto before = std::exchange(newest_s_, timestamp_s);
    if (mark_ && timestamp_s == before) return;
    if (!mark_ || timestamp_s < before) {
        first_at_ = now;
        steps_lost_ = 0;
    } else {
        const auto lost = now - mark_->at - Seconds{static_cast<double>(timestamp_s - mark_->timestamp_s)};
        kept_pace_ = kept_pace_ || lost <= -lag_step || (lost < lag_step && now - mark_->at >= steady_span);
        if (std::chrono::abs(lost) < lag_step) return;
        steps_lost_ = lost > Seconds::zero() ? steps_lost_ + 1 : 0;
    }
    mark_ = {now, timestamp_s};
}

// A leader that was slow from its first block probably shares the fault of the last one. But that one may have
// recovered since, which only another turn can show.
Overdue LagWatch::verdict() const {
    if (!mark_ || steps_lost_ < steps_of_a_trend) return Overdue::nothing;
    return kept_pace_ || mark_->at - first_at_ >= slow_reign ? Overdue::slowed : Overdue::slow;
}

}  // namespace conductor::control
