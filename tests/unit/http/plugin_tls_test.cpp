// HTTPS requests of plugins to a real server with generated certificates.
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/ip/address.hpp>
#include <catch2/catch.hpp>
#include <functional>
#include <thread>
#include <vector>

#include "core/lib/http/client.hpp"
#include "core/plugin/services/blocking_http.hpp"
#include "tests/unit/http/tls_server.hpp"

using namespace conductor;
using namespace conductor::plugin;
using conductor::http::read_tls_url;
using conductor::test::Certificate;
using conductor::test::TlsServer;
using namespace std::chrono_literals;

namespace {

const std::string yes_response{"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nyes"};

std::shared_ptr<BlockingHttp> client_for(const std::string& url, const std::string& ca, Duration timeout = 5s) {
    ::signal(SIGPIPE, SIG_IGN);  // as the daemon does
    HttpEndpoint node{url, timeout, {{"Authorization", "Bearer secret"}}, ca};
    auto created = BlockingHttp::make({{"node", node}});
    if (!created) FAIL(created.error().text);
    return *created;
}

Result<HttpReply, HttpError> send_post(BlockingHttp& http, int cancel_fd = -1) {
    HttpCall call;
    call.endpoint = "node";
    call.limit = 1000;
    call.body = "{}";
    call.cancel_fd = cancel_fd;
    return http.post(call);
}

Result<HttpReply, HttpError> send_get(BlockingHttp& http) {
    HttpCall call;
    call.endpoint = "node";
    call.limit = 1000;
    return http.get(call);
}

std::string body_or_error(const Result<HttpReply, HttpError>& reply) {
    return reply ? reply->body : reply.error().text;
}

bool eventually_true(const std::function<bool()>& condition) {
    for (int i = 0; i < 5000 && !condition(); ++i) std::this_thread::sleep_for(1ms);
    return condition();
}

std::string error_for(const std::string& url, const std::string& ca) {
    const auto created = BlockingHttp::make({{"node", HttpEndpoint{url, 5s, {}, ca}}});
    return created ? "taken" : created.error().text;
}

}  // namespace

TEST_CASE("an https endpoint with a trusted certificate receives the request and credentials",
          "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1,DNS:localhost"};
    TlsServer server{certificate, yes_response};
    const std::string host = GENERATE("127.0.0.1", "localhost");
    const auto http = client_for(server.url(host), certificate.file());
    const auto answer = send_post(*http);
    if (!answer) FAIL(answer.error().text);
    CHECK(answer->status == 200);
    CHECK(answer->body == "yes");
    CHECK(server.request.starts_with("POST / HTTP/1.1\r\n"));
    CHECK(server.request.find("\r\nAuthorization: Bearer secret\r\n") != std::string::npos);
    CHECK(server.request.ends_with("\r\n\r\n{}"));
}

TEST_CASE("a server with an untrusted certificate receives no request", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    const Certificate other{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response};
    for (const auto& ca : {other.file(), std::string{}}) {
        const auto http = client_for(server.url(), ca);
        const auto answer = send_post(*http);
        REQUIRE_FALSE(answer.has_value());
        CHECK(answer.error().kind == HttpError::Kind::unreachable);
        CHECK(answer.error().text.starts_with("tls: failed to verify certificate: "));
    }
    CHECK(server.request.empty());
}

TEST_CASE("a certificate for another name is rejected", "[plugin][tls]") {
    const Certificate certificate{"DNS:elsewhere.example"};
    TlsServer server{certificate, yes_response};
    const auto http = client_for(server.url(), certificate.file());
    const auto answer = send_post(*http);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().text.find("mismatch") != std::string::npos);
}

TEST_CASE("a stalled handshake ends at the timeout or on cancellation", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response, {.silent = true}};
    {
        const auto http = client_for(server.url(), certificate.file(), 50ms);
        CHECK(send_post(*http).error().kind == HttpError::Kind::timed_out);
    }
    const auto http = client_for(server.url(), certificate.file(), 20s);
    const int cancel = ::eventfd(1, EFD_CLOEXEC);
    CHECK(send_post(*http, cancel).error().kind == HttpError::Kind::cancelled);
    ::close(cancel);
}

TEST_CASE("oversized and truncated responses over TLS are errors", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    SECTION("too large") {
        TlsServer server{certificate,
                         "HTTP/1.1 200 OK\r\nContent-Length: 2000\r\n\r\n" + std::string(2000, 'x')};
        const auto http = client_for(server.url(), certificate.file());
        CHECK(send_post(*http).error().kind == HttpError::Kind::too_large);
    }
    SECTION("cut off") {
        TlsServer server{certificate, "HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\nhalf", {.answers = 1}};
        const auto http = client_for(server.url(), certificate.file());
        CHECK(send_post(*http).error().text == "unexpected EOF");
    }
}

