#include "core/lib/base/masked_url.hpp"

#include <algorithm>
#include <vector>

#include "core/lib/base/text.hpp"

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

}  // namespace

std::string masked_url(std::string_view url) {
    const auto scheme = url.find("://");
    if (scheme == std::string_view::npos) return std::string{url};
    const auto authority = scheme + 3;
    auto end = url.find_first_of("/?#", authority);
    // A password may contain an unescaped `/`, `?` or `#`, so the last `@` ends the credentials.
    const auto at = url.rfind('@');
    const bool credentials = at != std::string_view::npos && at >= authority;
    auto rest = url.substr(authority);
    std::string out{url.substr(0, authority)};
    if (credentials && (end == std::string_view::npos || at < end || url.find(':', authority) < end)) {
        out += mask;
        out += '@';
        rest = url.substr(at + 1);
    }
    const auto query = rest.find('?');
    out += rest.substr(0, query);
    if (query == std::string_view::npos) return out;
    const auto fragment = std::min(rest.find('#', query), rest.size());
    return out + '?' + masked_query(rest.substr(query + 1, fragment - query - 1)) +
           std::string{rest.substr(fragment)};
}

std::string masked_urls(std::string_view text) {
    constexpr std::string_view delimiters = " ,\"'\t\n";
    std::string out;
    while (!text.empty()) {
        const auto word = text.substr(0, text.find_first_of(delimiters));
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
