#include "core/conductor/control/backoff.hpp"

#include <algorithm>

namespace conductor::control {

Duration Backoff::next(Urgency urgency) {
    const bool halted = urgency == Urgency::halted;
    const auto least = halted ? settings_.min : settings_.tolerable_min;
    const auto most = std::max(least, halted ? settings_.max : settings_.tolerable_max);
    auto wait = least;
    for (std::uint32_t i = 0; i < tries_ && wait < most; ++i) wait = std::min(most, wait * 2);
    // Counting ends at the maximum, so that the counter cannot overflow.
    if (wait < most) ++tries_;
    return settings_.jitter ? random_.between(wait, wait + wait / 4) : wait;
}

}  // namespace conductor::control
