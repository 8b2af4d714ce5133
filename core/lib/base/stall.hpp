// How a process notices that it has not run, as in a pause of its virtual machine. Pure.
#pragma once

#include "core/lib/base/clock.hpp"

namespace conductor {

/// Whether a timer that was set for `due` is later than load on the host explains.
[[nodiscard]] constexpr bool shows_stall(Instant now, Instant due) noexcept {
    return now - std::chrono::milliseconds{50} > due;
}

}  // namespace conductor
