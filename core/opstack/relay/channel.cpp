#include "core/opstack/relay/channel.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/tls/stream.hpp"

namespace conductor::relay {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr Duration closing_limit = std::chrono::seconds{5};
/// Pongs pile up if a peer sends pings and does not read.
constexpr std::size_t max_control_bytes = std::size_t{64} << 10U;
/// Without this limit the kernel keeps up to 4 MiB for each client that does not read. Many such clients would
/// use up the host's TCP memory, which Raft needs too.
constexpr int max_unsent_in_kernel = 128 * 1024;

tcp::socket::wait_type awaited_by(TlsSession::Step step) {
    return step == TlsSession::Step::wants_read ? tcp::socket::wait_read : tcp::socket::wait_write;
}

}  // namespace

Channel::Channel(tcp::socket socket)
    : socket_{std::move(socket)}, deadline_{socket_.get_executor()}, ping_timer_{socket_.get_executor()} {
    error_code error;
    socket_.set_option(tcp::no_delay{true}, error);
    ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max_unsent_in_kernel,
                 sizeof max_unsent_in_kernel);
    socket_.non_blocking(true, error);
    if (error) close(error.message());
}

asio::awaitable<void> Channel::start_tls(const http::Endpoint& server) {
    tls_ = std::make_unique<TlsSession>(*server.trust);
    tls_->begin(socket_.native_handle(), server.url.host);
    co_await finish_handshake();
}

asio::awaitable<void> Channel::accept_tls(std::shared_ptr<const TlsTrust> trust) {
    unsigned char first = 0;
    error_code error;
    co_await socket_.async_receive(asio::buffer(&first, 1), tcp::socket::message_peek,
                                   asio::redirect_error(asio::use_awaitable, error));
    if (error || !socket_.is_open() || !tls::begins_handshake(first)) co_return;
    tls_ = std::make_unique<TlsSession>(*trust);
    tls_->begin_as_server(socket_.native_handle());
    co_await finish_handshake();
}

std::string Channel::why_distrusted(const std::shared_ptr<const TlsTrust>& trust) {
    return tls_ ? tls_->why_distrusted(trust) : "";
}

asio::awaitable<void> Channel::finish_handshake() {
    while (socket_.is_open()) {
        const auto step = tls_->handshake();
        if (step == Step::done) co_return;
        if (step == Step::broken) co_return close(tls_->why());
        error_code error;
        co_await socket_.async_wait(awaited_by(step), asio::redirect_error(asio::use_awaitable, error));
        if (error) close(error.message());
    }
}

Channel::Step Channel::read_step(std::span<char> space, std::size_t& got) {
    if (!socket_.is_open()) return Step::broken;
    if (space.empty()) return Step::done;
    if (tls_) {
        const auto step = tls_->receive(space, got);
        if (step == Step::wants_read || step == Step::wants_write) return step;
        if (step == Step::broken) close(tls_->why());
    } else {
        error_code error;
        got = socket_.read_some(asio::buffer(space.data(), space.size()), error);
        if (error == asio::error::would_block) return Step::wants_read;
        if (error && error != asio::error::eof) close(error.message());
    }
    if (got > 0) return Step::done;
    close("connection closed by the peer");
    return Step::broken;
}

void Channel::read(std::span<char> space, ReadDone done) {
    std::size_t got = 0;
    const auto step = read_step(space, got);
    if (step == Step::wants_read || step == Step::wants_write) {
        auto again = [self = shared_from_this(), space, then = std::move(done)](const error_code&) mutable {
            self->read(space, std::move(then));
        };
        return socket_.async_wait(awaited_by(step), std::move(again));
    }
    if (got > 0) peer_is_alive();
    const auto error = step == Step::broken ? error_code{asio::error::eof} : error_code{};
    asio::post(executor(), [then = std::move(done), error, got] { then(error, got); });
}

void Channel::send(Frame frame, std::shared_ptr<Delivery> delivery) {
    if (ending_) return;
    if (delivery) {
        ++waiting_;
        waiting_bytes_ += frame->size();
    }
    queue_.push_back({std::move(frame), std::move(delivery)});
    flush();
}

void Channel::send_control(std::string_view bytes) {
    if (ending_) return;
    control_ += bytes;
    if (control_.size() > max_control_bytes) return close("the peer sends pings and does not read");
    flush();
}

