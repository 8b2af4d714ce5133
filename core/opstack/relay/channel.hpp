// The TCP or TLS connection under a WebSocket, with its queue of outgoing frames and its timers. Sending never
// waits and never calls back, so a slow peer delays no other connection. Cancellation has no effect on a read:
// close() ends it. One thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "core/lib/tls/session.hpp"
#include "core/opstack/relay/message.hpp"
#include "core/opstack/relay/options.hpp"

namespace conductor::relay {

/// The progress of one message. The queues of all clients share it.
struct Delivery {
    Instant last_write{};
    std::size_t bytes{0};
};

/// The ends of a channel that have log lines of their own.
enum class CloseCause : std::uint8_t { other, pong_missing, write_failed };

class Channel : public std::enable_shared_from_this<Channel> {
public:
    using ReadDone = std::function<void(boost::system::error_code, std::size_t)>;

    /// `socket` is connected.
    explicit Channel(boost::asio::ip::tcp::socket socket);
    [[nodiscard]] boost::asio::any_io_executor executor() { return socket_.get_executor(); }

    /// The client's side of the TLS handshake. If it fails, the channel is closed.
    boost::asio::awaitable<void> start_tls(const http::Endpoint& server);
    /// The server's side, if the client's first byte begins a handshake. If it fails, the channel is closed.
    boost::asio::awaitable<void> accept_tls(std::shared_ptr<const TlsTrust> trust);
    [[nodiscard]] bool is_tls() const { return tls_ != nullptr; }
    /// As TlsSession::why_distrusted().
    [[nodiscard]] std::string why_distrusted(const std::shared_ptr<const TlsTrust>& trust);
    /// `done` is called after read() has returned.
    void read(std::span<char> space, ReadDone done);

    /// Queues a data frame. Without a `delivery` it does not count as waiting.
    void send(Frame frame, std::shared_ptr<Delivery> delivery);
    /// Sends `bytes` right after the frame that is being written.
    void send_control(std::string_view bytes);
    /// Sends `bytes` after all queued frames, ignores later sends, and closes after 5 s at the latest.
    void send_last(std::string bytes);

    /// The queued messages, without the one that is being written.
    [[nodiscard]] std::size_t waiting() const { return waiting_; }
    [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }
    void discard_waiting();

    /// Closes the channel after `limit`, unless keep_alive() is called first.
    void close_after(Duration limit, const char* why, CloseCause cause = CloseCause::other);
    /// Sends pings from now on, and closes the channel if the peer stays silent after one.
    void keep_alive(const KeepAlive& times, bool masked);
    /// After send_last(), discards input until the peer closes. Closing a socket with unread input resets the
    /// connection, and the peer would lose the last bytes.
    boost::asio::awaitable<void> linger();
    void close(const std::string& why, CloseCause cause = CloseCause::other);

    [[nodiscard]] bool ending() const { return ending_; }
    /// The reason that was given to close(); empty while the channel is open.
    [[nodiscard]] const std::string& close_reason() const { return close_reason_; }
    [[nodiscard]] CloseCause close_cause() const { return close_cause_; }

private:
    using Step = TlsSession::Step;
    struct Queued {
        Frame frame{};
        std::shared_ptr<Delivery> delivery{};
    };

    boost::asio::awaitable<void> finish_handshake();
    [[nodiscard]] Step read_step(std::span<char> space, std::size_t& got);
    [[nodiscard]] Step write_step();
    [[nodiscard]] bool begin_next_frame();
    void flush();
    void schedule_ping(const KeepAlive& times, bool masked);
    void peer_is_alive();

    boost::asio::ip::tcp::socket socket_;
    std::unique_ptr<TlsSession> tls_;
    boost::asio::steady_timer deadline_;
    boost::asio::steady_timer ping_timer_;
    Queued writing_;
    std::string_view unwritten_;  ///< the rest of writing_.frame
    std::string control_;
    std::deque<Queued> queue_;
    std::size_t waiting_{0};
    std::size_t waiting_bytes_{0};
    std::string close_reason_;
    CloseCause close_cause_{CloseCause::other};
    bool blocked_{false};  ///< flush() waits for the socket
    bool awaits_pong_{false};
    bool ending_{false};
    bool lingering_{false};
};

}  // namespace conductor::relay
