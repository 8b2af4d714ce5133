// The HTTP client with a member's credentials, against a server that reports what it has seen.
#include <boost/asio/use_awaitable.hpp>
#include <catch2/catch.hpp>

#include "core/lib/http/fallbacks.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/tls/stream.hpp"
#include "tests/support/certificates.hpp"
#include "tests/unit/http/run.hpp"

using namespace conductor;
using namespace std::chrono_literals;
using Catch::Contains;
using test::Authority;
using tls::Mode;
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

struct MemberCall {
    MemberCall() {
        use(Mode::prefer);
        spawn(listen());
    }

    void use(Mode mode) { credentials->set({{mode, authority.trust(authority.issue("c"))}, "secret", true}); }

    /// The server's report, as `c secret`, `tls -` or `plain secret`, or the error.
    std::string call(Duration limit = 60s) {
        http::Call request{url()};
        request.method = "GET";
        request.limit = limit;
        request.member = member;
        request.trust = url_trust;
        const auto answer = test::run(context, client.exchange(std::move(request)));
        return answer ? answer->body : answer.error().text;
    }
    http::Url url() const {
        return *http::read_url("http://127.0.0.1:" + std::to_string(acceptor.local_endpoint().port()));
    }

    void spawn(asio::awaitable<void> task) {
        asio::co_spawn(context, std::move(task), [](const std::exception_ptr&) {});
    }
    asio::awaitable<void> listen() {
        while (true) {
            auto socket = co_await acceptor.async_accept(asio::use_awaitable);
            spawn(serve(std::move(socket)));
        }
    }
    asio::awaitable<void> serve(tcp::socket socket) {
        tls::Stream stream{std::move(socket)};
        std::string request(4096, '\0');
        const auto offered = co_await stream.offers_tls();
        if (offered && *offered) {
            ++handshakes;
            while (stalls) {
                const auto ignored = co_await stream.read_some(request);
                if (!ignored) co_return;
            }
            if (!server_trust) co_return;
            const auto accepted = co_await stream.accept(server_trust);
            if (!accepted) co_return;
        }
        while (true) {
            const auto size = co_await stream.read_some(request);
            if (!size) co_return;
            std::string body = stream.is_tls() ? "tls" : "plain";
            if (stream.peer()) body = stream.peer()->name;
            body += request.substr(0, *size).find("Authorization: Bearer secret\r\n") != std::string::npos
                        ? " secret"
                        : " -";
            const bool refused = !refusal.empty() && !stream.is_tls();
            if (refused) body = refusal;
            const auto answer = std::string{"HTTP/1.1 "} + (refused ? "403" : "200") +
                                " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
            const std::vector<asio::const_buffer> parts(1, asio::buffer(answer));
            co_await stream.write(parts);
        }
    }

    Authority authority{"root"};
    std::shared_ptr<const TlsTrust> server_trust{authority.trust(authority.issue("s"))};
    bool stalls{false};
    std::string refusal;  ///< for plain requests
    int handshakes{0};

    std::shared_ptr<Live<http::OwnCredentials>> credentials{std::make_shared<Live<http::OwnCredentials>>()};
    http::MemberAccess member{credentials, "s", false};
    std::shared_ptr<const TlsTrust> url_trust;
    logging::Capture log;
    asio::io_context context;
    tcp::acceptor acceptor{context, {asio::ip::address_v4::loopback(), 0}};
    http::Client client;
};

}  // namespace

TEST_CASE_METHOD(MemberCall, "calls to a member share a connection until the credentials change",
                 "[tls][http]") {
    CHECK(call() == "c secret");
    CHECK(call() == "c secret");
    CHECK(handshakes == 1);
    use(Mode::require);
    CHECK(call() == "c secret");
    CHECK(handshakes == 2);
    CHECK(client.idle_connections() == 1);
    member.id = "other";
    CHECK_THAT(call(), Contains("another id"));
    use(Mode::off);
    CHECK(call() == "plain -");
}

