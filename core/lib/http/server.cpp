#include "core/lib/http/server.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <mutex>
#include <unordered_set>

#include "core/lib/base/check.hpp"
#include "core/lib/http/connection.hpp"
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
constexpr Duration stop_poll = std::chrono::milliseconds{10};

}  // namespace

// Connections run on several threads. The mutex guards the set of connections.
struct HttpServer::Shared {
    Shared(NextThread threads, HttpHandler& request_handler, ServerObserver& server_observer,
           HttpServerOptions server_options)
        : next{std::move(threads)},
          handler{request_handler},
          observer{server_observer},
          options{std::move(server_options)},
          bodies{options.bodies},
          acceptor{next()} {}

    const NextThread next;
    HttpHandler& handler;
    ServerObserver& observer;
    const HttpServerOptions options;
    BodyPool bodies;
    tcp::acceptor acceptor;
    TaskGroup listening;
    TaskGroup serving;

    std::mutex mutex;
    std::unordered_set<std::shared_ptr<HttpConnection>> connections;

    asio::awaitable<void> accept_all();
    asio::awaitable<void> serve(std::shared_ptr<HttpConnection> connection);

    // At the connection limit, closes the connection that has been idle longest; returns false if none is idle.
    // Go has no limit, but without one idle clients could use up the file descriptors that Raft needs.
    bool make_room() {
        std::shared_ptr<HttpConnection> oldest;
        {
            const std::lock_guard lock{mutex};
            if (connections.size() < options.max_connections) return true;
            std::optional<Instant> since;
            for (const auto& connection : connections) {
                const auto idle = connection->idle_since();
                if (!idle || (since && *since <= *idle)) continue;
                since = idle;
                oldest = connection;
            }
            if (oldest) connections.erase(oldest);  // it ends soon, and must not be chosen twice
        }
        observer.connection_refused();
        if (oldest) oldest->close_when_idle();
        return oldest != nullptr;
    }
};

namespace {

Result<tcp::endpoint, ErrorText> resolve(const asio::any_io_executor& executor,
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
    co_await connection->run();  // throws only if stop() cancels it; stop() then clears the set
    const std::lock_guard lock{mutex};
    connections.erase(connection);
}

asio::awaitable<void> HttpServer::Shared::accept_all() {
    LogRateLimiter error_log;
    while (acceptor.is_open()) {
        const auto thread = next();
        auto [error, socket] = co_await acceptor.async_accept(thread, asio::as_tuple(asio::use_awaitable));
        if (error == asio::error::operation_aborted) co_return;
        if (error) {
            // The usual cause is a lack of file descriptors, so pause before the next attempt.
            if (error_log.due(now()))
                logging::error(
                    "connections are not accepted",
                    {{"server", options.name}, {"err", error.message()}, {"event", "accept_failed"}});
            co_await pause_for(accept_pause);
            continue;
        }
        if (!make_room()) continue;
        auto connection =
            std::make_shared<HttpConnection>(std::move(socket), handler, observer, options, bodies);
        {
            const std::lock_guard lock{mutex};
            connections.insert(connection);
        }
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
    const auto endpoint = resolve(shared_->acceptor.get_executor(), shared_->options);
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
