#include "core/lib/http/url.hpp"

#include "core/lib/auth/base64.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

namespace conductor::http {

namespace {

constexpr std::string_view tls_scheme = "https";

// RFC 7617. A missing password counts as an empty one. parse_url() has checked the escapes.
std::string basic_authorization(std::string_view user_info) {
    auto credentials = text::percent_decode(user_info).value_or("");
    if (user_info.find(':') == std::string_view::npos) credentials += ':';
    return "Basic " + auth::to_base64(credentials);
}

Result<Url, ErrorText> read(std::string_view text, std::string_view scheme, std::uint16_t default_port) {
    const auto invalid = [text](const std::string& why) {
        return ErrorText{"URL \"" + masked_url(text) + "\": " + why};
    };
    const auto parts = parse_url(text);
    if (text::lower(parts.scheme) != scheme)
        return invalid(is_tls_url(text) ? "https is not supported here, use http"
                                        : text::concat("must begin with ", scheme, "://"));
    if (parts.fault != UrlFault::none) return invalid(std::string{conductor::to_text(parts.fault)});

    Url url;
    url.host = parts.host;
    if (parts.host.starts_with('[')) {
        url.host = parts.host.substr(1, parts.host.size() - 2);
        // RFC 6874 writes the `%` before a zone as `%25`. A bare `%` is accepted too.
        if (const auto zone = url.host.find("%25"); zone != std::string::npos && zone + 3 < url.host.size())
            url.host.erase(zone + 1, 2);
    }
    url.port = parts.port.value_or(default_port);
    if (!parts.path.empty()) url.target = parts.path;
    if (parts.query) url.target.append("?").append(*parts.query);
    if (parts.user_info) url.authorization = basic_authorization(*parts.user_info);
    return url;
}

}  // namespace

std::string host_and_port(const std::string& host, std::uint16_t port) {
    const bool brackets = host.find(':') != std::string::npos;
    return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Url, ErrorText> read_url(std::string_view text) {
    return read(text, "http", 80);
}

bool is_tls_url(std::string_view text) {
    return text::lower(parse_url(text).scheme) == tls_scheme;
}

Result<Url, ErrorText> read_tls_url(std::string_view text) {
    return read(text, tls_scheme, 443);
}

}  // namespace conductor::http
