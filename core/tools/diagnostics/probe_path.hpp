// Finds a path MTU black hole between this member and the Raft port of another, in either direction
// (docs/design/doctor.md#large-packets). Runs on the caller's executor, which must be one thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::diagnostics {

struct RaftPath {
    boost::asio::ip::tcp::endpoint remote;
    std::shared_ptr<const TlsTrust> trust;  ///< null for plain connections
    std::string own_id;
    std::string peer_id;
};

/// True only if the peer responds in small packets and not in full ones. Ends by `until`.
boost::asio::awaitable<bool> loses_large_packets(RaftPath path, Instant until);

}  // namespace conductor::diagnostics
