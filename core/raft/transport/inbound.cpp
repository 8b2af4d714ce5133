#include "core/raft/transport/inbound.hpp"

#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>
#include <vector>

namespace conductor::transport {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using consensus::Exchange;

Inbound::Inbound(consensus::Connection id, tcp::socket socket, asio::ip::address from)
    : id_{id},
      from_{std::move(from)},
      stream_{std::move(socket)},
      time_limit_{stream_.socket().get_executor()},
      answers_{stream_.socket().get_executor()},
      room_{stream_.socket().get_executor()} {}

void Inbound::close() {
    if (closed_) return;
    closed_ = true;
    error_code ignored;
    time_limit_.cancel();
    answers_.cancel();
    room_.cancel();
    stream_.socket().close(ignored);
}

void Inbound::end_within(std::chrono::milliseconds limit) {
    ended = true;
    error_code ignored;
    stream_.socket().shutdown(tcp::socket::shutdown_receive, ignored);  // wakes the reader
    expect_bytes_within(limit);
}

void Inbound::expect_bytes_within(std::chrono::milliseconds limit) {
    time_limit_.expires_after(limit);
    time_limit_.async_wait([weak = weak_from_this()](const error_code& error) {
        const auto self = weak.lock();
        if (error || !self || self->closed_) return;
        self->timed_out_ = true;
        self->close();
    });
}

asio::awaitable<bool> Inbound::read_more() {
    if (closed_ || ended) co_return false;
    const auto bytes = co_await stream_.read_some(received.room_as_text());
    if (closed_ || ended) co_return false;
    if (bytes) {
        received.grew(*bytes);
        co_return true;
    }
    ended = bytes.error() == asio::error::eof;
    if (!ended) close();
    co_return false;
}

bool Inbound::left() {
    pollfd state{stream_.socket().native_handle(), POLLRDHUP, 0};
    return closed_ || (::poll(&state, 1, 0) == 1 && (state.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0);
}

std::chrono::milliseconds Inbound::since_last_byte() {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(stream_.socket().native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
    return std::chrono::milliseconds{info.tcpi_last_data_recv};
}

asio::awaitable<void> Inbound::sleep(asio::steady_timer& timer) {
    timer.expires_at(std::chrono::steady_clock::time_point::max());
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<bool> Inbound::wait_until_below(std::size_t requests, std::size_t bytes) {
    const auto over_limit = [&] { return pending_.size() >= requests || pending_bytes_ >= bytes; };
    while (!closed_ && !pending_.empty() && over_limit()) co_await sleep(room_);
    co_return !closed_;
}

asio::awaitable<void> Inbound::send_answers() {
    const auto self = shared_from_this();
    while (!closed_) {
        std::vector<Bytes> due;
        std::vector<asio::const_buffer> buffers;
        while (!pending_.empty() && pending_.front().answer) {
            due.push_back(std::move(*pending_.front().answer));
            buffers.emplace_back(due.back().data(), due.back().size());
            pending_bytes_ -= pending_.front().bytes;
            pending_.pop_front();
        }
        if (due.empty()) {
            co_await sleep(answers_);
            continue;
        }
        const auto written = co_await stream_.write(buffers);
        if (!written) close();
        room_.cancel();
    }
}

void Inbound::add_pending(PendingResponse pending) {
    pending_bytes_ += pending.bytes;
    pending_.push_back(std::move(pending));
}

const Inbound::PendingResponse* Inbound::find(Exchange exchange) const {
    const auto place = std::ranges::find(pending_, exchange, &PendingResponse::exchange);
    return place == pending_.end() ? nullptr : &*place;
}

void Inbound::answer(Exchange exchange, Bytes bytes) {
    const auto place = std::ranges::find(pending_, exchange, &PendingResponse::exchange);
    if (place == pending_.end() || place->answer) return;
    place->answer = std::move(bytes);
    answers_.cancel();
}

}  // namespace conductor::transport
