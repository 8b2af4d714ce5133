// How long a call to another conductor may run. Pure.
#pragma once

#include <algorithm>

#include "core/lib/base/clock.hpp"

namespace conductor::http {

/// The first call to a member takes three round trips: TCP, TLS and the request. With `tls.mode=prefer` a
/// handshake that needs half of the remaining time causes a fallback to plain. A limit that is too short for
/// this would keep a distant member silent for ever, because each call would begin anew.
[[nodiscard]] constexpr Duration member_call_limit(Duration configured) noexcept {
    return std::max<Duration>(configured, std::chrono::seconds{2});
}

}  // namespace conductor::http
