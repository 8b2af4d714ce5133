// Formats and parses durations as Go does: `1m30s`, `500ms`, `1.5h`. The options and logs of op-conductor use
// this notation. Pure; any thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"

namespace conductor {

/// As Go's Duration.String(): `1m30s`, `2m0s`, `1.5ms`, `76.849µs`, `0s`.
[[nodiscard]] std::string go_duration(std::chrono::nanoseconds value);

/// As Go's time.ParseDuration: every number needs a unit, except a single 0. Errors have Go's text, such as
/// `time: missing unit in duration "5"`.
[[nodiscard]] Result<std::chrono::nanoseconds, ErrorText> parse_go_duration(std::string_view text);

}  // namespace conductor
