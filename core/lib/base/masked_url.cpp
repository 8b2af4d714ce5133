#include "core/lib/base/masked_url.hpp"

#include <algorithm>
#include <vector>

#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

namespace conductor {
namespace {

constexpr std::string_view mask = "xxxxx";

std::string masked_query(std::string_view query) {
    std::vector<std::string> pairs;
    for (const auto pair : text::split(query, '&')) {
        const auto name = pair.substr(0, pair.find('=') + 1);  // empty without `=`: the whole may be the secret
        pairs.emplace_back(name).append(name == pair ? "" : mask);
    }
    return text::join(pairs, "&");
}

// The first word of a list or message. A password may contain a delimiter, so a URL extends to the last `@`
// before the next URL.
std::string_view first_word(std::string_view text) {
    constexpr std::string_view delimiters = " ,\"'\t\n";
    const auto word = text.substr(0, text.find_first_of(delimiters));
    if (word.find("://") == std::string_view::npos) return word;
    const auto next = text.find("://", word.size());
    const auto own =
        next == std::string_view::npos ? text : text.substr(0, text.find_last_of(delimiters, next));
    const auto at = own.rfind('@');
    return at == std::string_view::npos ? word : text.substr(0, text.find_first_of(delimiters, at));
}

}  // namespace

std::string masked_url(std::string_view url) {
    const auto parts = parse_url(url);
    if (parts.fault == UrlFault::no_scheme) return std::string{url};
    auto out = text::concat(parts.scheme, "://");
    if (parts.fault == UrlFault::ambiguous) return text::concat(out, mask);
    if (parts.user_info) out.append(mask).append("@");
    out.append(parts.place).append(parts.path);
    if (parts.query) out.append("?").append(masked_query(*parts.query));
    out.append(parts.fragment);
    return out;
}

std::string masked_urls(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const auto word = first_word(text);
        const auto scheme = word.find("://");
        // In `id=http://…`, the text before the scheme is a name and is kept.
        const auto start =
            scheme == std::string_view::npos ? std::string_view::npos : word.find_last_of("=(<", scheme);
        const auto name = start == std::string_view::npos ? std::size_t{0} : start + 1;
        out += word.substr(0, name);
        out += masked_url(word.substr(name));
        text.remove_prefix(word.size());
        if (text.empty()) break;
        out += text.front();
        text.remove_prefix(1);
    }
    return out;
}

}  // namespace conductor
