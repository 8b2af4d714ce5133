// The parts of a URL that a client needs to dial and to ask. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.hpp"

namespace conductor::http {

/// `host:port`, with brackets around an IPv6 address.
[[nodiscard]] std::string host_and_port(const std::string& host, std::uint16_t port);

struct Url {
    std::string host;  ///< name or literal, without brackets
    std::uint16_t port{80};
    std::string target{"/"};  ///< path and query as they stand; begins with '/'
    /// The `Authorization` that user and password of the URL stand for, as Go's client sends it; mostly empty.
    /// Never shown.
    std::string authorization;

    [[nodiscard]] std::string place() const { return host_and_port(host, port); }
    friend bool operator==(const Url&, const Url&) = default;
};

/// `http` only. A fragment is dropped; user and password may hold %-escapes.
///   errors  a sentence that names the URL without its secrets and what is wrong with it
[[nodiscard]] Result<Url, ErrorText> read_url(std::string_view text);

/// `https://…`; port 443 where none is named. Otherwise as read_url, for whoever can speak TLS.
[[nodiscard]] bool is_tls_url(std::string_view text) noexcept;
[[nodiscard]] Result<Url, ErrorText> read_tls_url(std::string_view text);

}  // namespace conductor::http
