#include "core/plugin/services/services.hpp"

#include <poll.h>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

/// The services of one instance, called as a plugin calls them.
struct ServicesFixture {
    PluginHostFixture world;
    std::unique_ptr<HostServices> services;

    explicit ServicesFixture(const std::string& kind = CONDUCTOR_HEALTH_CHECK) {
        Descriptor descriptor;
        descriptor.id = "org.example.any";
        descriptor.kind = kind;
        descriptor.metrics = {{"level", "", "kind", false}, {"calls", "", "", true}};
        OptionSpec endpoint;
        endpoint.key = "node";
        endpoint.type = OptionType::endpoint;
        descriptor.options = {endpoint};
        OptionValues values;
        values.values["node"] = {std::string{"node"}};
        values.values["n"] = {std::int64_t{7}, std::int64_t{8}};
        values.values["share"] = {0.5};
        values.secrets = {"hunter2"};
        services = std::make_unique<HostServices>("one", descriptor, values, world.ports());
    }
    template <class T>
    const T& table(const char* id) const {
        return *static_cast<const T*>(services->service(services.get(), id));
    }
    struct Rpc {
        conductor_status status;
        std::string text;
    };
    Rpc json(const std::string& endpoint, const std::string& method, const std::string& params = "[]",
             std::size_t bound = 1 << 20) const {
        BoundedText out{bound};
        const auto& rpc = table<conductor_rpc>(CONDUCTOR_RPC);
        const auto status = rpc.json(services.get(), nullptr, as_slice(endpoint), as_slice(method),
                                     as_slice(params), out.sink());
        return {status, out.text()};
    }
    struct Batch {
        conductor_status status;
        std::string text;
        std::vector<std::string> answers;  ///< index, status and text
    };
    Batch batch(const std::string& endpoint,
                const std::vector<std::pair<std::string, std::string>>& calls) const {
        std::vector<conductor_ask> asks;
        for (const auto& [method, params] : calls) asks.push_back({as_slice(method), as_slice(params)});
        std::vector<std::string> answers;
        const conductor_answers to{
            &answers, [](void* self, std::uint32_t index, conductor_status status, conductor_text text) {
                static_cast<std::vector<std::string>*>(self)->push_back(
                    std::to_string(index) + " " + std::to_string(status) + " " + std::string{as_view(text)});
            }};
        BoundedText error{1 << 20};
        const auto& rpc = table<conductor_rpc_batch>(CONDUCTOR_RPC_BATCH);
        const auto status = rpc.json(services.get(), nullptr, as_slice(endpoint), asks.data(),
                                     static_cast<std::uint32_t>(asks.size()), to, error.sink());
        return {status, error.text(), answers};
    }
    void answers(int status, const std::string& body) const {
        world.http->answer = [status, body](const HttpCall&) { return HttpReply{status, body}; };
    }
    void fails(HttpError::Kind kind, const std::string& text) const {
        world.http->answer = [kind, text](const HttpCall&) -> conductor::Result<HttpReply, HttpError> {
            return HttpError{kind, text};
        };
    }
};

}  // namespace

TEST_CASE("a service that does not exist is null, not an error", "[plugin][services]") {
    const ServicesFixture fixture;
    CHECK(fixture.services->service(fixture.services.get(), "conductor.host.nothing/1") == nullptr);
    CHECK(fixture.services->service(fixture.services.get(), nullptr) == nullptr);
}

TEST_CASE("a transfer strategy is offered no network", "[plugin][services]") {
    const ServicesFixture strategy{CONDUCTOR_LEADER_TRANSFER};
    CHECK(strategy.services->service(strategy.services.get(), CONDUCTOR_RPC) == nullptr);
    CHECK(strategy.services->service(strategy.services.get(), CONDUCTOR_RPC_BATCH) == nullptr);
    CHECK(strategy.services->service(strategy.services.get(), CONDUCTOR_CONFIG) != nullptr);
}

