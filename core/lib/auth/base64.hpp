// Base64 with padding, as the Basic scheme of HTTP uses it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace conductor::auth {

[[nodiscard]] std::string to_base64(std::string_view text);
/// Nothing if `encoded` is not Base64.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view encoded);

}  // namespace conductor::auth
