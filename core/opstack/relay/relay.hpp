// The flashblocks relay (docs/flashblocks.md): forwards the builder's WebSocket stream to many clients while
// this member leads. It has a thread of its own, so no client delays a commit or an election.
//
//   builder -> BuilderLink -> Server -> one Channel for each client
#pragma once

#include "core/lib/runtime/io_threads.hpp"
#include "core/opstack/relay/builder_link.hpp"
#include "core/opstack/relay/server.hpp"

namespace conductor::relay {

class Relay {
public:
    /// `metrics` outlives the relay.
    Relay(BuilderOptions builder, ServerOptions server, const IsLeader& is_leader, metrics::Metrics& metrics);
    /// Calls stop() and waits for the thread, at most about 1 s.
    ~Relay();
    Relay(const Relay&) = delete;
    Relay& operator=(const Relay&) = delete;

    /// Opens the port and returns its number. Does not wait for the builder.
    [[nodiscard]] Result<std::uint16_t> start();
    /// Begins to close all connections and returns at once.
    void stop();
    /// Any thread.
    [[nodiscard]] bool builder_connected() const { return builder_.connected(); }
    [[nodiscard]] bool relays() const { return builder_.forwards(); }

private:
    boost::asio::awaitable<void> close_all();

    IoThreads thread_{1};
    Server server_;
    BuilderLink builder_;
    TaskGroup closing_;
    bool stopped_{false};
};

}  // namespace conductor::relay
