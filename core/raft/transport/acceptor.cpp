#include "core/raft/transport/acceptor.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/lib/resources/resources.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/connect.hpp"
#include "core/lib/runtime/listener.hpp"
#include "core/lib/runtime/log_rate_limiter.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using boost::system::error_code;
using consensus::Connection;
using consensus::Exchange;
using consensus::Message;

namespace {

// The wait after a failed accept, usually for free descriptors.
constexpr std::chrono::milliseconds accept_pause{100};
// How long a half-closed connection stays open for pending responses.
constexpr std::chrono::milliseconds half_close_limit{10000};
constexpr std::size_t max_logged_refusals = 64;
// hashicorp/raft sends its address first, so only this many bytes are searched for it.
constexpr std::size_t address_comes_within = 4096;

// A leader appends no entry during a transfer, and abandons the transfer after an election timeout.
bool transfer_has_expired(Inbound& connection, std::chrono::milliseconds max_age) {
    if (connection.since_last_byte() >= max_age) return true;
    Bytes rest{nullptr, connection.received.span()};
    wire::RequestDecoder decoder;
    while (true) {
        const auto next = decoder.advance(rest);
        if (!next || !*next) return false;
        const auto* append = std::get_if<wire::AppendEntries>(&(*next)->message);
        if (append != nullptr && !append->entries.empty()) return true;
        rest = rest.slice((*next)->consumed, rest.size() - (*next)->consumed);
    }
}

UnidentifiedPeerLimits unidentified_share(const AcceptorOptions& options) {
    return {std::min(options.unidentified.sockets, options.max_connections / 2), options.unidentified.bytes};
}

// The first buffer is not charged: the limit on connections bounds it, and heartbeats need no more.
std::size_t charge_for(std::size_t capacity) {
    return capacity > ReceiveBuffer::first_capacity ? capacity : 0;
}

}  // namespace

Acceptor::Acceptor(asio::any_io_executor executor, consensus::Sender self, AcceptorOptions options,
                   AcceptorEvents events)
    : executor_{std::move(executor)},
      self_{std::move(self)},
      options_{std::move(options)},
      events_{std::move(events)},
      listener_{executor_},
      unidentified_{unidentified_share(options_)},
      identified_{options_.max_connections - unidentified_share(options_).sockets,
                  options_.shared_message_bytes} {}

Result<void> Acceptor::listen(const std::string& host, std::uint16_t port) {
    error_code error;
    const auto address = asio::ip::make_address(host, error);
    if (error) return error;
    if (error = listen_at(listener_, {address, port}); error) return error;
    tasks_.spawn(executor_, accept());
    return {};
}

std::uint16_t Acceptor::port() const {
    error_code ignored;
    return listener_.local_endpoint(ignored).port();
}

asio::awaitable<void> Acceptor::stop() {
    error_code ignored;
    listener_.close(ignored);
    // Copied, because closed connections are removed from the map.
    const auto all = inbound_;
    for (const auto& [id, peer] : all) peer->close();
    co_await tasks_.stop();
    inbound_.clear();
    connection_of_.clear();
}

asio::awaitable<void> Acceptor::accept() {
    LogRateLimiter log_limit;
    while (listener_.is_open()) {
        auto [error, socket] = co_await listener_.async_accept(asio::as_tuple(asio::use_awaitable));
        if (error == asio::error::operation_aborted) co_return;
        if (error) {
            free_spare_descriptors(error.value());
            if (log_limit.due(now()))
                logging::error("connections are not accepted",
                               {{"server", "raft"}, {"err", error.message()}, {"event", "accept_failed"}});
            asio::steady_timer pause{executor_, accept_pause};
            co_await pause.async_wait(asio::as_tuple(asio::use_awaitable));
            continue;
        }
        error_code gone;
        const auto from = socket.remote_endpoint(gone);
        if (gone) continue;
        if (!options_.allowed.admits(from.address())) {
            ++stats_.not_allowed;
            refused(from.address());
            continue;  // closed before a byte is read
        }
        // With TLS, a certificate may still follow.
        if (tls::current(options_.tls).mode == tls::Mode::off && refuses_stranger(from.address())) continue;
        ++stats_.accepted;
        tune(socket);
        auto peer = std::make_shared<Inbound>(Connection{++last_connection_}, std::move(socket),
                                              unmap_ipv4(from.address()));
        inbound_.emplace(peer->id(), peer);
        if (const auto oldest = unidentified_.enter(peer->id())) evict(*oldest);
        tasks_.spawn(executor_, peer->send_answers());
        tasks_.spawn(executor_, serve(peer));
    }
}

