#include "core/raft/transport/rpc_connection.hpp"

#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "core/lib/base/stall.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/raft/transport/receive_buffer.hpp"
#include "core/raft/transport/send_window.hpp"
#include "core/raft/wire/protocol.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// The slowest supported link, 1 MB/s. With a fixed time limit a large entry would be aborted and resent
// forever.
constexpr std::size_t bytes_per_ms = 1000;
constexpr int packet_bytes = 1500;
constexpr std::size_t least_progress = 65536;  // in one time limit, to earn another

/// The connection that will replace one that is slowed, or whose TLS settings are outdated.
struct Successor {
    std::optional<Dialled> line;
    bool settled{false};  ///< the dial has ended; `line` is empty if it has failed
};

asio::awaitable<void> dial_successor(std::shared_ptr<Successor> successor, Dialler& dialler,
                                     asio::steady_timer& wake) {
    auto line = co_await dialler.open_patiently();
    if (line) successor->line = std::move(*line);
    successor->settled = true;
    wake.cancel();
}

}  // namespace

DecodedReply decode_reply(const ServerId& peer, wire::Rpc rpc, const wire::Reply& answer,
                          const LinkEvents& events) {
    const auto from = wire::responder_of(answer);
    DecodedReply decoded{wire::to_consensus(rpc, answer), !from.id.empty() && from.id != peer};
    auto refusal = events.check ? events.check(from, decoded.message) : std::nullopt;
    decoded.refused = refusal.has_value();
    // The responder's own error says more. But one such error would count as a granted pre-vote.
    if (refusal && (answer.error.empty() || rpc == wire::Rpc::request_pre_vote))
        decoded.message = consensus::ErrorReply{std::move(*refusal)};
    return decoded;
}

struct RpcConnection::Connection : std::enable_shared_from_this<Connection> {
    Connection(Dialled opened, std::string dialled)
        : address{std::move(dialled)}, line{std::move(opened)}, deadline{line.stream.socket().get_executor()} {}

    void close(const std::string& reason) {
        if (closed) return;
        closed = true;
        why = reason;
        error_code ignored;
        deadline.cancel();
        line.stream.socket().close(ignored);
    }

    void close_after(const error_code& error) {
        if (error == asio::error::eof) return close("closed by the peer");
        close(line.stream.why().empty() ? error.message() : line.stream.why());
    }

    // Closes the connection. Its requests in flight are not retried.
    void fail(const std::string& reason) {
        close(reason);
        has_responded = false;
    }

    // Closes the connection if no response arrives within `limit` plus the transfer time of the oldest request.
    void expect_answer_within(std::chrono::milliseconds usual) {
        const auto limit = usual + std::chrono::milliseconds{in_flight.front().size / bytes_per_ms};
        const auto socket = line.stream.socket().native_handle();
        const auto is_long = in_flight.front().size > least_progress;
        deadline.expires_after(limit);
        deadline.async_wait([weak = weak_from_this(), since = now(), limit, usual, socket, is_long,
                             before = is_long ? acknowledged_bytes(socket) : 0](const error_code& error) {
            const auto self = weak.lock();
            if (error || !self) return;
            // A link that still delivers the request is only slow, and a new try would start from nothing.
            if (is_long && !self->closed && self->is_sending() &&
                acknowledged_bytes(socket) > before + least_progress)
                return self->expect_answer_within(usual);
            // A wait through which this process has not run says nothing about the network.
            if (!shows_stall(now(), since + limit)) self->unanswered_since = since;
            self->fail("no answer in time");
        });
    }

    /// The peer has not acknowledged all bytes of the requests in flight.
    [[nodiscard]] bool is_sending() {
        int bytes = 0;
        return !in_flight.empty() && ::ioctl(line.stream.socket().native_handle(), TIOCOUTQ, &bytes) == 0 &&
               bytes > 0;
    }

