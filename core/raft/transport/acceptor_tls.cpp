// The acceptor's decisions on TLS: which peers may connect, and which may stay after a reload.
#include <algorithm>
#include <array>
#include <utility>

#include "core/lib/base/go_text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/transport/acceptor.hpp"
#include "core/raft/transport/greeting.hpp"

namespace conductor::transport {

namespace asio = boost::asio;

namespace {

constexpr std::chrono::milliseconds between_turns{20};
constexpr std::size_t max_member_hosts = 64;
constexpr const char* plain_refusal = "the connection is plain, and tls.mode is require";
constexpr const char* stall_refusal = "tls: the handshake stalled, and was not finished in time";

}  // namespace

// Whether requests may be read. Until then the connection counts as unidentified.
asio::awaitable<bool> Acceptor::admit(Peer peer) {
    if (tls::current(options_.tls).mode == tls::Mode::require)
        peer->expect_bytes_within(options_.handshake_limit);
    const auto offers_tls = co_await peer->stream().offers_tls();
    if (!offers_tls || peer->closed()) {
        // A port check or a follower that watches its leader closes without a byte, which is no refusal.
        if (peer->timed_out()) refuse(peer, stall_refusal);
        co_return false;
    }
    const auto policy = tls::current(options_.tls);
    if (policy.mode != tls::Mode::off && *offers_tls) {
        peer->expect_bytes_within(options_.handshake_limit);
        const auto why = co_await handshake(peer);
        if (peer->timed_out() || (!why.empty() && !peer->closed()))
            refuse(peer, peer->timed_out() ? stall_refusal : why);
        if (!why.empty() || peer->closed()) co_return false;
    }
    peer->clear_time_limit();
    peer->admitted = true;
    if (!may_stay(peer)) co_return false;
    identify(peer, {}, {});
    if (const auto& certificate = peer->stream().peer()) {
        if (member_hosts_.size() >= max_member_hosts) member_hosts_.clear();
        member_hosts_.insert(peer->from());
        if (events_.on_certified) events_.on_certified(ServerId{certificate->name});
    }
    co_return true;
}

// Returns why the peer is refused; empty if it is a member.
asio::awaitable<std::string> Acceptor::handshake(Peer peer) {
    // Strangers on other hosts cannot use up the turns of a member.
    auto& pace = member_hosts_.contains(peer->from()) ? member_pace_ : stranger_pace_;
    while (!peer->closed() && !pace.admits(now())) co_await pause_for(between_turns);
    const auto policy = tls::current(options_.tls);
    if (peer->closed() || policy.mode == tls::Mode::off) co_return "tls.mode is off";

    auto& stream = peer->stream();
    const auto shaken = co_await stream.accept(policy.trust);
    if (!shaken) co_return shaken.error().text;
    const auto& certificate = stream.peer();
    if (!certificate) co_return "tls: the peer sent no certificate";
    if (!certificate->member)
        co_return "tls: " + go_quote(certificate->name) + " has a client's certificate, not a member's";

    std::array<char, 1> first{};
    const auto got = co_await stream.read_some(first);
    if (!got) {
        peer->close();  // a check of the port, which is no refusal
    } else if (first[0] == greeting) {
        const std::array<asio::const_buffer, 1> echo{asio::buffer(first)};
        const auto written = co_await stream.write(echo);
        if (!written) peer->close();
    } else {
        peer->received.room()[0] = static_cast<std::uint8_t>(first[0]);
        peer->received.grew(1);
    }
    co_return std::string{};
}

// Asked before every request too, because a certificate can expire on an open connection.
bool Acceptor::may_stay(const Peer& peer) {
    const auto policy = tls::current(options_.tls);
    const bool is_tls = peer->stream().is_tls();
    if (!is_tls && policy.mode != tls::Mode::require) return !refuses_stranger(peer->from());
    if (is_tls && policy.mode == tls::Mode::off) return false;
    const auto why = is_tls ? peer->stream().why_distrusted(policy.trust) : plain_refusal;
    if (!why.empty()) refuse(peer, why);
    return why.empty();
}

bool Acceptor::may_send_as(const Peer& peer, const ServerId& id) {
    if (!may_stay(peer)) return false;
    const auto& certificate = peer->stream().peer();
    if (!certificate || certificate->name == id.text()) return true;
    refuse(peer, "the request names another id than the certificate: " + go_quote(id.text().substr(0, 256)) +
                     ", not " + go_quote(certificate->name));
    return false;
}

void Acceptor::refuse(const Peer& peer, const std::string& why) {
    const auto from = peer->from().to_string();
    if (refusal_lines_.due(from + why, now()))
        logging::warn("raft connection refused", {{"from", from}, {"why", why}, {"event", "raft_tls_refused"}});
}

// Requests that have been passed on still get their responses. The sender repeats the others on a new
// connection.
void Acceptor::tls_changed() {
    for (const auto& [id, peer] : inbound_)
        if (peer->admitted && !peer->closed() && !may_stay(peer)) peer->end_within(options_.handshake_limit);
}

bool Acceptor::has_plain_connection(const ServerId& sender) const {
    return std::ranges::any_of(inbound_, [&](const auto& entry) {
        return entry.second->sender == sender && !entry.second->closed() && !entry.second->stream().is_tls();
    });
}

}  // namespace conductor::transport
