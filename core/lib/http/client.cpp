#include "core/lib/http/client.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <optional>

#include "core/lib/http/client_connection.hpp"
#include "core/lib/http/fallbacks.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/connect.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/errno_text.hpp"
#include "core/lib/runtime/late_connection.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::http {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::size_t read_size = std::size_t{16} << 10U;

std::string shown(const tcp::endpoint& endpoint) {
    return host_and_port(endpoint.address().to_string(), endpoint.port());
}

Failure deadline_exceeded() {
    return {Errc::timed_out, "context deadline exceeded"};
}

Failure lookup_failure(const std::string& host, const error_code& error) {
    const char* why = "no such host";
    if (error == asio::error::try_again) why = "too many lookups under way";
    if (error == asio::error::host_not_found_try_again) why = "server misbehaving";
    return {Errc::no_address, "dial tcp: lookup " + host + ": " + why};
}

std::string request_text(const Call& call, std::string_view token) {
    // The zone of an IPv6 address has a meaning only on this machine, so it is not sent.
    auto host = host_and_port(call.url.host.substr(0, call.url.host.find('%')), call.url.port);
    // Some gateways do not match a name that has the default port behind it.
    if (call.url.port == (call.trust ? 443 : 80)) host.resize(host.rfind(':'));
    std::string text = call.method + " " + call.url.target + " HTTP/1.1\r\nHost: " + host +
                       "\r\nUser-Agent: conductord\r\nAccept-Encoding: identity\r\n";
    if (call.method != "GET") text += "Content-Length: " + std::to_string(call.body.size()) + "\r\n";
    bool authorized = false;
    for (const auto& [name, value] : call.fields) {
        text.append(name).append(": ").append(value).append("\r\n");
        authorized = authorized || name == "Authorization";
    }
    if (!authorized && !call.url.authorization.empty()) {
        text += "Authorization: " + call.url.authorization + "\r\n";
    } else if (!authorized && !token.empty()) {
        text.append("Authorization: Bearer ").append(token).append("\r\n");
    }
    return text + "\r\n" + call.body;
}

// A line break in a field would allow header injection.
bool is_sendable(const Call& call, const OwnCredentials* own) noexcept {
    const auto has_control = [](std::string_view text) {
        return std::ranges::any_of(text,
                                   [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; });
    };
    if (own != nullptr && has_control(own->token)) return false;
    return std::ranges::none_of(call.fields, [&](const auto& field) {
        return field.first.empty() || has_control(field.first) || has_control(field.second);
    });
}

// Only such an answer shows that the server has begun to require TLS. It has not run the request.
bool demands_tls(const Answer& answer) {
    return answer.status == 403 && answer.body.find("TLS required") != std::string::npos;
}

// The proof that is enough if the server gives none of a member. An https URL may lead to an ordinary proxy.
std::optional<Proof> lesser_proof(const Call& call, const OwnCredentials& own) {
    if (call.trust) return Proof::host;
    if (own.tls.mode == tls::Mode::prefer) return Proof::none;
    return std::nullopt;
}

// Returns the error, because within() cannot return a Result.
asio::awaitable<std::optional<std::string>> error_of(asio::awaitable<tls::Handshake> handshake) {
    const auto outcome = co_await std::move(handshake);
    if (outcome) co_return std::nullopt;
    co_return outcome.error().text;
}

constexpr const char* stalled_handshake =
    "tls: the handshake stalled: the server accepted the connection and did not respond";

}  // namespace

struct Client::Exchange {
    const Call& call;
    Instant until;
    std::shared_ptr<const OwnCredentials> own;  ///< null for an ordinary call
    Proof proof{Proof::none};
    bool connected{false};
    bool in_handshake{false};
    bool tls_failed{false};  ///< before the server could see the request
};

Client::Client() : Client{resolve} {}
Client::Client(Resolve resolve) : resolve_{std::move(resolve)}, fallbacks_{std::make_unique<Fallbacks>()} {}
Client::~Client() = default;

