// The connection to the builder's flashblocks stream. It reads all the time, also on a follower, so that no
// old message waits in the kernel. It decides for each message whether the server publishes it, and it
// reconnects without end. Runs on the server's executor.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "core/opstack/relay/server.hpp"

namespace conductor::relay {

/// Reads a `ws` or `wss` URL; op-conductor also accepts `http` and `https`. `ca` is as for http::read_endpoint.
[[nodiscard]] Result<http::Endpoint, ErrorText> read_builder_url(const std::string& url, const std::string& ca);

class BuilderLink {
public:
    BuilderLink(BuilderOptions options, Server& server, IsLeader is_leader, metrics::Metrics& metrics);

    /// Returns at once. Any thread.
    void start(const boost::asio::any_io_executor& executor);
    boost::asio::awaitable<void> stop();
    /// Any thread.
    [[nodiscard]] bool connected() const { return connected_.load(); }
    /// It has forwarded a message within the last second. Any thread.
    [[nodiscard]] bool forwards() const;

private:
    boost::asio::awaitable<void> run();
    /// Returns the error, or an empty string.
    boost::asio::awaitable<std::string> connect(const http::Endpoint& builder);
    /// Returns false if the connection has ended.
    boost::asio::awaitable<bool> relay_message();

    BuilderOptions options_;
    Server& server_;
    IsLeader is_leader_;
    metrics::Metrics& metrics_;
    std::unique_ptr<WebSocket> socket_;
    std::string chunk_;
    LogRateLimiter size_log_;
    bool stopping_{false};
    std::atomic<bool> connected_{false};
    std::atomic<Instant> forwarded_at_{Instant::min()};
    TaskGroup tasks_;
};

}  // namespace conductor::relay
