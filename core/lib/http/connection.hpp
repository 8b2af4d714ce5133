// Serves one HTTP connection in one coroutine. For each request it reads the head, lets the handler admit it,
// reads the body straight into its final buffer and writes the response. One watchdog timer limits every wait
// on the socket. Runs on the connection's executor unless a function says otherwise.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/lib/http/parser.hpp"
#include "core/lib/http/server.hpp"

namespace conductor::http {

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
public:
    HttpConnection(boost::asio::ip::tcp::socket socket, HttpHandler& handler, ServerObserver& observer,
                   const HttpServerOptions& options, BodyPool& bodies);

    /// Serves requests until the connection closes, and keeps this object alive meanwhile.
    boost::asio::awaitable<void> run();

    /// Closes the connection now if it is idle, or else after the current response. Any thread.
    void close_when_idle();
    /// The time at which the connection became idle; nothing during a request. Any thread.
    [[nodiscard]] std::optional<Instant> idle_since() const noexcept;

private:
    enum class Next : std::uint8_t { request, linger, close };

    boost::asio::awaitable<Next> serve_one();
    boost::asio::awaitable<Next> read_head(std::size_t& length);
    boost::asio::awaitable<Next> answer(const RequestHead& head);
    boost::asio::awaitable<BodyEnd> read_body(const RequestHead& head, Body& body, std::size_t limit);
    boost::asio::awaitable<BodyEnd> read_sized(Body& body, std::size_t length);
    boost::asio::awaitable<BodyEnd> read_chunked(Body& body, std::size_t limit);
    /// Returns true if the whole body was skipped, so that the connection can be reused.
    boost::asio::awaitable<bool> discard_body(const RequestHead& head);
    boost::asio::awaitable<Next> write(const RequestHead& head, HttpResponse response, bool close);

    boost::asio::awaitable<bool> write_text(std::string text);
    boost::asio::awaitable<void> linger();

    boost::asio::awaitable<Result<std::size_t>> read_some(std::span<char> into);
    boost::asio::awaitable<Result<std::size_t>> read_more(std::size_t step);

    /// Sets the deadline for all following waits on the socket.
    void set_deadline(Instant when);

    boost::asio::ip::tcp::socket socket_;
    boost::asio::steady_timer watchdog_;
    HttpHandler& handler_;
    ServerObserver& observer_;
    const HttpServerOptions& options_;
    BodyPool& bodies_;
    const std::string peer_;  ///< `host:port` of the client

    std::string input_;                    ///< received and not yet parsed
    std::optional<RequestParser> parser_;  ///< of the current request
    std::uint64_t deadline_count_{0};      ///< counts calls of set_deadline(), so that a stale timer is ignored
    bool expired_{false};
    bool closing_{false};
    bool after_post_{false};
    bool peer_ended_{false};                      ///< the client has shut down its sending side
    std::atomic<std::int64_t> idle_since_ns_{0};  ///< 0 during a request
    Instant write_by_;
};

}  // namespace conductor::http