TEST_CASE_METHOD(MemberCall, "prefer falls back to plain, and gives the token only to a named address",
                 "[tls][http]") {
    Authority foreign{"foreign"};
    const std::string cause = GENERATE("closed the connection", "another id", "refused our certificate");
    if (cause == "closed the connection") server_trust = nullptr;
    if (cause == "another id") server_trust = authority.trust(authority.issue("x"));
    if (cause == "refused our certificate") server_trust = foreign.trust(authority.issue("s"));
    const auto start = std::chrono::steady_clock::now();
    CHECK(call() == "plain -");
    member.named = true;
    CHECK(call() == "plain secret");
    if (std::chrono::steady_clock::now() - start < http::Fallbacks::first_pause) CHECK(handshakes == 1);
    REQUIRE(log.lines().size() == 1);
    CHECK_THAT(log.lines()[0], Contains(cause) && Contains("rpc_tls_fallback"));

    refusal = "TLS required: no";
    CHECK_THAT(call(), Contains(cause) && Contains("requires TLS"));
    server_trust = authority.trust(authority.issue("s"));
    CHECK(call() == "c secret");
}

TEST_CASE_METHOD(MemberCall, "require never falls back", "[tls][http]") {
    use(Mode::require);
    server_trust = nullptr;
    CHECK(call() == "tls: the peer closed the connection during the handshake");
}

TEST_CASE_METHOD(MemberCall, "a stalled handshake is named, and leaves time for the fallback", "[tls][http]") {
    stalls = true;
    const bool falls_back = GENERATE(true, false);
    use(falls_back ? Mode::prefer : Mode::require);
    const auto expected = Contains(falls_back ? "plain -" : "handshake stalled");
    std::string outcome;
    for (auto limit = 200ms; limit < 30s && !expected.match(outcome); limit *= 4) outcome = call(limit);
    CHECK_THAT(outcome, expected);
}

TEST_CASE_METHOD(MemberCall, "an https URL leads to a member or to an ordinary proxy", "[tls][http]") {
    use(Mode::require);
    Authority public_one{"public"};
    // For this test, the system's authorities are only that one.
    ::setenv("SSL_CERT_FILE", public_one.ca().path.c_str(), 1);
    ::setenv("SSL_CERT_DIR", "", 1);
    url_trust = *TlsTrust::make(GENERATE(true, false) ? "" : public_one.ca().path);
    ::unsetenv("SSL_CERT_FILE");
    ::unsetenv("SSL_CERT_DIR");
    CHECK_THAT(call(), Contains(url_trust->is_system() ? "c secret" : "unknown CA"));

    server_trust = public_one.trust(
        public_one.issue("proxy", {.usage = "serverAuth", .alternative_names = "IP:127.0.0.1"}));
    use(Mode::require);
    CHECK(call() == "tls -");
    member.named = true;
    CHECK(call() == "tls secret");
}

TEST_CASE_METHOD(MemberCall, "a refused call shows what the server misses", "[tls][http]") {
    refusal =
        GENERATE("needs the role monitor\n", R"({"error":{"code":-32001,"message":"needs the role monitor"}})");
    http::JsonRpcClient rpc{client};
    http::RpcCall request{url(), "conductor_status"};
    request.limit = 60s;
    const auto answer = test::run(context, rpc.call(std::move(request)));
    CHECK(answer.error().message == "HTTP status 403: needs the role monitor");
}

TEST_CASE("the pause after a failed handshake doubles up to a minute", "[tls][http]") {
    http::Fallbacks fallbacks;
    const auto own = std::make_shared<const http::OwnCredentials>();
    Instant time{};
    for (const auto pause : {2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
        CHECK(fallbacks.failed("a", own, time) == (pause == 2s));
        time += pause;
        CHECK(fallbacks.pauses("a", own, time - 1ms));
        CHECK_FALSE(fallbacks.pauses("a", own, time));
    }
    CHECK_FALSE(fallbacks.pauses("b", own, time - 1ms));
    CHECK_FALSE(fallbacks.pauses("a", std::make_shared<const http::OwnCredentials>(), time - 1ms));
    CHECK(fallbacks.failed("a", own, time + 10min));
    fallbacks.succeeded("a");
    CHECK_FALSE(fallbacks.pauses("a", own, time + 10min));
}
