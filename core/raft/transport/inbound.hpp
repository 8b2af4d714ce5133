// One accepted connection. Responses are sent in request order, even if they become ready in another order.
// Used only by the acceptor, on its executor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <memory>
#include <optional>

#include "core/lib/tls/stream.hpp"
#include "core/raft/consensus/raft.hpp"
#include "core/raft/transport/receive_buffer.hpp"
#include "core/raft/wire/message.hpp"

namespace conductor::transport {

class Inbound : public std::enable_shared_from_this<Inbound> {
public:
    /// A request that waits for its answer.
    struct PendingResponse {
        consensus::Exchange exchange;
        wire::Rpc rpc{};
        std::size_t bytes{0};
        std::optional<Bytes> answer;
    };

    Inbound(consensus::Connection id, boost::asio::ip::tcp::socket socket, boost::asio::ip::address from);

    [[nodiscard]] consensus::Connection id() const noexcept { return id_; }
    [[nodiscard]] bool closed() const noexcept { return closed_; }
    [[nodiscard]] bool timed_out() const noexcept { return timed_out_; }
    [[nodiscard]] const boost::asio::ip::address& from() const noexcept { return from_; }
    [[nodiscard]] tls::Stream& stream() noexcept { return stream_; }
    void close();
    /// Stops reading. Pending responses have `limit` to be sent.
    void end_within(std::chrono::milliseconds limit);
    /// Closes the connection after `limit`, unless this function or clear_time_limit() is called before.
    void expect_bytes_within(std::chrono::milliseconds limit);
    void clear_time_limit() { time_limit_.cancel(); }

    /// One more read into `received`; false once the connection is closed, by either side.
    boost::asio::awaitable<bool> read_more();
    /// Whether the peer has closed its side, even if unread data remains.
    [[nodiscard]] bool left();
    /// Time since the kernel last received data on this connection; 0 if it does not report that.
    [[nodiscard]] std::chrono::milliseconds since_last_byte();
    /// Waits until the pending requests are below both limits. Returns false if the connection is closed.
    boost::asio::awaitable<bool> wait_until_below(std::size_t requests, std::size_t bytes);
    /// Sends responses as they become ready, until the connection closes.
    boost::asio::awaitable<void> send_answers();

    void add_pending(PendingResponse pending);
    /// Null if the request is not pending.
    [[nodiscard]] const PendingResponse* find(consensus::Exchange exchange) const;
    void answer(consensus::Exchange exchange, Bytes bytes);
    [[nodiscard]] const std::deque<PendingResponse>& pending() const noexcept { return pending_; }

    ReceiveBuffer received;
    ServerId sender;       ///< of its last request
    bool admitted{false};  ///< it is plain, or its handshake is over
    bool unidentified{true};
    bool has_asked{false};  ///< for a report
    bool ended{false};      ///< no further request will be read

private:
    boost::asio::awaitable<void> sleep(boost::asio::steady_timer& timer);

    consensus::Connection id_;
    boost::asio::ip::address from_;
    tls::Stream stream_;
    boost::asio::steady_timer time_limit_;
    boost::asio::steady_timer answers_;  // wakes the writer
    boost::asio::steady_timer room_;     // wakes the reader
    std::deque<PendingResponse> pending_;
    std::size_t pending_bytes_{0};
    bool closed_{false};
    bool timed_out_{false};
};

}  // namespace conductor::transport
