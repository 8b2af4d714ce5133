#include "core/lib/http/client.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <optional>
#include <tuple>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/connect.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/errno_text.hpp"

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

std::string request_text(const Call& call) {
    // The zone of an IPv6 address has a meaning only on this machine, so it is not sent.
    const auto host = host_and_port(call.url.host.substr(0, call.url.host.find('%')), call.url.port);
    std::string text = call.method + " " + call.url.target + " HTTP/1.1\r\nHost: " + host +
                       "\r\nUser-Agent: conductord\r\nAccept-Encoding: identity\r\n";
    if (call.method != "GET") text += "Content-Length: " + std::to_string(call.body.size()) + "\r\n";
    bool authorized = call.url.authorization.empty();
    for (const auto& [name, value] : call.fields) {
        text.append(name).append(": ").append(value).append("\r\n");
        authorized = authorized || name == "Authorization";
    }
    if (!authorized) text += "Authorization: " + call.url.authorization + "\r\n";
    return text + "\r\n" + call.body;
}

// A line break in a field would allow header injection.
bool is_sendable(const Call& call) noexcept {
    const auto has_control = [](std::string_view text) {
        return std::ranges::any_of(text,
                                   [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; });
    };
    return std::ranges::none_of(call.fields, [&](const auto& field) {
        return field.first.empty() || has_control(field.first) || has_control(field.second);
    });
}

}  // namespace

// A plain or TLS connection to one server.
class Client::Connection {
public:
    Connection(tcp::socket socket, const Call& call)
        : socket_{std::move(socket)}, server_{call.url.place()}, trust_{call.trust} {}

    /// A call that trusts other certificate authorities must not use this connection.
    [[nodiscard]] bool serves(const Call& call) const {
        return trust_ == call.trust && server_ == call.url.place();
    }

    asio::awaitable<error_code> handshake(const std::string& host) {
        error_code error;
        socket_.native_non_blocking(true, error);
        if (error) co_return error;
        tls_.emplace(*trust_).begin(socket_.native_handle(), host);
        TlsStep step = [this] { return tls_->handshake(); };
        co_return co_await complete(std::move(step));
    }

    asio::awaitable<error_code> write(std::string_view bytes) {
        TlsStep step = [&] { return tls_->send(bytes); };
        if (tls_) co_return co_await complete(std::move(step));
        const auto [error, size] =
            co_await asio::async_write(socket_, asio::buffer(bytes), asio::as_tuple(asio::use_awaitable));
        co_return error;
    }

    asio::awaitable<std::tuple<error_code, std::size_t>> read_some(std::string& buffer) {
        if (!tls_)
            co_return co_await socket_.async_read_some(asio::buffer(buffer),
                                                       asio::as_tuple(asio::use_awaitable));
        std::size_t size = 0;
        TlsStep step = [&] { return tls_->receive(buffer, size); };
        auto error = co_await complete(std::move(step));
        if (!error && size == 0) error = asio::error::eof;
        co_return std::tuple{error, size};
    }

    /// As Go's net.OpError: `read tcp 10.0.0.1:4000->10.0.0.2:8545: read: connection reset by peer`.
    [[nodiscard]] std::string describe(const std::string& operation, const error_code& error) const {
        if (tls_ && !tls_->why().empty()) return tls_->why();
        error_code ignored;
        return operation + " tcp " + shown(socket_.local_endpoint(ignored)) + "->" +
               shown(socket_.remote_endpoint(ignored)) + ": " + operation + ": " + errno_text(error);
    }

    /// An idle connection is usable if the server has neither closed it nor sent unexpected bytes.
    [[nodiscard]] bool usable() noexcept {
        if (tls_ && tls_->has_buffered_input()) return false;
        char byte = 0;
        return ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
    }

    Instant idle_since;

private:
    using TlsStep = std::function<TlsSession::Step()>;

    // Repeats a TLS operation until it ends, and waits for the socket in between.
    asio::awaitable<error_code> complete(TlsStep operation) {
        using Step = TlsSession::Step;
        for (auto step = operation(); step != Step::done; step = operation()) {
            if (step == Step::broken) co_return make_error_code(boost::system::errc::protocol_error);
            const auto event = step == Step::wants_read ? tcp::socket::wait_read : tcp::socket::wait_write;
            const auto [error] = co_await socket_.async_wait(event, asio::as_tuple(asio::use_awaitable));
            if (error) co_return error;
        }
        co_return error_code{};
    }

