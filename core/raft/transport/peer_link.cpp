#include "core/raft/transport/peer_link.hpp"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>
#include <variant>

#include "core/lib/base/check.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/raft/consensus/admission.hpp"
#include "core/raft/transport/receive_buffer.hpp"
#include "core/raft/wire/protocol.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using consensus::Exchange;
using consensus::Message;

namespace {

// One in flight, and one more if the leader was re-elected meanwhile.
constexpr std::size_t max_snapshots = 2;
constexpr std::size_t snapshot_time_scale = 262144;  // hashicorp/raft allows one timeout per 256 KiB

// The target judges the age of a TimeoutNow by its arrival. It cannot see the time that the request has waited
// here, for example for the handshake with a frozen process.
constexpr std::chrono::milliseconds timeout_now_max_wait{900};

// The lease depends on heartbeats, so a late response must not delay the next one. A hashicorp/raft peer reads
// ahead and responds in order.
constexpr std::size_t heartbeats_in_flight = 4;

// A response that takes longer than a lease or a candidacy is useless. Such a connection is often half-open,
// and would cost each new leader its lease.
RpcConnectionOptions for_heartbeats(RpcConnectionOptions options) {
    options.in_flight = heartbeats_in_flight;
    options.answer_limit /= 5;  // 1 s
    options.dial_limit /= 2;
    return options;
}
RpcConnectionOptions for_elections(RpcConnectionOptions options) {
    options.answer_limit = options.answer_limit * 2 / 5;  // 2 s
    return options;
}

RpcConnectionOptions for_reports(RpcConnectionOptions options) {
    options.dial_limit /= 2;
    return for_elections(options);
}

using Outcome = Result<Message, std::string>;  // the response, or the reason why there is none

asio::awaitable<Outcome> exchange_once(tls::Stream& stream, const OutgoingRequest& outgoing,
                                       const ServerId& peer, const LinkEvents& events) {
    std::vector<asio::const_buffer> buffers;
    for (const auto& piece : outgoing.bytes) buffers.emplace_back(piece.data(), piece.size());
    const auto written = co_await stream.write(buffers);

    ReceiveBuffer received;
    wire::ReplyDecoder decoder;
    // A peer that refuses may answer and close before it has read everything.
    while (received.size() <= max_answer_bytes) {
        const auto bytes = co_await stream.read_some(received.room_as_text());
        if (!bytes) co_return (written ? bytes.error() : written.error()).message();
        received.grew(*bytes);
        const auto framed = decoder.advance(outgoing.rpc, Bytes{nullptr, received.span()});
        if (!framed) co_return "answer: " + framed.error().text;
        if (*framed) co_return decode_reply(peer, outgoing.rpc, (*framed)->message, events).message;
    }
    co_return std::string{"answer: longer than a mebibyte"};
}

}  // namespace

PeerLink::PeerLink(asio::any_io_executor executor, consensus::Sender self, consensus::Sender peer,
                   RpcConnectionOptions options, LinkEvents events, tls::LivePolicy tls)
    : executor_{std::move(executor)},
      self_{std::move(self)},
      peer_{std::move(peer)},
      options_{options},
      events_{std::move(events)},
      dialler_{executor_, tasks_, self_.id, peer_, std::move(tls), [this] { renew_outdated(); }},
      heartbeats_{executor_, tasks_, peer_, dialler_, for_heartbeats(options_), events_},
      elections_{executor_, tasks_, peer_, dialler_, for_elections(options_), events_},
      bulk_{executor_, tasks_, peer_, dialler_, options_, events_},
      reports_{executor_, tasks_, peer_, dialler_, for_reports(options_), report_events()} {
    // If one connection breaks, the peer's process has probably ended. Close the idle ones too, or each would
    // cost a failed request.
    const auto close_idle = [this] {
        heartbeats_.close_if_idle();
        elections_.close_if_idle();
        bulk_.close_if_idle();
        reports_.close_if_idle();
    };
    heartbeats_.on_broken(close_idle);
    elections_.on_broken(close_idle);
    bulk_.on_broken(close_idle);
    for (auto* connection : {&heartbeats_, &elections_, &bulk_, &reports_}) {
        connection->on_timeout([this](Instant since) { replace_silent(since); });
        connection->on_slow_setup([this] { prepare_connections(); });
    }
}

