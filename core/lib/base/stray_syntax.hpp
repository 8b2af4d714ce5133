// Finds the syntax of files and templates that has become a part of a value. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace conductor {

struct BareValue {
    std::string value;
    std::vector<std::string_view> removed;  ///< for a message: `quotes`, `a trailing comment`
};

/// Removes quotes, comments, whitespace and invisible characters. A `list` may have several lines.
[[nodiscard]] BareValue without_stray_syntax(std::string_view raw, bool list);

/// Whether a template has left `$NAME`, `${NAME}`, `$(NAME)`, `{{ name }}` or `<name>` in the value. The
/// credentials and the query of a URL do not count.
[[nodiscard]] bool has_placeholder(std::string_view value);

}  // namespace conductor
