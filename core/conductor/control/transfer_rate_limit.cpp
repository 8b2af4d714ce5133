#include "core/conductor/control/transfer_rate_limit.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

constexpr std::size_t max_counted = 64;  // more than the voters of any cluster plus all doublings

}  // namespace

void TransferRateLimit::handed_over(Instant now) {
    times_ = std::min(times(now) + 1, max_counted);
    last_ = now;
}

std::size_t TransferRateLimit::times(Instant now) const {
    return now - last_ < settings_.reset_after ? times_ : 0;
}

std::optional<Instant> TransferRateLimit::held_until(Instant now, std::size_t others) const {
    const auto free = std::max<std::size_t>(1, others);
    const auto transfers = times(now);
    if (transfers < free) return std::nullopt;
    auto wait = settings_.first;
    for (auto i = free; i < transfers && wait < settings_.most; ++i) wait *= 2;
    const auto until = last_ + std::min(wait, settings_.most);
    return now < until ? std::optional{until} : std::nullopt;
}

}  // namespace conductor::control
