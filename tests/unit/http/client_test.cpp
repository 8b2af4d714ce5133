#include <boost/asio/steady_timer.hpp>
#include <catch2/catch.hpp>
#include <deque>
#include <thread>

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/http/run.hpp"

using namespace conductor;
using namespace conductor::http;
using namespace std::chrono_literals;
using test::ok;
using test::Peer;
using test::PeerConnection;
namespace asio = boost::asio;

namespace {

Call call_to(std::uint16_t port, Duration limit = 5s) {
    Call call{*read_url("http://127.0.0.1:" + std::to_string(port) + "/rpc"), "{}"};
    call.limit = limit;
    return call;
}

struct ClientFixture {
    asio::io_context context;  // outlives the client, whose sockets live in it
    Client client;
    Result<Answer, Failure> send(Call call) { return test::run(context, client.exchange(std::move(call))); }
};

void answer_all(PeerConnection& line) {
    while (!line.read_request().empty()) line.send(ok("{}"));
}

}  // namespace

TEST_CASE("a request carries its length, host and type, and asks for no compression", "[runtime][http]") {
    std::string request;
    {
        Peer peer{{[&](PeerConnection& line) {
            request = line.read_request();
            line.send(ok("yes"));
        }}};
        ClientFixture fixture;
        const auto answer = fixture.send(call_to(peer.port()));
        REQUIRE(answer.has_value());
        CHECK(answer->status == 200);
        CHECK(answer->body == "yes");
    }
    CHECK(request.starts_with("POST /rpc HTTP/1.1\r\nHost: 127.0.0.1:"));
    CHECK(request.find("\r\nContent-Length: 2\r\n") != std::string::npos);
    CHECK(request.find("\r\nContent-Type: application/json\r\n") != std::string::npos);
    CHECK(request.find("\r\nAccept-Encoding: identity\r\n") != std::string::npos);
    CHECK(request.ends_with("\r\n\r\n{}"));
}

TEST_CASE("the header Host has no default port", "[runtime][http]") {
    std::string request;
    {
        Peer peer{{[&](PeerConnection& line) {
            request = line.read_request();
            line.send(ok("yes"));
        }}};
        asio::io_context context;
        Client client{[&peer](std::string, std::uint16_t, Callee) -> asio::awaitable<Result<Endpoints>> {
            Endpoints only;
            only.emplace_back(asio::ip::address_v4::loopback(), peer.port());
            co_return only;
        }};
        REQUIRE(test::run(context, client.exchange(Call{*read_url("http://seq-1.test"), "{}"})).has_value());
    }
    CHECK(request.find("\r\nHost: seq-1.test\r\n") != std::string::npos);
}

TEST_CASE("calls to one server share a connection", "[runtime][http]") {
    Peer peer{{answer_all, answer_all}};
    ClientFixture fixture;
    for (int i = 0; i < 3; ++i) REQUIRE(fixture.send(call_to(peer.port())).has_value());
    CHECK(peer.accepted() == 1);
    CHECK(fixture.client.idle_connections() == 1);
}

TEST_CASE("the number of idle connections is limited", "[runtime][http]") {
    std::vector<std::unique_ptr<Peer>> peers;
    ClientFixture fixture;
    while (peers.size() <= Client::max_idle_connections) {
        peers.emplace_back(new Peer{{answer_all}});
        REQUIRE(fixture.send(call_to(peers.back()->port())).has_value());
    }
    CHECK(fixture.client.idle_connections() == Client::max_idle_connections);
}

TEST_CASE("a connection is closed after the idle limit", "[runtime][http][slow]") {
    Peer first{{answer_all}};
    ClientFixture fixture;
    REQUIRE(fixture.send(call_to(first.port())).has_value());
    const auto idle_after_another_call = [&] {
        CHECK_FALSE(fixture.send(call_to(test::free_port())).has_value());
        return fixture.client.idle_connections();
    };
    CHECK(idle_after_another_call() == 1);
    std::this_thread::sleep_for(Client::idle_limit);
    CHECK(idle_after_another_call() == 0);
}

TEST_CASE("a refused connection has Go's error text", "[runtime][http]") {
    ClientFixture fixture;
    const auto port = test::free_port();
    const auto answer = fixture.send(call_to(port));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::refused);
    CHECK(answer.error().text ==
          "dial tcp 127.0.0.1:" + std::to_string(port) + ": connect: connection refused");
}

