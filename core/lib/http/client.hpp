// An HTTP/1.1 client for nodes and other conductors, plain or over TLS. It keeps idle connections per host and
// port, limits every wait and buffer, and requests no compression. It follows no redirect, because that could
// send a command to a node that the operator did not configure.
//
// All calls must run on one thread or strand. Several may be in progress at once.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/result.hpp"
#include "core/lib/http/answer.hpp"
#include "core/lib/http/member_access.hpp"
#include "core/lib/http/url.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/lib/tls/session.hpp"

namespace conductor::http {

enum class Errc : std::uint8_t {
    no_address,    ///< the host name could not be resolved
    refused,       ///< connection refused: the peer has not seen the request
    unreachable,   ///< no connection for another reason: the peer has not seen the request
    timed_out,     ///< whether the peer acted is unknown
    too_large,     ///< the response exceeds the limit
    bad_response,  ///< the response is not valid HTTP/1.x
    closed,        ///< the connection ended before the response did; whether the peer acted is unknown
};

struct Failure {
    Errc code{Errc::unreachable};
    std::string text;        ///< in the format of Go's HTTP client; contains `tls: ` if TLS has failed
    bool may_repeat{false};  ///< the connection closed before any response, and Repeat allows a retry
    bool accepted{false};    ///< for `timed_out`: the host has accepted a connection during this call
};

/// The retry policy for a reused connection that closes before any byte of the response. If the request was not
/// completely sent, the peer cannot have acted, so the client always retries once on a new connection.
enum class Repeat : std::uint8_t {
    never,  ///< fail with `closed`, because the peer may have acted
    once,   ///< retry on a new connection; for idempotent requests
};

/// The settings that plain HTTP calls and JSON-RPC calls share.
struct CallOptions {
    std::vector<std::pair<std::string, std::string>> fields{{"Content-Type", "application/json"}};
    Duration limit{std::chrono::seconds{5}};  ///< for lookup, connect, retry and response together
    /// The largest response body, in bytes. The head may have 64 KiB.
    std::size_t answer_limit{std::size_t{4} << 20U};
    /// If set, it gets the size of the body as that grows. If it returns false, the call fails with
    /// `too_large`.
    std::function<bool(std::size_t)> may_hold;
    Repeat repeat{Repeat::never};
    bool own_connection{false};             ///< it takes no idle connection, and leaves none
    std::shared_ptr<const TlsTrust> trust;  ///< the trusted certificate authorities; null for plain HTTP
    MemberAccess member;                    ///< for a conductor
    Callee callee{Callee::other};
};

struct Call : CallOptions {
    explicit Call(Url server, std::string content = {}) : url{std::move(server)}, body{std::move(content)} {}

    std::string method{"POST"};  ///< not HEAD: the client would wait for a body
    Url url;
    std::string body;
};

using Resolve = std::function<boost::asio::awaitable<Result<Endpoints>>(std::string, std::uint16_t, Callee)>;

class ClientConnection;
class Fallbacks;

class Client {
public:
    static constexpr std::size_t max_idle_per_server = 4;
    static constexpr std::size_t max_idle_connections = 64;
    static constexpr Duration idle_limit = std::chrono::seconds{60};  ///< op-node closes after 120 s

    Client();
    /// `resolve` must end when it is cancelled.
    explicit Client(Resolve resolve);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    /// The client must outlive the call. If the caller is cancelled, the call throws `operation_aborted`.
    boost::asio::awaitable<Result<Answer, Failure>> exchange(Call call);

    [[nodiscard]] std::size_t idle_connections() const noexcept { return pool_.size(); }

private:
    using ConnectionPtr = std::unique_ptr<ClientConnection>;
    struct Exchange;

    boost::asio::awaitable<Result<Answer, Failure>> choose_route(Exchange& exchange);
    boost::asio::awaitable<Result<Answer, Failure>> attempts(Exchange& exchange);
    boost::asio::awaitable<Result<Answer, Failure>> attempt(ConnectionPtr connection, Exchange& exchange);
    boost::asio::awaitable<Result<ConnectionPtr, Failure>> dial(Exchange& exchange);
    [[nodiscard]] ConnectionPtr take_idle(const Exchange& exchange);

    Resolve resolve_;
    std::unique_ptr<Fallbacks> fallbacks_;
    std::vector<ConnectionPtr> pool_;  ///< idle connections, oldest first
};

}  // namespace conductor::http
