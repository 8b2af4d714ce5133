// HTTP/1.1 for asking nodes and other conductors, in the clear or over TLS: one exchange a call, connections
// kept per host and port, every wait and buffer bounded, no compression asked for. No redirect is followed: it
// would take a command to a node that nobody configured.
//
// All calls on one executor, which is one thread or a strand; several may be under way at once.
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

#include "core/base/clock.hpp"
#include "core/base/result.hpp"
#include "core/http/answer.hpp"
#include "core/http/tls_session.hpp"
#include "core/http/url.hpp"
#include "core/runtime/resolver.hpp"

namespace conductor::http {

enum class Errc : std::uint8_t {
    no_address,    ///< the name resolves to nothing
    refused,       ///< nobody listens: the peer has not seen the request
    unreachable,   ///< no connection for another reason: the peer has not seen the request
    timed_out,     ///< whether the peer acted is unknown
    too_large,     ///< the answer exceeds the limit
    bad_response,  ///< what came is no HTTP/1.x answer
    closed,        ///< the connection ended before the answer did; whether the peer acted is unknown
};

struct Failure {
    Errc code{Errc::unreachable};
    std::string text;  ///< as a Go program would say it
};

/// What happens when a kept connection turns out to be dead before a byte of the answer came. Where part of
/// the request never left this machine, the peer cannot have acted: then the call always goes on, once, over a
/// fresh connection.
enum class Repeat : std::uint8_t {
    never,  ///< `closed`: the peer may have acted
    once,   ///< asked again on a fresh connection: for requests that may arrive twice
};

struct Call {
    // A constructor, because GCC 12 destroys an aggregate made within a co_await expression twice.
    explicit Call(Url where, std::string what = {}) : url{std::move(where)}, body{std::move(what)} {}

    std::string method{"POST"};  ///< not HEAD: its answer would be waited for
    Url url;
    std::string body;
    std::vector<std::pair<std::string, std::string>> fields{{"Content-Type", "application/json"}};
    Duration limit{std::chrono::seconds{5}};  ///< name, connection, repeat and answer together
    /// Bytes of body. A head has the bounds of AnswerReader.
    std::size_t answer_limit{std::size_t{4} << 20U};
    Repeat repeat{Repeat::never};
    std::shared_ptr<const TlsTrust> trust;  ///< who may vouch for the peer; null: asked in the clear
};

using Resolve = std::function<boost::asio::awaitable<Result<Endpoints>>(std::string, std::uint16_t)>;

class Client {
public:
    static constexpr std::size_t kept_per_place = 4;
    static constexpr std::size_t kept_in_all = 64;
    static constexpr Duration idle_limit = std::chrono::seconds{60};  ///< op-node closes after 120

    Client();
    /// `resolve` must end when it is cancelled.
    explicit Client(Resolve resolve);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    /// The client outlives the call. An outer cancellation ends it by the exception of its cancellation.
    boost::asio::awaitable<Result<Answer, Failure>> exchange(Call call);

    /// Connections that wait for the next call.
    [[nodiscard]] std::size_t kept() const noexcept { return pool_.size(); }

private:
    class Connection;
    using ConnectionPtr = std::unique_ptr<Connection>;
    struct Outcome;

    boost::asio::awaitable<Outcome> attempts(const Call& call, Instant until);
    boost::asio::awaitable<Outcome> attempt(ConnectionPtr connection, const Call& call);
    boost::asio::awaitable<Result<ConnectionPtr, Failure>> dial(const Call& call, Instant until);
    [[nodiscard]] ConnectionPtr take_idle(const Call& call);

    Resolve resolve_;
    std::vector<ConnectionPtr> pool_;  ///< idle connections, oldest first
};

}  // namespace conductor::http