TEST_CASE("options are read by key and index, and only with their own type", "[plugin][services]") {
    const ServicesFixture fixture;
    const auto& config = fixture.table<conductor_config>(CONDUCTOR_CONFIG);
    const auto* host = fixture.services.get();
    std::int64_t n = 0;
    double d = 0;
    CHECK(config.count(host, "n") == 2);
    CHECK(config.count(host, "absent") == 0);
    CHECK(config.integer(host, "n", 1, &n) == CONDUCTOR_OK);
    CHECK(n == 8);
    CHECK(config.integer(host, "n", 2, &n) == CONDUCTOR_NOT_FOUND);
    CHECK(config.integer(host, "node", 0, &n) == CONDUCTOR_BAD_CONFIG);
    CHECK(config.real(host, "share", 0, &d) == CONDUCTOR_OK);
    CHECK(d == Approx(0.5));
    BoundedText narrow{2};
    CHECK(config.string(host, "node", 0, narrow.sink()) == CONDUCTOR_TRUNCATED);
}

TEST_CASE("an RPC call returns the node's result or error object", "[plugin][services]") {
    const ServicesFixture fixture;
    fixture.answers(200, R"({"jsonrpc":"2.0","id":1,"result":{"a":[1]}})");
    CHECK(fixture.json("node", "m").status == CONDUCTOR_OK);
    CHECK(fixture.json("node", "m").text == R"({"a":[1]})");
    fixture.answers(200, R"({"jsonrpc":"2.0","id":1,"result":null})");
    CHECK(fixture.json("node", "m").text == "null");
    fixture.answers(200, R"({"jsonrpc":"2.0","id":1,"error":{"code":-32601,"message":"no such method"}})");
    CHECK(fixture.json("node", "m").status == CONDUCTOR_REMOTE_ERROR);
    CHECK(fixture.json("node", "m").text == R"({"code":-32601,"message":"no such method"})");
}

TEST_CASE("a response that is not JSON-RPC is a remote error", "[plugin][services]") {
    const ServicesFixture fixture;
    fixture.answers(413, "Request Entity Too Large");
    CHECK(fixture.json("node", "m").status == CONDUCTOR_REMOTE_ERROR);
    CHECK(fixture.json("node", "m").text ==
          R"({"code":0,"message":"HTTP status 413: Request Entity Too Large","http":413})");
    for (const auto* body : {"<html>", "", "{}", "[]", R"({"jsonrpc":"2.0")"}) {
        fixture.answers(200, body);
        CHECK(fixture.json("node", "m").status == CONDUCTOR_REMOTE_ERROR);
        CHECK(fixture.json("node", "m").text.find("the response is not JSON-RPC") != std::string::npos);
    }
}

TEST_CASE("each transport error has its own status", "[plugin][services]") {
    const ServicesFixture fixture;
    using Kind = HttpError::Kind;
    const std::pair<Kind, conductor_status> kinds[] = {{Kind::timed_out, CONDUCTOR_TIMED_OUT},
                                                       {Kind::cancelled, CONDUCTOR_CANCELLED},
                                                       {Kind::unreachable, CONDUCTOR_UNREACHABLE},
                                                       {Kind::too_large, CONDUCTOR_TRUNCATED},
                                                       {Kind::no_endpoint, CONDUCTOR_BAD_CONFIG}};
    for (const auto& [kind, status] : kinds) {
        fixture.fails(kind, "connect: connection refused");
        CHECK(fixture.json("node", "m").status == status);
        CHECK(fixture.json("node", "m").text ==
              R"({"code":0,"message":"connect: connection refused","http":0})");
    }
}

TEST_CASE("a request omits empty params, and its id increases", "[plugin][services]") {
    const ServicesFixture fixture;
    (void)fixture.json("node", "one");
    (void)fixture.json("node", "two", R"(["0x1",false])");
    CHECK(fixture.world.http->asked[0] == R"({"jsonrpc":"2.0","id":1,"method":"one"})");
    CHECK(fixture.world.http->asked[1] == R"({"jsonrpc":"2.0","id":2,"method":"two","params":["0x1",false]})");
}

TEST_CASE("only endpoints that the instance's own options name can be asked", "[plugin][services]") {
    const ServicesFixture fixture;
    CHECK(fixture.json("execution", "m").status == CONDUCTOR_BAD_CONFIG);
    CHECK(fixture.json("http://evil", "m").status == CONDUCTOR_BAD_CONFIG);
    CHECK(fixture.world.http->asked.empty());
}