TEST_CASE("a call to a silent server times out", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) { line.wait_for_close(); }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port(), 100ms));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::timed_out);
    CHECK(answer.error().text == "context deadline exceeded");
    CHECK(fixture.client.idle_connections() == 0);
}

TEST_CASE("after a timeout the idle connections to that server are not used", "[runtime][http]") {
    asio::io_context server;
    asio::ip::tcp::acceptor listener{server, {asio::ip::address_v4::loopback(), 0}};
    const auto port = listener.local_endpoint().port();
    std::deque<PeerConnection> lines;
    const std::jthread answers_once_on_each{[&] {
        while (lines.size() < 2) lines.emplace_back(listener.accept().release()).read_request();
        for (const auto& line : lines) line.send(ok("{}"));
    }};
    ClientFixture fixture;
    for (int i = 0; i < 2; ++i)
        asio::co_spawn(fixture.context, fixture.client.exchange(call_to(port)), [](auto&&...) {});
    fixture.context.run();
    REQUIRE(fixture.client.idle_connections() == 2);
    CHECK(fixture.send(call_to(port, 100ms)).error().code == Errc::timed_out);
    CHECK(fixture.client.idle_connections() == 0);
}

TEST_CASE("a call times out even if bytes keep arriving", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.send("HTTP/1.1 200 OK\r\n");
        for (int i = 0; i < 1000 && line.send("X: y\r\n"); ++i) std::this_thread::sleep_for(5ms);
    }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port(), 100ms));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::timed_out);
}

TEST_CASE("the client is usable after a cancelled call", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) { line.wait_for_close(); }, answer_all}};
    ClientFixture fixture;
    auto cancelled = within(50ms, fixture.client.exchange(call_to(peer.port())));
    CHECK(test::run(fixture.context, std::move(cancelled)).error() == asio::error::timed_out);
    CHECK(fixture.client.idle_connections() == 0);
    CHECK(fixture.send(call_to(peer.port())).has_value());
    CHECK(fixture.client.idle_connections() == 1);
}

TEST_CASE("a truncated response is an error", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.send("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf");
    }}};
    ClientFixture fixture;
    auto call = call_to(peer.port());
    call.repeat = Repeat::once;
    const auto answer = fixture.send(call);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::closed);
    CHECK(answer.error().text == "unexpected EOF");
}

TEST_CASE("a close without a response is reported as EOF", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) { line.read_request(); }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port()));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::closed);
    CHECK(answer.error().text == "EOF");
}

TEST_CASE("a reset connection names both ends and the cause", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.reset();
    }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port()));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::closed);
    CHECK(answer.error().text.find(": read: connection reset by peer") != std::string::npos);
}

TEST_CASE("a response above the limit is rejected and its connection closed", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.send(ok(std::string(101, 'x')));
        line.wait_for_close();
    }}};
    ClientFixture fixture;
    auto call = call_to(peer.port());
    call.answer_limit = 100;
    const auto answer = fixture.send(call);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::too_large);
    CHECK(answer.error().text == "answer of more than 100 bytes");
    CHECK(fixture.client.idle_connections() == 0);
}

TEST_CASE("a server of another protocol gives bad_response", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.send("SSH-2.0-OpenSSH\r\n");
        line.wait_for_close();  // closing with unread input would send a reset
    }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port()));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::bad_response);
}

TEST_CASE("a response that arrives before the request was read is returned", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.send("HTTP/1.1 413 Too Large\r\nConnection: close\r\nContent-Length: 3\r\n\r\nbig");
        line.wait_for_close();
    }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port()));
    REQUIRE(answer.has_value());
    CHECK(answer->status == 413);
    CHECK(fixture.client.idle_connections() == 0);
}

TEST_CASE("after the peer restarted the next call opens a fresh connection", "[runtime][http]") {
    const auto one_answer = [](PeerConnection& line) {
        line.read_request();
        line.send(ok("{}"));
    };
    ClientFixture fixture;
    std::uint16_t port = 0;
    {
        Peer peer{{one_answer}};
        port = peer.port();
        REQUIRE(fixture.send(call_to(port)).has_value());
    }
    Peer again{{one_answer}, port};
    const auto answer =
        fixture.send(call_to(port));  // the client detects the closed connection before using it
    CHECK(answer.has_value());
    CHECK(again.accepted() == 1);
}

