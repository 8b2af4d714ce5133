#include "core/tools/diagnostics/probe_port.hpp"

#include <array>
#include <utility>

#include "core/lib/runtime/deadline.hpp"
#include "core/lib/tls/stream.hpp"
#include "core/raft/transport/dial.hpp"

namespace conductor::diagnostics {

namespace {

// A port that accepts its caller stays silent. One that refuses its address or its certificate closes the
// connection within this time.
constexpr std::chrono::milliseconds refusal_wait{500};

boost::asio::awaitable<void> read_once(tls::Stream& stream) {
    std::array<char, 64> unused{};
    (void)co_await stream.read_some(unused);
}

// within() cannot return a Result.
boost::asio::awaitable<std::string> handshake_error(tls::Stream& stream, std::shared_ptr<const TlsTrust> trust,
                                                    std::string id) {
    const auto done = co_await stream.connect_to_member(std::move(trust), std::move(id));
    co_return done ? std::string{} : done.error().text;
}

// Plain if `trust` is null.
boost::asio::awaitable<PortState> connect_once(std::string address, std::string id,
                                               std::shared_ptr<const TlsTrust> trust, Duration limit) {
    const auto until = std::chrono::steady_clock::now() + limit;
    PortState state;
    auto socket = co_await transport::dial(std::move(address), limit);
    if (!socket) {
        state.result = "failed";
        state.detail = socket.error().message();
        co_return state;
    }
    boost::system::error_code ignored;
    state.detail = socket->local_endpoint(ignored).address().to_string();
    state.remote = socket->remote_endpoint(ignored);
    tls::Stream stream{std::move(*socket)};
    if (trust) {
        auto handshake = handshake_error(stream, trust, std::move(id));
        const auto error = co_await within(until - std::chrono::steady_clock::now(), std::move(handshake));
        state.handshake_stalled = !error;
        state.tls_error = error ? *error : "tls: the handshake stalled";
        if (!state.tls_error->empty()) co_return state;
    }
    const auto ended = co_await within(refusal_wait, read_once(stream));
    if (ended) state.result = "closed";
    if (ended && trust) state.tls_error = stream.why();
    co_return state;
}

}  // namespace

boost::asio::awaitable<PortState> probe_port(std::string address, std::string id, tls::Policy policy,
                                             Duration limit) {
    auto first = co_await connect_once(address, id, policy.trust, limit);
    if (first.tls_error.value_or("").empty()) co_return first;
    // Only a plain connection tells a port without TLS from one that `raft.allow-cidr` closes.
    auto plain = co_await connect_once(std::move(address), std::move(id), nullptr, limit);
    if (std::string_view{plain.result} != "ok") co_return plain;
    plain.tls_error = first.tls_error;
    plain.handshake_stalled = first.handshake_stalled;
    if (policy.mode == tls::Mode::require) {
        plain.result = "locked";
        plain.detail = first.tls_error.value_or("");
    }
    co_return plain;
}

}  // namespace conductor::diagnostics
