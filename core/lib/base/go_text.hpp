// Writes text and numbers as Go does, for log lines and errors that must match those of op-conductor.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace conductor {

/// One UTF-8 code point. For an invalid byte, `valid` is false and `size` is 1.
struct Rune {
    std::uint32_t value{0xFFFD};
    std::size_t size{1};
    bool valid{false};
};
/// `text` must not be empty.
[[nodiscard]] Rune first_rune(std::string_view text) noexcept;

/// As Go's unicode.IsPrint: false for control and format characters and for all whitespace except the space.
/// Unassigned code points count as printable here, because their list changes with every Unicode version.
[[nodiscard]] bool is_printable(std::uint32_t rune) noexcept;
/// As Go's unicode.IsSpace.
[[nodiscard]] bool is_space(std::uint32_t rune) noexcept;

/// As Go's strconv.Quote; the form with `out` appends.
void go_quote(std::string& out, std::string_view text);
[[nodiscard]] std::string go_quote(std::string_view text);

/// The shortest text that reads back as `number`. If the decimal exponent is in [lowest, too_large), the text
/// has no exponent. The defaults give Go's format `g`.
[[nodiscard]] std::string go_float(double number, int lowest = -4, int too_large = 6);

/// Go's encoding/json (`encoder`) escapes `<`, `>` and `&`, and writes `\b` and `\f`. log/slog does neither.
enum class JsonDialect : std::uint8_t { slog, encoder };

/// Appends `text` as a quoted JSON string. Invalid UTF-8 becomes U+FFFD.
void json_quote(std::string& out, std::string_view text, JsonDialect dialect = JsonDialect::slog);

}  // namespace conductor
