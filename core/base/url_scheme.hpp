// Tests the scheme of a URL. Pure.
#pragma once

#include <strings.h>

#include <string_view>

namespace conductor {

/// True if `url` begins with `scheme`, such as `http://`, in any letter case (RFC 3986).
[[nodiscard]] inline bool has_scheme(std::string_view url, std::string_view scheme) noexcept {
    return url.size() >= scheme.size() && ::strncasecmp(url.data(), scheme.data(), scheme.size()) == 0;
}

}  // namespace conductor
