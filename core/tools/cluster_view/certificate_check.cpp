#include "core/tools/cluster_view/certificate_check.hpp"

#include <boost/asio/redirect_error.hpp>

#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/listener.hpp"

namespace conductor::cluster_view {

namespace {

boost::asio::awaitable<void> verify_by_handshake(const http::Endpoint& server, CertificateState& state) {
    using Socket = boost::asio::ip::tcp::socket;
    const auto found = co_await conductor::resolve(server.url.host, server.url.port);
    if (!found) co_return;
    boost::system::error_code error;
    const auto token = [&error] { return boost::asio::redirect_error(boost::asio::use_awaitable, error); };
    Socket socket{co_await boost::asio::this_coro::executor};
    co_await socket.async_connect(preferred(*found), token());
    if (!error) socket.non_blocking(true, error);
    TlsSession tls{*server.trust};
    tls.begin(socket.native_handle(), server.url.host);
    while (!error) {
        const auto step = tls.handshake();
        if (step == TlsSession::Step::done) state.expires_in = tls.expires_in();
        if (const auto& holder = tls.peer()) state.lifetime = holder->lifetime;
        if (step == TlsSession::Step::broken) state.error = tls.why();
        if (step == TlsSession::Step::done || step == TlsSession::Step::broken) co_return;
        const auto awaited = step == TlsSession::Step::wants_read ? Socket::wait_read : Socket::wait_write;
        co_await socket.async_wait(awaited, token());
    }
}

}  // namespace

boost::asio::awaitable<void> check_certificate(http::Endpoint server, Duration limit, CertificateState& state) {
    (void)co_await within(limit, verify_by_handshake(server, state));
}

}  // namespace conductor::cluster_view
