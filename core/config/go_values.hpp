// Parses option values as Go does: base prefixes and underscores in numbers, Go's durations and booleans.
// Errors have the texts of Go's strconv, because operators' tools match them. Pure; any thread.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/config/options.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::config {

/// `auto`: the value is derived from other options.
struct Auto {
    friend auto operator<=>(Auto, Auto) noexcept = default;
};

/// `seconds` and `duration` are nanoseconds, `size` and `count` are uint64, a `choice` is a string.
using Value = std::variant<std::string, bool, std::int64_t, std::uint64_t, std::chrono::nanoseconds, Auto,
                           std::vector<std::string>>;

/// Longer durations are cut to this, so that a point in time plus three times any option cannot overflow.
inline constexpr std::chrono::nanoseconds longest_duration = std::chrono::hours{24 * 365 * 70};

struct ValueError {
    std::string kind;    ///< `uint64 value`; empty for Go's generic flags
    std::string reason;  ///< for a variable: `strconv.ParseUint: parsing "1s": invalid syntax`
    std::string brief;   ///< for a flag: `parse error`
};

/// `1`, `-0x10`, `0b1`, `1_000`, `017`.
[[nodiscard]] Result<std::int64_t, ValueError> parse_int(std::string_view text);
[[nodiscard]] Result<std::uint64_t, ValueError> parse_uint(std::string_view text);
/// `1 t T TRUE true True 0 f F FALSE false False`.
[[nodiscard]] Result<bool, ValueError> parse_bool(std::string_view text);
/// `512`, `64KiB`, `1GiB`.
[[nodiscard]] Result<std::uint64_t, ValueError> parse_size(std::string_view text);

/// Parses `text` according to the type of `option`.
[[nodiscard]] Result<Value, ValueError> parse_value(const Option& option, std::string_view text);

/// The value in command line syntax; the inverse of parse_value().
[[nodiscard]] std::string write_value(const Option& option, const Value& value);

}  // namespace conductor::config