// Logs each address once, and only the first 64: a member redials forever, and a scanner has many addresses.
void Acceptor::refused(const asio::ip::address& from) {
    if (refused_.size() >= max_logged_refusals || !refused_.insert(from).second) return;
    logging::warn("raft connection refused, it comes from outside raft.allow-cidr",
                  {{"from", unmap_ipv4(from).to_string()}, {"event", "raft_not_allowed"}});
}

bool Acceptor::refuses_stranger(const asio::ip::address& from) {
    if (!options_.public_access) return false;
    const auto access = options_.public_access->get();
    if (access->raft || !access->is_stranger(from)) return false;
    if (stranger_lines_.due(now()))
        logging::warn(
            "refused a caller with a public address",
            {{"port", "raft"},
             {"address", unmap_ipv4(from).to_string()},
             {"err",
              "all members call from private addresses; give the caller a member's certificate, list the "
              "members' networks in raft.allow-cidr, or open the port to everybody with tls.mode=off"},
             {"event", "public_refused"}});
    return true;
}

asio::awaitable<void> Acceptor::serve(Peer peer) {
    const bool admitted = co_await admit(peer);
    const bool is_private = admitted && (in_private_range(peer->from()) || is_own_address(peer->from()));
    while (admitted) {
        if (!co_await peer->wait_until_below(options_.max_pending_requests, options_.max_pending_bytes)) break;
        const auto whole = co_await next_request(peer);
        if (!whole) break;
        auto request = wire::decode_request(*whole);
        if (!request) {
            undecodable(peer, request.error().text);
            break;
        }
        const auto rpc = wire::rpc_of(*request);
        auto decoded = wire::to_consensus(std::move(*request));
        if (!decoded) {
            undecodable(peer, decoded.error().text);
            break;
        }
        if (!may_send_as(peer, decoded->from.id)) {
            peer->ended = true;
            break;
        }
        identify(peer, decoded->from.id.text(), decoded->from.address);
        peer->sender = decoded->from.id;
        if (options_.public_access)
            options_.public_access->get()->raft_calls->called(peer->sender.text(), is_private, now());
        auto bytes = whole->size();
        if (rpc == wire::Rpc::install_snapshot) {
            auto payload = co_await read_snapshot(peer, decoded->snapshot_bytes, !decoded->refusal);
            if (!payload) break;
            bytes += payload->size();
            if (auto* snapshot = std::get_if<consensus::SnapshotRequest>(&decoded->message))
                snapshot->payload = std::move(*payload);
        }
        identified_.completed(peer->id(), charge_for(peer->received.capacity()), now());
        deliver(peer, rpc, std::move(*decoded), bytes);
    }
    left(peer);
    if (peer->ended && !peer->pending().empty()) {
        peer->expect_bytes_within(half_close_limit);
        static_cast<void>(co_await peer->wait_until_below(1, 1));
    }
    peer->close();
    forget(peer);
}