// A proxy may need seconds to set up a connection, and be fast afterwards. Longer time limits would make every
// outage last longer. So requests keep theirs, and the connections are set up beside them. All four are,
// because neither an election nor a new leader's lease could wait for one.
void PeerLink::prepare_connections() {
    for (auto* connection : {&heartbeats_, &elections_, &bulk_, &reports_})
        if (connection->lacks_connection() && being_prepared_.insert(connection).second)
            tasks_.spawn(executor_, prepare(*connection));
}

asio::awaitable<void> PeerLink::prepare(RpcConnection& connection) {
    const auto address = peer_.address;
    auto line = co_await dialler_.open_patiently();
    bool responds = line && line->stream.is_tls();
    if (line && !responds) {
        // Every program responds to a request for a report, and none changes its state.
        const auto question = report_request({});
        const LinkEvents unchecked;
        const auto outcome =
            co_await within(setup_limit, exchange_once(line->stream, question, peer_.id, unchecked));
        responds = outcome && *outcome;
    }
    being_prepared_.erase(&connection);
    if (responds && address == peer_.address) connection.adopt(std::move(*line));
}

// A firewall that has forgotten one connection has probably forgotten all, and an election would wait for the
// timeout of each in turn. But a peer with a slow disk or a thin link times out too. So a connection that has
// worked meanwhile stays, and so does one that carries a heartbeat or a block: a new dial could cost the lease,
// and a block that is cut off again and again never arrives.
void PeerLink::replace_silent(Instant since) {
    unanswered_since_ = std::max(unanswered_since_, since);
    elections_.close_if_silent(since);
    reports_.close_if_silent(since);
    if (heartbeats_.is_idle()) heartbeats_.close_if_silent(since);
    if (bulk_.is_idle()) bulk_.close_if_silent(since);
    renew_outdated();
}

void PeerLink::set_address(std::string address) {
    if (address == peer_.address) return;
    peer_.address = std::move(address);
    dialler_.start_over();
}

void PeerLink::review_tls() {
    dialler_.try_tls_now();
    renew_outdated();
}

// A handshake costs two more round trips, which neither an election nor a new leader's lease can spare. So
// connections with TLS are opened ahead. The peer then does the same; the pause ends a cycle of such dials.
void PeerLink::renew_outdated() {
    const bool open_ahead = dialler_.tls_works() && now() >= open_ahead_after_;
    if (open_ahead) open_ahead_after_ = now() + std::chrono::seconds{1};
    heartbeats_.renew(open_ahead);
    elections_.renew(open_ahead);
    bulk_.renew(open_ahead);
    reports_.renew(false);
}

bool PeerLink::has_plain_connection() const {
    return heartbeats_.is_plain() || elections_.is_plain() || bulk_.is_plain() || reports_.is_plain();
}