asio::awaitable<Result<Answer, Failure>> Client::exchange(Call call) {
    Exchange exchange{call, now() + call.limit,
                      call.member.credentials ? call.member.credentials->get() : nullptr};
    if (!is_sendable(call, exchange.own.get()))
        co_return Failure{Errc::unreachable, "a header field contains a control character"};
    auto outcome = co_await within(call.limit, choose_route(exchange));
    if (outcome) co_return std::move(*outcome);
    // A firewall may have forgotten all connections to this server, and each would cost another timeout.
    std::erase_if(pool_, [&](const auto& idle) {
        return idle->idle_since < exchange.until - call.limit &&
               idle->serves(call, exchange.proof, exchange.own);
    });
    auto late = deadline_exceeded();
    late.accepted = exchange.connected;
    if (exchange.in_handshake) late.text.append(" (").append(stalled_handshake).append(")");
    co_return late;
}

asio::awaitable<Result<Answer, Failure>> Client::choose_route(Exchange& exchange) {
    const auto& call = exchange.call;
    const auto& own = exchange.own;
    // Authorities that the operator has named for this server replace those of the cluster.
    if (!own || own->tls.mode == tls::Mode::off || (call.trust && !call.trust->is_system())) {
        exchange.proof = call.trust ? Proof::host : Proof::none;
        co_return co_await attempts(exchange);
    }
    const auto lesser = lesser_proof(call, *own);
    const auto server = call.url.place() + " " + call.member.id;
    if (lesser && fallbacks_->pauses(server, own, now())) {
        exchange.proof = *lesser;
        auto outcome = co_await attempts(exchange);
        if (outcome ? !demands_tls(*outcome) : !exchange.tls_failed) co_return outcome;
    }

    exchange.proof = Proof::member;
    auto as_member = co_await attempts(exchange);
    if (as_member) fallbacks_->succeeded(server);
    if (!lesser || !exchange.tls_failed) co_return as_member;

    const auto cause = as_member.error().text;
    if (fallbacks_->failed(server, own, now()) && *lesser == Proof::none && own->logs_fallback)
        logging::warn("calling a member without TLS", {{"peer", call.member.id},
                                                       {"addr", call.url.place()},
                                                       {"err", cause},
                                                       {"event", "rpc_tls_fallback"}});
    exchange.proof = *lesser;
    auto outcome = co_await attempts(exchange);
    if (outcome && demands_tls(*outcome))
        co_return Failure{Errc::unreachable, cause + "; the server requires TLS"};
    if (exchange.tls_failed && outcome.error().text != cause)
        co_return Failure{Errc::unreachable, cause + "; with the system's CAs: " + outcome.error().text};
    co_return outcome;
}

asio::awaitable<Result<Answer, Failure>> Client::attempts(Exchange& exchange) {
    exchange.tls_failed = false;
    if (auto idle = exchange.call.own_connection ? nullptr : take_idle(exchange)) {
        auto outcome = co_await attempt(std::move(idle), exchange);
        if (outcome || !outcome.error().may_repeat) co_return outcome;
    }
    auto connection = co_await dial(exchange);  // other idle connections are probably closed too
    if (!connection) co_return connection.error();
    co_return co_await attempt(std::move(*connection), exchange);
}

asio::awaitable<Result<Client::ConnectionPtr, Failure>> Client::dial(Exchange& exchange) {
    const auto& call = exchange.call;
    const auto dialled = now();
    const auto endpoints = co_await resolve_(call.url.host, call.url.port, call.callee);
    if (!endpoints || endpoints->empty()) co_return lookup_failure(call.url.host, endpoints.error());
    const auto found_at = now();
    auto socket = co_await connect_any(*endpoints, exchange.until - now());
    if (!socket) {
        if (now() >= exchange.until) co_return deadline_exceeded();
        const auto failed = socket.error();
        co_return Failure{failed.code == asio::error::connection_refused ? Errc::refused : Errc::unreachable,
                          "dial tcp " + shown(failed.endpoint) + ": connect: " + errno_text(failed.code)};
    }
    const auto look_up = [&] { return resolve_(call.url.host, call.url.port, call.callee); };
    const bool moved = co_await address_has_moved(*socket, found_at, look_up);
    if (moved)
        co_return Failure{Errc::no_address, "dial tcp: lookup " + call.url.host + ": the address has moved"};
    exchange.connected = true;
    auto connection =
        std::make_unique<ClientConnection>(std::move(*socket), call, exchange.proof, exchange.own, dialled);
    if (exchange.proof == Proof::none) co_return std::move(connection);

    auto& stream = connection->stream();
    const bool to_member = exchange.proof == Proof::member;
    auto handshake = error_of(to_member ? stream.connect_to_member(exchange.own->tls.trust, call.member.id)
                                        : stream.connect_to_host(call.trust, call.url.host));
    exchange.in_handshake = true;
    std::optional<std::string> error;
    if (to_member && lesser_proof(call, *exchange.own)) {  // the fallback needs time too
        auto in_time = co_await within((exchange.until - now()) / 2, std::move(handshake));
        error = in_time ? std::move(*in_time) : stalled_handshake;
    } else {
        error = co_await std::move(handshake);
    }
    if (!error) {
        exchange.in_handshake = false;
        co_return std::move(connection);
    }
    // A cancelled handshake says nothing about the server.
    const auto state = co_await asio::this_coro::cancellation_state;
    if (state.cancelled() != asio::cancellation_type::none || now() >= exchange.until)
        co_return deadline_exceeded();
    exchange.in_handshake = false;
    exchange.tls_failed = true;
    co_return Failure{Errc::unreachable, std::move(*error)};
}

