// Notices that a leader's blocks fall ever further behind the clock
// (docs/design/control-loop.md#block-timeout). One object serves one term. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/lib/base/clock.hpp"

namespace conductor::control {

class LagWatch {
public:
    /// This leader has produced a block with that timestamp.
    void block_stored(Instant now, std::uint64_t timestamp_s);
    [[nodiscard]] bool has_seen_a_block() const { return mark_.has_value(); }
    [[nodiscard]] bool falls_behind() const;

private:
    struct Mark {
        Instant at;
        std::uint64_t timestamp_s;
    };
    std::optional<Mark> mark_;  ///< the block at which the lag last changed by a step
    std::uint64_t newest_s_{0};
    unsigned steps_lost_{0};  ///< since the lag last shrank
};

}  // namespace conductor::control