// Returns the bytes of one whole request. Empty if the connection has ended or must be closed.
asio::awaitable<std::optional<Bytes>> Acceptor::next_request(Peer peer) {
    wire::RequestDecoder decoder;
    bool begun = false;
    std::size_t looked_at = 0;
    while (true) {
        const auto end = decoder.find_end(peer->received.span());
        if (!end) {
            undecodable(peer, end.error().text);
            co_return std::nullopt;
        }
        if (*end) {
            peer->clear_time_limit();
            co_return peer->received.take(**end);
        }
        if (peer->received.size() >= options_.max_message_bytes) {
            undecodable(peer, "request larger than the limit");
            co_return std::nullopt;
        }
        if (peer->received.size() == 0) {  // no time limit between messages
            if (!co_await peer->read_more()) co_return std::nullopt;
            continue;
        }
        if (!std::exchange(begun, true)) peer->expect_bytes_within(options_.unidentified_timeout);
        if (peer->unidentified && looked_at < address_comes_within) {
            looked_at = std::min(peer->received.size(), address_comes_within);
            const auto sender = wire::sender_so_far(Bytes{nullptr, peer->received.span().first(looked_at)});
            identify(peer, sender.id, sender.address);
        }
        if (!co_await read_inside_message(peer)) co_return std::nullopt;
    }
}

// For a member the time limit restarts with each read. An unidentified peer has one limit for the whole
// message.
asio::awaitable<bool> Acceptor::read_inside_message(Peer peer) {
    if (!make_room(peer)) co_return false;
    if (!peer->unidentified) peer->expect_bytes_within(options_.member_time_limit);
    co_return co_await peer->read_more();
}

// Whether the receive buffer may grow. Identified peers share one memory limit, and the others another.
bool Acceptor::make_room(const Peer& peer) {
    const auto wanted = peer->received.capacity() + peer->received.growth();
    while (const auto least = identified_.holds(peer->id(), charge_for(wanted), now())) {
        evict_identified(*least, "incomplete messages take too much memory");
        if (peer->closed()) return false;
    }
    while (const auto biggest = unidentified_.holds(peer->id(), wanted)) {
        evict(*biggest);
        if (peer->closed()) return false;
    }
    return true;
}

// Reads the whole snapshot even if it is rejected. Otherwise the next request would begin inside it.
asio::awaitable<std::optional<Bytes>> Acceptor::read_snapshot(Peer peer, std::uint64_t bytes, bool keep) {
    if (bytes > options_.max_message_bytes) {
        undecodable(peer, "snapshot larger than the limit");
        co_return std::nullopt;
    }
    if (peer->unidentified) peer->expect_bytes_within(options_.unidentified_timeout);
    auto missing = static_cast<std::size_t>(bytes);
    while (!keep && missing > peer->received.size()) {
        missing -= peer->received.size();
        peer->received.drop(peer->received.size());
        if (!co_await read_inside_message(peer)) co_return std::nullopt;
    }
    while (missing > peer->received.size())
        if (!co_await read_inside_message(peer)) co_return std::nullopt;
    peer->clear_time_limit();
    if (keep) co_return peer->received.take(missing);
    peer->received.drop(missing);
    co_return Bytes{};
}

void Acceptor::identify(const Peer& peer, const std::string& id, const std::string& address) {
    const auto& certificate = peer->stream().peer();
    const auto known = certificate ? events_.knows(certificate->name, {}) : events_.knows(id, address);
    if (known == !peer->unidentified || peer->closed()) return;
    peer->unidentified = !known;
    if (known) {
        unidentified_.leave(peer->id());
        if (const auto least = identified_.enter(peer->id(), now()))
            evict_identified(*least, "too many connections");
        if (certificate) identified_.prove(peer->id());
    } else {
        identified_.leave(peer->id());
        if (const auto oldest = unidentified_.enter(peer->id())) evict(*oldest);
    }
}

