// How long a member that has failed as leader waits before a leader that produces gives way to it
// (docs/design/control-loop.md#relapses). It follows from the saved history, so a crash does not end the wait.
// Pure.
#pragma once

#include "core/conductor/report/report.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::member {

// A fault that comes with leading costs one election for each voter and wait. Three voters get two such rounds
// in the first minute. More voters get one, and so do members that cannot tell each other their waits.
inline constexpr std::chrono::seconds short_first_wait{20};
inline constexpr std::chrono::seconds long_first_wait{60};

/// What is left of the wait at `now_ms`. `history` is the member's own, oldest first.
[[nodiscard]] Duration wait_after_relapses(const std::vector<cluster_view::Event>& history, std::int64_t now_ms,
                                           std::chrono::milliseconds first);

}  // namespace conductor::member