asio::awaitable<Result<Answer, Failure>> Client::attempt(ConnectionPtr connection, Exchange& exchange) {
    const auto& call = exchange.call;
    auto& stream = connection->stream();
    // Any member may report an address, so a token would otherwise go wherever a report sends it.
    const bool may_see_token = exchange.own && (call.member.named || exchange.proof == Proof::member);
    const auto request = request_text(call, may_see_token ? std::string_view{exchange.own->token} : "");
    const std::array<asio::const_buffer, 1> buffers{asio::buffer(request)};
    connection->name().call_begins();
    const auto written = co_await stream.write(buffers);
    // Read even after a write error: a server may respond and close before it has read the whole request.
    ResponseReader reader{call.answer_limit};
    std::string buffer(read_size, '\0');
    auto progress = Progress::more;
    for (bool first_read = true; progress == Progress::more; first_read = false) {
        const auto size = co_await stream.read_some(buffer);
        const auto error = size.error();
        if (size) progress = reader.take(std::string_view{buffer}.substr(0, *size));
        if (call.may_hold && !call.may_hold(reader.answer().body.size()))
            co_return Failure{Errc::too_large, "too many large answers in progress"};
        if (error == asio::error::eof && !stream.cut_off()) progress = reader.peer_closed();
        if (size || progress == Progress::done) continue;

        if (first_read && stream.refused_by_peer()) {
            exchange.tls_failed = true;
            co_return Failure{Errc::unreachable, stream.why()};
        }
        Failure closed{Errc::closed, first_read ? "EOF" : "unexpected EOF"};
        if (error != asio::error::eof) closed.text = connection->describe("read", error);
        if (!written) closed.text = connection->describe("write", written.error());
        closed.may_repeat = first_read && (!written || call.repeat == Repeat::once);
        co_return closed;
    }
    if (progress == Progress::malformed) co_return Failure{Errc::bad_response, reader.error()};
    if (progress == Progress::too_large)
        co_return Failure{Errc::too_large,
                          "answer of more than " + std::to_string(call.answer_limit) + " bytes"};

    connection->name().answered();
    const auto same_server = std::ranges::count_if(
        pool_, [&](const auto& idle) { return idle->serves(call, exchange.proof, exchange.own); });
    if (reader.reusable() && written && !call.own_connection && pool_.size() < max_idle_connections &&
        std::cmp_less(same_server, max_idle_per_server)) {
        connection->idle_since = now();
        pool_.push_back(std::move(connection));
    }
    co_return std::move(reader.answer());
}

Client::ConnectionPtr Client::take_idle(const Exchange& exchange) {
    const auto fits = [&](const auto& idle) {
        return idle->serves(exchange.call, exchange.proof, exchange.own);
    };
    // A plain connection that stayed beside one with TLS would count as a caller that `require` locks out.
    const auto superseded = [&](const auto& idle) {
        return exchange.proof == Proof::member && idle->serves(exchange.call, Proof::none, exchange.own);
    };
    std::erase_if(pool_, [&](const auto& idle) {
        return now() - idle->idle_since >= idle_limit || idle->outdated() || idle->name().is_spent() ||
               superseded(idle) || (fits(idle) && !idle->usable());
    });
    // Take the newest one, because the server is least likely to close it.
    const auto found = std::find_if(pool_.rbegin(), pool_.rend(), fits);
    if (found == pool_.rend()) return nullptr;
    auto connection = std::move(*found);
    std::erase(pool_, nullptr);
    return connection;
}

}  // namespace conductor::http
