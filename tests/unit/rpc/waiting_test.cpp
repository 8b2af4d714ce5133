// Requests that wait for memory, a thread or a connection, just past the limit of each (docs/design/load.md).
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/lib/http/server.hpp"
#include "core/lib/http/side_thread.hpp"
#include "core/lib/runtime/io_threads.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/proxy/node_upstream.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"

namespace conductor::http {
namespace {

// `/commit` moves its connection into the lane. `/aside` needs a side thread, which runs only when a test runs
// it.
class SmallServer final : public HttpHandler {
public:
    static constexpr std::size_t largest_body = 64 << 10U;

    SmallServer() : server_{[this] { return threads_.next(); }, *this, observer_, options()} {
        port_ = *server_.listen();
    }
    ~SmallServer() override {
        boost::asio::co_spawn(threads_.next(), server_.stop(), boost::asio::use_future).get();
    }

    [[nodiscard]] std::unique_ptr<rpc::test::RawClient> connect() const {
        return std::make_unique<rpc::test::RawClient>(port_, std::chrono::seconds{60});
    }

    Admission admit(const RequestHead& /*head*/) override { return {std::nullopt, largest_body}; }

    boost::asio::awaitable<HttpResponse> answer(HttpRequest& request) override {
        request.committed = request.head.path == "/commit";
        if (request.head.path != "/aside") co_return HttpResponse{};
        const bool ran =
            co_await request.resources.run_aside(side_thread_, SideThread::large_job + 1, nothing());
        co_return ran ? HttpResponse{} : overloaded();
    }

    boost::asio::io_context side;

private:
    static boost::asio::awaitable<void> nothing() { co_return; }

    static HttpServerOptions options() {
        HttpServerOptions chosen;
        chosen.address = "127.0.0.1";
        chosen.port = 0;
        chosen.largest_body = largest_body;
        return chosen;
    }

    SideThread side_thread_{side.get_executor()};
    IoThreads threads_{1};  // one thread keeps the order of the requests
    rpc::test::RecordingObserver observer_;
    HttpServer server_;
    std::uint16_t port_{0};
};

int status_after(rpc::test::RawClient& client, const std::string& bytes) {
    client.send(bytes);
    const auto answer = client.receive();
    return answer ? answer->status : 0;
}

std::string announcement(const std::string& path, std::size_t length) {
    return "POST " + path +
           " HTTP/1.1\r\nHost: t\r\nExpect: 100-continue\r\nContent-Length: " + std::to_string(length) +
           "\r\n\r\n";
}

TEST_CASE("the lane holds two bodies of the largest size, and ends one of them for a third", "[http][limits]") {
    const SmallServer server;
    const std::string body(SmallServer::largest_body, 'a');
    const auto outside = server.connect();
    REQUIRE(status_after(*outside, announcement("/", body.size())) == 100);
    outside->send(body.substr(1));

    std::vector<std::unique_ptr<rpc::test::RawClient>> lane;
    for (int i = 0; i < 3; ++i) {
        lane.push_back(server.connect());
        REQUIRE(status_after(*lane.back(), "GET /commit HTTP/1.1\r\nHost: t\r\n\r\n") == 200);
        REQUIRE(status_after(*lane.back(), announcement("/commit", body.size())) == 100);
    }
    CHECK(status_after(*lane[2], body) == 200);
    const std::vector statuses{status_after(*lane[0], body), status_after(*lane[1], body)};
    CHECK_THAT(statuses, Catch::Matchers::UnorderedEquals(std::vector{200, 503}));
    CHECK(status_after(*outside, "a") == 200);
}

TEST_CASE("a call that gets no side thread within 5 s is refused", "[http][limits]") {
    SmallServer server;
    const auto running = server.connect();
    const auto waiting = server.connect();
    REQUIRE(status_after(*running, announcement("/aside", 1)) == 100);
    running->send("a");
    REQUIRE(status_after(*waiting, announcement("/aside", 1)) == 100);
    const auto began = std::chrono::steady_clock::now();
    CHECK(status_after(*waiting, "a") == 503);
    CHECK(std::chrono::steady_clock::now() - began >= std::chrono::seconds{5});
    server.side.run();
    CHECK(status_after(*running, "") == 200);
}

TEST_CASE("1024 proxied calls wait for a connection, and one more is refused", "[rpc][proxy][limits]") {
    const conductor::test::BlackHole node;
    const auto url = *read_url("http://127.0.0.1:" + std::to_string(node.port()));
    boost::asio::io_context network;
    rpc::NodeUpstream upstream{network.get_executor(), {{url}, {url}}, make_answer_budget(), 1};
    std::vector<std::string> errors;
    const auto ask = [&]() -> boost::asio::awaitable<void> {
        const auto answer = co_await upstream.ask(rpc::Backend::execution, "eth_chainId", "[]");
        errors.push_back(answer ? "" : answer.error().message);
    };
    TaskGroup calls;
    for (int i = 0; i < 1 + 1024 + 1; ++i) calls.spawn(network.get_executor(), ask());
    while (errors.empty()) network.run_one();
    network.run_for(std::chrono::milliseconds{50});
    CHECK(errors == std::vector<std::string>{"too many proxied calls in progress"});
    auto stopped = boost::asio::co_spawn(network, calls.stop(), boost::asio::use_future);
    while (stopped.wait_for(std::chrono::seconds{0}) != std::future_status::ready) network.run_one();
}

}  // namespace
}  // namespace conductor::http
