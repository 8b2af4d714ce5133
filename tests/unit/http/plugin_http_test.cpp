#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <latch>
#include <thread>
#include <vector>

#include "core/plugin/services/blocking_http.hpp"
#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"

using namespace conductor;
using namespace conductor::plugin;
using namespace std::chrono_literals;
using Kind = HttpError::Kind;
using test::Peer;
using test::PeerConnection;

namespace {

std::shared_ptr<BlockingHttp> client_for_port(std::uint16_t port, Duration timeout = 5s) {
    HttpEndpoint node;
    node.url = "http://127.0.0.1:" + std::to_string(port);
    node.timeout = timeout;
    node.fields = {{"Authorization", "Bearer secret"}};
    return *BlockingHttp::make({{"node", node}});
}

HttpCall call_to(std::string_view endpoint) {
    HttpCall call;
    call.endpoint = endpoint;
    call.limit = 1000;
    call.body = "{}";
    return call;
}

}  // namespace

TEST_CASE("a blocking POST sends the endpoint's credentials and returns the response", "[plugin][http]") {
    std::string request;
    Peer peer{{[&](PeerConnection& line) {
        request = line.read_request();
        line.send(test::ok("yes"));
        line.read_request();
        line.send("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    }}};
    const auto http = client_for_port(peer.port());
    const auto posted = http->post(call_to("node"));
    REQUIRE(posted.has_value());
    CHECK(posted->body == "yes");
    CHECK(request.find("\r\nAuthorization: Bearer secret\r\n") != std::string::npos);

    auto call = call_to("node");
    call.body = {};
    call.path = "/healthz";
    const auto got = http->get(call);
    REQUIRE(got.has_value());
    CHECK(got->status == 404);
    CHECK(peer.accepted() == 1);
}

TEST_CASE("an error loses the secrets of the URL, but results, hashes and ordinary words stay",
          "[plugin][http]") {
    Peer peer{{[&](PeerConnection& line) {
        line.read_request();
        line.send(
            test::ok(R"([{"result":"1234"},{"error":"1234: sequencer not running at 0xab1234, /v2/Key567"}])"));
    }}};
    HttpEndpoint node;
    node.url = "http://sequencer:1234@127.0.0.1:" + std::to_string(peer.port()) + "/v2/Key567";
    node.timeout = 1min;
    const auto reply = (*BlockingHttp::make({{"node", node}}))->post(call_to("node"));
    REQUIRE(reply.has_value());
    CHECK(reply->body == R"([{"result":"1234"},{"error":"xxxxx: sequencer not running at 0xab1234, xxxxx"}])");
}

TEST_CASE("a blocking call ends by its deadline or by the endpoint's timeout, whichever is first",
          "[plugin][http]") {
    Peer peer{{[](PeerConnection& line) { line.wait_for_close(); }}};
    const bool own = GENERATE(true, false);
    const auto http = client_for_port(peer.port(), own ? Duration{10min} : Duration{100ms});
    auto call = call_to("node");
    if (own) call.deadline = std::chrono::steady_clock::now() + 100ms;
    const auto begun = std::chrono::steady_clock::now();
    const auto answer = http->post(call);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().kind == Kind::timed_out);
    CHECK(std::chrono::steady_clock::now() - begun < 5min);
}

TEST_CASE("a cancelled request returns immediately", "[plugin][http]") {
    Peer peer{{[](PeerConnection& line) { line.wait_for_close(); }}};
    const auto http = client_for_port(peer.port(), 10s);
    auto call = call_to("node");
    call.cancel_fd = eventfd(0, EFD_CLOEXEC);
    std::thread canceller{[fd = call.cancel_fd] {
        std::this_thread::sleep_for(50ms);
        const std::uint64_t one = 1;
        CHECK(write(fd, &one, sizeof one) == sizeof one);
    }};
    const auto answer = http->post(call);
    canceller.join();
    close(call.cancel_fd);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().kind == Kind::cancelled);
}

TEST_CASE("requests above the concurrency limit fail immediately until others complete", "[plugin][http]") {
    Peer peer{{[](PeerConnection& line) { line.wait_for_close(); }}};
    const auto http = client_for_port(peer.port(), 1s);
    std::atomic<int> timeouts{0};
    std::atomic<int> rejected{0};
    std::vector<std::thread> callers;
    constexpr std::ptrdiff_t caller_count = BlockingHttp::max_under_way + 8;
    std::latch start_line{caller_count};
    for (std::ptrdiff_t i = 0; i < caller_count; ++i)
        callers.emplace_back([&] {
            start_line.arrive_and_wait();
            const auto answer = http->post(call_to("node"));
            if (answer) return;
            if (answer.error().kind == Kind::timed_out) ++timeouts;
            if (answer.error().text == "too many concurrent requests") ++rejected;
        });
    for (auto& caller : callers) caller.join();
    CHECK(timeouts + rejected == static_cast<int>(callers.size()));
    CHECK(rejected > 0);

    // A request may still count against the limit shortly after its caller has returned.
    auto again = http->post(call_to("node"));
    for (int tries = 0; tries < 500 && !again.has_value() && again.error().kind != Kind::timed_out; ++tries) {
        std::this_thread::sleep_for(10ms);
        again = http->post(call_to("node"));
    }
    REQUIRE_FALSE(again.has_value());
    CHECK(again.error().kind == Kind::timed_out);
}

TEST_CASE("each HTTP failure maps to an error kind for plugins", "[plugin][http]") {
    Peer peer{{[](PeerConnection& line) {
        line.read_request();
        line.send(test::ok(std::string(2000, 'x')));
    }}};
    const auto http = client_for_port(peer.port());
    const auto large = http->post(call_to("node"));
    REQUIRE_FALSE(large.has_value());
    CHECK(large.error().kind == Kind::too_large);

    const auto nowhere = http->post(call_to("other"));
    REQUIRE_FALSE(nowhere.has_value());
    CHECK(nowhere.error().kind == Kind::no_endpoint);

    const auto dead = client_for_port(test::free_port());
    const auto refused = dead->post(call_to("node"));
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().kind == Kind::unreachable);
    CHECK(refused.error().text.find("connection refused") != std::string::npos);

    auto past = call_to("node");
    past.deadline = std::chrono::steady_clock::now() - 1s;
    const auto too_late = dead->post(past);
    REQUIRE_FALSE(too_late.has_value());
    CHECK(too_late.error().kind == Kind::timed_out);
}

TEST_CASE("a path cannot take the credentials to another host", "[plugin][http]") {
    const auto http = client_for_port(80);
    auto call = call_to("node");
    call.path = GENERATE("0/x", ".example/", "@evil/");
    const auto answer = http->get(call);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().kind == Kind::unreachable);
    CHECK(answer.error().text.find("refused") == std::string::npos);
}

