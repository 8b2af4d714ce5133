// Counts tolerated failures in a sliding window. Fixed windows would tolerate twice the limit at a boundary.
// Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <deque>

class Tolerance {
public:
    /// With `limit` 0, no failure is tolerated.
    Tolerance(std::uint64_t limit, std::uint64_t span_ns) : limit_{limit}, span_ns_{span_ns} {}

    /// Returns true and counts the failure if it is within the limit.
    bool tolerates(std::uint64_t now_ns) {
        while (!tolerated_at_.empty() && now_ns - tolerated_at_.front() >= span_ns_) tolerated_at_.pop_front();
        if (tolerated_at_.size() >= limit_) return false;
        tolerated_at_.push_back(now_ns);
        return true;
    }
    /// Tolerated failures in the window that ends at the last call.
    [[nodiscard]] std::uint64_t count() const noexcept { return tolerated_at_.size(); }
    [[nodiscard]] std::uint64_t limit() const noexcept { return limit_; }

private:
    std::uint64_t limit_;
    std::uint64_t span_ns_;
    std::deque<std::uint64_t> tolerated_at_;  ///< monotonic, ascending
};