void Channel::send_last(std::string bytes) {
    if (ending_) return;
    close_after(closing_limit, "the peer did not close the connection");
    send(std::make_shared<const std::string>(std::move(bytes)), nullptr);
    ending_ = true;
}

void Channel::discard_waiting() {
    if (ending_) return;  // the queue holds the close frame
    queue_.clear();
    waiting_ = 0;
    waiting_bytes_ = 0;
}

bool Channel::begin_next_frame() {
    if (!control_.empty()) {
        writing_.frame = std::make_shared<const std::string>(std::exchange(control_, {}));
    } else if (!queue_.empty()) {
        writing_ = std::move(queue_.front());
        queue_.pop_front();
    } else {
        return false;
    }
    unwritten_ = *writing_.frame;
    if (writing_.delivery) {
        --waiting_;
        waiting_bytes_ -= unwritten_.size();
    }
    return true;
}

Channel::Step Channel::write_step() {
    if (tls_) {
        const auto step = tls_->send(unwritten_);
        if (step == Step::broken) close(tls_->why(), CloseCause::write_failed);
        return step;
    }
    error_code error;
    while (!unwritten_.empty() && !error)
        unwritten_.remove_prefix(socket_.write_some(asio::buffer(unwritten_), error));
    if (!error) return Step::done;
    if (error == asio::error::would_block) return Step::wants_write;
    close("write: " + error.message(), CloseCause::write_failed);
    return Step::broken;
}

void Channel::flush() {
    if (blocked_ || !socket_.is_open()) return;
    while (writing_.frame || begin_next_frame()) {
        const auto step = write_step();
        if (step == Step::broken) return;
        if (step != Step::done) {
            blocked_ = true;
            return socket_.async_wait(awaited_by(step), [self = shared_from_this()](const error_code&) {
                self->blocked_ = false;
                // The peer has read. On a slow link it may not have reached the ping yet.
                self->peer_is_alive();
                self->flush();
            });
        }
        if (writing_.delivery) {
            writing_.delivery->last_write = now();
            writing_.delivery->bytes += writing_.frame->size();
        }
        writing_ = {};
    }
    if (!lingering_) return;
    if (tls_) tls_->end_sending();
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

void Channel::close_after(Duration limit, const char* why, CloseCause cause) {
    awaits_pong_ = false;
    deadline_.expires_after(limit);
    deadline_.async_wait([weak = weak_from_this(), why, cause](const error_code& error) {
        const auto self = weak.lock();
        // The deadline may have been moved after this handler was queued.
        if (self && !error && self->deadline_.expiry() <= std::chrono::steady_clock::now())
            self->close(why, cause);
    });
}

void Channel::keep_alive(const KeepAlive& times, bool masked) {
    if (ending_) return;
    deadline_.expires_at(asio::steady_timer::time_point::max());
    schedule_ping(times, masked);
}

void Channel::schedule_ping(const KeepAlive& times, bool masked) {
    ping_timer_.expires_after(times.ping_interval);
    ping_timer_.async_wait([weak = weak_from_this(), times, masked](const error_code& error) {
        const auto self = weak.lock();
        if (error || !self || self->ending_) return;
        if (!self->awaits_pong_) {
            self->close_after(times.pong_timeout, "no response to a ping within websocket.pong-timeout",
                              CloseCause::pong_missing);
            self->awaits_pong_ = true;
            self->send_control(control_frame(Opcode::ping, {}, masked));
        }
        self->schedule_ping(times, masked);
    });
}

void Channel::peer_is_alive() {
    if (std::exchange(awaits_pong_, false)) deadline_.expires_at(asio::steady_timer::time_point::max());
}

asio::awaitable<void> Channel::linger() {
    lingering_ = true;
    flush();
    std::array<char, 4096> discarded{};
    error_code error;
    while (ending_ && !error)
        co_await socket_.async_read_some(asio::buffer(discarded),
                                         asio::redirect_error(asio::use_awaitable, error));
    close("connection closed");
}

void Channel::close(const std::string& why, CloseCause cause) {
    if (!socket_.is_open()) return;
    close_reason_ = why;
    close_cause_ = cause;
    ending_ = true;
    error_code ignored;
    // Reset the connection of a peer that does not read, or the kernel keeps its unsent bytes for minutes.
    if (blocked_) socket_.set_option(tcp::socket::linger{true, 0}, ignored);
    socket_.close(ignored);
}

}  // namespace conductor::relay
