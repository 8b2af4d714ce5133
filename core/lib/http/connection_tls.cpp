// The TLS side of a connection: the first byte decides whether it has one, and each request checks that the
// client's certificate is still trusted.
#include "core/lib/http/connection.hpp"
#include "core/lib/http/request_head.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::http {

namespace asio = boost::asio;

asio::awaitable<HttpConnection::Next> HttpConnection::greet() {
    if (closing_ || evicted_) co_return Next::close;
    idle_ = true;
    set_deadline(now() + options_.idle_timeout);
    const auto offered = co_await stream_.offers_tls();
    if (!offered) co_return Next::close;
    if (!*offered) {
        idle_ = false;
        const auto got = co_await read_more(head_step);
        co_return got ? Next::request : Next::close;
    }

    set_deadline(now() + options_.handshake_timeout);
    const auto policy = tls::current(options_.tls);
    if (policy.mode == tls::Mode::off) {
        // A hello need not contain the end of a head, so the client would otherwise wait for a timeout.
        co_await write_text(bad_request("this port has no TLS").response);
        co_return Next::linger;
    }
    const auto shaken = co_await stream_.accept(policy.trust);
    client_.tls = shaken.has_value();
    if (shaken) co_return Next::request;
    if (closing_ || evicted_) co_return Next::close;
    log_tls_failure(shaken.error().text);
    co_return expired_ ? Next::close : Next::linger;  // the client must be able to read the alert
}

bool HttpConnection::check_certificate() {
    if (!client_.tls) return true;
    const auto policy = tls::current(options_.tls);
    if (policy.mode == tls::Mode::off) {  // no authority is left that could vouch for a certificate
        client_.certificate.reset();
        closing_ = true;
        return true;
    }
    if (const auto cause = stream_.why_distrusted(policy.trust); !cause.empty()) {
        log_tls_failure(cause);
        return false;
    }
    client_.certificate = stream_.peer();
    return true;
}

void HttpConnection::log_tls_failure(const std::string& cause) {
    port_.tls_lines.warn(
        "TLS with a client failed",
        {{"server", options_.name}, {"conn", peer_}, {"err", cause}, {"event", "tls_client_failed"}});
}

}  // namespace conductor::http
