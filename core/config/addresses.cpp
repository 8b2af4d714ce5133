#include "core/config/addresses.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>

#include "core/config/raw_value.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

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

// The faults that the form `HOST:PORT` does not explain.
std::string explanation(UrlFault fault) {
    const bool hidden = fault == UrlFault::ambiguous || fault == UrlFault::bad_escape ||
                        fault == UrlFault::not_ascii || fault == UrlFault::control_character;
    return hidden ? text::concat(": ", conductor::to_text(fault)) : "";
}

}  // namespace

std::string url_error(std::string_view url, const std::string& scheme) {
    // Also recognizes a mistyped separator, as in `http:/host` and `http//host`.
    const auto slash = url.find('/');
    const bool separated = slash != std::string_view::npos && slash > 0 && url.find(':') >= slash - 1 &&
                           (url[slash - 1] == ':' || url.substr(slash).starts_with("//"));
    const auto written = separated ? text::lower(url.substr(0, url.find_first_not_of('/', slash))) : "";
    const auto rest = url.substr(written.size());
    // The rest is parsed and masked behind a correct scheme, so that a mistyped one does not expose a password.
    constexpr std::string_view correct = "http://";
    const auto corrected = text::concat(correct, rest);
    const auto parts = parse_url(corrected);
    const auto masked = masked_url(corrected).substr(correct.size());
    const auto quoted = go_quote(masked_url(url));
    // A second `://` before the query means that a list was given.
    const bool valid = parts.fault == UrlFault::none && is_host(parts.host) &&
                       rest.substr(0, rest.find('?')).find("://") == std::string_view::npos;
    if (written == "http://" || written == "https://" || written == scheme + "://" ||
        written == scheme + "s://")
        return valid ? "" : quoted + " is not of the form " + written + "HOST:PORT" + explanation(parts.fault);
    const bool tls = written.starts_with("https") || written.starts_with("wss");
    const auto meant = go_quote(scheme + (tls ? "s://" : "://") + masked);
    return quoted + " must begin with " + scheme + ":// or " + scheme + "s://" +
           (valid && !text::to_integer<int>(rest) && quoted.ends_with(masked + '"')
                ? text::concat("; did you mean ", text::trim(meant, "\""), "?")
                : "");
}

std::string host_error(std::string_view host) {
    if (host.empty() || is_host(host)) return {};
    return quoted_value(host) + " must be one IP address or host name, without scheme and port";
}

Result<PeerRpc, ErrorText> parse_peer(std::string_view item) {
    const auto equals = item.find('=');
    // Without an id, the first `=` may belong to a secret.
    const bool in_url = item.find_first_of("/?") < equals ||
                        (item.find(':') < equals && item.find('@') != std::string_view::npos);
    if (equals == std::string_view::npos || equals == 0 ||
        (in_url && !url_error(item.substr(equals + 1)).empty()))
        return ErrorText{go_quote(masked_url(item)) + " is not of the form ID=http://HOST:PORT"};
    PeerRpc out{std::string{text::trim(item.substr(0, equals))},
                std::string{text::trim(item.substr(equals + 1))},
                {},
                {}};
    if (const auto error = url_error(out.url); !error.empty()) return ErrorText{out.id + ": " + error};
    return out;
}

}  // namespace conductor::config
