#include "core/lib/http/connection.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "core/lib/http/request_head.hpp"
#include "core/lib/http/url.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/listener.hpp"

namespace conductor::http {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t head_step = 4096;

std::string peer_of(const asio::ip::tcp::socket& socket) {
    error_code gone;
    const auto peer = socket.remote_endpoint(gone);
    return gone ? std::string{} : host_and_port(unmap_ipv4(peer.address()).to_string(), peer.port());
}

HttpResponse expectation_failed() {
    return {417, {{"Connection", "close"}}, {}};
}

}  // namespace

HttpConnection::HttpConnection(asio::ip::tcp::socket socket, HttpHandler& handler, ServerObserver& observer,
                               const HttpServerOptions& options, BodyPool& bodies)
    : socket_{std::move(socket)},
      watchdog_{socket_.get_executor()},
      handler_{handler},
      observer_{observer},
      options_{options},
      bodies_{bodies},
      peer_{peer_of(socket_)},
      idle_since_ns_{now().time_since_epoch().count()} {}

std::optional<Instant> HttpConnection::idle_since() const noexcept {
    const auto since = idle_since_ns_.load(std::memory_order_relaxed);
    if (since == 0) return std::nullopt;
    return Instant{Duration{since}};
}

void HttpConnection::close_when_idle() {
    auto close = [self = shared_from_this()] {
        self->closing_ = true;
        if (!self->idle_since()) return;
        error_code ignored;
        self->socket_.cancel(ignored);
    };
    asio::post(socket_.get_executor(), std::move(close));
}

// One timer for many operations is cheaper than one for each, because a body takes many reads.
void HttpConnection::set_deadline(Instant when) {
    expired_ = false;
    watchdog_.expires_after(std::max(when - now(), Duration{0}));
    auto expire = [self = weak_from_this(), deadline_id = ++deadline_count_](error_code error) {
        const auto alive = self.lock();
        if (error || !alive || alive->deadline_count_ != deadline_id) return;
        alive->expired_ = true;
        error_code ignored;
        alive->socket_.cancel(ignored);
    };
    watchdog_.async_wait(std::move(expire));
}

asio::awaitable<void> HttpConnection::run() {
    const auto self = shared_from_this();
    error_code ignored;
    socket_.set_option(asio::ip::tcp::no_delay{true}, ignored);
    socket_.set_option(asio::socket_base::keep_alive{true}, ignored);

    auto next = Next::request;
    while (next == Next::request) next = co_await serve_one();
    if (next == Next::linger) co_await linger();
    watchdog_.cancel();
    socket_.close(ignored);
}

asio::awaitable<HttpConnection::Next> HttpConnection::serve_one() {
    std::size_t length = 0;
    const auto next = co_await read_head(length);
    if (next != Next::request) co_return next;

    auto head = parse_head(parser_.emplace(), std::string_view{input_}.substr(0, length));
    input_.erase(0, length);
    write_by_ = now() + options_.write_timeout;
    if (!head) {
        set_deadline(write_by_);
        co_await write_text(std::move(head.error().response));
        co_return Next::linger;
    }
    after_post_ = head->method == "POST";
    co_return co_await answer(*head);
}

asio::awaitable<HttpConnection::Next> HttpConnection::read_head(std::size_t& length) {
    if (closing_) co_return Next::close;
    if (input_.empty()) {
        if (input_.capacity() > 2 * head_step) input_.shrink_to_fit();
        const auto since = now();
        idle_since_ns_.store(since.time_since_epoch().count(), std::memory_order_relaxed);
        set_deadline(since + options_.idle_timeout);
        const auto got = co_await read_more(head_step);
        if (!got) co_return Next::close;
    }
    idle_since_ns_.store(0, std::memory_order_relaxed);
    set_deadline(now() + options_.read_timeout);

    // Some old clients send an extra line break after a POST.
    for (int spare = 4; after_post_ && spare > 0; --spare) {
        if (input_.empty() && !co_await read_more(head_step)) co_return Next::close;
        if (input_.front() != '\r' && input_.front() != '\n') break;
        input_.erase(0, 1);
    }
    for (std::size_t searched = 0;;) {
        length = head_length(std::string_view{input_}.substr(0, options_.head_limit), searched);
        if (length != 0) co_return Next::request;
        searched = input_.size();
        if (searched > options_.head_limit) {
            co_await write_text(head_too_large().response);
            co_return Next::linger;
        }
        const auto got = co_await read_more(head_step);
        if (got) continue;
        // As in Go, only a client that closes in the middle of a head gets a response. A timeout gets none.
        if (got.error() != asio::error::eof || input_.find('\n') == std::string_view::npos)
            co_return Next::close;
        co_await write_text(bad_request().response);
        co_return Next::linger;
    }
}