TEST_CASE("an invalid endpoint fails at startup, and the error names it", "[plugin][http]") {
    HttpEndpoint invalid;
    invalid.url = "gopher://node";
    const auto created = BlockingHttp::make({{"el", invalid}});
    REQUIRE_FALSE(created.has_value());
    CHECK(created.error().text.find("endpoints.el.url: ") == 0);
    CHECK(created.error().text.find("must begin with http://") != std::string::npos);
}

TEST_CASE("a reload replaces an endpoint unless that is to be kept", "[plugin][http]") {
    std::vector<std::string> requests;
    const auto record_requests = [&](PeerConnection& line) {
        requests.push_back(line.read_request());
        line.send(test::ok("yes"));
        requests.push_back(line.read_request());
        line.send(test::ok("yes"));
    };
    Peer peer{{record_requests}};
    HttpEndpoint node;
    node.url = "http://127.0.0.1:" + std::to_string(peer.port());
    node.fields = {{"Authorization", "Bearer old"}};
    const auto http = *BlockingHttp::make({{"node", node}});
    REQUIRE(http->post(call_to("node")).has_value());

    auto moved = node;
    moved.url = "http://127.0.0.1:1";
    moved.fields = {{"Authorization", "Bearer of another place"}};
    node.fields = {{"Authorization", "Bearer new"}};
    REQUIRE(http->renew({{"node", node}}).has_value());
    REQUIRE(http->renew({{"node", moved}, {"more", node}}, {"node"}).has_value());
    REQUIRE(http->post(call_to("node")).has_value());
    CHECK(requests.at(0).find("Bearer old\r\n") != std::string::npos);
    CHECK(requests.at(1).find("Bearer new\r\n") != std::string::npos);
    CHECK_FALSE(http->renew({{"node", {"gopher://x", 5s, {}, {}}}}).has_value());
}
