// The shared limits for connections that have named a member or the leader
// (docs/formats/wire.md#limits-on-memory). Without TLS anyone can name one. So no connection is refused for
// lack of room: the one that looks least like a working leader is closed. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/raft.hpp"

namespace conductor::transport {

class IdentifiedPeers {
public:
    /// `shared_bytes` is for all incomplete messages but the largest, which has only the limit of one message.
    IdentifiedPeers(std::size_t sockets, std::size_t shared_bytes)
        : max_sockets_{sockets}, shared_bytes_{shared_bytes} {}

    /// Adds a connection. Returns another one if that must be closed.
    [[nodiscard]] std::optional<consensus::Connection> enter(consensus::Connection id, Instant now);
    /// The connection has shown a member's certificate, or has carried an append that was accepted.
    void prove(consensus::Connection id);
    /// Bytes have arrived, and the incomplete message needs `bytes` of memory. Returns a connection, perhaps
    /// the same, that must be closed. Call it again after that one has left.
    [[nodiscard]] std::optional<consensus::Connection> holds(consensus::Connection id, std::size_t bytes,
                                                             Instant now);
    /// A message is complete. The connection keeps `bytes` for what has arrived behind it.
    void completed(consensus::Connection id, std::size_t bytes, Instant now);
    void leave(consensus::Connection id) { held_.erase(id); }

private:
    struct Held {
        std::size_t bytes{0};
        Instant begun{};  ///< of the incomplete message
        Instant heard{};
        bool proven{false};
    };
    [[nodiscard]] bool within_budget() const;

    std::size_t max_sockets_;
    std::size_t shared_bytes_;
    std::map<consensus::Connection, Held> held_;
};

}  // namespace conductor::transport
