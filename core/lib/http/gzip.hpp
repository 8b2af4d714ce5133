// Compresses a complete response body with gzip. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conductor::http {

[[nodiscard]] std::string gzip(std::string_view text);

}  // namespace conductor::http
