#include "core/http/url.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/base/masked_url.hpp"
#include "core/base/url_scheme.hpp"

namespace conductor::http {

namespace {

constexpr std::string_view tls_scheme = "https://";
constexpr std::string_view digits64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string base64(std::string_view bytes) {
    std::string out;
    while (!bytes.empty()) {
        const auto group = bytes.substr(0, 3);
        std::uint32_t bits = 0;
        for (std::size_t i = 0; i < 3; ++i)
            bits = bits << 8U | (i < group.size() ? static_cast<unsigned char>(group[i]) : 0U);
        for (std::size_t i = 0; i < 4; ++i)
            out += i <= group.size() ? digits64[bits >> (18U - 6U * i) & 0x3FU] : '=';
        bytes.remove_prefix(group.size());
    }
    return out;
}

// Nothing where a `%` begins no escape.
std::optional<std::string> percent_decoded(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const bool escape = text.front() == '%';
        if (!escape) {
            out += text.front();
            text.remove_prefix(1);
            continue;
        }
        unsigned char byte = 0;
        if (text.size() < 3) return std::nullopt;
        const auto [stop, error] = std::from_chars(text.data() + 1, text.data() + 3, byte, 16);
        if (error != std::errc{} || stop != text.data() + 3) return std::nullopt;
        out += static_cast<char>(byte);
        text.remove_prefix(3);
    }
    return out;
}

// RFC 7617. A user without a password has an empty one.
std::optional<std::string> basic_authorization(std::string_view user_info) {
    const auto colon = std::min(user_info.find(':'), user_info.size());
    const auto user = percent_decoded(user_info.substr(0, colon));
    const auto password = percent_decoded(user_info.substr(std::min(colon + 1, user_info.size())));
    if (!user || !password) return std::nullopt;
    return "Basic " + base64(*user + ":" + *password);
}

// `port_of_scheme` where the text names none.
Result<Url, ErrorText> read(std::string_view text, std::string_view scheme, std::uint16_t port_of_scheme) {
    const auto wrong = [text](const std::string& why) {
        return ErrorText{"URL \"" + masked_url(text) + "\": " + why};
    };
    // A blank or a control character would end the request line early.
    if (std::any_of(text.begin(), text.end(), [](char c) { return c <= ' ' || c == '\x7f'; }))
        return wrong("holds a blank or a control character");
    auto rest = text.substr(0, text.find('#'));
    if (!has_scheme(rest, scheme))
        return wrong(is_tls_url(rest) ? "https is not supported here, use http"
                                      : "must begin with " + std::string{scheme});
    rest.remove_prefix(scheme.size());

    Url url;
    url.port = port_of_scheme;
    const auto end = std::min(rest.find_first_of("/?"), rest.size());
    auto authority = rest.substr(0, end);
    url.target = rest.substr(end);
    if (!url.target.starts_with('/')) url.target.insert(0, "/");
    if (const auto at = authority.rfind('@'); at != std::string_view::npos) {
        auto authorization = basic_authorization(authority.substr(0, at));
        if (!authorization) return wrong("a `%` in user or password begins no escape");
        url.authorization = std::move(*authorization);
        authority.remove_prefix(at + 1);
    }

    std::string_view port;
    if (authority.starts_with('[')) {
        const auto close = authority.find(']');
        if (close == std::string_view::npos) return wrong("`[` without `]`");
        url.host = authority.substr(1, close - 1);
        // RFC 6874 writes the `%` before a zone as `%25`. A bare `%` is accepted too.
        if (const auto zone = url.host.find("%25"); zone != std::string::npos && zone + 3 < url.host.size())
            url.host.erase(zone + 1, 2);
        port = authority.substr(close + 1);
        if (!port.empty() && port.front() != ':') return wrong("`]` must be followed by a port or the path");
    } else {
        const auto colon = std::min(authority.find(':'), authority.size());
        url.host = authority.substr(0, colon);
        port = authority.substr(colon);
    }
    if (url.host.empty()) return wrong("names no host");
    if (port.size() > 1) {
        const auto* last = port.data() + port.size();
        const auto [stop, error] = std::from_chars(port.data() + 1, last, url.port);
        if (error != std::errc{} || stop != last || url.port == 0) return wrong("the port must be 1 to 65535");
    }
    return url;
}

}  // namespace

std::string Url::place() const {
    const bool brackets = host.find(':') != std::string::npos;
    return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Url, ErrorText> read_url(std::string_view text) {
    return read(text, "http://", 80);
}

bool is_tls_url(std::string_view text) noexcept {
    return has_scheme(text, tls_scheme);
}

Result<Url, ErrorText> read_tls_url(std::string_view text) {
    return read(text, tls_scheme, 443);
}

}  // namespace conductor::http
