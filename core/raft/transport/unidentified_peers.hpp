// The shared limits for connections that have not yet named a member or the leader: 256 sockets and 64 MiB.
// Above a limit the oldest or largest connection is closed, so a member's new connection is never refused
// because of others. One executor.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "core/raft/consensus/raft.hpp"

namespace conductor::transport {

struct UnidentifiedPeerLimits {
    std::size_t sockets{256};
    std::size_t bytes{64 << 20};
};

class UnidentifiedPeers {
public:
    explicit UnidentifiedPeers(UnidentifiedPeerLimits limits) : limits_{limits} {}

    /// Adds a connection. Returns the oldest one if it must be closed.
    [[nodiscard]] std::optional<consensus::Connection> enter(consensus::Connection id);
    /// Records a connection's memory. Returns the largest one, perhaps the same, if it must be closed.
    [[nodiscard]] std::optional<consensus::Connection> holds(consensus::Connection id, std::size_t bytes);
    /// Removes a connection that was closed or identified.
    void leave(consensus::Connection id);

    [[nodiscard]] std::size_t sockets() const noexcept { return held_.size(); }
    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

private:
    UnidentifiedPeerLimits limits_;
    std::map<consensus::Connection, std::size_t> held_;  // ordered by age
    std::size_t bytes_{0};
};

}  // namespace conductor::transport
