// Serves one HTTP connection in one coroutine. For each request it reads the head, lets the handler admit it,
// reads the body straight into its final buffer and writes the response. One watchdog timer limits every wait
// on the socket. Runs on the connection's executor unless a function says otherwise.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/lib/http/crowding.hpp"
#include "core/lib/http/memory_budget.hpp"
#include "core/lib/http/parser.hpp"
#include "core/lib/http/server.hpp"
#include "core/lib/runtime/log_allowance.hpp"
#include "core/lib/tls/stream.hpp"

namespace conductor::http {

/// What the connections of one server share. Any thread.
struct Port {
    Port(HttpHandler& request_handler, ServerObserver& server_observer, HttpServerOptions server_options);

    HttpHandler& handler;
    ServerObserver& observer;
    const HttpServerOptions options;
    const std::shared_ptr<MemoryBudget> heads;
    const std::shared_ptr<MemoryBudget> bodies;
    const std::shared_ptr<MemoryBudget> lane_bodies;
    const std::shared_ptr<MemoryBudget> answers;
    BodyPool lane_buffers;
    /// Sockets that drop() has not closed yet. A posted close may outlive the server.
    const std::shared_ptr<std::atomic<std::size_t>> closing{std::make_shared<std::atomic<std::size_t>>(0)};
    LogAllowance tls_lines;
    LogAllowance memory_lines;
};

class HttpConnection final : public std::enable_shared_from_this<HttpConnection>, private Resources {
public:
    /// `in_lane` is for into_lane().
    HttpConnection(tls::Stream stream, Port& port, bool in_lane = false);

    /// Serves requests, and keeps this object alive meanwhile. Returns false when the connection has closed,
    /// and true after its first accepted commit: into_lane() then continues it.
    boost::asio::awaitable<bool> run();
    /// Hands the socket to a new object on `executor`. Returns null if the connection has ended.
    [[nodiscard]] std::shared_ptr<HttpConnection> into_lane(const boost::asio::any_io_executor& executor);

    /// Closes the connection now if it is idle, or else after the current response. Any thread.
    void close_when_idle();
    /// Closes the connection now. A handler that has its request runs to its end. Any thread.
    void drop();
    /// Any thread.
    [[nodiscard]] Occupant occupant() const noexcept;

private:
    enum class Next : std::uint8_t { request, linger, close };
    static constexpr std::size_t head_step = 4096;

    boost::asio::awaitable<Next> greet();
    /// Updates `client_`. Returns false if its certificate is no longer trusted.
    [[nodiscard]] bool check_certificate();
    void log_tls_failure(const std::string& cause);

    boost::asio::awaitable<Next> serve_one();
    boost::asio::awaitable<Next> read_head(std::size_t& length);
    boost::asio::awaitable<Next> answer(const RequestHead& head);
    /// Reads the body and asks the handler. The body's memory is free again before the response is written.
    boost::asio::awaitable<HttpResponse> respond(const RequestHead& head, std::size_t limit, BodyEnd& end);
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

    // The connection's share of memory and threads.
    [[nodiscard]] bool in_lane() const noexcept override { return in_lane_; }
    [[nodiscard]] bool hold_answer(std::size_t bytes) override;
    boost::asio::awaitable<bool> run_aside(SideThread& thread, std::size_t bytes,
                                           boost::asio::awaitable<void> work) override;
    /// Resizes `claim`, and waits if there is no room. Returns false if none came.
    boost::asio::awaitable<bool> wait_for_memory(MemoryClaim& claim, std::size_t bytes, std::size_t wanted);
    /// Waits a little longer with each call. Returns false if the request must give up.
    boost::asio::awaitable<bool> back_off(Instant began);
    /// Keeps the memory of the request while the handler works. Returns false if it must give way already.
    [[nodiscard]] bool begin_work();
    void end_work();
    /// The function by which a budget ends the current request.
    [[nodiscard]] std::function<void()> give_way(const char* buffers);
    void log_no_room(const char* buffers);

    tls::Stream stream_;
    const boost::asio::any_io_executor executor_;
    boost::asio::steady_timer watchdog_;
    boost::asio::steady_timer pause_;
    Port& port_;
    const HttpServerOptions& options_;
    const bool in_lane_;
    ClientInfo client_;
    std::string peer_;  ///< `host:port` of the client

    std::string input_;                    ///< received and not yet parsed
    std::optional<RequestParser> parser_;  ///< of the current request
    std::uint64_t deadline_count_{0};      ///< counts calls of set_deadline(), so that a stale timer is ignored
    bool expired_{false};
    bool closing_{false};
    bool idle_{false};
    bool after_post_{false};
    bool peer_ended_{false};  ///< the client has shut down its sending side
    Instant write_by_;
    std::atomic<Instant> active_;
    std::atomic<Instant> committed_{Instant::min()};
    std::atomic<bool> working_{false};
    std::atomic<bool> evicted_{false};  ///< the request must free its memory, and is the last one

    // Last, because a budget uses the other members until the claims end.
    MemoryClaim head_memory_;
    MemoryClaim body_memory_;
    MemoryClaim answer_memory_;
};

}  // namespace conductor::http