void PeerLink::send(Exchange exchange, const Message& request, std::span<const wire::EncodedEntry> entries,
                    Bytes payload) {
    if (const auto* append = std::get_if<consensus::AppendRequest>(&request)) {
        // An acknowledged append without its entries would count as a copy that does not exist.
        CONDUCTOR_CHECK(append->count == entries.size());
        CONDUCTOR_CHECK(entries.empty() || entries.front().facts.position.index == append->first);
    }
    const auto fields = wire::request_of(self_, request, payload.size());
    OutgoingRequest outgoing;
    outgoing.exchange = exchange;
    outgoing.rpc = wire::rpc_of(fields);
    const auto* append = std::get_if<wire::AppendEntries>(&fields);
    outgoing.bytes =
        append != nullptr && !entries.empty() ? wire::encode(*append, entries) : wire::encode(fields);
    if (!payload.empty()) outgoing.bytes.push_back(std::move(payload));
    outgoing.size = wire::size_of(outgoing.bytes);

    if (append != nullptr) return ask(append->entries_are_nil ? heartbeats_ : bulk_, std::move(outgoing));
    if (outgoing.rpc == wire::Rpc::timeout_now) {
        outgoing.send_before = now() + timeout_now_max_wait;
        outgoing.repeatable = false;             // would start two elections
        return ask(bulk_, std::move(outgoing));  // later entries must not overtake it
    }
    if (outgoing.rpc == wire::Rpc::request_vote) {
        // An append that replace_silent() has spared is of an earlier term now, and would hold up the first one
        // of the next.
        if (bulk_.is_silent(unanswered_since_)) bulk_.reopen();
        // The winner needs a response within its lease. On a long link that leaves no time for a dial.
        heartbeats_.renew(true);
        bulk_.renew(true);
    }
    if (outgoing.rpc != wire::Rpc::install_snapshot) return ask(elections_, std::move(outgoing));

    if (snapshots_under_way_ >= max_snapshots) return fail_later(exchange, "snapshots are under way already");
    ++snapshots_under_way_;
    if (!tasks_.spawn(executor_, send_snapshot(std::move(outgoing)))) --snapshots_under_way_;
}

LinkEvents PeerLink::report_events() {
    LinkEvents events;
    events.check = [this](const consensus::Sender& from, const Message&) {
        return consensus::wrong_responder(peer_.id, from);
    };
    events.on_report = [this](Exchange question, const std::optional<std::string>& report) {
        awaited_reports_.extract(question).mapped()({boost::system::in_place_value, report.value_or("")});
    };
    events.on_unanswered = [this](Exchange question, const std::string& why, Sent) {
        awaited_reports_.extract(question).mapped()(ErrorText{why});
    };
    return events;
}

OutgoingRequest PeerLink::report_request(const wire::Question& question) const {
    OutgoingRequest outgoing;
    outgoing.rpc = wire::Rpc::request_vote;
    auto from = self_;
    if (question.of_stranger) from.cluster = consensus::ClusterId{};
    outgoing.bytes = wire::encode(wire::report_request(from, question));
    return outgoing;
}

void PeerLink::ask_for_report(const wire::Question& question, ReportDone done) {
    auto outgoing = report_request(question);
    outgoing.exchange = last_question_ = last_question_.next();
    awaited_reports_.emplace(last_question_, std::move(done));
    (void)reports_.ask(std::move(outgoing));  // a request without a size always has room
}

void PeerLink::ask(RpcConnection& connection, OutgoingRequest outgoing) {
    const auto exchange = outgoing.exchange;
    if (!connection.ask(std::move(outgoing))) fail_later(exchange, "the queue to this peer is full");
}

// Reports the failure later, because the caller of send() is not reentrant.
void PeerLink::fail_later(Exchange exchange, std::string why) {
    const auto report = [](LinkEvents events, Exchange lost, std::string reason) -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        co_await asio::post(executor, asio::use_awaitable);
        events.on_unanswered(lost, reason, Sent::never);
    };
    tasks_.spawn(executor_, report(events_, exchange, std::move(why)));
}

asio::awaitable<void> PeerLink::send_snapshot(OutgoingRequest outgoing) {
    Outcome outcome = std::string{"no answer in time"};
    auto line = co_await dialler_.open(options_.dial_limit);
    if (!line) {
        outcome = line.error().text;
    } else {
        outgoing.sent = Sent::perhaps;
        const auto scale = static_cast<int>(std::max<std::size_t>(1, outgoing.size / snapshot_time_scale));
        auto finished = co_await within(options_.answer_limit * scale,
                                        exchange_once(line->stream, outgoing, peer_.id, events_));
        if (finished) outcome = std::move(*finished);
    }
    --snapshots_under_way_;
    if (outcome) {
        events_.on_reply(outgoing.exchange, *outcome);
    } else {
        events_.on_unanswered(outgoing.exchange, outcome.error(), outgoing.sent);
    }
}

}  // namespace conductor::transport
