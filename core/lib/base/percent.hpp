// Percent-encoding, as in URLs. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace conductor::text {

/// Encodes each byte for which `stays` is false.
[[nodiscard]] std::string percent_encode(std::string_view text, bool (*stays)(unsigned char));
/// A '%' that is not followed by two hexadecimal digits stays as it is.
[[nodiscard]] std::string percent_decode_leniently(std::string_view escaped);
/// Returns nothing if the text has such a '%'.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view escaped);

}  // namespace conductor::text
