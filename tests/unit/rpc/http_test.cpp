#include <catch2/catch.hpp>
#include <memory>
#include <thread>

#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

using namespace conductor;
using namespace conductor::rpc;
using namespace conductor::rpc::test;
using namespace std::chrono_literals;

namespace {

const std::string leader_call{R"({"jsonrpc":"2.0","id":1,"method":"conductor_leader"})"};
const std::string leader_answer{"{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":true}\n"};

// Polls until another thread makes the condition true.
template <class F>
bool becomes_true(F condition, std::chrono::milliseconds limit = 5s) {
    for (const auto until = std::chrono::steady_clock::now() + limit; !condition();) {
        if (std::chrono::steady_clock::now() > until) return false;
        std::this_thread::sleep_for(2ms);
    }
    return true;
}

}  // namespace

TEST_CASE("a call is answered, and the connection serves the next one", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    for (int i = 0; i < 3; ++i) {
        REQUIRE(client.send(json_post(leader_call)));
        const auto answer = client.receive();
        REQUIRE(answer);
        CHECK(answer->status == 200);
        CHECK(answer->body == leader_answer);
    }
    CHECK(fixture.server->connections() == 1);
}

TEST_CASE("Expect: 100-continue gets an interim response before the body is sent", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    const auto head = json_post(leader_call, "Expect: 100-continue\r\n");
    REQUIRE(client.send(head.substr(0, head.size() - leader_call.size())));
    const auto interim = client.receive();
    REQUIRE(interim);
    CHECK(interim->status == 100);
    REQUIRE(client.send(leader_call));
    const auto answer = client.receive();
    REQUIRE(answer);
    CHECK(answer->body == leader_answer);
}

TEST_CASE("a body that is declared too large is refused before it is sent", "[rpc][http]") {
    RpcFixture fixture;
    const auto path = GENERATE(as<std::string>{}, "/", "/commit-unsafe-payload");
    RawClient client{fixture.port()};
    REQUIRE(client.send("POST " + path + " HTTP/1.1\r\nHost: test\r\nContent-Length: 99999999\r\n" +
                        (path == "/" ? "Content-Type: application/json\r\n" : "") +
                        "Expect: 100-continue\r\n\r\n"));
    const auto answer = client.receive();
    REQUIRE(answer);
    CHECK(answer->status == 413);
    CHECK(answer->field("Connection") == "close");
    CHECK(client.closed_within(2s));
    CHECK(fixture.observer.bodies_refused == 1);
}

TEST_CASE("an unknown Expect value gets 417", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(leader_call, "Expect: a-miracle\r\n")));
    CHECK(client.receive()->status == 417);
    CHECK(client.closed_within(2s));
}

TEST_CASE("a client that has shut down its sending side still gets the response", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(leader_call)));
    client.end_sending();
    CHECK(client.receive()->body == leader_answer);
    CHECK(client.closed_within(2s));
}

TEST_CASE("a truncated body is a parse error", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    const auto whole = json_post(leader_call);
    REQUIRE(client.send(std::string_view{whole}.substr(0, whole.size() - 5)));
    client.end_sending();
    CHECK(client.receive()->body ==
          R"({"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"parse error"}})");
    CHECK(client.closed_within(2s));
}

TEST_CASE("a reset in the middle of a body releases the connection", "[rpc][http]") {
    RpcFixture fixture;
    auto client = std::make_unique<RawClient>(fixture.port());
    REQUIRE(client->send(
        "POST / HTTP/1.1\r\nHost: t\r\nContent-Type: application/json\r\nContent-Length: 4000000\r\n\r\n{"));
    REQUIRE(becomes_true([&] { return fixture.server->connections() == 1; }));
    client->abort();
    CHECK(becomes_true([&] { return fixture.server->connections() == 0; }));
}

TEST_CASE("an incomplete head times out without a response", "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.read_timeout = 150ms;
    RpcFixture fixture{options};
    RawClient client{fixture.port()};
    REQUIRE(client.send("POST / HTTP/1.1\r\nHo"));
    CHECK_FALSE(client.receive());
    CHECK(client.closed_within(3s));
}

