#include "core/lib/http/server.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <mutex>
#include <vector>

#include "core/lib/base/check.hpp"
#include "core/lib/http/connection.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/errno_text.hpp"
#include "core/lib/runtime/listener.hpp"
#include "core/lib/runtime/log_rate_limiter.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::http {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr Duration accept_pause = std::chrono::milliseconds{50};
constexpr Duration closing_poll = std::chrono::milliseconds{1};
constexpr Duration stop_poll = std::chrono::milliseconds{10};

}  // namespace

// Connections run on several threads. The mutex guards the list of connections.
struct HttpServer::Shared {
    Shared(NextThread threads, HttpHandler& request_handler, ServerObserver& server_observer,
           HttpServerOptions server_options)
        : next{std::move(threads)},
          port{request_handler, server_observer, std::move(server_options)},
          acceptor{next()} {}

    const NextThread next;
    Port port;
    const HttpServerOptions& options{port.options};
    tcp::acceptor acceptor;
    TaskGroup listening;
    TaskGroup serving;

    std::mutex mutex;
    std::vector<std::shared_ptr<HttpConnection>> connections;
    bool stopping{false};
    LogAllowance crowding_lines;

    asio::awaitable<void> accept_all();
    asio::awaitable<void> serve(std::shared_ptr<HttpConnection> connection);

    // A new connection is always taken, because it may be the node's. Go has no limit, but without one clients
    // could use up the file descriptors that the store and Raft need.
    void add(std::shared_ptr<HttpConnection> connection) {
        {
            const std::lock_guard lock{mutex};
            if (connections.size() < options.max_connections)
                return connections.push_back(std::move(connection));
            std::vector<Occupant> occupants;
            occupants.reserve(connections.size());
            for (const auto& open : connections) occupants.push_back(open->occupant());
            connections[first_to_close(occupants)].swap(connection);
        }
        connection->drop();
        port.observer.connection_refused();
        crowding_lines.warn(
            "too many connections, one was closed",
            {{"server", options.name}, {"limit", options.max_connections}, {"event", "connection_shed"}});
    }
};

namespace {

Result<tcp::endpoint, ErrorText> listening_endpoint(const asio::any_io_executor& executor,
                                                    const HttpServerOptions& options) {
    if (options.address.empty()) return tcp::endpoint{tcp::v6(), options.port};
    tcp::resolver resolver{executor};
    error_code error;
    const auto found = resolver.resolve(options.address, std::to_string(options.port),
                                        tcp::resolver::passive | tcp::resolver::numeric_service, error);
    if (error || found.empty())
        return ErrorText{"cannot resolve " + options.name + " address " + options.address + ": " +
                         error.message()};
    return preferred(Endpoints(found.begin(), found.end()));
}

}  // namespace

HttpServer::HttpServer(NextThread next, HttpHandler& handler, ServerObserver& observer,
                       HttpServerOptions options)
    : shared_{std::make_shared<Shared>(std::move(next), handler, observer, std::move(options))} {}

HttpServer::~HttpServer() {
    CONDUCTOR_CHECK(shared_->listening.size() == 0);
    CONDUCTOR_CHECK(shared_->serving.size() == 0);
}

std::size_t HttpServer::connections() const {
    return shared_->serving.size();
}

asio::awaitable<void> HttpServer::Shared::serve(std::shared_ptr<HttpConnection> connection) {
    const bool commits = co_await connection->run();  // throws only if stop() cancels it, which clears the list
    auto thread = co_await asio::this_coro::executor;
    if (options.lane) thread = options.lane;
    std::shared_ptr<HttpConnection> moved;
    {
        const std::lock_guard lock{mutex};
        const auto place = std::ranges::find(connections, connection);
        if (place == connections.end()) co_return;  // it was dropped
        if (commits && !stopping) moved = connection->into_lane(thread);
        *place = moved;
        if (!moved) connections.erase(place);
    }
    if (moved) serving.spawn(thread, serve(moved));
}

asio::awaitable<void> HttpServer::Shared::accept_all() {
    LogRateLimiter error_log;
    while (acceptor.is_open()) {
        while (*port.closing >= closing_connections) co_await pause_for(closing_poll);
        const auto thread = next();
        auto [error, socket] = co_await acceptor.async_accept(thread, asio::as_tuple(asio::use_awaitable));
        if (error == asio::error::operation_aborted) co_return;
        if (error) {
            free_spare_descriptors(error.value());
            // The usual cause is a lack of file descriptors, so pause before the next attempt.
            if (error_log.due(now()))
                logging::error(
                    "connections are not accepted",
                    {{"server", options.name}, {"err", error.message()}, {"event", "accept_failed"}});
            co_await pause_for(accept_pause);
            continue;
        }
        auto connection = std::make_shared<HttpConnection>(tls::Stream{std::move(socket)}, port);
        add(connection);
        serving.spawn(thread, serve(connection));
    }
}

Result<std::uint16_t, ErrorText> HttpServer::listen() {
    auto port = bind();
    if (port) admit();
    return port;
}

void HttpServer::admit() {
    shared_->listening.spawn(shared_->acceptor.get_executor(), shared_->accept_all());
}

Result<std::uint16_t, ErrorText> HttpServer::bind() {
    const auto endpoint = listening_endpoint(shared_->acceptor.get_executor(), shared_->options);
    if (!endpoint) return endpoint.error();
    auto& acceptor = shared_->acceptor;
    auto error = listen_at(acceptor, *endpoint);
    const auto bound = error ? tcp::endpoint{} : acceptor.local_endpoint(error);
    if (!error) return bound.port();
    const auto wanted = shared_->options.address + ":" + std::to_string(shared_->options.port);
    return ErrorText{"failed to bind to address \"" + wanted + "\": listen tcp " + wanted +
                     ": bind: " + errno_text(error)};
}

asio::awaitable<void> HttpServer::stop() {
    const auto shared = shared_;
    auto close = [shared] {
        error_code ignored;
        shared->acceptor.close(ignored);
    };
    asio::post(shared->acceptor.get_executor(), std::move(close));
    co_await shared->listening.stop();

    {
        const std::lock_guard lock{shared->mutex};
        shared->stopping = true;
        for (const auto& connection : shared->connections) connection->close_when_idle();
    }
    asio::steady_timer timer{co_await asio::this_coro::executor};
    for (Duration waited{0}; waited < shared->options.stop_grace && shared->serving.size() > 0;
         waited += stop_poll) {
        timer.expires_after(stop_poll);
        const auto [error] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
        if (error) break;
    }
    co_await shared->serving.stop();
    const std::lock_guard lock{shared->mutex};
    shared->connections.clear();
}

}  // namespace conductor::http
