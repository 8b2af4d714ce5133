#include "core/lib/tls/stream.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <string_view>
#include <utility>
#include <vector>

namespace conductor::tls {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

using Step = TlsSession::Step;

constexpr auto with_error = asio::as_tuple(asio::use_awaitable);

// Asio's own condition writes at most 64 KiB in one system call.
std::size_t next_write_size(const error_code& error, std::size_t /*written*/) {
    return error ? 0 : std::size_t{1} << 20U;
}

}  // namespace

Stream::Stream(tcp::socket socket) : socket_{std::move(socket)} {}
Stream::Stream(Stream&&) noexcept = default;
Stream& Stream::operator=(Stream&&) noexcept = default;
Stream::~Stream() = default;

asio::awaitable<Result<bool>> Stream::offers_tls() {
    unsigned char first = 0;
    const auto [error, size] =
        co_await socket_.async_receive(asio::buffer(&first, 1), tcp::socket::message_peek, with_error);
    if (error) co_return Result<bool>{boost::system::in_place_error, error};
    co_return Result<bool>{boost::system::in_place_value, begins_handshake(first)};
}

asio::awaitable<Handshake> Stream::accept(std::shared_ptr<const TlsTrust> trust) {
    tls_ = std::make_unique<TlsSession>(*trust);
    tls_->begin_as_server(socket_.native_handle());
    co_return co_await handshake();
}

asio::awaitable<Handshake> Stream::connect_to_host(std::shared_ptr<const TlsTrust> trust, std::string host) {
    tls_ = std::make_unique<TlsSession>(*trust);
    tls_->begin(socket_.native_handle(), host);
    co_return co_await handshake();
}

asio::awaitable<Handshake> Stream::connect_to_member(std::shared_ptr<const TlsTrust> trust, std::string id) {
    tls_ = std::make_unique<TlsSession>(*trust);
    tls_->begin_to_member(socket_.native_handle(), std::move(id));
    co_return co_await handshake();
}

asio::awaitable<Handshake> Stream::handshake() {
    // With Nagle's algorithm, the first request would wait until the end of the handshake is acknowledged.
    error_code error;
    socket_.set_option(tcp::no_delay{true}, error);
    while (socket_.is_open()) {
        const auto step = tls_->handshake();
        if (step == Step::done) co_return Handshake{};
        if (step == Step::broken) co_return HandshakeError{tls_->why(), tls_->peer_lacks_tls()};
        error = co_await ready_for(step);
        if (error) break;
    }
    co_return HandshakeError{"tls: the handshake stalled, and was not finished in time"};
}

// The session knows the socket only by its number. After a close, that may belong to another connection.
asio::awaitable<error_code> Stream::ready_for(Step step) {
    if (step == Step::broken)
        co_return tls_->socket_error() ? tls_->socket_error()
                                       : make_error_code(boost::system::errc::protocol_error);
    const auto event = step == Step::wants_read ? tcp::socket::wait_read : tcp::socket::wait_write;
    const auto [error] = co_await socket_.async_wait(event, with_error);
    co_return socket_.is_open() ? error : error_code{asio::error::operation_aborted};
}

asio::awaitable<Result<std::size_t>> Stream::read_some(std::span<char> into) {
    if (!tls_) {
        const auto [error, size] =
            co_await socket_.async_read_some(asio::buffer(into.data(), into.size()), with_error);
        if (error) co_return error;
        co_return size;
    }
    if (!socket_.is_open()) co_return error_code{asio::error::bad_descriptor};
    std::size_t size = 0;
    auto step = tls_->receive(into, size);
    // As on a bare socket, other connections get their turn between two reads.
    if (step == Step::done) co_await asio::post(socket_.get_executor(), asio::use_awaitable);
    for (; step != Step::done; step = tls_->receive(into, size)) {
        const auto error = co_await ready_for(step);
        if (error) co_return error;
    }
    if (size == 0 && !into.empty()) co_return error_code{asio::error::eof};
    co_return size;
}

asio::awaitable<Result<void>> Stream::write(std::span<const asio::const_buffer> buffers) {
    if (!tls_) {
        const auto [error, size] = co_await asio::async_write(socket_, buffers, &next_write_size, with_error);
        if (error) co_return error;
        co_return Result<void>{};
    }
    if (!socket_.is_open()) co_return error_code{asio::error::bad_descriptor};
    std::vector<std::string_view> parts;
    parts.reserve(buffers.size());
    for (const auto& buffer : buffers)
        parts.emplace_back(static_cast<const char*>(buffer.data()), buffer.size());
    for (auto step = tls_->send(parts); step != Step::done; step = tls_->send(parts)) {
        const auto error = co_await ready_for(step);
        if (error) co_return error;
    }
    co_return Result<void>{};
}

void Stream::shut_down_sending() {
    if (tls_ && socket_.is_open()) tls_->end_sending();
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

bool Stream::has_buffered_input() const {
    return tls_ && tls_->has_buffered_input();
}

bool Stream::cut_off() const {
    return tls_ && tls_->cut_off();
}

bool Stream::is_tls() const noexcept {
    return tls_ != nullptr;
}

const std::optional<Certificate>& Stream::peer() const {
    static const std::optional<Certificate> nobody;
    return tls_ ? tls_->peer() : nobody;
}

std::string Stream::why_distrusted(const std::shared_ptr<const TlsTrust>& trust) {
    return tls_ ? tls_->why_distrusted(trust) : "";
}

const std::string& Stream::why() const noexcept {
    static const std::string nothing;
    return tls_ && !tls_->socket_error() ? tls_->why() : nothing;
}

}  // namespace conductor::tls
