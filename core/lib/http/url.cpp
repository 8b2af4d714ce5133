#include "core/lib/http/url.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/url_path.hpp"

namespace conductor::http {

namespace {

constexpr std::string_view tls_scheme = "https://";

// RFC 7617. A missing password counts as an empty one.
std::optional<std::string> basic_authorization(std::string_view user_info) {
    auto credentials = percent_decode(user_info);
    if (!credentials) return std::nullopt;
    if (user_info.find(':') == std::string_view::npos) *credentials += ':';
    std::vector<std::uint8_t> base64((credentials->size() + 2) / 3 * 4 + 1);  // OpenSSL appends a zero byte
    ::EVP_EncodeBlock(base64.data(), byte_view(*credentials).data(), static_cast<int>(credentials->size()));
    return "Basic " + std::string(base64.begin(), base64.end() - 1);
}

Result<Url, ErrorText> read(std::string_view text, std::string_view scheme, std::uint16_t default_port) {
    const auto invalid = [text](const std::string& why) {
        return ErrorText{"URL \"" + masked_url(text) + "\": " + why};
    };
    // A space or a control character would end the request line early.
    if (std::any_of(text.begin(), text.end(), [](char c) { return c <= ' ' || c == '\x7f'; }))
        return invalid("contains a space or a control character");
    auto rest = text.substr(0, text.find('#'));
    if (!text::lower(rest).starts_with(scheme))
        return invalid(is_tls_url(rest) ? "https is not supported here, use http"
                                        : "must begin with " + std::string{scheme});
    rest.remove_prefix(scheme.size());

    Url url;
    url.port = default_port;
    const auto end = std::min(rest.find_first_of("/?"), rest.size());
    auto authority = rest.substr(0, end);
    url.target = rest.substr(end);
    if (!url.target.starts_with('/')) url.target.insert(0, "/");
    if (const auto at = authority.rfind('@'); at != std::string_view::npos) {
        auto authorization = basic_authorization(authority.substr(0, at));
        if (!authorization) return invalid("invalid %-escape in the user name or password");
        url.authorization = std::move(*authorization);
        authority.remove_prefix(at + 1);
    }

    std::string_view port;
    if (authority.starts_with('[')) {
        const auto close = authority.find(']');
        if (close == std::string_view::npos) return invalid("`[` without `]`");
        url.host = authority.substr(1, close - 1);
        // RFC 6874 writes the `%` before a zone as `%25`. A bare `%` is accepted too.
        if (const auto zone = url.host.find("%25"); zone != std::string::npos && zone + 3 < url.host.size())
            url.host.erase(zone + 1, 2);
        port = authority.substr(close + 1);
        if (!port.empty() && port.front() != ':') return invalid("`]` must be followed by a port or the path");
    } else {
        const auto colon = std::min(authority.find(':'), authority.size());
        url.host = authority.substr(0, colon);
        port = authority.substr(colon);
    }
    if (url.host.empty()) return invalid("the host is missing");
    if (port.size() > 1) url.port = text::to_integer<std::uint16_t>(port.substr(1)).value_or(0);
    if (url.port == 0) return invalid("the port must be 1 to 65535");
    return url;
}

}  // namespace

std::string host_and_port(const std::string& host, std::uint16_t port) {
    const bool brackets = host.find(':') != std::string::npos;
    return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Url, ErrorText> read_url(std::string_view text) {
    return read(text, "http://", 80);
}

bool is_tls_url(std::string_view text) {
    return text::lower(text).starts_with(tls_scheme);
}

Result<Url, ErrorText> read_tls_url(std::string_view text) {
    return read(text, tls_scheme, 443);
}

}  // namespace conductor::http