TEST_CASE("a batch is one request, and responses are matched by id", "[plugin][services][batch]") {
    const ServicesFixture fixture;
    fixture.answers(200, R"([{"id":3,"result":[1, 2]},{"id":1,"error":{"code":-32000,"message":"no"}},)"
                         R"({"id":2,"error":null,"result":null}])");
    const auto got = fixture.batch("node", {{"a", "[1]"}, {"b", "[]"}, {"c", ""}});
    CHECK(got.status == CONDUCTOR_OK);
    CHECK(got.answers ==
          std::vector<std::string>{R"(2 0 [1, 2])", R"(0 -6 {"code":-32000,"message":"no"})", "1 0 null"});
    REQUIRE(fixture.world.http->asked.size() == 1);
    CHECK(fixture.world.http->asked[0] == R"([{"jsonrpc":"2.0","id":1,"method":"a","params":[1]},)"
                                          R"({"jsonrpc":"2.0","id":2,"method":"b"},)"
                                          R"({"jsonrpc":"2.0","id":3,"method":"c"}])");
}

TEST_CASE("a rejected batch returns the node's error", "[plugin][services][batch]") {
    const ServicesFixture fixture;
    fixture.answers(200,
                    R"({"jsonrpc":"2.0","id":null,"error":{"code":-32600,"message":"one by one, please"}})");
    CHECK(fixture.batch("node", {{"a", ""}}).status == CONDUCTOR_REMOTE_ERROR);
    CHECK(fixture.batch("node", {{"a", ""}}).text == R"({"code":-32600,"message":"one by one, please"})");
    fixture.answers(500, "oops");
    CHECK(fixture.batch("node", {{"a", ""}}).text.find("HTTP status 500: oops") != std::string::npos);
    fixture.fails(HttpError::Kind::timed_out, "late");
    CHECK(fixture.batch("node", {{"a", ""}}).status == CONDUCTOR_TIMED_OUT);
    fixture.answers(200, "[]");
    CHECK(fixture.batch("node", {{"a", ""}}).status == CONDUCTOR_OK);
    CHECK(fixture.batch("elsewhere", {{"a", ""}}).status == CONDUCTOR_BAD_CONFIG);
}

TEST_CASE("an empty batch, and one of more than a hundred calls, is refused before anything is sent",
          "[plugin][services][batch]") {
    const ServicesFixture fixture;
    fixture.answers(200, "[]");
    CHECK(fixture.batch("node", {}).status == CONDUCTOR_REFUSED);
    CHECK(fixture.batch("node", std::vector<std::pair<std::string, std::string>>(101, {"a", ""})).status ==
          CONDUCTOR_REFUSED);
    CHECK(fixture.world.http->asked.empty());
    CHECK(fixture.batch("node", std::vector<std::pair<std::string, std::string>>(100, {"a", ""})).status ==
          CONDUCTOR_OK);
}

TEST_CASE("a response that does not fit into the plugin's sink gives TRUNCATED", "[plugin][services]") {
    const ServicesFixture fixture;
    fixture.answers(200, R"({"result":"0123456789"})");
    CHECK(fixture.json("node", "m", "[]", 4).status == CONDUCTOR_TRUNCATED);
}

TEST_CASE("a GET succeeds with any HTTP status", "[plugin][services]") {
    const ServicesFixture fixture;
    fixture.answers(503, "down");
    const auto& rpc = fixture.table<conductor_rpc>(CONDUCTOR_RPC);
    BoundedText out{100};
    std::int32_t http = 0;
    CHECK(rpc.get(fixture.services.get(), nullptr, as_slice("node"), as_slice("/healthz"), &http, out.sink()) ==
          CONDUCTOR_OK);
    CHECK(http == 503);
    CHECK(out.text() == "down");
}

TEST_CASE("a request times out shortly before the deadline of its call", "[plugin][services]") {
    const auto now = std::chrono::steady_clock::now();
    CHECK(exchange_deadline(now + 10s, now) == now + 10s - 50ms);
    CHECK(exchange_deadline(now + 100ms, now) == now + 90ms);
    CHECK(exchange_deadline(SteadyTime::max(), now) == SteadyTime::max());
}

