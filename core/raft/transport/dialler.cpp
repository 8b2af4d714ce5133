#include "core/raft/transport/dialler.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/lib/base/go_text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/dial_errors.hpp"
#include "core/raft/transport/greeting.hpp"

namespace conductor::transport {

namespace asio = boost::asio;

namespace {

constexpr Duration first_retry = std::chrono::seconds{1};
constexpr Duration longest_retry = std::chrono::seconds{10};
// An op-conductor logs an error for every attempt. A conductord that gains TLS dials us, which ends the wait.
constexpr Duration longest_retry_without_tls = std::chrono::minutes{10};

// The peer would accept the handshake with another member's certificate, and then refuse every request.
std::string why_unfit(const TlsTrust& trust, const ServerId& self) {
    const auto own = trust.own();
    if (!own || !own->member) return "tls.cert is not a member's certificate";
    if (own->name == self.text()) return {};
    return "tls.cert names another id: " + go_quote(own->name) + ", not " + go_quote(self.text());
}

// The text is empty once both sides have accepted each other.
asio::awaitable<tls::HandshakeError> shake_hands(tls::Stream& stream, std::shared_ptr<const TlsTrust> trust,
                                                 std::string id) {
    const auto shaken = co_await stream.connect_to_member(std::move(trust), std::move(id));
    if (!shaken) co_return shaken.error();
    const std::array<asio::const_buffer, 1> hello{asio::buffer(&greeting, 1)};
    const auto written = co_await stream.write(hello);
    std::array<char, 1> echo{};
    if (written) {
        const auto got = co_await stream.read_some(echo);
        if (got && echo[0] == greeting) co_return tls::HandshakeError{};
    }
    tls::HandshakeError refusal{stream.why()};
    if (refusal.text.empty()) refusal.text = "tls: the peer did not confirm the handshake";
    co_return refusal;
}

}  // namespace

Dialler::Dialler(const asio::any_io_executor& executor, TaskGroup& tasks, ServerId self,
                 const consensus::Sender& peer, tls::LivePolicy tls, std::function<void()> on_works)
    : self_{std::move(self)},
      peer_{peer},
      tls_{std::move(tls)},
      on_works_{std::move(on_works)},
      pause_{first_retry},
      wake_{executor} {
    if (tls_) tasks.spawn(executor, keep_trying());
}

// Every use of the policy passes here, so the first use after a reload applies it.
tls::Policy Dialler::policy() {
    auto current = tls::current(tls_);
    if (current.mode == tls::Mode::off) current.trust = nullptr;
    if (current.trust != trust_) {
        trust_ = current.trust;
        start_over();
    }
    return current;
}

void Dialler::start_over() {
    works_ = false;
    peer_lacks_tls_ = false;
    why_.clear();
    try_tls_now();
}

void Dialler::try_tls_now() {
    tls_first_ = true;
    retry_at_ = {};
    pause_ = first_retry;
    wake_.cancel();
}

asio::awaitable<Result<Dialled, ErrorText>> Dialler::open(Duration limit) {
    const auto until = now() + limit;
    const auto wanted = policy();
    const bool required = wanted.mode == tls::Mode::require;
    if (required || (wanted.mode == tls::Mode::prefer && tls_first_)) {
        const auto share = required ? limit : limit / 2;
        auto attempt = co_await try_tls(wanted.trust, share);
        if (attempt.connection) co_return std::move(*attempt.connection);
        if (required || !attempt.reached) co_return ErrorText{std::move(attempt.why)};
    }
    const auto address = peer_.address;
    // After a stall of this process, the limit may be over although the peer has had no time.
    const auto rest = std::max<Duration>(until - now(), limit / 2);
    auto socket = co_await dial(address, rest, Callee::member);
    if (!socket) co_return ErrorText{failed_dial(address, socket.error())};
    co_return Dialled{tls::Stream{std::move(*socket)}, nullptr};
}

asio::awaitable<Dialler::Attempt> Dialler::try_tls(std::shared_ptr<const TlsTrust> trust, Duration limit) {
    const auto until = now() + limit;
    const auto address = peer_.address;
    Attempt attempt;
    auto socket = co_await dial(address, limit, Callee::member);
    if (!socket) {
        attempt.why = failed_dial(address, socket.error());
        co_return attempt;
    }
    attempt.reached = true;
    tls::Stream stream{std::move(*socket)};
    tls::HandshakeError error{why_unfit(*trust, self_)};
    if (error.text.empty()) {
        auto shaken = co_await within(until - now(), shake_hands(stream, trust, peer_.id.text()));
        error.text = "tls: the handshake stalled, and was not finished in time";
        if (shaken) error = std::move(*shaken);
    }
    const auto state = co_await asio::this_coro::cancellation_state;
    const bool counts = state.cancelled() == asio::cancellation_type::none && policy().trust == trust &&
                        address == peer_.address;
    if (error.text.empty()) {
        if (counts) succeeded();
        attempt.connection = Dialled{std::move(stream), std::move(trust)};
    } else {
        if (counts) failed(error);
        attempt.why = std::move(error.text);
    }
    co_return attempt;
}

void Dialler::succeeded() {
    tls_first_ = true;
    peer_lacks_tls_ = false;
    why_.clear();
    if (std::exchange(works_, true)) return;
    if (std::exchange(warned_, false))
        logging::info("TLS to this raft member works", {{"id", peer_.id}, {"event", "raft_tls_works"}});
    on_works_();
}

void Dialler::failed(const tls::HandshakeError& error) {
    if (std::exchange(works_, false)) {
        pause_ = first_retry;
        retry_at_ = now() + pause_;
        wake_.cancel();
    }
    tls_first_ = false;
    const bool known = std::exchange(peer_lacks_tls_, error.no_tls) && error.no_tls;
    why_ = error.no_tls
               ? "it does not accept TLS: it is an op-conductor, or has tls.mode=off (" + error.text + ")"
               : error.text;
    if (known || !lines_.due(why_, now())) return;
    warned_ = true;
    const bool required = policy().mode == tls::Mode::require;
    logging::warn(
        required ? "TLS to this raft member fails" : "TLS to this raft member fails, connecting without",
        {{"id", peer_.id}, {"addr", peer_.address}, {"why", why_}, {"event", "raft_tls_failed"}});
}

asio::awaitable<void> Dialler::keep_trying() {
    while (true) {
        const auto trust = policy().trust;
        const bool needed = trust && !works_;
        if (needed && now() >= retry_at_) {
            retry_at_ = now() + pause_;
            pause_ = std::min(pause_ * 2, peer_lacks_tls_ ? longest_retry_without_tls : longest_retry);
            co_await try_tls(trust, setup_limit);
            continue;
        }
        wake_.expires_at(std::chrono::steady_clock::time_point::max());
        if (needed) wake_.expires_after(retry_at_ - now());
        co_await wake_.async_wait(asio::as_tuple(asio::use_awaitable));
    }
}

bool Dialler::is_outdated(Dialled& connection) {
    const auto wanted = policy();
    if (!connection.trust) return wanted.mode == tls::Mode::require || works_;
    if (!connection.stream.why_distrusted(wanted.trust).empty()) return true;
    // The peer must see our new certificate before it stops trusting the old one.
    return connection.trust != wanted.trust && works_;
}

}  // namespace conductor::transport