TEST_CASE("consecutive TLS requests share a connection", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response};
    const auto http = client_for(server.url(), certificate.file());
    for (int i = 0; i < 5; ++i) CHECK(body_or_error(send_post(*http)) == "yes");
    CHECK(body_or_error(send_get(*http)) == "yes");
    CHECK(server.accepted == 1);
    CHECK(server.requests == 6);
}

TEST_CASE("a TLS connection is not reused after Connection: close, HTTP/1.0 or extra bytes", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    const std::string answer = GENERATE("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 3\r\n\r\nyes",
                                        "HTTP/1.0 200 OK\r\nContent-Length: 3\r\n\r\nyes",
                                        "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nyes and more");
    TlsServer server{certificate, answer};
    const auto http = client_for(server.url(), certificate.file());
    for (int i = 0; i < 2; ++i) CHECK(body_or_error(send_post(*http)) == "yes");
    CHECK(server.accepted == 2);
}

TEST_CASE("an idle connection that the server closed is not reused", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response, {.answers = 1}};
    const auto http = client_for(server.url(), certificate.file());
    for (int i = 1; i <= 3; ++i) {
        CHECK(body_or_error(send_post(*http)) == "yes");
        REQUIRE(eventually_true([&] { return server.closed == i; }));
    }
    CHECK(server.accepted == 3);
}

TEST_CASE("after a reused connection fails, a GET is repeated and a POST is not", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response, {.answers = 1, .drops_last_request = true}};
    const auto http = client_for(server.url(), certificate.file());
    CHECK(body_or_error(send_post(*http)) == "yes");
    const auto lost = send_post(*http);  // received, but not answered
    REQUIRE_FALSE(lost.has_value());
    CHECK(lost.error().kind == HttpError::Kind::unreachable);
    CHECK(server.requests == 2);
    CHECK(body_or_error(send_get(*http)) == "yes");
    CHECK(body_or_error(send_get(*http)) == "yes");  // retried on a new connection
    CHECK(server.accepted == 3);
}

TEST_CASE("the number of idle TLS connections to one server is limited", "[plugin][tls]") {
    constexpr int parallel = http::Client::max_idle_per_server + 2;
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response, {.wait_for_connections = parallel}};
    const auto client = client_for(server.url(), certificate.file(), 20s);
    std::vector<std::thread> callers(parallel);
    std::atomic<int> good{0};
    for (auto& caller : callers)
        caller = std::thread{[&] { good += body_or_error(send_post(*client)) == "yes" ? 1 : 0; }};
    for (auto& caller : callers) caller.join();
    CHECK(good == parallel);
    CHECK(server.accepted == parallel);
    CHECK(eventually_true([&] { return server.closed == 2; }));
}

TEST_CASE("an endpoint with another CA does not reuse a verified connection", "[plugin][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    const Certificate other{"IP:127.0.0.1"};
    TlsServer server{certificate, yes_response};
    const auto client = client_for(server.url(), certificate.file());
    REQUIRE(client->renew({{"other", {server.url(), 5s, {}, other.file()}}}).has_value());
    CHECK(body_or_error(send_post(*client)) == "yes");
    HttpCall call;
    call.endpoint = "other";
    CHECK(body_or_error(client->get(call)).starts_with("tls: failed to verify certificate: "));
    CHECK(body_or_error(send_post(*client)) == "yes");
    CHECK(server.accepted == 2);
}

TEST_CASE("an invalid CA or URL is reported with the name of the endpoint", "[plugin][tls]") {
    CHECK(error_for("https://127.0.0.1:1", "/no/such.pem")
              .starts_with("endpoints.node: ca /no/such.pem cannot be"));
    CHECK(error_for("http://127.0.0.1:1", "/no/such.pem").starts_with("endpoints.node.ca: the url is http"));
    CHECK(error_for("https://", "").starts_with("endpoints.node.url: "));
    CHECK(error_for("gopher://x", "").starts_with("endpoints.node.url: "));
}

TEST_CASE("https without a port means 443", "[plugin][tls]") {
    const auto port = [](const std::string& url) {
        const auto read = read_tls_url(url);
        return read ? read->port : 0;
    };
    CHECK(port("https://node.example") == 443);
    CHECK(port("https://node.example/path:9") == 443);
    CHECK(port("https://user:pass@node.example") == 443);
    CHECK(port("https://node.example:80") == 80);
    CHECK(port("https://[::1]") == 443);
    CHECK(port("https://[::1]:8443/x") == 8443);
    CHECK(read_tls_url("https://node:0").error().text == "URL \"https://node:0\": the port must be 1 to 65535");
}
