// The client over TLS, against a real server with certificates made for the test.
#include <signal.h>

#include <catch2/catch.hpp>

#include "core/http/client.hpp"
#include "tests/unit/http/run.hpp"
#include "tests/unit/http/tls_server.hpp"

using namespace conductor;
using conductor::test::Certificate;
using conductor::test::TlsServer;
using namespace std::chrono_literals;

namespace {

std::string answer_of(const std::string& body) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

struct TlsWorld {
    boost::asio::io_context context;  // outlives the client, whose sockets live in it
    // Every host leads to the test's server.
    http::Client client{[](const std::string&, std::uint16_t port) { return resolve("127.0.0.1", port); }};
    std::shared_ptr<const TlsTrust> trust;

    explicit TlsWorld(const std::string& ca) : trust{*TlsTrust::make(ca)} {
        ::signal(SIGPIPE, SIG_IGN);  // as the daemon does
    }
    Result<http::Answer, http::Failure> ask(const std::string& url, Duration limit = 5s,
                                            http::Repeat repeat = http::Repeat::never) {
        http::Call call{*http::read_tls_url(url), "{}"};
        call.limit = limit;
        call.trust = trust;
        call.repeat = repeat;
        return test::run(context, client.exchange(std::move(call)));
    }
    std::string body_or_error(const std::string& url) {
        const auto answer = ask(url);
        return answer ? answer->body : answer.error().text;
    }
};

}  // namespace

TEST_CASE("calls to a trusted TLS server share one connection", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1,DNS:localhost"};
    TlsServer server{certificate, answer_of("yes")};
    const std::string host = GENERATE("127.0.0.1", "localhost");
    TlsWorld world{certificate.file()};
    for (int i = 0; i < 3; ++i) CHECK(world.body_or_error(server.url(host)) == "yes");
    CHECK(server.accepted == 1);
    CHECK(server.request.starts_with("POST / HTTP/1.1\r\nHost: " + host));
    CHECK(world.client.kept() == 1);
}

TEST_CASE("no request is sent if the certificate is untrusted or for another host", "[runtime][http][tls]") {
    const Certificate certificate{"DNS:elsewhere.example"};
    const Certificate other{"IP:127.0.0.1"};
    TlsServer server{certificate, answer_of("yes")};
    // An empty name: the system's authorities.
    const auto which = GENERATE(0, 1, 2);
    TlsWorld world{which == 0 ? certificate.file() : which == 1 ? other.file() : std::string{}};
    const auto answer = world.ask(server.url());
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
    TlsServer server{matching, answer_of("yes")};
    CHECK(TlsWorld{matching.file()}.body_or_error(server.url(host)) == "yes");
    CHECK(server.request.starts_with("POST / HTTP/1.1\r\nHost: " + sent + ":"));

    const Certificate foreign{"IP:fe80::2,DNS:other.example"};
    TlsServer other{foreign, answer_of("yes")};
    CHECK(TlsWorld{foreign.file()}.body_or_error(other.url(host)).ends_with(" mismatch"));
    CHECK(other.requests == 0);
}

TEST_CASE("a host that OpenSSL would treat as a wildcard is rejected", "[runtime][http][tls]") {
    const std::string host = GENERATE(".", ".example");
    const Certificate certificate{"DNS:node.example"};
    TlsServer server{certificate, answer_of("yes")};
    CHECK(TlsWorld{certificate.file()}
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
    TlsWorld world{certificate.file()};
    int turns = 0;  // counts other work on the same thread
    boost::asio::steady_timer timer{world.context, 10ms};
    timer.async_wait([&](const auto&) { ++turns; });
    const auto begun = std::chrono::steady_clock::now();
    const auto answer = world.ask(server.url(), 100ms);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == http::Errc::timed_out);
    CHECK(std::chrono::steady_clock::now() - begun < 3s);
    CHECK(turns == 1);
}

TEST_CASE("a large TLS response arrives whole, and a truncated one is an error", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsWorld world{certificate.file()};
    const std::string large(1'000'000, 'x');
    TlsServer whole{certificate, answer_of(large)};
    CHECK(world.body_or_error(whole.url()) == large);
    TlsServer cut{certificate, "HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\nhalf", {.answers = 1}};
    const auto answer = world.ask(cut.url());
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == http::Errc::closed);
    CHECK(answer.error().text == "unexpected EOF");
}

TEST_CASE("a request on a dying TLS connection is retried only with Repeat::once", "[runtime][http][tls]") {
    const Certificate certificate{"IP:127.0.0.1"};
    TlsServer server{certificate, answer_of("yes"), {.answers = 1, .drops_last_request = true}};
    TlsWorld world{certificate.file()};
    CHECK(world.body_or_error(server.url()) == "yes");
    const auto lost = world.ask(server.url());
    REQUIRE_FALSE(lost.has_value());
    CHECK(lost.error().code == http::Errc::closed);
    CHECK(world.body_or_error(server.url()) == "yes");
    CHECK(world.ask(server.url(), 5s, http::Repeat::once).has_value());
    CHECK(server.accepted == 3);
}
