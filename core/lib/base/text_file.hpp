// Turns a file that a person has written into text. A problem has the form `12:51: reason`. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"

namespace conductor::text {

/// Drops a byte order mark, and fails unless the rest is UTF-8 text.
[[nodiscard]] Result<std::string, ErrorText> as_text(std::string_view bytes);
/// For a file of ASCII words, whose comments may have any encoding.
[[nodiscard]] std::string_view without_byte_order_mark(std::string_view file);

/// `12:51`: the line and the column, in characters, of a byte. Both begin at 1.
[[nodiscard]] std::string line_and_column(std::string_view file, std::size_t offset);
/// The text must be exactly one JSON value.
[[nodiscard]] std::optional<std::string> json_problem(std::string_view file);

}  // namespace conductor::text
