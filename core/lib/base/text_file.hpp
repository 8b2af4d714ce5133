// Checks of a file that a person has written, before a parser reads it. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::text {

[[nodiscard]] std::string_view without_byte_order_mark(std::string_view file);

/// `12:51`: the line and the column, in characters, of a byte. Both begin at 1.
[[nodiscard]] std::string line_and_column(std::string_view file, std::size_t offset);

// Each function returns the first problem as `12:51: reason`.

/// Finds other encodings than UTF-8, such as UTF-16 and Windows-1252.
[[nodiscard]] std::optional<std::string> encoding_problem(std::string_view file);
/// The file must be exactly one JSON value.
[[nodiscard]] std::optional<std::string> json_problem(std::string_view file);
/// Also limits dotted keys to 256 levels. toml++ limits only arrays and inline tables, and uses the stack for
/// each level.
[[nodiscard]] std::optional<std::string> toml_problem(std::string_view file);

}  // namespace conductor::text
