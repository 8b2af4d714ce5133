// Limits leadership transfers while no member can produce blocks
// (docs/design/control-loop.md#limits-on-transfers). An election resets the new leader's backoff, so leadership
// would otherwise circle as fast as elections go. Each member counts only its own transfers, which needs no
// messages. It may try every other voter once. Further transfers are 2 s apart, doubling to 30 s. A new block,
// or a minute without a transfer by this member, resets the count. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/lib/base/clock.hpp"

namespace conductor::control {

struct TransferRateSettings {
    Duration first{std::chrono::seconds{2}};  ///< the first delay
    Duration most{std::chrono::seconds{30}};
    Duration reset_after{std::chrono::seconds{60}};  ///< the count is reset this long after the last transfer
};

class TransferRateLimit {
public:
    explicit TransferRateLimit(TransferRateSettings settings) : settings_{settings} {}

    void handed_over(Instant now);
    /// Call it when any member has produced a block.
    void reset() noexcept { times_ = 0; }
    /// The earliest time for the next transfer; empty if it is allowed now. `others` is the number of other
    /// voters.
    [[nodiscard]] std::optional<Instant> held_until(Instant now, std::size_t others) const;
    /// The number of transfers since the last reset, capped.
    [[nodiscard]] std::size_t times(Instant now) const;
    [[nodiscard]] Instant last() const noexcept { return last_; }

private:
    TransferRateSettings settings_;
    std::size_t times_{0};
    Instant last_{};
};

}  // namespace conductor::control