void Acceptor::deliver(const Peer& peer, wire::Rpc rpc, wire::DecodedRequest decoded, std::size_t bytes) {
    const Exchange exchange{++last_exchange_};
    peer->add_pending({exchange, rpc, bytes, std::nullopt});
    if (decoded.question && !peer->unidentified && events_.on_question) {
        connection_of_.emplace(exchange, peer->id());
        const AskedQuestion asked{*decoded.question, !std::exchange(peer->has_asked, true),
                                  peer->stream().peer().has_value()};
        if (events_.on_question(exchange, decoded.from, asked)) return;
        connection_of_.erase(exchange);
    }
    if (decoded.refusal) return peer->answer(exchange, wire::encode(*decoded.refusal));

    // A process that was frozen can find an old TimeoutNow in its socket. Obeying it would depose the leader.
    if (rpc == wire::Rpc::timeout_now) {
        if (peer->left()) return peer->close();
        const consensus::ErrorReply expired{std::string{consensus::not_eligible} + "the request has expired"};
        if (transfer_has_expired(*peer, options_.timeout_now_max_age))
            return peer->answer(exchange, wire::encode(wire::reply_of(self_, rpc, expired)));
    }
    connection_of_.emplace(exchange, peer->id());
    events_.on_request(peer->id(), exchange, decoded.from, std::move(decoded.message));
}

void Acceptor::reply(Exchange exchange, const Message& message) {
    const auto peer = owner_of(exchange);
    connection_of_.erase(exchange);
    if (!peer) return;
    if (const auto* append = std::get_if<consensus::AppendReply>(&message);
        append != nullptr && append->success)
        identified_.prove(peer->id());
    const auto* pending = peer->find(exchange);
    if (pending != nullptr) peer->answer(exchange, wire::encode(wire::reply_of(self_, pending->rpc, message)));
}

void Acceptor::send_report(Exchange exchange, std::string_view text) {
    if (const auto peer = owner_of(exchange))
        peer->answer(exchange, wire::encode(wire::report_reply(self_, text)));
    connection_of_.erase(exchange);
}

void Acceptor::close_connection(Exchange exchange) {
    if (const auto peer = owner_of(exchange)) peer->close();
}

Acceptor::Peer Acceptor::owner_of(Exchange exchange) const {
    const auto found = connection_of_.find(exchange);
    if (found == connection_of_.end()) return nullptr;
    const auto place = inbound_.find(found->second);
    return place == inbound_.end() ? nullptr : place->second;
}

// Stops reading. Earlier requests are still answered, as hashicorp/raft does.
void Acceptor::undecodable(const Peer& peer, const std::string& why) {
    if (peer->closed()) return;
    ++stats_.undecodable;
    peer->ended = true;
    // A node that cannot decode a member's entries never catches up. The member retries, so log each reason
    // once.
    if (peer->unidentified || peer->sender.empty() || std::exchange(last_decode_error_, why) == why)
        return logging::debug("raft connection closed", {{"why", why}});
    logging::warn("cannot decode a request from a raft member",
                  {{"id", peer->sender.text()}, {"why", why}, {"event", "raft_unreadable"}});
}

void Acceptor::evict(Connection id) {
    ++stats_.unidentified_closed;
    unidentified_.leave(id);
    if (const auto place = inbound_.find(id); place != inbound_.end()) place->second->close();
}

void Acceptor::evict_identified(Connection id, const char* why) {
    identified_.leave(id);
    const auto place = inbound_.find(id);
    if (place == inbound_.end()) return;
    place->second->close();
    const auto from = place->second->from().to_string();
    if (eviction_lines_.due(from + why, now()))
        logging::warn("closed a raft connection that named a member, to make room",
                      {{"from", from}, {"why", why}, {"event", "raft_overloaded"}});
}

void Acceptor::left(const Peer& peer) {
    const auto sender = std::exchange(peer->sender, {});
    const auto same = [&](const auto& other) {
        return other.second->sender == sender && !other.second->closed();
    };
    if (!sender.empty() && events_.on_left && std::ranges::none_of(inbound_, same)) events_.on_left(sender);
}

void Acceptor::forget(const Peer& peer) {
    unidentified_.leave(peer->id());
    identified_.leave(peer->id());
    for (const auto& pending : peer->pending()) connection_of_.erase(pending.exchange);
    inbound_.erase(peer->id());
}

}  // namespace conductor::transport