asio::awaitable<HttpConnection::Next> HttpConnection::answer(const RequestHead& head) {
    if (head.expects_unknown) co_return co_await write(head, expectation_failed(), true);

    auto admission = handler_.admit(head);
    if (admission.at_once) {
        const bool reusable = co_await discard_body(head);
        co_return co_await write(head, std::move(*admission.at_once), !reusable);
    }
    auto body = bodies_.take();
    const auto end = co_await read_body(head, body, admission.body_limit);
    if (end == BodyEnd::no_room) {
        observer_.body_refused(head.content_length, 0);
        co_return co_await write(head, text_response(503, "too many requests in progress"), true);
    }
    HttpRequest request{head, body, end, write_by_ - options_.answer_reserve, peer_};
    auto response = co_await handler_.answer(request);
    co_return co_await write(head, std::move(response), end != BodyEnd::complete);
}

asio::awaitable<HttpConnection::Next> HttpConnection::write(const RequestHead& head, HttpResponse response,
                                                            bool close) {
    set_deadline(std::max(write_by_, now() + options_.answer_reserve));
    const bool announced = std::ranges::count(response.fields, HeaderField{"Connection", "close"}) > 0;
    close = close || announced || closing_ || !head.keep_alive || response.last;
    // Like Go, send the Connection field only if it differs from the default of the client's HTTP version.
    std::string_view connection;
    if (head.minor == 1 && close && !announced && !peer_ended_) connection = "close";
    if (head.minor == 0 && !close) connection = "keep-alive";
    const auto date = http_date(std::chrono::system_clock::to_time_t(wall_clock()));
    const auto wire = to_wire(std::move(response), head, connection, date);
    const std::array buffers{asio::buffer(wire.head), asio::buffer(wire.body)};
    const auto [error, size] =
        co_await asio::async_write(socket_, buffers, asio::as_tuple(asio::use_awaitable));
    if (error) co_return Next::close;
    co_return close ? Next::linger : Next::request;
}

asio::awaitable<bool> HttpConnection::write_text(std::string text) {
    const auto buffer = asio::buffer(text);
    const auto [error, size] = co_await asio::async_write(socket_, buffer, asio::as_tuple(asio::use_awaitable));
    co_return !error;
}

// Closing a socket with unread input sends a reset, which can destroy the response before the client reads it.
// So shut down only the sending side, and discard input until the client closes or the linger time ends.
asio::awaitable<void> HttpConnection::linger() {
    error_code ignored;
    socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
    set_deadline(now() + options_.linger);
    constexpr std::size_t max_discarded = 256U << 20U;  // close earlier if the client keeps sending
    for (std::size_t discarded = 0; discarded < max_discarded;) {
        input_.clear();
        const auto got = co_await read_more(std::size_t{64} * 1024);
        if (!got) co_return;
        discarded += *got;
    }
}

asio::awaitable<Result<std::size_t>> HttpConnection::read_some(std::span<char> into) {
    const error_code timed_out{asio::error::timed_out};
    if (expired_) co_return timed_out;
    const auto buffer = asio::buffer(into.data(), into.size());
    const auto [error, size] = co_await socket_.async_read_some(buffer, asio::as_tuple(asio::use_awaitable));
    if (error == asio::error::eof) peer_ended_ = true;
    if (error) co_return expired_ ? timed_out : error;
    co_return size;
}

asio::awaitable<Result<std::size_t>> HttpConnection::read_more(std::size_t step) {
    const auto filled = input_.size();
    input_.resize(filled + step);
    const auto got = co_await read_some(std::span{input_}.subspan(filled));
    input_.resize(filled + (got ? *got : 0));
    co_return got;
}

}  // namespace conductor::http
