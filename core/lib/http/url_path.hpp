// Paths of request targets as Go's URL and ServeMux treat them. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conductor::http {

/// The path that Go redirects to: empty, `.` and `..` segments resolved, a trailing slash kept.
[[nodiscard]] std::string clean_path(std::string_view path);

/// Percent-encodes the bytes that a URL must not contain, for use in a Location field.
[[nodiscard]] std::string percent_encode_unsafe(std::string_view path);

}  // namespace conductor::http