TEST_CASE("a request from the plugin's own thread has no deadline and is cancelled when the stop begins",
          "[plugin][services]") {
    const ServicesFixture fixture;
    int fd = -1;
    SteadyTime deadline{};
    fixture.world.http->answer = [&](const HttpCall& call) {
        fd = call.cancel_fd;
        deadline = call.deadline;
        return HttpReply{200, R"({"result":1})"};
    };
    (void)fixture.json("node", "m");
    CHECK(deadline == SteadyTime::max());
    pollfd poller{fd, POLLIN, 0};
    CHECK(::poll(&poller, 1, 0) == 0);
    fixture.services->begin_stop();
    CHECK(::poll(&poller, 1, 0) == 1);
}

TEST_CASE("a plugin's log lines and label values are limited", "[plugin][services]") {
    PluginHostFixture world;
    const auto instance = world.sample("chatter");
    CHECK(world.judge(*instance).status == CheckStatus::healthy);
    world.close(*instance);
    CHECK(world.log->lines.size() == 50);
    CHECK(world.log->lines[0].instance == "test");
    CHECK(world.log->lines[0].id == "org.example.sample");
    CHECK(world.log->lines[0].pairs == std::vector<LogPair>{{"i", "0"}});
    CHECK(world.metrics->gauges.size() == 33);  // 32 label values and "other"
    CHECK(world.metrics->gauges.count("level/other") == 1);
    CHECK(world.metrics->gauges.count("undeclared/") == 0);
    CHECK(world.metrics->counts["calls"] == 1);
}

TEST_CASE("a plugin may log ten more lines for each second that passes", "[plugin][services]") {
    const ServicesFixture fixture;
    const auto& log = fixture.table<conductor_log>(CONDUCTOR_LOG);
    const auto write = [&] {
        log.write(fixture.services.get(), CONDUCTOR_LOG_WARN, as_slice("x"), nullptr, 0);
    };
    for (int i = 0; i < 60; ++i) write();
    CHECK(fixture.world.log->lines.size() == 50);
    fixture.world.clock->monotonic += 1'000'000'000;
    for (int i = 0; i < 60; ++i) write();
    CHECK(fixture.world.log->lines.size() == 60);
    // The next line reports the dropped ones.
    CHECK(fixture.world.log->lines[49].pairs.empty());
    CHECK(fixture.world.log->lines[50].pairs == std::vector<LogPair>{{"dropped_lines", "10"}});
    CHECK(fixture.world.log->lines[51].pairs.empty());
}

TEST_CASE("each part of a log line is limited in size, and secrets are masked", "[plugin][services]") {
    ServicesFixture fixture;
    const auto& log = fixture.table<conductor_log>(CONDUCTOR_LOG);
    const std::string huge(1 << 20, 'x');
    const conductor_pair pairs[] = {{as_slice(huge), as_slice(huge)},
                                    {as_slice("hunter2"), as_slice("hunter2")}};
    log.write(fixture.services.get(), 99, as_slice(huge), pairs, 2);
    const auto& line = fixture.world.log->lines.at(0);
    CHECK(line.level == LogLevel::error);  // a level of a newer ABI is clamped
    CHECK(line.message.size() == detail_bound);
    CHECK(line.pairs.at(0).first.size() == reason_bound);
    CHECK(line.pairs.at(0).second.size() == detail_bound);
    CHECK(line.pairs.at(1) == LogPair{"***", "***"});
}

TEST_CASE("a plugin sends a request through the host and reads the node's error", "[plugin][services]") {
    PluginHostFixture world;
    world.http->answer = [](const HttpCall&) {
        return HttpReply{200, R"({"error":{"code":-32000,"message":"not now"}})"};
    };
    const auto instance = world.sample("ask");
    const auto finding = world.judge(*instance);
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.detail == "not now");
    CHECK(world.http->asked.front() == R"({"jsonrpc":"2.0","id":1,"method":"some_method","params":[1]})");
    world.close(*instance);
}
