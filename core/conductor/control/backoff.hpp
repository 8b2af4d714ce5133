// The delay before a failed action is retried (docs/design/control-loop.md#retries): 50 ms doubling to 2 s
// while no sequencer is known to run, 2 s doubling to 10 s otherwise. Jitter is only ever added; it keeps
// members from retrying in step. Pure: the randomness comes from a seed.
#pragma once

#include <cstdint>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/random.hpp"

namespace conductor::control {

enum class Urgency : std::uint8_t {
    halted,    ///< no sequencer is known to produce blocks
    tolerable  ///< the chain continues meanwhile
};

struct BackoffSettings {
    Duration min{std::chrono::milliseconds{50}};  ///< control.retry-min
    Duration max{std::chrono::seconds{2}};        ///< control.retry-max
    Duration tolerable_min{std::chrono::seconds{2}};
    Duration tolerable_max{std::chrono::seconds{10}};
    bool jitter{true};
    std::uint64_t seed{1};
};

class Backoff {
public:
    explicit Backoff(BackoffSettings settings) : settings_{settings}, random_{settings.seed} {}
    [[nodiscard]] Duration next(Urgency urgency);
    void reset() noexcept { tries_ = 0; }
    [[nodiscard]] std::uint32_t tries() const noexcept { return tries_; }

private:
    BackoffSettings settings_;
    consensus::Random random_;
    std::uint32_t tries_{0};
};

}  // namespace conductor::control
