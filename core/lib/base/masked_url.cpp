#include "core/lib/base/masked_url.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

namespace conductor {
namespace {

// The length of the scheme with its separator, which may be mistyped as in `http:/host`. 0 if there is none.
std::size_t scheme_length(std::string_view url) {
    const auto end = std::min(url.find_first_of(":/?@#"), url.size());
    const auto rest = url.substr(end);
    if (rest.starts_with("://")) return end + 3;
    const auto name = text::lower(url.substr(0, end));
    const bool known = name == "http" || name == "https" || name == "ws" || name == "wss";
    return known && (rest.starts_with(":/") || rest.starts_with("//")) ? end + 2 : 0;
}

// False for `user:password` without a host, and for a path or query behind a wrong separator.
bool is_public_place(const UrlParts& url) {
    if (url.fault == UrlFault::ambiguous || url.place.find_first_of("&;\\") != std::string_view::npos)
        return false;
    const auto port = text::trim(url.place.substr(url.host.size()), ": \t\r\n\"'");
    return std::ranges::all_of(port, text::is_digit);
}

}  // namespace

std::string masked_url(std::string_view url) {
    std::string out{url.substr(0, scheme_length(url))};
    const auto corrected = text::concat("http://", url.substr(out.size()));
    const auto parts = parse_url(corrected);
    if (!is_public_place(parts)) return text::concat(out, url_mask);
    if (parts.user_info) out.append(url_mask).append("@");
    out.append(parts.place).append(parts.path.substr(0, 1));
    if (parts.path.size() > 1) out.append(url_mask);
    if (parts.query) out.append("?").append(url_mask);
    if (!parts.fragment.empty()) out.append("#").append(url_mask);
    return out;
}

std::vector<std::string_view> split_before_urls(std::string_view list) {
    std::vector<std::string_view> urls;
    for (const auto part : text::split(list, ',')) {
        const auto scheme = part.find("://");
        if (urls.empty() || (scheme != std::string_view::npos && scheme == part.find_first_of(":/?@#")))
            urls.push_back(part);
        else
            urls.back() = {urls.back().data(), urls.back().size() + 1 + part.size()};
    }
    return urls;
}

std::string masked_urls(std::string_view value) {
    if (value.find("://") == std::string_view::npos) return std::string{value};
    std::vector<std::string> urls;
    for (const auto url : split_before_urls(value)) urls.push_back(masked_url(url));
    return text::join(urls, ",");
}

}  // namespace conductor