TEST_CASE("a request on a dying connection is retried only with Repeat::once", "[runtime][http]") {
    const auto one_answer_then_close = [](PeerConnection& line) {
        line.read_request();
        line.send(ok("{}"));
        line.read_request();  // read, and never answered
    };
    const auto repeat = GENERATE(Repeat::never, Repeat::once);
    Peer peer{{one_answer_then_close, answer_all}};
    ClientFixture fixture;
    REQUIRE(fixture.send(call_to(peer.port())).has_value());
    auto call = call_to(peer.port());
    call.repeat = repeat;
    const auto answer = fixture.send(call);
    CHECK(answer.has_value() == (repeat == Repeat::once));
    if (!answer) CHECK(answer.error().code == Errc::closed);
}

TEST_CASE("a request that was not sent completely is always retried", "[runtime][http]") {
    std::size_t arrived = 0;
    const std::string large(std::size_t{32} << 20U, 'x');  // more than the socket buffers hold
    {
        Peer peer{{[](PeerConnection& line) {
                       line.read_request();
                       line.send(ok("{}"));
                       line.wait_for_bytes();
                       line.reset();
                   },
                   [&](PeerConnection& line) {
                       arrived = line.read_request().size();
                       line.send(ok("{}"));
                   }}};
        ClientFixture fixture;
        REQUIRE(fixture.send(call_to(peer.port())).has_value());
        auto call = call_to(peer.port(), 20s);
        call.body = large;
        CHECK(fixture.send(call).has_value());
    }
    CHECK(arrived > large.size());
}

TEST_CASE("a redirect is not followed", "[runtime][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.send("HTTP/1.1 307 Temporary Redirect\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n");
        line.wait_for_close();
    }}};
    ClientFixture fixture;
    const auto answer = fixture.send(call_to(peer.port()));
    REQUIRE(answer.has_value());
    CHECK(answer->status == 307);
    CHECK(peer.accepted() == 1);
}

TEST_CASE("credentials of the URL are sent unless the call brings its own", "[runtime][http]") {
    const bool own = GENERATE(true, false);
    std::string request;
    {
        Peer peer{{[&](PeerConnection& line) {
            request = line.read_request();
            line.send(ok("{}"));
        }}};
        ClientFixture fixture;
        Call call{*read_url("http://a:b@127.0.0.1:" + std::to_string(peer.port()))};
        if (own) call.fields.emplace_back("Authorization", "Bearer t");
        REQUIRE(fixture.send(call).has_value());
    }
    CHECK(request.find(own ? "\r\nAuthorization: Bearer t\r\n" : "\r\nAuthorization: Basic YTpi\r\n") !=
          std::string::npos);
    CHECK(request.find("Authorization") == request.rfind("Authorization"));
}

TEST_CASE("a header field with a line break is not sent", "[runtime][http]") {
    Peer peer{{answer_all}};
    ClientFixture fixture;
    auto call = call_to(peer.port());
    call.fields.emplace_back("X", "a\r\nContent-Length: 0");
    const auto answer = fixture.send(call);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::unreachable);
    CHECK(peer.accepted() == 0);
}

TEST_CASE("the timeout includes name resolution", "[runtime][http]") {
    asio::io_context context;
    Client client{[](std::string, std::uint16_t, Callee) -> asio::awaitable<Result<Endpoints>> {
        asio::steady_timer never{co_await asio::this_coro::executor, std::chrono::hours{1}};
        co_await never.async_wait(asio::use_awaitable);
        co_return Endpoints{};
    }};
    Call call{*read_url("http://slow.example")};
    call.limit = 50ms;
    const auto answer = test::run(context, client.exchange(call));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::timed_out);
}

TEST_CASE("a failed lookup has its own error code and text", "[runtime][http]") {
    asio::io_context context;
    const auto [error, text] = GENERATE(table<boost::system::error_code, std::string>({
        {asio::error::host_not_found, "dial tcp: lookup gone.example: no such host"},
        {asio::error::host_not_found_try_again, "dial tcp: lookup gone.example: server misbehaving"},
        {asio::error::try_again, "dial tcp: lookup gone.example: too many lookups under way"},
    }));
    Client client{[failure = error](std::string, std::uint16_t, Callee) -> asio::awaitable<Result<Endpoints>> {
        co_return failure;
    }};
    const auto answer = test::run(context, client.exchange(Call{*read_url("http://gone.example")}));
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().code == Errc::no_address);
    CHECK(answer.error().text == text);
}

