// The time types. Pure modules receive the time as an argument; core/lib/runtime/clock reads it. An Instant is
// on CLOCK_BOOTTIME, which keeps running during suspend, because a lease must also expire then.
#pragma once

#include <chrono>
#include <cstdint>

namespace conductor {

struct BootClock {
    using rep = std::int64_t;
    using period = std::nano;
    using duration = std::chrono::duration<rep, period>;
    using time_point = std::chrono::time_point<BootClock>;
    static constexpr bool is_steady = true;
};

using Duration = BootClock::duration;
using Instant = BootClock::time_point;

}  // namespace conductor
