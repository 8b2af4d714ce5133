#include "core/raft/transport/rpc_connection.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/dial_words.hpp"
#include "core/raft/transport/receive_buffer.hpp"
#include "core/raft/wire/protocol.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// No answer comes near this; who sends more speaks something else.
constexpr std::size_t max_pipelined_answer_bytes = 1 << 20;
// The slowest link that we count on, 1 MB/s. A limit that knew nothing of the size would cut a large entry off
// and send it again for ever.
constexpr std::size_t bytes_per_ms = 1000;

// By default Asio writes at most 64 KiB per system call.
std::size_t next_write_size(const error_code& error, std::size_t /*written*/) {
    return error ? 0 : std::size_t{1} << 20U;
}

}  // namespace

DecodedReply hear(const ServerId& peer, wire::Rpc asked, const wire::Reply& answer, const LinkEvents& events) {
    const auto who = wire::answerer(answer);
    DecodedReply heard{wire::understand(asked, answer), !who.empty() && who != peer.text()};
    if (heard.stranger && answer.error.empty() && events.is_another && events.is_another(who))
        heard.message = consensus::ErrorReply{"this is " + std::string{who}};
    return heard;
}

struct RpcConnection::Connection : std::enable_shared_from_this<Connection> {
    Connection(tcp::socket opened, std::string dialled)
        : address{std::move(dialled)}, socket{std::move(opened)}, deadline{socket.get_executor()} {}

    void close(const std::string& reason) {
        if (closed) return;
        closed = true;
        why = reason;
        error_code ignored;
        deadline.cancel();
        socket.close(ignored);
    }

    // Closes the connection unless told otherwise in time, which is `limit` and what the oldest question needs
    // to travel.
    void expect_answer_within(std::chrono::milliseconds limit) {
        deadline.expires_after(limit + std::chrono::milliseconds{in_flight.front().size / bytes_per_ms});
        deadline.async_wait([weak = weak_from_this()](const error_code& error) {
            if (error) return;
            if (const auto self = weak.lock()) self->time_out();
        });
    }
    void time_out() {
        close("no answer in time");
        worn = false;
    }

    const std::string address;
    tcp::socket socket;
    asio::steady_timer deadline;
    ReceiveBuffer received;
    wire::ReplyDecoder decoder;
    std::deque<Question> in_flight;
    bool closed{false};
    bool hung_up{false};   // by the peer
    bool mistaken{false};  // perhaps: its last answer was a refusal, or a stranger's
    bool worn{false};  // has answered before, so that its end may be a restart of the peer and nothing worse
    std::string why;
};

RpcConnection::RpcConnection(asio::any_io_executor executor, TaskGroup& tasks, const consensus::Sender& peer,
                             RpcConnectionOptions options, LinkEvents events)
    : executor_{std::move(executor)},
      tasks_{tasks},
      peer_{peer},
      options_{options},
      events_{std::move(events)},
      wake_{executor_} {
    tasks_.spawn(executor_, work());
}

bool RpcConnection::ask(Question question) {
    if (!queue_.empty() && queued_bytes_ + question.size > options_.queued_bytes) return false;
    queued_bytes_ += question.size;
    queue_.push_back(std::move(question));
    wake_.cancel();
    return true;
}

void RpcConnection::reopen() {
    if (!connection_) return;
    connection_->close("closed to be opened again");
    connection_->worn = false;
    wake_.cancel();
}

void RpcConnection::distrust() {
    if (!connection_ || !connection_->in_flight.empty()) return;
    connection_->close("another connection to this peer ended");
    wake_.cancel();
}