    const std::string address;
    Dialled line;
    asio::steady_timer deadline;
    ReceiveBuffer received;
    wire::ReplyDecoder decoder;
    std::deque<OutgoingRequest> in_flight;
    std::shared_ptr<Successor> successor;
    Instant worked_at{now()};                 // the dial or the last response
    std::optional<Instant> unanswered_since;  // set if the peer has exceeded a time limit
    int unacknowledged{0};                    // bytes in the kernel's send queue at the last call of advances()
    bool closed{false};
    bool proven{line.stream.is_tls()};  // the peer has responded on it, if only in the handshake
    bool hung_up{false};                // by the peer
    bool wrong_peer{false};             // the last response was an error or came from another member
    bool has_responded{false};          // has carried a response, so a break may be just a restart of the peer
    bool slowed{false};                 // by packet loss
    bool on_short_link{false};
    bool splits_small_requests{false};
    std::string why;
};

RpcConnection::RpcConnection(asio::any_io_executor executor, TaskGroup& tasks, const consensus::Sender& peer,
                             Dialler& dialler, RpcConnectionOptions options, LinkEvents events)
    : executor_{std::move(executor)},
      tasks_{tasks},
      peer_{peer},
      dialler_{dialler},
      options_{options},
      events_{std::move(events)},
      wake_{executor_} {
    tasks_.spawn(executor_, work());
}

bool RpcConnection::ask(OutgoingRequest outgoing) {
    if (!queue_.empty() && queued_bytes_ + outgoing.size > options_.queued_bytes) return false;
    queued_bytes_ += outgoing.size;
    queue_.push_back(std::move(outgoing));
    wake_.cancel();
    return true;
}

void RpcConnection::reopen() {
    if (!connection_) return;
    connection_->fail("closed to be opened again");
    wake_.cancel();
}

bool RpcConnection::is_idle() const {
    return connection_ && connection_->in_flight.empty();
}

// The queue shrinks with the peer's acknowledgements, and grows when they make room for more of the request. On
// a path that loses large packets it stands still.
bool RpcConnection::advances() {
    if (!connection_) return false;
    int bytes = 0;
    if (!is_idle() && ::ioctl(connection_->line.stream.socket().native_handle(), TIOCOUTQ, &bytes) != 0)
        bytes = 0;
    const auto before = std::exchange(connection_->unacknowledged, bytes);
    return bytes != before && std::min(bytes, before) > packet_bytes;
}

bool RpcConnection::is_silent(Instant since) const {
    return connection_ && connection_->worked_at <= since;
}

void RpcConnection::close_if_silent(Instant since) {
    if (!is_silent(since)) return;
    connection_->close("another connection to this peer timed out");
    wake_.cancel();
}

void RpcConnection::close_if_idle() {
    if (!is_idle()) return;
    connection_->close("another connection to this peer ended");
    wake_.cancel();
}

void RpcConnection::renew(bool open_ahead) {
    open_ahead_ = open_ahead_ || open_ahead;
    wake_.cancel();
}

// A long request may well be under way, and would have to be sent again.
bool RpcConnection::lacks_connection() const {
    if (adopted_ || !connection_ || connection_->closed) return !adopted_;
    const auto& in_flight = connection_->in_flight;
    return !connection_->proven && (in_flight.empty() || in_flight.front().size <= least_progress);
}

void RpcConnection::adopt(Dialled line) {
    if (!lacks_connection()) return;
    adopted_.emplace(peer_.address, std::move(line));
    if (connection_ && !connection_->closed) {
        connection_->has_responded = true;  // so its requests are sent again
        connection_->close("it has been replaced");
    }
    wake_.cancel();
}

// The silence of a connection that was just opened says nothing about the older ones, and on a slow path those
// are the only ones that work.
void RpcConnection::report_timeout(const Connection& connection) const {
    if (!connection.unanswered_since) return;
    const bool is_new = !connection.proven && *connection.unanswered_since < connection.worked_at + setup_limit;
    if (is_new && is_slow_) is_slow_();
    if (!is_new && timed_out_) timed_out_(*connection.unanswered_since);
}

bool RpcConnection::is_plain() const {
    return connection_ && !connection_->closed && !connection_->line.stream.is_tls();
}

