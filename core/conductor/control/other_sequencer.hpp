// Looks for signs that a sequencer runs, or may run, which no member reports
// (docs/design/control-loop.md#override-and-start). A start beside it would publish its numbers again. Pure.
#pragma once

#include <optional>

#include "core/conductor/control/sequencer_start.hpp"

namespace conductor::control {

/// What an attempt to start has read.
struct StartReadings {
    std::optional<Head> replicated;
    Head node;
};

/// Why the leader must not start now; empty if there is no such sign.
[[nodiscard]] std::optional<StartFailure> other_sequencer(Instant now, const StartReadings& read,
                                                          const StartInputs& inputs);

/// Whether the first block of a sequencer that has passed none of the checks of a start would compete with
/// blocks that were published under an override. `newest` is the newest block in the log.
[[nodiscard]] bool is_contested(Instant now, const Head& offered, const Head& newest,
                                const StartInputs& inputs);

}  // namespace conductor::control