asio::awaitable<void> RpcConnection::sleep() {
    wake_.expires_at(std::chrono::steady_clock::time_point::max());
    co_await wake_.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<void> RpcConnection::work() {
    while (true) {
        while (queue_.empty()) co_await sleep();

        const auto address = peer_.address;
        auto socket = co_await dial(address, options_.dial_limit);
        if (!socket) {
            const auto why = failed_dial(address, socket.error());
            queued_bytes_ = 0;
            for (const auto& question : std::exchange(queue_, {})) give_up(question, why);
            continue;
        }
        if (address != peer_.address) continue;  // since the dial began
        connection_ = std::make_shared<Connection>(std::move(*socket), address);
        tasks_.spawn(executor_, read(connection_));
        co_await write(connection_);
        settle(*std::exchange(connection_, nullptr));
    }
}

// Returns when the connection is no longer of use.
asio::awaitable<void> RpcConnection::write(std::shared_ptr<Connection> connection) {
    while (!connection->closed) {
        // Who was dialled by mistake may refuse, or answer for somebody else, for ever.
        const bool moved = connection->mistaken && connection->address != peer_.address;
        if (moved && connection->in_flight.empty()) co_return connection->close("its address has changed");
        if (queue_.empty() || moved || connection->in_flight.size() >= options_.in_flight) {
            co_await sleep();
            continue;
        }
        auto& question = connection->in_flight.emplace_back(std::move(queue_.front()));
        queue_.pop_front();
        queued_bytes_ -= question.size;
        question.sent = Sent::perhaps;  // and stays so when it is asked once more
        if (connection->in_flight.size() == 1) connection->expect_answer_within(options_.answer_limit);

        std::vector<asio::const_buffer> buffers;
        buffers.reserve(question.bytes.size());
        for (const auto& piece : question.bytes) buffers.emplace_back(piece.data(), piece.size());
        // An early answer may end the question while it is still being written.
        const auto kept = question.bytes;
        const auto [error, written] = co_await asio::async_write(connection->socket, buffers, &next_write_size,
                                                                 asio::as_tuple(asio::use_awaitable));
        static_cast<void>(written);
        if (error) connection->close(error.message());
    }
}

asio::awaitable<void> RpcConnection::read(std::shared_ptr<Connection> connection) {
    while (!connection->closed) {
        const auto room = connection->received.room();
        const auto [error, bytes] = co_await connection->socket.async_read_some(
            asio::buffer(room.data(), room.size()), asio::as_tuple(asio::use_awaitable));
        if (connection->closed) break;
        if (error) {
            // Who hangs up before he has read everything resets the connection.
            connection->hung_up = error == asio::error::eof || error == asio::error::connection_reset;
            connection->close(error == asio::error::eof ? "closed by the peer" : error.message());
            if (broke_) broke_();
            break;
        }
        connection->received.grew(bytes);
        if (!take_answers(*connection)) connection->worn = false;
    }
    wake_.cancel();
}

// False: what came is no answer, and the connection is closed.
bool RpcConnection::take_answers(Connection& connection) {
    while (connection.received.size() != 0) {
        if (connection.in_flight.empty()) {
            connection.close("an answer that nobody asked for");
            return false;
        }
        const auto rpc = connection.in_flight.front().rpc;
        const auto framed = connection.decoder.advance(rpc, Bytes{nullptr, connection.received.span()});
        if (!framed) {
            connection.close("answer: " + framed.error().text);
            return false;
        }
        if (!*framed) {
            if (connection.received.size() <= max_pipelined_answer_bytes) return true;
            connection.close("answer: longer than a mebibyte");
            return false;
        }
        const auto [message, stranger] = hear(peer_.id, rpc, (*framed)->message, events_);
        connection.mistaken = stranger || std::holds_alternative<consensus::ErrorReply>(message);
        connection.received.drop((*framed)->consumed);
        const auto exchange = connection.in_flight.front().exchange;
        connection.in_flight.pop_front();
        connection.worn = true;
        if (connection.in_flight.empty()) {
            connection.deadline.cancel();
        } else {
            connection.expect_answer_within(options_.answer_limit);
        }
        wake_.cancel();
        events_.on_reply(exchange, message);
        if (connection.closed) return true;
    }
    return true;
}

// What the connection still owed is asked once more, or given up.
void RpcConnection::settle(Connection& connection) {
    const auto again = connection.worn && connection.received.size() == 0;
    std::deque<Question> owed = std::exchange(connection.in_flight, {});
    std::deque<Question> lost;
    for (auto question = owed.rbegin(); question != owed.rend(); ++question) {
        if (!again || !question->repeatable) {
            lost.push_front(std::move(*question));
            continue;
        }
        question->repeatable = false;
        queued_bytes_ += question->size;
        queue_.push_front(std::move(*question));
    }
    for (auto& question : lost) {
        if (connection.hung_up) question.sent = Sent::hung_up;
        give_up(question, connection.why);
    }
}

void RpcConnection::give_up(const Question& question, const std::string& why) {
    events_.on_unanswered(question.exchange, why, question.sent);
}

}  // namespace conductor::transport
