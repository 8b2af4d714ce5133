// Verifies the certificate of a TLS server with one handshake, for `conductorctl doctor`. Runs on the caller's
// executor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <optional>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/http/endpoint.hpp"

namespace conductor::cluster_view {

/// Both members are empty if the server could not be reached.
struct CertificateState {
    std::string error{};                               ///< why the handshake failed
    std::optional<std::chrono::seconds> expires_in{};  ///< until the first certificate of the chain expires
    std::chrono::seconds lifetime{std::chrono::seconds::max()};  ///< of the server's own certificate
};

/// `server.trust` is not null. `state` outlives the call.
boost::asio::awaitable<void> check_certificate(http::Endpoint server, Duration limit, CertificateState& state);

}  // namespace conductor::cluster_view
