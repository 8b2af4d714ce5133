// Checks the syntax of URLs and listen addresses. An error quotes the value and, if possible, says
// how to write it. Nothing is resolved or dialled. Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/config/file.hpp"

namespace conductor::config {

/// Empty if `url` has a host and begins with `scheme`, with `http`, or with the TLS variant of either.
[[nodiscard]] std::string url_error(std::string_view url, const std::string& scheme = "http");
/// Empty if `host` is an IP address or may be a host name.
[[nodiscard]] std::string host_error(std::string_view host);
/// An item of `peers.rpc`: `id=url`.
[[nodiscard]] Result<PeerRpc, ErrorText> parse_peer(std::string_view item);

}  // namespace conductor::config
