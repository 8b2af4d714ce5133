// For how long the `priority` of a member that has failed as leader moves no leader
// (docs/design/control-loop.md#priority-backoff). It follows from the saved history, so a crash does not end
// the wait. Pure.
#pragma once

#include "core/conductor/report/report.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::member {

/// What is left of the wait at `now_ms`. `history` is the member's own, oldest first.
[[nodiscard]] Duration wait_after_relapses(const std::vector<report::Event>& history, std::int64_t now_ms);

}  // namespace conductor::member
