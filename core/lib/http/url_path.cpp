#include "core/lib/http/url_path.hpp"

#include <vector>

#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::http {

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
    return text::percent_encode(path, [](unsigned char c) {
        return c > 0x20 && c < 0x7f && c != '"' && c != '<' && c != '>' && c != '\\';
    });
}

}  // namespace conductor::http
