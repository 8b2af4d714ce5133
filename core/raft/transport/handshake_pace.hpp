// Limits the processor time that TLS handshakes take from the core thread, which also sends the heartbeats.
// Pure.
#pragma once

#include <algorithm>
#include <chrono>

#include "core/lib/base/clock.hpp"

namespace conductor::transport {

class HandshakePace {
public:
    /// Whether a handshake may begin: 32 at once, and 100 in a second.
    [[nodiscard]] bool admits(Instant now) {
        constexpr std::chrono::milliseconds cost{10};
        const auto paid = std::max(paid_until_, now) + cost;
        if (paid > now + 32 * cost) return false;
        paid_until_ = paid;
        return true;
    }

private:
    Instant paid_until_{};
};

}  // namespace conductor::transport
