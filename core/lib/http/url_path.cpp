#include "core/lib/http/url_path.hpp"

#include <vector>

#include "core/lib/base/text.hpp"

namespace conductor::http {

std::optional<std::string> percent_decode(std::string_view escaped) {
    std::string out;
    out.reserve(escaped.size());
    for (std::size_t i = 0; i < escaped.size(); ++i) {
        if (escaped[i] != '%') {
            out += escaped[i];
            continue;
        }
        const auto byte = text::to_integer<unsigned char>(escaped.substr(i + 1, 2), 16);
        if (!byte || escaped.size() - i < 3) return std::nullopt;
        out += static_cast<char>(*byte);
        i += 2;
    }
    return out;
}

std::string clean_path(std::string_view path) {
    std::vector<std::string_view> segments;
    for (const auto segment : text::split(path, '/')) {
        if (segment == "..") {
            if (!segments.empty()) segments.pop_back();
        } else if (!segment.empty() && segment != ".") {
            segments.push_back(segment);
        }
    }
    return '/' + text::join(segments, "/") + (!segments.empty() && path.ends_with('/') ? "/" : "");
}

std::string percent_encode_unsafe(std::string_view path) {
    static constexpr std::string_view digits{"0123456789ABCDEF"};
    std::string out;
    for (const char c : path) {
        const auto byte = static_cast<unsigned char>(c);
        if (byte > 0x20 && byte < 0x7f && c != '"' && c != '<' && c != '>' && c != '\\') {
            out += c;
            continue;
        }
        out += '%';
        out += digits[byte >> 4U];
        out += digits[byte & 15U];
    }
    return out;
}

}  // namespace conductor::http
