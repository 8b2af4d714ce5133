// The server side of the Raft port. It decodes requests, passes them on, and sends the responses in request
// order. It accepts any mix of requests on any number of connections. Idle connections stay open, because
// hashicorp/raft pools them for hours. An undecodable request closes its connection without a response.
// With TLS it demands a member's certificate (docs/formats/wire.md#tls).
//
// All calls and callbacks run on one thread or strand.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/lib/runtime/log_rate_limiter.hpp"
#include "core/lib/runtime/public_access.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/lib/tls/policy.hpp"
#include "core/raft/consensus/raft.hpp"
#include "core/raft/transport/allow_list.hpp"
#include "core/raft/transport/distinct_lines.hpp"
#include "core/raft/transport/handshake_pace.hpp"
#include "core/raft/transport/identified_peers.hpp"
#include "core/raft/transport/inbound.hpp"
#include "core/raft/transport/unidentified_peers.hpp"
#include "core/raft/wire/protocol.hpp"

namespace conductor::transport {

struct AcceptorOptions {
    std::size_t max_message_bytes{1 << 30};  ///< of one request or snapshot
    /// For the incomplete messages of all identified senders, apart from the largest one.
    std::size_t shared_message_bytes{64 << 20};
    /// Of all senders together. Unidentified ones get at most half.
    std::size_t max_connections{512};
    UnidentifiedPeerLimits unidentified;
    AllowList allowed;
    LivePublicAccess public_access;  ///< for connections without a member's certificate
    tls::LivePolicy tls;
    std::chrono::milliseconds handshake_limit{8000};
    std::chrono::milliseconds unidentified_timeout{30000};  ///< for one whole message
    std::chrono::milliseconds member_time_limit{30000};     ///< between two reads inside a message
    std::size_t max_pending_requests{64};                   ///< reading pauses at this many pending responses
    std::size_t max_pending_bytes{64 << 20};
    /// A TimeoutNow that has waited this long in the socket is declined. Leaders abandon a transfer after 1 s
    /// by default; a conductord leader that is still waiting repeats the request.
    std::chrono::milliseconds timeout_now_max_age{900};
};

struct AskedQuestion {
    wire::Question question;
    bool first{false};      ///< of its connection
    bool certified{false};  ///< the sender has shown a member's certificate
};

struct AcceptorEvents {
    /// A request; a snapshot comes with its payload. Ends in reply() or close_connection(), or the connection
    /// dies.
    std::function<void(consensus::Connection, consensus::Exchange, const consensus::Sender&,
                       consensus::Message)>
        on_request;
    /// Whether the sender is a member or the current leader; always true without a configuration. `id` is empty
    /// if it has not been received yet.
    std::function<bool(const std::string& id, const std::string& address)> knows;
    /// The last connection on which this server sent requests has closed. The server may reconnect at any time.
    std::function<void(const ServerId&)> on_left;
    /// Optional. This server has connected with its certificate.
    std::function<void(const ServerId&)> on_certified;
    /// Optional. A member asks for this server's report. If this returns true, send_report() must follow.
    std::function<bool(consensus::Exchange, const consensus::Sender&, const AskedQuestion&)> on_question{};
};

struct AcceptorStats {
    std::uint64_t accepted{0};
    std::uint64_t not_allowed{0};
    std::uint64_t unidentified_closed{0};  ///< over their limits
    std::uint64_t undecodable{0};
};

class Acceptor {
public:
    Acceptor(boost::asio::any_io_executor executor, consensus::Sender self, AcceptorOptions options,
             AcceptorEvents events);

    /// Opens the port; 0: any. Connections are accepted from here on.
    /// Fails with a system error, or with `invalid_argument` if `host` is not an IP address.
    [[nodiscard]] Result<void> listen(const std::string& host, std::uint16_t port);
    [[nodiscard]] std::uint16_t port() const;
    /// Sets the header of later responses. If the address depends on the port that listen() got, call it in the
    /// same handler as listen(), before any connection is served.
    void introduce(consensus::Sender self) { self_ = std::move(self); }

    /// Sends the response to a request. Does nothing if the connection has closed.
    void reply(consensus::Exchange exchange, const consensus::Message& message);
    void send_report(consensus::Exchange exchange, std::string_view text);
    /// Closes the request's connection and drops its pending responses.
    void close_connection(consensus::Exchange exchange);

    /// Ends the connections that the policy no longer allows.
    void tls_changed();
    [[nodiscard]] bool has_plain_connection(const ServerId& sender) const;

    [[nodiscard]] std::size_t connections() const noexcept { return inbound_.size(); }
    [[nodiscard]] const UnidentifiedPeers& unidentified() const noexcept { return unidentified_; }
    [[nodiscard]] const AcceptorStats& stats() const noexcept { return stats_; }

    /// Closes port and connections.
    boost::asio::awaitable<void> stop();

private:
    using Peer = std::shared_ptr<Inbound>;
    boost::asio::awaitable<void> accept();
    void refused(const boost::asio::ip::address& from);
    [[nodiscard]] bool refuses_stranger(const boost::asio::ip::address& from);
    boost::asio::awaitable<bool> admit(Peer peer);
    boost::asio::awaitable<std::string> handshake(Peer peer);
    [[nodiscard]] bool may_stay(const Peer& peer);
    [[nodiscard]] bool may_send_as(const Peer& peer, const ServerId& id);
    void refuse(const Peer& peer, const std::string& why);
    boost::asio::awaitable<void> serve(Peer peer);
    boost::asio::awaitable<std::optional<Bytes>> next_request(Peer peer);
    boost::asio::awaitable<std::optional<Bytes>> read_snapshot(Peer peer, std::uint64_t bytes, bool keep);
    boost::asio::awaitable<bool> read_inside_message(Peer peer);
    [[nodiscard]] bool make_room(const Peer& peer);
    void identify(const Peer& peer, const std::string& id, const std::string& address);
    void deliver(const Peer& peer, wire::Rpc rpc, wire::DecodedRequest decoded, std::size_t bytes);
    void undecodable(const Peer& peer, const std::string& why);
    void evict(consensus::Connection id);
    void evict_identified(consensus::Connection id, const char* why);
    void left(const Peer& peer);
    void forget(const Peer& peer);
    [[nodiscard]] Peer owner_of(consensus::Exchange exchange) const;

    boost::asio::any_io_executor executor_;
    consensus::Sender self_;
    AcceptorOptions options_;
    AcceptorEvents events_;
    boost::asio::ip::tcp::acceptor listener_;
    std::map<consensus::Connection, Peer> inbound_;
    std::map<consensus::Exchange, consensus::Connection> connection_of_;
    UnidentifiedPeers unidentified_;
    IdentifiedPeers identified_;
    std::set<boost::asio::ip::address> member_hosts_;  ///< from which a member's certificate has come
    HandshakePace member_pace_;
    HandshakePace stranger_pace_;
    DistinctLines refusal_lines_;
    DistinctLines eviction_lines_;
    LogRateLimiter stranger_lines_;
    AcceptorStats stats_;
    std::set<boost::asio::ip::address> refused_;  ///< already logged
    std::string last_decode_error_;               ///< the last logged decoding error of a member's request
    std::uint64_t last_connection_{0};
    std::uint64_t last_exchange_{0};
    TaskGroup tasks_;
};

}  // namespace conductor::transport
