// An HTTP/1.1 server that behaves like Go's net/http: keep-alive, pipelining, chunked bodies, 100-continue, and
// read, write and idle timeouts. An HttpHandler supplies the routes. Every wait and buffer has a limit.
//
// A connection stays on one thread, except that its first accepted commit moves it into the lane
// (docs/design/load.md#a-dedicated-thread-for-commits). The server's functions may be called from any thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/result.hpp"
#include "core/lib/http/handler.hpp"
#include "core/lib/http/memory_budget.hpp"
#include "core/lib/http/server_observer.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::http {

/// The read, write and idle timeouts default to those of op-conductor.
struct HttpServerOptions {
    std::string address{"0.0.0.0"};  ///< name or literal; empty: every interface, both families
    std::uint16_t port{8545};        ///< 0: any free one
    std::string name{"rpc"};         ///< names the server in errors and logs
    Duration read_timeout{std::chrono::seconds{30}};   ///< a request, head and body
    Duration write_timeout{std::chrono::seconds{30}};  ///< from the end of the head to the end of the response
    Duration idle_timeout{std::chrono::seconds{120}};  ///< between requests
    Duration answer_reserve{std::chrono::milliseconds{100}};  ///< of write_timeout, kept for sending
    Duration linger{std::chrono::milliseconds{500}};          ///< for the client to read the last response
    Duration stop_grace{std::chrono::seconds{5}};             ///< for requests in progress at stop()
    Duration handshake_timeout{std::chrono::seconds{5}};
    Duration room_timeout{std::chrono::seconds{5}};  ///< a wait for memory or for a side thread
    std::size_t head_limit{(std::size_t{1} << 20U) + 4096};
    std::size_t max_connections{1024};
    std::size_t head_total{std::size_t{32} << 20U};
    std::size_t largest_body{std::size_t{32} << 20U};  ///< that the handler admits; the totals follow from it
    std::shared_ptr<MemoryBudget> answers;             ///< null: the server has a budget of its own
    /// The thread of the connections that commit. If it is not set, they stay on their threads.
    boost::asio::any_io_executor lane;
    /// Unless it is `off`, the port also accepts TLS. The handler decides what a plain client may do.
    tls::LivePolicy tls;
};

/// A server may have this many sockets open beyond `max_connections`, while it closes old ones for new ones.
inline constexpr std::size_t closing_connections = 8;

class HttpServer {
public:
    /// Returns the executor for the next connection: one thread (see IoThreads) or a strand. Called on any
    /// thread.
    using NextThread = std::function<boost::asio::any_io_executor()>;
    /// Threads, handler and observer outlive the server.
    HttpServer(NextThread next, HttpHandler& handler, ServerObserver& observer, HttpServerOptions options);
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;
    /// After listen() or admit(), stop() must have completed.
    ~HttpServer();

    /// Binds, starts to accept and returns the port. It blocks to resolve a name, so call it only at startup.
    /// An error names the address and the cause.
    [[nodiscard]] Result<std::uint16_t, ErrorText> listen();
    /// Like listen(), but clients wait in the backlog until admit(). Call admit() once, and not after stop().
    [[nodiscard]] Result<std::uint16_t, ErrorText> bind();
    void admit();

    /// Stops accepting and closes idle connections. Requests in progress get `stop_grace` and are then
    /// cancelled.
    boost::asio::awaitable<void> stop();

    [[nodiscard]] std::size_t connections() const;

private:
    struct Shared;
    std::shared_ptr<Shared> shared_;
};

}  // namespace conductor::http
