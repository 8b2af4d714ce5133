// Limits a log line that could otherwise appear a hundred times per second. One thread.
#pragma once

#include <chrono>
#include <optional>

#include "core/lib/base/clock.hpp"

namespace conductor {

class LogRateLimiter {
public:
    /// True on the first call, and then at most every 30 seconds.
    [[nodiscard]] bool due(Instant now) {
        if (last_ && now - *last_ < std::chrono::seconds{30}) return false;
        last_ = now;
        return true;
    }

private:
    std::optional<Instant> last_;
};

}  // namespace conductor
