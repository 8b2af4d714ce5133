#include "core/http/client.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <cstring>
#include <optional>
#include <span>
#include <sstream>
#include <tuple>

#include "core/runtime/clock.hpp"
#include "core/runtime/deadline.hpp"
#include "core/runtime/errno_words.hpp"
#include "core/runtime/listener.hpp"

namespace conductor::http {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

struct Client::Outcome {
    Outcome() = default;
    Outcome(Errc code, std::string text) : failure{code, std::move(text)} {}
    std::optional<Answer> answer;
    Failure failure;
    bool never_began{false};    ///< no byte of an answer came
    bool never_arrived{false};  ///< the peer cannot hold the whole request
};

struct Client::Dialled {
    Dialled() = default;
    std::unique_ptr<Connection> connection;
    Failure failure;
};

namespace {

constexpr std::size_t read_size = 16 * 1024;

std::string shown(const tcp::endpoint& endpoint) {
    std::ostringstream text;
    text << endpoint;
    return text.str();
}

// `read tcp 10.0.0.1:4000->10.0.0.2:8545: read: connection reset by peer`, as Go's net.OpError.
std::string broken(std::string_view operation, const tcp::socket& socket, const error_code& error) {
    error_code unknown;
    const auto here = socket.local_endpoint(unknown);
    const auto there = socket.remote_endpoint(unknown);
    return std::string{operation} + " tcp " + shown(here) + "->" + shown(there) + ": " +
           std::string{operation} + ": " + errno_words(error);
}

Errc dial_error(const error_code& error) noexcept {
    return error == asio::error::connection_refused ? Errc::refused : Errc::unreachable;
}

// The zone of an IPv6 address has a meaning only on this machine, so it is not sent.
std::string host_field(Url url) {
    url.host = url.host.substr(0, url.host.find('%'));
    return url.place();
}

std::string request_text(const Call& call) {
    std::string text = call.method + " " + call.url.target + " HTTP/1.1\r\nHost: " + host_field(call.url) +
                       "\r\nUser-Agent: conductord\r\nAccept-Encoding: identity\r\n";
    if (call.method != "GET") text += "Content-Length: " + std::to_string(call.body.size()) + "\r\n";
    bool authorized = call.url.authorization.empty();
    for (const auto& [name, value] : call.fields) {
        text += name + ": " + value + "\r\n";
        authorized = authorized || name == "Authorization";
    }
    if (!authorized) text += "Authorization: " + call.url.authorization + "\r\n";
    return text + "\r\n" + call.body;
}

// A line end within a field would let whoever wrote the value write the rest of the request.
bool is_sendable(const Call& call) noexcept {
    const auto has_control = [](std::string_view text) {
        return std::any_of(text.begin(), text.end(),
                           [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; });
    };
    return std::none_of(call.fields.begin(), call.fields.end(), [&](const auto& field) {
        return field.first.empty() || has_control(field.first) || has_control(field.second);
    });
}

using Moved = std::tuple<error_code, std::size_t>;

}  // namespace

// To one peer. Errors of TLS are `protocol_error`; complaint() has their words.
class Client::Connection {
public:
    explicit Connection(asio::any_io_executor executor) : socket_{std::move(executor)} {}

    [[nodiscard]] tcp::socket& socket() noexcept { return socket_; }
    [[nodiscard]] asio::awaitable<error_code> greet(const TlsTrust& trust, const std::string& host);
    [[nodiscard]] asio::awaitable<Moved> write(std::string_view bytes) {
        if (tls_) return write_tls(bytes);
        return asio::async_write(socket_, asio::buffer(bytes), asio::as_tuple(asio::use_awaitable));
    }
    [[nodiscard]] asio::awaitable<Moved> read_some(std::span<char> space) {
        if (tls_) return read_tls(space);
        return socket_.async_read_some(asio::buffer(space.data(), space.size()),
                                       asio::as_tuple(asio::use_awaitable));
    }
    [[nodiscard]] std::string complaint(std::string_view operation, const error_code& error) const {
        return tls_ && !tls_->why().empty() ? tls_->why() : broken(operation, socket_, error);
    }
    /// It is usable while nothing can be read from it, neither an end nor bytes that nobody asked for.
    [[nodiscard]] bool quiet() noexcept {
        if (tls_) return tls_->quiet();
        char byte = 0;
        const auto got = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
        return got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
    }

private:
    asio::awaitable<Moved> write_tls(std::string_view bytes);
    asio::awaitable<Moved> read_tls(std::span<char> space);
    asio::awaitable<error_code> lacks(TlsSession::Step step);

