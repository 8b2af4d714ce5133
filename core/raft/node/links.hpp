// The network as the node loop sees it. RaftLinks implements it with sockets. Core thread; no method calls back
// before it returns.
#pragma once

#include <variant>
#include <vector>

#include "core/raft/consensus/message.hpp"
#include "core/raft/wire/entry.hpp"

namespace conductor::raft_node {

/// The data of a request, which the protocol does not keep: the entries of an append or a snapshot's state.
struct RequestBody {
    std::vector<wire::EncodedEntry> entries;
    Bytes payload;
};

[[nodiscard]] inline bool expects_reply(const consensus::Message& message) {
    return std::holds_alternative<consensus::AppendRequest>(message) ||
           std::holds_alternative<consensus::VoteRequest>(message) ||
           std::holds_alternative<consensus::SnapshotRequest>(message) ||
           std::holds_alternative<consensus::TimeoutNowRequest>(message);
}

class Links {
public:
    virtual ~Links() = default;
    /// Called with the latest configuration before any message to a new member. A removed member may still be
    /// sent the entry that removes it.
    virtual void set_members(const consensus::Configuration& members) = 0;
    /// Queues a request or a response without blocking.
    virtual void post(consensus::OutgoingMessage outgoing, RequestBody body) = 0;
    /// Closes the connection of this request without a response.
    virtual void close_connection(consensus::Exchange exchange) = 0;
    /// Closes the connection that carries entries to the member. The next request dials again.
    virtual void reopen_bulk(const ServerId& member) = 0;
    /// Whether the member's host has received another part of a long append since the last call.
    [[nodiscard]] virtual bool delivers_to(const ServerId& member) = 0;
};

}  // namespace conductor::raft_node
