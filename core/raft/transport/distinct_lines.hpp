// Limits the log lines that peers can cause. A cause that repeats does not hide another one. One thread.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "core/lib/runtime/log_rate_limiter.hpp"

namespace conductor::transport {

class DistinctLines {
public:
    /// In 30 seconds it is true once for each `cause`, and for at most 16 causes.
    [[nodiscard]] bool due(std::string cause, Instant now) {
        if (period_.due(now)) logged_.clear();
        return logged_.size() < 16 && logged_.insert(std::move(cause)).second;
    }

private:
    LogRateLimiter period_;
    std::set<std::string> logged_;
};

}  // namespace conductor::transport