asio::awaitable<void> RpcConnection::sleep() {
    wake_.expires_at(std::chrono::steady_clock::time_point::max());
    co_await wake_.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<void> RpcConnection::work() {
    std::optional<Dialled> next;
    while (true) {
        while (!next && !adopted_ && queue_.empty() && !open_ahead_) co_await sleep();
        open_ahead_ = false;

        auto address = peer_.address;
        const bool opened_ahead = next || adopted_;
        Result<Dialled, ErrorText> line{ErrorText{}};
        if (next) {
            line = *std::exchange(next, std::nullopt);
        } else if (!adopted_) {
            const auto began = now();
            line = co_await dialler_.open(options_.dial_limit);
            if (now() - began >= options_.dial_limit / 2 && is_slow_) is_slow_();
        }
        auto adopted = std::exchange(adopted_, std::nullopt);
        if (adopted) {
            address = adopted->first;
            line = std::move(adopted->second);
        }
        if (!line) {
            const auto why = line.error().text;
            queued_bytes_ = 0;
            for (const auto& outgoing : std::exchange(queue_, {}))
                events_.on_unanswered(outgoing.exchange, why, outgoing.sent);
            continue;
        }
        if (address != peer_.address) continue;  // changed during the dial
        connection_ = std::make_shared<Connection>(std::move(*line), address);
        connection_->has_responded = opened_ahead || queue_.empty();  // it may be stale at its first request
        connection_->proven |= adopted.has_value();
        if (loss_rule_) loss_rule_->opened(peer_.id, now());
        tasks_.spawn(executor_, read(connection_));
        co_await write(connection_);
        if (connection_->successor && address == peer_.address) next = std::move(connection_->successor->line);
        report_timeout(*connection_);
        settle(*std::exchange(connection_, nullptr));
    }
}

// Requests go on while the successor is dialled. A reload renews the connections to all followers at once, and
// a pause of three round trips could cost the leader its lease.
bool RpcConnection::is_to_be_left(Connection& connection) {
    const bool outdated = dialler_.is_outdated(connection.line);
    auto& successor = connection.successor;
    if (!outdated) open_ahead_ = false;
    if (outdated && !dialler_.tls_works()) return true;
    // A slow connection is better than none.
    if (successor && successor->settled && !successor->line) connection.slowed = false;
    if (!outdated && !connection.slowed) {
        successor = nullptr;
        return false;
    }
    if (!successor) {
        successor = std::make_shared<Successor>();
        tasks_.spawn(executor_, dial_successor(successor, dialler_, wake_));
    }
    return successor->settled;
}

// Call it for a response to the oldest request.
void RpcConnection::judge_speed(Connection& connection) {
    if (!loss_rule_ || connection.slowed || connection.on_short_link) return;
    const auto socket = connection.line.stream.socket().native_handle();
    const auto& request = connection.in_flight.front();
    const auto window = send_window_of(socket);
    connection.on_short_link = !window.is_long();
    connection.splits_small_requests = window.is_long() && uses_bbr(socket);
    connection.slowed = loss_rule_->replaces(peer_.id, {request.size, now() - request.sent_at, window}, now());
}

// Returns when the connection is no longer of use.
asio::awaitable<void> RpcConnection::write(std::shared_ptr<Connection> connection) {
    while (!connection->closed) {
        // The process at the old address may return errors, or respond as another member, forever.
        const bool moved = connection->wrong_peer && connection->address != peer_.address;
        if (moved && connection->in_flight.empty()) co_return connection->close("its address has changed");
        const bool outdated = is_to_be_left(*connection);
        if (outdated && connection->in_flight.empty()) co_return connection->close("it has been replaced");
        if (queue_.empty() || moved || outdated || connection->in_flight.size() >= options_.in_flight) {
            co_await sleep();
            continue;
        }
        if (const auto limit = queue_.front().send_before; limit && now() >= *limit) {
            const auto late = std::move(queue_.front());
            queue_.pop_front();
            queued_bytes_ -= late.size;
            events_.on_unanswered(late.exchange, "no connection in time", late.sent);
            continue;
        }
        auto& outgoing = connection->in_flight.emplace_back(std::move(queue_.front()));
        queue_.pop_front();
        queued_bytes_ -= outgoing.size;
        outgoing.sent = Sent::perhaps;  // also during a retry
        outgoing.sent_at = now();
        if (connection->in_flight.size() == 1) connection->expect_answer_within(options_.answer_limit);

        std::vector<asio::const_buffer> buffers;
        buffers.reserve(outgoing.bytes.size());
        for (const auto& piece : outgoing.bytes) buffers.emplace_back(piece.data(), piece.size());
        // An early response may destroy the request while it is still being written.
        const auto kept = outgoing.bytes;
        // BBR pauses every 10 s to measure the round trip, and a single small packet gives it no measurement.
        // With two, that pause falls between the blocks instead of into the next one.
        if (connection->splits_small_requests && outgoing.size < packet_bytes) {
            const std::array<asio::const_buffer, 1> first_byte{asio::buffer(buffers.front(), 1)};
            if (co_await connection->line.stream.write(first_byte)) buffers.front() += 1;
        }
        const auto written = co_await connection->line.stream.write(buffers);
        if (written || connection->closed) continue;
        connection->close_after(written.error());
        if (!connection->line.stream.is_tls()) dialler_.plain_was_closed();
    }
}

asio::awaitable<void> RpcConnection::read(std::shared_ptr<Connection> connection) {
    while (!connection->closed) {
        const auto bytes = co_await connection->line.stream.read_some(connection->received.room_as_text());
        if (connection->closed) break;
        if (!bytes) {
            const auto error = bytes.error();
            // A peer that closes with unread data resets the connection.
            connection->hung_up = error == asio::error::eof || error == asio::error::connection_reset;
            connection->close_after(error);
            if (!connection->line.stream.is_tls()) dialler_.plain_was_closed();
            if (broke_) broke_();
            break;
        }
        connection->received.grew(*bytes);
        take_answers(*connection);
    }
    wake_.cancel();
}

// Reports all complete responses. Closes the connection if the bytes are not a valid response.
void RpcConnection::take_answers(Connection& connection) {
    while (!connection.closed && connection.received.size() != 0) {
        if (connection.in_flight.empty()) return connection.fail("response without a request");
        const auto rpc = connection.in_flight.front().rpc;
        const auto framed = connection.decoder.advance(rpc, Bytes{nullptr, connection.received.span()});
        if (!framed) return connection.fail("answer: " + framed.error().text);
        if (!*framed) {
            if (connection.received.size() > max_answer_bytes)
                connection.fail("answer: longer than a mebibyte");
            return;
        }
        const auto [message, unidentified, refused] = decode_reply(peer_.id, rpc, (*framed)->message, events_);
        connection.wrong_peer = unidentified || std::holds_alternative<consensus::ErrorReply>(message);
        auto report = events_.on_report && !refused ? wire::report_in((*framed)->message) : std::nullopt;
        connection.received.drop((*framed)->consumed);
        const auto exchange = connection.in_flight.front().exchange;
        judge_speed(connection);
        connection.in_flight.pop_front();
        connection.has_responded = connection.proven = true;
        connection.worked_at = now();
        if (connection.in_flight.empty()) {
            connection.deadline.cancel();
        } else {
            connection.expect_answer_within(options_.answer_limit);
        }
        // The address may be a name that leads to the right member by now.
        if (refused) connection.fail("another server responds");
        wake_.cancel();
        events_.on_report ? events_.on_report(exchange, std::move(report))
                          : events_.on_reply(exchange, message);
    }
}

// Retries the unanswered requests of a closed connection once, or fails them.
void RpcConnection::settle(Connection& connection) {
    const auto again = connection.has_responded && connection.received.size() == 0;
    std::deque<OutgoingRequest> pending = std::exchange(connection.in_flight, {});
    std::deque<OutgoingRequest> lost;
    for (auto outgoing = pending.rbegin(); outgoing != pending.rend(); ++outgoing) {
        if (!again || !outgoing->repeatable) {
            lost.push_front(std::move(*outgoing));
            continue;
        }
        outgoing->repeatable = false;
        queued_bytes_ += outgoing->size;
        queue_.push_front(std::move(*outgoing));
    }
    const bool hung_up = connection.hung_up && !connection.line.stream.is_tls();
    for (const auto& outgoing : lost)
        events_.on_unanswered(outgoing.exchange, connection.why, hung_up ? Sent::hung_up : outgoing.sent);
}

}  // namespace conductor::transport
