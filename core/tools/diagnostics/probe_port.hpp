// Connects to a port of another member as this member would, and sends no request. Runs on the caller's
// executor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::diagnostics {

struct PortState {
    const char* result{"ok"};  ///< `ok`, `failed`, `closed` or `locked` (docs/design/doctor.md#the-rpc-method)
    std::string detail{};
    /// Why the handshake has failed; empty after a good one. Not set if the port was not asked for TLS.
    std::optional<std::string> tls_error{};
    bool handshake_stalled{false};
    boost::asio::ip::tcp::endpoint remote{};  ///< unless the result is `failed`
};

/// Takes at most twice `limit` and 0.5 s.
boost::asio::awaitable<PortState> probe_port(std::string address, std::string id, tls::Policy policy,
                                             Duration limit);

}  // namespace conductor::diagnostics
