#include "core/lib/base/url.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor {
namespace {

constexpr auto nowhere = std::string_view::npos;
constexpr std::string_view authority_ends = "/?#";

UrlFault read_place(std::string_view place, UrlParts& url) {
    url.place = place;
    auto host_end = std::min(place.find(':'), place.size());
    const bool brackets = place.starts_with('[');
    if (brackets) {
        if (place.find(']') == nowhere) return UrlFault::open_bracket;
        host_end = place.find(']') + 1;
    }
    url.host = place.substr(0, host_end);
    const auto port = place.substr(host_end);
    if (!port.empty() && port.front() != ':') return UrlFault::after_bracket;
    if (url.host.empty() || url.host == "[]") return UrlFault::no_host;
    if (port.size() <= 1) return UrlFault::none;
    url.port = text::to_integer<std::uint16_t>(port.substr(1));
    return url.port > 0 ? UrlFault::none : UrlFault::bad_port;
}

// The position of the host in what follows `://`. Empty if there are two readings: a guess could send a part of
// the password to the wrong host, as the path of a request.
std::optional<std::size_t> find_place(std::string_view rest) {
    const auto authority = rest.substr(0, rest.find_first_of(authority_ends));
    const auto standard = authority.rfind('@') + 1;  // npos + 1 is 0
    const auto last_at = rest.rfind('@');
    if (last_at == nowhere || last_at < authority.size()) return standard;

    // An `@` follows the authority. It can end a password only if a colon precedes it.
    const bool ipv6 = authority.starts_with('[') && authority.ends_with(']') &&
                      authority.find_first_not_of("[]0123456789abcdefABCDEF:.") == nowhere;
    if (rest.find(':', ipv6 ? authority.size() : 0) > last_at) return standard;

    UrlParts ignored;
    if (read_place(authority.substr(standard), ignored) == UrlFault::none) return std::nullopt;
    if (rest.find_first_of(authority_ends, rest.find('@')) < last_at) return std::nullopt;
    return last_at + 1;
}

bool has_bad_escape(std::string_view escaped) {
    for (auto at = escaped.find('%'); at != nowhere; at = escaped.find('%', at + 1))
        if (escaped.size() - at < 3 || text::hex_digit(escaped[at + 1]) < 0 ||
            text::hex_digit(escaped[at + 2]) < 0)
            return true;
    return false;
}

}  // namespace

std::string_view to_text(UrlFault fault) {
    switch (fault) {
        case UrlFault::none:
            break;
        case UrlFault::no_scheme:
            return "the scheme is missing";
        case UrlFault::ambiguous:
            return "it is unclear where the host begins; in a password write / ? # as %2F %3F %23, and after "
                   "the host write @ as %40";
        case UrlFault::control_character:
            return "contains a space or a control character";
        case UrlFault::not_ascii:
            return "only the user name and the password may contain characters outside ASCII";
        case UrlFault::bad_escape:
            return "invalid %-escape in the user name or password";
        case UrlFault::open_bracket:
            return "`[` without `]`";
        case UrlFault::after_bracket:
            return "`]` must be followed by a port or the path";
        case UrlFault::no_host:
            return "the host is missing";
        case UrlFault::bad_port:
            return "the port must be 1 to 65535";
    }
    return {};
}

UrlParts parse_url(std::string_view url) {
    const auto separator = url.find("://");
    if (separator == nowhere) return {.fault = UrlFault::no_scheme};
    UrlParts out{.scheme = url.substr(0, separator)};
    auto rest = url.substr(separator + 3);
    const auto place = find_place(rest);
    if (!place) return {.scheme = out.scheme, .fault = UrlFault::ambiguous};
    if (*place > 0) out.user_info = rest.substr(0, *place - 1);
    rest.remove_prefix(*place);

    out.fault = read_place(rest.substr(0, rest.find_first_of(authority_ends)), out);
    out.fragment = rest.substr(std::min(rest.find('#'), rest.size()));
    const auto target = rest.substr(out.place.size(), rest.size() - out.place.size() - out.fragment.size());
    out.path = target.substr(0, target.find('?'));
    if (out.path.size() < target.size()) out.query = target.substr(out.path.size() + 1);

    // A space or a control character would end the request line early.
    const auto is_control = [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == '\x7f'; };
    if (std::ranges::any_of(url, is_control))
        out.fault = UrlFault::control_character;
    else if (std::ranges::any_of(rest, [](char c) { return static_cast<unsigned char>(c) > 0x7f; }))
        out.fault = UrlFault::not_ascii;
    else if (has_bad_escape(out.user_info.value_or("")))
        out.fault = UrlFault::bad_escape;
    return out;
}

}  // namespace conductor
