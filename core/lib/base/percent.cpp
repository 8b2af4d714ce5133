#include "core/lib/base/percent.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor::text {

std::string percent_encode(std::string_view text, bool (*stays)(unsigned char)) {
    constexpr std::string_view digits{"0123456789ABCDEF"};
    std::string out;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        out += stays(byte) ? std::string(1, c) : std::string{'%', digits[byte / 16U], digits[byte % 16U]};
    }
    return out;
}

std::string percent_decode_leniently(std::string_view escaped) {
    std::string out;
    for (std::size_t at = 0; at < escaped.size(); ++at) {
        const bool is_escape = escaped[at] == '%' && at + 2 < escaped.size();
        const auto byte = is_escape ? to_integer<unsigned char>(escaped.substr(at + 1, 2), 16) : std::nullopt;
        out += byte ? static_cast<char>(*byte) : escaped[at];
        if (byte) at += 2;
    }
    return out;
}

std::optional<std::string> percent_decode(std::string_view escaped) {
    auto out = percent_decode_leniently(escaped);
    const auto escapes = static_cast<std::size_t>(std::ranges::count(escaped, '%'));
    if (out.size() + 2 * escapes != escaped.size()) return std::nullopt;
    return out;
}

}  // namespace conductor::text