TEST_CASE("an incomplete body times out with an error response", "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.read_timeout = 150ms;
    RpcFixture fixture{options};
    RawClient client{fixture.port()};
    const auto whole = json_post(leader_call);
    REQUIRE(client.send(std::string_view{whole}.substr(0, whole.size() - 5)));
    CHECK(client.receive()->body ==
          R"({"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"read timeout"}})");
    CHECK(client.closed_within(3s));

    RawClient binary{fixture.port()};
    REQUIRE(binary.send("POST /commit-unsafe-payload HTTP/1.1\r\nHost: t\r\nContent-Length: 9\r\n\r\nx"));
    CHECK(binary.receive()->body == "read body: i/o timeout\n");
}

TEST_CASE("an idle connection is closed after the idle timeout", "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.idle_timeout = 100ms;
    RpcFixture fixture{options};
    RawClient silent{fixture.port()};
    RawClient done{fixture.port()};
    REQUIRE(done.send(json_post(leader_call)));
    REQUIRE(done.receive());
    CHECK(silent.closed_within(3s));
    CHECK(done.closed_within(3s));
}

TEST_CASE("a head above its limit is refused", "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.head_limit = 20'000;
    RpcFixture fixture{options};
    RawClient client{fixture.port()};
    (void)client.send("GET / HTTP/1.1\r\nHost: t\r\nX: " + std::string(40'000, 'x'));
    CHECK(client.receive()->status == 431);
    CHECK(client.closed_within(3s));
}

TEST_CASE("at the connection limit, idle connections are closed for a new client", "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.max_connections = 8;
    RpcFixture fixture{options};
    std::vector<std::unique_ptr<RawClient>> idle;
    for (int i = 0; i < 100; ++i) idle.push_back(std::make_unique<RawClient>(fixture.port()));
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(leader_call)));
    const auto answer = client.receive();
    REQUIRE(answer);
    CHECK(answer->body == leader_answer);
    CHECK(becomes_true([&] { return fixture.server->connections() <= 8; }));
    CHECK(fixture.observer.connections_refused >= 90);
}

TEST_CASE("ten thousand connections stay within the limit", "[rpc][http][limits][slow]") {
    RpcFixture fixture;
    std::vector<std::unique_ptr<RawClient>> open;
    for (int i = 0; i < 10'000; ++i) {
        if (open.size() >= 300) open.erase(open.begin());
        open.push_back(std::make_unique<RawClient>(fixture.port()));
        REQUIRE(open.back()->send("POST / HTTP/1.1\r\n"));
        REQUIRE(fixture.server->connections() <= 1100);
    }
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(leader_call)));
    CHECK(client.receive()->body == leader_answer);
}

