// Cuts, measures and cleans UTF-8 text. Pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace conductor::text {

/// The longest beginning of at most `bytes` that does not end inside a character.
[[nodiscard]] std::string_view cut(std::string_view text, std::size_t bytes) noexcept;
[[nodiscard]] std::size_t count_characters(std::string_view text) noexcept;
/// Replaces invalid bytes by U+FFFD, and control characters by a space. So a foreign text cannot command a
/// terminal.
[[nodiscard]] std::string printable(std::string_view text);

}  // namespace conductor::text
