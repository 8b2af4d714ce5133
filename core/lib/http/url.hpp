// Parses a URL into the parts that the client needs to connect and to send a request. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"

namespace conductor::http {

/// `host:port`, with brackets around an IPv6 address.
[[nodiscard]] std::string host_and_port(const std::string& host, std::uint16_t port);

struct Url {
    std::string host;  ///< name or literal, without brackets
    std::uint16_t port{80};
    std::string target{"/"};  ///< path and query as written; begins with '/'
    /// The `Authorization` value for the URL's user and password, as Go sends it; usually empty. Never log it.
    std::string authorization;

    [[nodiscard]] std::string place() const { return host_and_port(host, port); }
    friend bool operator==(const Url&, const Url&) = default;
};

/// Accepts only `http`. A fragment is dropped. User and password may contain %-escapes. An error shows the URL
/// with its secrets masked.
[[nodiscard]] Result<Url, ErrorText> read_url(std::string_view text);

[[nodiscard]] bool is_tls_url(std::string_view text);
/// Like read_url(), for `https`. The default port is 443.
[[nodiscard]] Result<Url, ErrorText> read_tls_url(std::string_view text);

}  // namespace conductor::http