TEST_CASE("when the first address refuses the second is tried", "[runtime][http]") {
    Peer peer{{answer_all}};
    asio::io_context context;
    const auto closed_port = test::free_port();
    Client client{[closed_port](std::string, std::uint16_t port, Callee) -> asio::awaitable<Result<Endpoints>> {
        Endpoints both;
        both.emplace_back(asio::ip::address_v4::loopback(), closed_port);
        both.emplace_back(asio::ip::address_v4::loopback(), port);
        co_return both;
    }};
    const auto url = *read_url("http://node:" + std::to_string(peer.port()));
    CHECK(test::run(context, client.exchange(Call{url})).has_value());
}

TEST_CASE("an address that drops packets leaves time for the next one", "[runtime][http]") {
    const test::BlackHole black_hole;
    Peer peer{{answer_all}};
    asio::io_context context;
    const bool both_drop = GENERATE(false, true);
    Client client{[&](std::string, std::uint16_t port, Callee) -> asio::awaitable<Result<Endpoints>> {
        Endpoints both;
        both.emplace_back(asio::ip::address_v4::loopback(), black_hole.port());
        both.emplace_back(asio::ip::address_v4::loopback(), both_drop ? black_hole.port() : port);
        co_return both;
    }};
    Call call{*read_url("http://node:" + std::to_string(peer.port()))};
    call.limit = 1s;
    const auto answer = test::run(context, client.exchange(call));
    CHECK(answer.has_value() == !both_drop);
    if (!answer) CHECK(answer.error().code == Errc::timed_out);
}

TEST_CASE("op-geth's 403 for an unknown host name points to --http.vhosts", "[runtime][jsonrpc]") {
    const std::string body = GENERATE("invalid host specified\n", "wrong token\n");
    Peer peer{{[&](PeerConnection& line) {
        line.read_request();
        line.send("HTTP/1.1 403 Forbidden\r\n\r\n" + body);
    }}};
    ClientFixture fixture;
    JsonRpcClient client{fixture.client};
    const auto result = test::run(fixture.context, client.call(RpcCall{call_to(peer.port()).url, "m"}));
    REQUIRE_FALSE(result.has_value());
    CHECK(result.error().code == 403);
    CHECK((result.error().message.find("add 127.0.0.1 to op-geth's --http.vhosts") != std::string::npos) ==
          body.starts_with("invalid"));
}

TEST_CASE("a JSON-RPC call returns a result, an HTTP status or a transport error", "[runtime][jsonrpc]") {
    std::string request;
    std::string second_request;
    test::Peer peer{{[&](test::PeerConnection& line) {
        request = line.read_request();
        line.send(test::ok(R"({"jsonrpc":"2.0","id":1,"result":true})"));
        second_request = line.read_request();
        line.send("HTTP/1.1 503 Busy\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbusy");
    }}};
    boost::asio::io_context context;
    Client http;
    JsonRpcClient client{http};
    const auto url = *read_url("http://127.0.0.1:" + std::to_string(peer.port()));

    RpcCall first{url, "admin_sequencerActive", R"(["x"])"};
    const auto result = test::run(context, client.call(first));
    REQUIRE(result.has_value());
    CHECK(*result == "true");
    CHECK(request.ends_with(R"({"jsonrpc":"2.0","id":1,"method":"admin_sequencerActive","params":["x"]})"));

    RpcCall second{url, "m"};
    const auto busy = test::run(context, client.call(second));
    REQUIRE_FALSE(busy.has_value());
    CHECK(busy.error().kind == RpcFailure::Kind::status);
    CHECK(busy.error().code == 503);
    CHECK(busy.error().message == "HTTP status 503: busy");

    CHECK(
        second_request.ends_with(R"({"jsonrpc":"2.0","id":2,"method":"m"})"));  // no params, as in Go's client

    RpcCall third{*read_url("http://127.0.0.1:" + std::to_string(test::free_port())), "m"};
    const auto refused = test::run(context, client.call(third));
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().kind == RpcFailure::Kind::transport);
    CHECK(refused.error().cause == Errc::refused);
}