    tcp::socket socket_;
    std::optional<TlsSession> tls_;
};

// Until the socket can do what the session's last step wants of it.
asio::awaitable<error_code> Client::Connection::lacks(TlsSession::Step step) {
    if (step == TlsSession::Step::broken)
        co_return boost::system::errc::make_error_code(boost::system::errc::protocol_error);
    const auto what = step == TlsSession::Step::wants_read ? tcp::socket::wait_read : tcp::socket::wait_write;
    const auto [error] = co_await socket_.async_wait(what, asio::as_tuple(asio::use_awaitable));
    co_return error;
}

asio::awaitable<error_code> Client::Connection::greet(const TlsTrust& trust, const std::string& host) {
    error_code error;
    socket_.native_non_blocking(true, error);
    tls_.emplace(trust).begin(socket_.native_handle(), host);
    while (!error) {
        const auto step = tls_->greet();
        if (step == TlsSession::Step::done) break;
        error = co_await lacks(step);
    }
    co_return error;
}

asio::awaitable<Moved> Client::Connection::write_tls(std::string_view bytes) {
    auto rest = bytes;
    error_code error;
    while (!error) {
        const auto step = tls_->send(rest);
        if (step == TlsSession::Step::done) break;
        error = co_await lacks(step);
    }
    co_return Moved{error, bytes.size() - rest.size()};
}

asio::awaitable<Moved> Client::Connection::read_tls(std::span<char> space) {
    std::size_t got = 0;
    error_code error;
    while (!error) {
        const auto step = tls_->receive(space, got);
        if (step == TlsSession::Step::done) {
            if (got == 0) error = asio::error::eof;
            break;
        }
        error = co_await lacks(step);
    }
    co_return Moved{error, got};
}

Client::Client() : Client{resolve} {}
Client::Client(Resolve resolve) : resolve_{std::move(resolve)} {}
Client::~Client() = default;

asio::awaitable<Result<Answer, Failure>> Client::exchange(Call call) {
    if (!is_sendable(call)) {
        Failure unsendable{Errc::unreachable, "a header field holds a control character"};
        co_return unsendable;
    }
    auto ended = co_await within(call.limit, attempts(call, now() + call.limit));
    if (!ended) {
        Failure late{Errc::timed_out, "context deadline exceeded"};
        co_return late;
    }
    if (ended->answer) co_return std::move(*ended->answer);
    co_return ended->failure;
}

asio::awaitable<Client::Outcome> Client::attempts(const Call& call, Instant until) {
    if (auto old = take_kept({call.url.place(), call.trust})) {
        auto outcome = co_await attempt(std::move(old), call);
        const bool stale = !outcome.answer && outcome.never_began && outcome.failure.code == Errc::closed;
        const bool again = stale && (outcome.never_arrived || call.repeat == Repeat::once);
        if (!again) co_return outcome;
    }
    auto dialled = co_await dial(call, until);  // not a kept one: those are likely to be as dead
    if (!dialled.connection) {
        Outcome failed{dialled.failure.code, dialled.failure.text};
        co_return failed;
    }
    co_return co_await attempt(std::move(dialled.connection), call);
}

asio::awaitable<Client::Dialled> Client::connect(tcp::endpoint endpoint, const Call& call) {
    Dialled dialled;
    const auto executor = co_await asio::this_coro::executor;
    auto connection = std::make_unique<Connection>(executor);
    auto& socket = connection->socket();
    open_caller(socket, endpoint);
    const auto [error] = co_await socket.async_connect(endpoint, asio::as_tuple(asio::use_awaitable));
    if (error) {
        dialled.failure =
            Failure{dial_error(error), "dial tcp " + shown(endpoint) + ": connect: " + errno_words(error)};
        co_return dialled;
    }
    error_code ignored;  // a connection that delays small packets works too
    socket.set_option(tcp::no_delay{true}, ignored);
    if (call.trust) {
        const auto ungreeted = co_await connection->greet(*call.trust, call.url.host);
        if (ungreeted) {
            dialled.failure = Failure{Errc::unreachable, connection->complaint("read", ungreeted)};
            co_return dialled;
        }
    }
    dialled.connection = std::move(connection);
    co_return dialled;
}

// Addresses are tried in turn. Each may take an equal share of the time that is left, so that one which
// swallows packets leaves time for the next.
asio::awaitable<Client::Dialled> Client::dial(const Call& call, Instant until) {
    const auto& url = call.url;
    Dialled dialled;
    const auto endpoints = co_await resolve_(url.host, url.port);
    if (!endpoints) {
        const bool busy = endpoints.error() == asio::error::try_again;
        const std::string why = busy ? "too many lookups under way"
                                : endpoints.error() == asio::error::host_not_found_try_again
                                    ? "server misbehaving"
                                    : "no such host";
        dialled.failure = Failure{Errc::no_address, "dial tcp: lookup " + url.host + ": " + why};
        co_return dialled;
    }
    dialled.failure = Failure{Errc::no_address, "dial tcp: lookup " + url.host + ": no such host"};
    auto left = static_cast<std::int64_t>(endpoints->size());
    for (const auto& endpoint : *endpoints) {
        auto connecting = connect(endpoint, call);
        if (--left == 0) co_return co_await std::move(connecting);
        const Duration share{(until - now()) / (left + 1)};
        auto tried = co_await within(share, std::move(connecting));
        if (tried && tried->connection) co_return std::move(*tried);
        dialled.failure = tried ? tried->failure
                                : Failure{Errc::unreachable, "dial tcp " + shown(endpoint) + ": i/o timeout"};
    }
    co_return dialled;
}

asio::awaitable<Client::Outcome> Client::attempt(std::unique_ptr<Connection> connection, const Call& call) {
    Outcome outcome;
    const auto request = request_text(call);
    const auto [write_error, written] = co_await connection->write(request);
    // A peer may answer and close without reading on: what it said is read even when our words broke off.
    AnswerReader reader{call.answer_limit};
    std::string buffer(read_size, '\0');
    while (true) {
        const auto [error, count] = co_await connection->read_some(buffer);
        auto progress = reader.take(std::string_view{buffer}.substr(0, count));
        if (error && progress == AnswerReader::Progress::more) {
            if (error == asio::error::eof) progress = reader.peer_closed();
            if (progress == AnswerReader::Progress::more) {
                outcome.never_began = !reader.begun();
                outcome.never_arrived = written < request.size();
                const auto ended = reader.begun() ? std::string{"unexpected EOF"} : std::string{"EOF"};
                const auto text = write_error                 ? connection->complaint("write", write_error)
                                  : error == asio::error::eof ? ended
                                                              : connection->complaint("read", error);
                outcome.failure = Failure{Errc::closed, text};
                co_return outcome;
            }
        }
        switch (progress) {
            case AnswerReader::Progress::more:
                continue;
            case AnswerReader::Progress::malformed:
                outcome.failure = Failure{Errc::bad_response, reader.complaint()};
                co_return outcome;
            case AnswerReader::Progress::too_large:
                outcome.failure = Failure{
                    Errc::too_large, "answer of more than " + std::to_string(call.answer_limit) + " bytes"};
                co_return outcome;
            case AnswerReader::Progress::done:
                break;
        }
        outcome.answer = std::move(reader.answer());
        if (reader.reusable() && !error && !write_error)
            keep({call.url.place(), call.trust}, std::move(connection));
        co_return outcome;
    }
}

std::unique_ptr<Client::Connection> Client::take_kept(const Place& place) {
    const auto found = pool_.find(place);
    if (found == pool_.end()) return nullptr;
    auto& idle = found->second;
    std::unique_ptr<Connection> taken;
    while (!taken && !idle.empty()) {
        auto last = std::move(idle.back());  // the youngest: the peer is least likely to have closed it
        idle.pop_back();
        --kept_;
        if (now() - last.since < idle_limit && last.connection->quiet()) taken = std::move(last.connection);
    }
    if (idle.empty()) pool_.erase(found);
    return taken;
}

void Client::drop_expired() {
    for (auto& [place, idle] : pool_)
        kept_ -= std::erase_if(idle, [](const Kept& kept) { return now() - kept.since >= idle_limit; });
    std::erase_if(pool_, [](const auto& entry) { return entry.second.empty(); });
}

void Client::keep(Place place, std::unique_ptr<Connection> connection) {
    if (kept_ >= kept_in_all) drop_expired();  // or places that nobody asks any more would hold all
    if (kept_ >= kept_in_all) return;
    auto& idle = pool_[std::move(place)];
    if (idle.size() >= kept_per_place) return;
    idle.push_back(Kept{std::move(connection), now()});
    ++kept_;
}

}  // namespace conductor::http