    tcp::socket socket_;
    std::string server_;
    std::shared_ptr<const TlsTrust> trust_;
    std::optional<TlsSession> tls_;
};

Client::Client() : Client{resolve} {}
Client::Client(Resolve resolve) : resolve_{std::move(resolve)} {}
Client::~Client() = default;

asio::awaitable<Result<Answer, Failure>> Client::exchange(Call call) {
    if (!is_sendable(call)) co_return Failure{Errc::unreachable, "a header field contains a control character"};
    auto outcome = co_await within(call.limit, attempts(call, now() + call.limit));
    if (!outcome) co_return deadline_exceeded();
    co_return std::move(*outcome);
}

asio::awaitable<Result<Answer, Failure>> Client::attempts(const Call& call, Instant until) {
    if (auto idle = take_idle(call)) {
        auto outcome = co_await attempt(std::move(idle), call);
        if (outcome || !outcome.error().may_repeat) co_return outcome;
    }
    auto connection = co_await dial(call, until);  // other idle connections are probably closed too
    if (!connection) co_return connection.error();
    co_return co_await attempt(std::move(*connection), call);
}

asio::awaitable<Result<Client::ConnectionPtr, Failure>> Client::dial(const Call& call, Instant until) {
    const auto endpoints = co_await resolve_(call.url.host, call.url.port);
    if (!endpoints || endpoints->empty()) co_return lookup_failure(call.url.host, endpoints.error());
    auto socket = co_await connect_any(*endpoints, until - now());
    if (!socket) {
        if (now() >= until) co_return deadline_exceeded();
        const auto failed = socket.error();
        co_return Failure{failed.code == asio::error::connection_refused ? Errc::refused : Errc::unreachable,
                          "dial tcp " + shown(failed.endpoint) + ": connect: " + errno_text(failed.code)};
    }
    auto connection = std::make_unique<Connection>(std::move(*socket), call);
    if (call.trust) {
        const auto error = co_await connection->handshake(call.url.host);
        if (error) co_return Failure{Errc::unreachable, connection->describe("read", error)};
    }
    co_return std::move(connection);
}

asio::awaitable<Result<Answer, Failure>> Client::attempt(ConnectionPtr connection, const Call& call) {
    const auto request = request_text(call);
    const auto write_error = co_await connection->write(request);
    // Read even after a write error: a server may respond and close before it has read the whole request.
    ResponseReader reader{call.answer_limit};
    std::string buffer(read_size, '\0');
    auto progress = Progress::more;
    for (bool first_read = true; progress == Progress::more; first_read = false) {
        const auto [error, size] = co_await connection->read_some(buffer);
        if (!error) progress = reader.take(std::string_view{buffer}.substr(0, size));
        if (error == asio::error::eof) progress = reader.peer_closed();
        if (!error || progress == Progress::done) continue;

        Failure closed{Errc::closed, first_read ? "EOF" : "unexpected EOF"};
        if (error != asio::error::eof) closed.text = connection->describe("read", error);
        if (write_error) closed.text = connection->describe("write", write_error);
        closed.may_repeat = first_read && (write_error || call.repeat == Repeat::once);
        co_return closed;
    }
    if (progress == Progress::malformed) co_return Failure{Errc::bad_response, reader.error()};
    if (progress == Progress::too_large)
        co_return Failure{Errc::too_large,
                          "answer of more than " + std::to_string(call.answer_limit) + " bytes"};

    const auto same_server = std::ranges::count_if(pool_, [&](const auto& idle) { return idle->serves(call); });
    if (reader.reusable() && !write_error && pool_.size() < max_idle_connections &&
        std::cmp_less(same_server, max_idle_per_server)) {
        connection->idle_since = now();
        pool_.push_back(std::move(connection));
    }
    co_return std::move(reader.answer());
}

Client::ConnectionPtr Client::take_idle(const Call& call) {
    std::erase_if(pool_, [&](const auto& idle) {
        return now() - idle->idle_since >= idle_limit || (idle->serves(call) && !idle->usable());
    });
    // Take the newest one, because the server is least likely to close it.
    const auto found =
        std::find_if(pool_.rbegin(), pool_.rend(), [&](const auto& idle) { return idle->serves(call); });
    if (found == pool_.rend()) return nullptr;
    auto connection = std::move(*found);
    std::erase(pool_, nullptr);
    return connection;
}

}  // namespace conductor::http