TEST_CASE("a body above the total of all bodies gets 503, and small requests are still served",
          "[rpc][http][limits]") {
    auto options = op_conductor_options();
    options.http.largest_body = 10'000;
    options.http.room_timeout = 10ms;
    RpcFixture fixture{options};
    RawClient large{fixture.port()};
    REQUIRE(large.send(json_post(std::string(40'000, ' '))));
    CHECK(large.receive()->status == 503);
    RawClient third{fixture.port()};
    REQUIRE(third.send(json_post(leader_call)));
    CHECK(third.receive()->body == leader_answer);
}

TEST_CASE("a malformed request is rejected and its connection closed", "[rpc][http]") {
    RpcFixture fixture;
    const auto [bytes, status] = GENERATE(table<std::string, int>({
        {"nonsense\r\n\r\n", 400},
        {"GET  HTTP/1.1\r\nHost: t\r\n\r\n", 400},
        {"GET / HTTP/2.0\r\nHost: t\r\n\r\n", 505},
        {"GET / HTTP/1.1\nHost: t\n\n", 400},
        {"GET / HTTP/1.1\r\nHost : t\r\n\r\n", 400},
        {"GET /%zz HTTP/1.1\r\nHost: t\r\n\r\n", 400},
        {"GET / HTTP/1.1\r\n\r\n", 400},
        {"POST / HTTP/1.1\r\nHost: t\r\nContent-Length: -1\r\n\r\n", 400},
        {"POST / HTTP/1.1\r\nHost: t\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n", 400},
        {"POST / HTTP/1.1\r\nHost: t\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n", 400},
    }));
    INFO(bytes);
    RawClient client{fixture.port()};
    REQUIRE(client.send(bytes));
    const auto answer = client.receive();
    REQUIRE(answer);
    CHECK(answer->status == status);
    CHECK(client.closed_within(3s));
}

TEST_CASE("a # in a request is a character of the path", "[rpc][http][paths]") {
    RpcFixture fixture;
    const auto [path, status] = GENERATE(table<std::string, int>(
        {{"/healthz", 200}, {"/healthz?#x", 200}, {"/healthz#x", 404}, {"/#", 404}, {"http://a/#", 404}}));
    INFO(path);
    RawClient client{fixture.port()};
    REQUIRE(client.send("POST " + path + " HTTP/1.1\r\nHost: t\r\n\r\n"));
    const auto answer = client.receive();
    REQUIRE(answer);
    CHECK(answer->status == status);
}

TEST_CASE("malformed chunks are a parse error and close the connection", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    REQUIRE(
        client.send("POST / HTTP/1.1\r\nHost: t\r\nContent-Type: application/json\r\nTransfer-Encoding: "
                    "chunked\r\n\r\nzz\r\n"));
    CHECK(client.receive()->body ==
          R"({"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"parse error"}})");
    CHECK(client.closed_within(3s));
}

TEST_CASE("a binary commit with malformed chunks is refused", "[rpc][http]") {
    RpcFixture fixture;
    RawClient client{fixture.port()};
    REQUIRE(client.send(
        "POST /commit-unsafe-payload HTTP/1.1\r\nHost: t\r\nContent-Type: application/octet-stream\r\n"
        "Transfer-Encoding: chunked\r\n\r\nzz\r\n"));
    CHECK_THAT(client.receive()->body, Catch::Contains("malformed chunked encoding"));
    CHECK(fixture.committer.received().empty());
}

TEST_CASE("stop closes idle connections and completes requests in progress", "[rpc][http][stop]") {
    RpcFixture fixture;
    fixture.committer.hold_back(true);
    RawClient idle{fixture.port()};
    RawClient busy{fixture.port()};
    REQUIRE(busy.send(json_post(R"({"jsonrpc":"2.0","id":1,"method":"conductor_leader"})")));
    REQUIRE(busy.receive());
    const auto body = file_text("commit/okx-ecotone-json-000032-1c8fdc.json");
    REQUIRE(busy.send(json_post(body)));
    REQUIRE(becomes_true([&] { return fixture.committer.received().size() == 1; }));

    std::thread stopping{[&] { fixture.stop(); }};
    CHECK(idle.closed_within(2s));
    fixture.committer.complete_held();
    const auto answer = busy.receive();
    stopping.join();
    REQUIRE(answer);
    CHECK(answer->body == "{\"jsonrpc\":\"2.0\",\"id\":33,\"result\":null}\n");
    CHECK(answer->field("Connection") == "close");
    CHECK_THROWS(RawClient{fixture.port()});
}

TEST_CASE("stop waits no longer than stop_grace", "[rpc][http][stop]") {
    auto options = op_conductor_options();
    options.http.stop_grace = 100ms;
    RpcFixture fixture{options};
    fixture.committer.hold_back(true);
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(file_text("commit/okx-ecotone-json-000032-1c8fdc.json"))));
    REQUIRE(becomes_true([&] { return fixture.committer.received().size() == 1; }));
    fixture.stop();
    CHECK(fixture.server->connections() == 0);
    CHECK(client.closed_within(1s));
    fixture.committer.complete_held();  // a result after the stop is dropped
}
