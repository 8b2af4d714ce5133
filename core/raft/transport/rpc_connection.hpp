// One outgoing connection and its request queue. A limited number of requests is pipelined. Responses are
// matched by order, because the wire has no request ids. If a connection breaks that has worked before, its
// idempotent requests are sent once more on a new one: every restart of a peer breaks such a connection.
//
// All calls and callbacks run on one executor. A callback never runs inside a call.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/lib/runtime/task_group.hpp"
#include "core/raft/consensus/message.hpp"
#include "core/raft/transport/dialler.hpp"
#include "core/raft/transport/loss_rule.hpp"
#include "core/raft/wire/message.hpp"

namespace conductor::transport {

/// How far an unanswered request got.
enum class Sent {
    never,    ///< no byte of it can have reached the peer
    perhaps,  ///< it may have been obeyed
    hung_up,  ///< the same, and the peer then closed a plain connection, as hashicorp/raft does
};

struct LinkEvents {
    /// A response has arrived. It may be an error string.
    std::function<void(consensus::Exchange, const consensus::Message&)> on_reply;
    std::function<void(consensus::Exchange, const std::string& why, Sent sent)> on_unanswered;
    /// Optional. Why a response of this sender does not count, if it does not. It then becomes an error.
    std::function<std::optional<std::string>(const consensus::Sender& from, const consensus::Message&)> check;
    /// Optional. Takes the place of `on_reply`, and gets the report in the response, if it has one.
    std::function<void(consensus::Exchange, std::optional<std::string>)> on_report{};
};

/// Far above any real response. A peer that sends more speaks another protocol.
inline constexpr std::size_t max_answer_bytes = 1 << 20;

struct DecodedReply {
    consensus::Message message;
    bool unidentified{false};  ///< the response carries another id than the peer's
    bool refused{false};       ///< by LinkEvents::check
};

/// Converts a response for consensus, and checks that it comes from `peer`.
[[nodiscard]] DecodedReply decode_reply(const ServerId& peer, wire::Rpc rpc, const wire::Reply& answer,
                                        const LinkEvents& events);

struct RpcConnectionOptions {
    std::chrono::milliseconds dial_limit{5000};
    /// Counted from the send or from the previous response, plus 1 s for each MB of the request.
    std::chrono::milliseconds answer_limit{5000};
    std::size_t in_flight{2};            ///< more appends add latency at a Go peer (hashicorp/raft #541)
    std::size_t queued_bytes{64 << 20};  ///< one request is always taken
};

struct OutgoingRequest {
    consensus::Exchange exchange;
    wire::Rpc rpc{};
    wire::Pieces bytes;
    std::size_t size{0};
    bool repeatable{true};
    std::optional<Instant> send_before;  ///< later it fails unsent
    Sent sent{Sent::never};
    Instant sent_at{};
};

class RpcConnection {
public:
    /// The address of `peer` may change at any time. An open connection stays until it breaks or returns an
    /// error.
    RpcConnection(boost::asio::any_io_executor executor, TaskGroup& tasks, const consensus::Sender& peer,
                  Dialler& dialler, RpcConnectionOptions options, LinkEvents events);
    RpcConnection(const RpcConnection&) = delete;
    RpcConnection& operator=(const RpcConnection&) = delete;

    /// False: the queue is full.
    [[nodiscard]] bool ask(OutgoingRequest outgoing);
    /// Closes the connection. Its requests in flight count as unanswered.
    void reopen();
    /// Closes the connection if it is idle. Called when another connection to this peer has broken.
    void close_if_idle();
    /// The connection was opened before `since`, and has carried no response after that.
    [[nodiscard]] bool is_silent(Instant since) const;
    /// Its requests in flight are sent again as after a break.
    void close_if_silent(Instant since);
    [[nodiscard]] bool is_idle() const;
    /// Whether a long request has been on its way since the last call, and the peer has received more of it.
    [[nodiscard]] bool advances();
    /// If the connection is outdated, closes it once its requests are answered. Later ones wait for a new one.
    /// With `open_ahead`, a missing connection is opened without waiting for a request.
    void renew(bool open_ahead);
    [[nodiscard]] bool is_plain() const;
    /// `broke` runs when the peer or the network ends the connection.
    void on_broken(std::function<void()> broke) { broke_ = std::move(broke); }
    /// `timed_out` runs when the peer has not responded in time, and gets the beginning of that wait.
    void on_timeout(std::function<void(Instant)> timed_out) { timed_out_ = std::move(timed_out); }
    /// `is_slow` runs in its place if a new connection has not been set up, or has not responded, in time.
    void on_slow_setup(std::function<void()> is_slow) { is_slow_ = std::move(is_slow); }
    /// No connection is open that the peer has ever responded on.
    [[nodiscard]] bool lacks_connection() const;
    /// Takes a connection on which the peer has responded, if it still lacks one.
    void adopt(Dialled line);
    /// Replaces the connection, between two requests, whenever this rule says so.
    void replace_by(std::shared_ptr<LossRule> rule) { loss_rule_ = std::move(rule); }

private:
    struct Connection;
    boost::asio::awaitable<void> work();
    boost::asio::awaitable<void> write(std::shared_ptr<Connection> connection);
    boost::asio::awaitable<void> read(std::shared_ptr<Connection> connection);
    boost::asio::awaitable<void> sleep();
    void report_timeout(const Connection& connection) const;
    void take_answers(Connection& connection);
    void judge_speed(Connection& connection);
    [[nodiscard]] bool is_to_be_left(Connection& connection);
    void settle(Connection& connection);

    boost::asio::any_io_executor executor_;
    TaskGroup& tasks_;
    const consensus::Sender& peer_;
    Dialler& dialler_;
    RpcConnectionOptions options_;
    LinkEvents events_;
    std::function<void()> broke_;
    std::function<void(Instant)> timed_out_;
    std::function<void()> is_slow_;
    std::optional<std::pair<std::string, Dialled>> adopted_;  ///< with its address
    std::shared_ptr<LossRule> loss_rule_;
    std::deque<OutgoingRequest> queue_;
    std::size_t queued_bytes_{0};
    bool open_ahead_{false};
    std::shared_ptr<Connection> connection_;
    boost::asio::steady_timer wake_;
};

}  // namespace conductor::transport
