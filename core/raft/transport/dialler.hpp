// Opens the connections to one peer, with TLS or plain as `tls.mode` says (docs/formats/wire.md#tls). While TLS
// to the peer is not known to work, it tries a handshake now and then on a connection of its own. So no request
// waits for a retry, and a connection that works is given up only for one that works too.
//
// All calls and callbacks run on one executor.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/lib/tls/policy.hpp"
#include "core/lib/tls/stream.hpp"
#include "core/raft/consensus/message.hpp"
#include "core/raft/transport/distinct_lines.hpp"

namespace conductor::transport {

/// The longest time that a new connection may need for its first response, as through a proxy or a tunnel.
inline constexpr Duration setup_limit = std::chrono::seconds{8};

/// An open connection on which no request has been sent.
struct Dialled {
    tls::Stream stream;
    std::shared_ptr<const TlsTrust> trust;  ///< of its handshake; null if it is plain
};

class Dialler {
public:
    /// `peer` must outlive it. `on_works` runs when open connections may have become outdated.
    Dialler(const boost::asio::any_io_executor& executor, TaskGroup& tasks, ServerId self,
            const consensus::Sender& peer, tls::LivePolicy tls, std::function<void()> on_works);
    Dialler(const Dialler&) = delete;
    Dialler& operator=(const Dialler&) = delete;

    /// Ends within `limit`. After an error no byte of a request has reached the peer.
    [[nodiscard]] boost::asio::awaitable<Result<Dialled, ErrorText>> open(Duration limit);
    /// The same for a caller that no request waits for. Under `prefer`, TLS gets half of the time.
    [[nodiscard]] auto open_patiently() { return open(2 * setup_limit); }
    /// Whether the connection must carry no further request.
    [[nodiscard]] bool is_outdated(Dialled& connection);
    /// The last handshake with the current certificates has succeeded.
    [[nodiscard]] bool tls_works() { return policy().trust && works_; }
    /// Why the last handshake failed; empty if it did not, or if none has been tried since a reload.
    [[nodiscard]] const std::string& why_no_tls() const noexcept { return why_; }

    /// Unless TLS is known to work, tries it at once.
    void try_tls_now();
    /// The address has changed, so earlier handshakes say nothing.
    void start_over();
    /// The peer has closed a plain connection. It may require TLS by now, so the next dial tries that first.
    void plain_was_closed() noexcept { tls_first_ = true; }

private:
    struct Attempt {
        std::optional<Dialled> connection;
        std::string why;
        bool reached{false};  ///< the peer accepted the TCP connection
    };
    tls::Policy policy();
    boost::asio::awaitable<Attempt> try_tls(std::shared_ptr<const TlsTrust> trust, Duration limit);
    boost::asio::awaitable<void> keep_trying();
    void succeeded();
    void failed(const tls::HandshakeError& error);

    ServerId self_;
    const consensus::Sender& peer_;
    tls::LivePolicy tls_;
    std::function<void()> on_works_;
    std::shared_ptr<const TlsTrust> trust_;  ///< the state below is about these certificates; null under `off`
    bool works_{false};
    bool tls_first_{true};  ///< under `prefer`
    bool peer_lacks_tls_{false};
    bool warned_{false};
    std::string why_;
    Instant retry_at_{};
    Duration pause_;
    DistinctLines lines_;
    boost::asio::steady_timer wake_;
};

}  // namespace conductor::transport
