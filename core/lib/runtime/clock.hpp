// Reads the two clocks: monotonic time for timeouts and leases, wall time for logs, headers and timestamps. Any
// thread.
#pragma once

#include <chrono>

#include "core/lib/base/clock.hpp"

namespace conductor {

/// CLOCK_BOOTTIME: never goes back and keeps running during suspend, as leases require.
[[nodiscard]] Instant now() noexcept;

/// Can jump in either direction. Never compare it with an Instant.
[[nodiscard]] std::chrono::system_clock::time_point wall_clock() noexcept;

}  // namespace conductor
