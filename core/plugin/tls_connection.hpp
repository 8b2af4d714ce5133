// TLS for threads that may block: one connection to somebody who shows a certificate that counts. Every wait
// ends when the call that is served is cancelled or late. A connection is one thread's at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.hpp"
#include "core/http/tls_session.hpp"
#include "core/http/url.hpp"
#include "core/plugin/ports.hpp"
#include "core/runtime/resolver.hpp"

namespace conductor::plugin {

using http::is_tls_url;
using http::read_tls_url;

/// Failures are `unreachable` where the connection itself does not serve any more.
class TlsConnection {
public:
    explicit TlsConnection(const TlsTrust& trust);
    ~TlsConnection();
    TlsConnection(const TlsConnection&) = delete;
    TlsConnection& operator=(const TlsConnection&) = delete;

    /// What bounds every wait from now on; `cancel_fd` is polled only.
    void serve(SteadyTime until, int cancel_fd);

    std::optional<HttpError> connect(const boost::asio::ip::tcp::endpoint& to);
    /// `host` is what the certificate must name.
    std::optional<HttpError> greet(const std::string& host);
    /// `sent` is how much of `bytes` has left this machine.
    std::optional<HttpError> send(std::string_view bytes, std::size_t& sent);
    /// What comes next, in `buffer`; empty: the peer sends no more.
    Result<std::string_view, HttpError> receive(std::string& buffer);
    /// Nothing can be read, neither an end nor bytes that nobody asked for.
    [[nodiscard]] bool quiet() const;

private:
    [[nodiscard]] std::optional<HttpError> more(TlsSession::Step step) const;
    [[nodiscard]] std::optional<HttpError> wait(short events) const;

    int fd_{-1};
    TlsSession session_;
    SteadyTime until_{};
    int cancel_fd_{-1};
};

}  // namespace conductor::plugin
