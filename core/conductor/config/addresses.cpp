#include "core/conductor/config/addresses.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>

#include "core/conductor/config/raw_value.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

bool is_host(std::string_view host) {
    const auto literal = text::trim(host, "[]");
    in6_addr v6{};
    if (::inet_pton(AF_INET6, std::string{literal.substr(0, literal.find('%'))}.c_str(), &v6) == 1) return true;
    if (host.find_first_not_of("0123456789.") == std::string_view::npos) {
        in_addr parsed{};
        return ::inet_aton(std::string{host}.c_str(), &parsed) != 0;  // as the resolver: also `0` and `127.1`
    }
    return std::ranges::all_of(host, [](char c) {
        return text::is_letter(c) || text::is_digit(c) || c == '.' || c == '-' || c == '_';
    });
}

// Checks the part of a URL that follows `://`.
bool has_host_and_port(std::string_view rest) {
    const auto authority = rest.substr(0, rest.find_first_of("/?#"));
    const auto place = authority.substr(authority.rfind('@') + 1);  // npos + 1 is 0
    const auto colon = place.find(':', place.starts_with('[') ? place.find(']') : 0);
    const auto port = colon == std::string_view::npos ? std::string_view{} : place.substr(colon + 1);
    return is_host(place.substr(0, colon)) && (port.empty() || text::to_integer<std::uint16_t>(port) > 0);
}

}  // namespace

std::string url_error(std::string_view url, const std::string& scheme) {
    // Also recognizes a mistyped separator, as in `http:/host` and `http//host`.
    const auto slash = url.find('/');
    const bool separated = slash != std::string_view::npos && slash > 0 &&
                           (url[slash - 1] == ':' || url.substr(slash).starts_with("//"));
    const auto written = separated ? text::lower(url.substr(0, url.find_first_not_of('/', slash))) : "";
    const auto rest = url.substr(written.size());
    // A password may contain an unescaped `/`, `?` or `#`.
    const bool valid = (has_host_and_port(rest) || has_host_and_port(rest.substr(rest.rfind('@') + 1))) &&
                       rest.find_first_of(" \t\r\n") == std::string_view::npos &&
                       rest.substr(0, rest.find('?')).find("://") == std::string_view::npos;
    if (written == "http://" || written == "https://" || written == scheme + "://" ||
        written == scheme + "s://")
        return valid ? "" : quoted_value(url) + " is not of the form " + written + "HOST:PORT";
    const bool tls = written.starts_with("https") || written.starts_with("wss");
    const auto meant = scheme + (tls ? "s://" : "://") + std::string{rest};
    return quoted_value(url) + " must begin with " + scheme + ":// or " + scheme + "s://" +
           (valid && !text::to_integer<int>(rest)
                ? "; did you mean " + std::string{text::trim(quoted_value(meant), "\"")} + "?"
                : "");
}

std::string host_error(std::string_view host) {
    if (host.empty() || is_host(host)) return {};
    return quoted_value(host) + " must be one IP address or host name, without scheme and port";
}

Result<PeerRpc, ErrorText> parse_peer(std::string_view item) {
    const auto equals = item.find('=');
    if (equals == std::string_view::npos || equals == 0)
        return ErrorText{quoted_value(item) + " is not of the form ID=http://HOST:PORT"};
    PeerRpc out{std::string{text::trim(item.substr(0, equals))},
                std::string{text::trim(item.substr(equals + 1))},
                {},
                {}};
    if (const auto error = url_error(out.url); !error.empty()) return ErrorText{out.id + ": " + error};
    return out;
}

}  // namespace conductor::config
