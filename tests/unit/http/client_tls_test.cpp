// The client over TLS, against a real server with certificates made for the test.
#include <signal.h>

#include <catch2/catch.hpp>

#include "core/lib/http/client.hpp"
#include "tests/unit/http/run.hpp"
#include "tests/unit/http/tls_server.hpp"

using namespace conductor;
using conductor::test::Certificate;
using conductor::test::TlsServer;
using namespace std::chrono_literals;

namespace {

std::string ok_response(const std::string& body) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

struct TlsClientFixture {
    boost::asio::io_context context;  // outlives the client, whose sockets live in it
    // Every host leads to the test's server.
    http::Client client{
        [](const std::string&, std::uint16_t port, Callee) { return resolve("127.0.0.1", port); }};
    std::shared_ptr<const TlsTrust> trust;

    explicit TlsClientFixture(const std::string& ca) : trust{*TlsTrust::make(ca)} {
        ::signal(SIGPIPE, SIG_IGN);  // as the daemon does
    }
    Result<http::Answer, http::Failure> send(const std::string& url, Duration limit = 5s,
                                             http::Repeat repeat = http::Repeat::never) {
        http::Call call{*http::read_tls_url(url), "{}"};
        call.limit = limit;
        call.trust = trust;
        call.repeat = repeat;
        return test::run(context, client.exchange(std::move(call)));
    }
    std::string body_or_error(const std::string& url) {
        const auto answer = send(url);
        return answer ? answer->body : answer.error().text;
    }
};

}  // namespace

TEST_CASE("calls to a trusted TLS server share one connection", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1,DNS:localhost"};
    TlsServer server{certificate, ok_response("yes")};
    const std::string host = GENERATE("127.0.0.1", "localhost");
    TlsClientFixture fixture{certificate.file()};
    for (int i = 0; i < 3; ++i) CHECK(fixture.body_or_error(server.url(host)) == "yes");
    CHECK(server.accepted == 1);
    CHECK(server.request.starts_with("POST / HTTP/1.1\r\nHost: " + host));
    CHECK(fixture.client.idle_connections() == 1);
}

TEST_CASE("no request is sent if the certificate is untrusted or for another host", "[runtime][http][tls]") {
    const Certificate certificate{"DNS:elsewhere.example"};
    const Certificate other{"IP:127.0.0.1"};
    TlsServer server{certificate, ok_response("yes")};
    // Trusts a certificate for another host (0), an unrelated certificate (1) or the system's authorities (2).
    const auto which = GENERATE(0, 1, 2);
    TlsClientFixture fixture{which == 0 ? certificate.file() : which == 1 ? other.file() : std::string{}};
    const auto answer = fixture.send(server.url());
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == http::Errc::unreachable);
    CHECK(answer.error().text.starts_with("tls: failed to verify certificate: "));
    CHECK(server.requests == 0);
}

TEST_CASE("a certificate is checked against the host without its zone or final dot", "[runtime][http][tls]") {
    const auto [host, sent] = GENERATE(table<std::string, std::string>({
        {"[fe80::1%lo]", "[fe80::1]"},
        {"[fe80::1%25lo]", "[fe80::1]"},
        {"[::1%1]", "[::1]"},
        {"node.example.", "node.example."},
    }));
    CAPTURE(host);
    const Certificate matching{"IP:fe80::1,IP:::1,DNS:node.example"};
    TlsServer server{matching, ok_response("yes")};
    CHECK(TlsClientFixture{matching.file()}.body_or_error(server.url(host)) == "yes");
    CHECK(server.request.starts_with("POST / HTTP/1.1\r\nHost: " + sent + ":"));

    const Certificate foreign{"IP:fe80::2,DNS:other.example"};
    TlsServer other{foreign, ok_response("yes")};
    CHECK(TlsClientFixture{foreign.file()}.body_or_error(other.url(host)).ends_with(" mismatch"));
    CHECK(other.requests == 0);
}

TEST_CASE("a host that OpenSSL would treat as a wildcard is rejected", "[runtime][http][tls]") {
    const std::string host = GENERATE(".", ".example");
    const Certificate certificate{"DNS:node.example"};
    TlsServer server{certificate, ok_response("yes")};
    CHECK(TlsClientFixture{certificate.file()}
              .body_or_error(server.url(host))
              .starts_with("tls: cannot verify a certificate"));
    CHECK(server.requests == 0);
}

TEST_CASE("the system's authorities are loaded once and shared", "[runtime][http][tls]") {
    const auto trust = *TlsTrust::make({});
    CHECK(*TlsTrust::make({}) == trust);
    const Certificate certificate{"IP:127.0.0.1"};
    CHECK(*TlsTrust::make(certificate.file()) != trust);
}

TEST_CASE("a handshake that hangs times out without blocking the thread", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, std::string{}, {.silent = true}};
    TlsClientFixture fixture{certificate.file()};
    int timer_runs = 0;  // counts other work on the same thread
    boost::asio::steady_timer timer{fixture.context, 10ms};
    timer.async_wait([&](const auto&) { ++timer_runs; });
    const auto answer = fixture.send(server.url(), 100ms);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == http::Errc::timed_out);
    CHECK(timer_runs == 1);
}

TEST_CASE("a large TLS response arrives whole, and a truncated one is an error", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsClientFixture fixture{certificate.file()};
    const std::string large(1'000'000, 'x');
    TlsServer whole{certificate, ok_response(large)};
    CHECK(fixture.body_or_error(whole.url()) == large);
    TlsServer cut{certificate, "HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\nhalf", {.answers = 1}};
    const auto answer = fixture.send(cut.url());
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == http::Errc::closed);
    CHECK(answer.error().text == "unexpected EOF");
}

TEST_CASE("a request on a dying TLS connection is retried only with Repeat::once", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, ok_response("yes"), {.answers = 1, .drops_last_request = true}};
    TlsClientFixture fixture{certificate.file()};
    CHECK(fixture.body_or_error(server.url()) == "yes");
    const auto lost = fixture.send(server.url());
    REQUIRE_FALSE(lost.has_value());
    CHECK(lost.error().code == http::Errc::closed);
    CHECK(fixture.body_or_error(server.url()) == "yes");
    CHECK(fixture.send(server.url(), 5s, http::Repeat::once).has_value());
    CHECK(server.accepted == 3);
}
