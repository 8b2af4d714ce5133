// When an operator must hear that a certificate expires. Pure.
#pragma once

#include <algorithm>
#include <chrono>

namespace conductor {

/// cert-manager renews when a third of the lifetime is left, so a renewal that works causes no warning.
[[nodiscard]] constexpr bool expires_soon(std::chrono::seconds left, std::chrono::seconds lifetime) {
    return left < std::min<std::chrono::seconds>(std::chrono::days{30}, lifetime / 4);
}

/// The warning has gone unheeded, and little time is left.
[[nodiscard]] constexpr bool expires_very_soon(std::chrono::seconds left, std::chrono::seconds lifetime) {
    return left < std::min<std::chrono::seconds>(std::chrono::days{7}, lifetime / 10);
}

}  // namespace conductor
