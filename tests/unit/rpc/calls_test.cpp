// Calls and commits, as a client sees them.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <catch2/catch.hpp>

#include "core/opstack/proxy/node_upstream.hpp"
#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/http/tls_server.hpp"
#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

using namespace conductor;
using namespace conductor::rpc;
using namespace conductor::rpc::test;
using namespace std::chrono_literals;

namespace {

RawAnswer round_trip(RpcFixture& fixture, std::string_view bytes) {
    RawClient client{fixture.port()};
    REQUIRE(client.send(bytes));
    auto answer = client.receive();
    REQUIRE(answer);
    return *answer;
}

std::string get(std::string_view path) {
    return "GET " + std::string{path} + " HTTP/1.1\r\nHost: t\r\n\r\n";
}

std::string binary_post(std::string_view body, std::string_view more = {}) {
    std::string text{"POST /commit-unsafe-payload HTTP/1.1\r\nHost: t\r\nContent-Length: "};
    return text.append(std::to_string(body.size())).append("\r\n").append(more).append("\r\n").append(body);
}

const std::string write_call{R"({"jsonrpc":"2.0","id":1,"method":"conductor_overrideLeader","params":[true]})"};
const std::string web_page_origin{"Origin: http://site.example\r\n"};

std::string json_block() {
    return file_text("commit/okx-ecotone-json-000032-1c8fdc.json");
}
std::string ssz_block() {
    return file_text("commit/base-ecotone-ssz-000020-54cac5.ssz");
}

}  // namespace

TEST_CASE("a rejected commit returns op-conductor's error text", "[rpc][commit]") {
    RpcFixture fixture;
    fixture.committer.fail_with(control::CommitError{"node is not the leader"});
    CHECK(round_trip(fixture, json_post(json_block())).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":33,\"error\":{\"code\":-32000,\"message\":\"failed to apply payload "
          "envelope: "
          "node is not the leader\"}}\n");
    auto answer = round_trip(fixture, binary_post(ssz_block()));
    CHECK(answer.status == 500);
    CHECK(answer.body == "failed to apply payload envelope: node is not the leader\n");

    fixture.committer.fail_with(control::CommitError{"log data is nil or empty", true});
    CHECK(round_trip(fixture, binary_post(ssz_block())).body ==
          "failed to apply payload envelope to FSM: log data is nil or empty\n");
    CHECK(fixture.observer.transcoded == 3);
    CHECK(fixture.observer.commits == 3);
    CHECK(fixture.observer.commits_failed == 3);
}

TEST_CASE("the fast and the exact decoder produce the same bytes", "[rpc][commit]") {
    RpcFixture fixture;
    CHECK(round_trip(fixture, json_post(json_block())).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":33,\"result\":null}\n");
    // A batch always uses the exact decoder.
    CHECK(round_trip(fixture, json_post("[" + json_block() + "]")).body ==
          "[{\"jsonrpc\":\"2.0\",\"id\":33,\"result\":null}]\n");
    const auto received = fixture.committer.received();
    REQUIRE(received.size() == 2);
    CHECK(received[0].ssz == received[1].ssz);
    CHECK(received[0].hash == received[1].hash);
}

TEST_CASE("check-hash=sync rejects a payload with a wrong hash before replication", "[rpc][commit]") {
    auto options = op_conductor_options();
    options.refuse_bad_hash = true;
    RpcFixture fixture{options};
    CHECK(round_trip(fixture, json_post(json_block())).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":33,\"result\":null}\n");
    CHECK(round_trip(fixture, binary_post(ssz_block())).status == 200);

    auto damaged = ssz_block();
    damaged[40] = static_cast<char>(damaged[40] ^ 1);  // in the parent's hash
    const auto binary = round_trip(fixture, binary_post(damaged));
    CHECK(binary.status == 500);
    CHECK(binary.body.find("payload has bad block hash") != std::string::npos);

    auto text = json_block();
    const auto gas = text.find("\"gasUsed\":\"0x") + 13;
    text[gas] = text[gas] == '1' ? '2' : '1';
    const auto json = round_trip(fixture, json_post(text)).body;
    CHECK(json.find("-32602") != std::string::npos);
    CHECK(json.find("payload has bad block hash") != std::string::npos);
    CHECK(fixture.committer.received().size() == 2);
}

TEST_CASE("a hanging commit times out before the write timeout", "[rpc][commit]") {
    auto options = op_conductor_options();
    options.http.write_timeout = 250ms;
    RpcFixture fixture{options};
    fixture.committer.hold_back(true);
    const auto fast = round_trip(fixture, json_post(json_block()));
    CHECK(fast.body == R"({"jsonrpc":"2.0","id":33,"error":{"code":-32002,"message":"request timed out"}})");
    const auto batch = round_trip(fixture, json_post("[" + json_block() + "," + write_call + "]"));
    CHECK(batch.body == R"([{"jsonrpc":"2.0","id":33,"error":{"code":-32002,"message":"request timed out"}},)"
                        R"({"jsonrpc":"2.0","id":1,"error":{"code":-32002,"message":"request timed out"}}])");
    CHECK(round_trip(fixture, binary_post(ssz_block())).status == 500);
    fixture.committer.complete_held();
}

TEST_CASE("any web page may call read methods, and only a listed origin write methods", "[rpc][origin]") {
    auto options = op_conductor_options();
    options.routes.cors_origins = {"https://listed.example"};
    RpcFixture fixture{options};
    const auto read = round_trip(
        fixture, json_post(R"({"jsonrpc":"2.0","id":1,"method":"conductor_leader"})", web_page_origin));
    CHECK(read.body == "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":true}\n");
    CHECK(read.field("Access-Control-Allow-Origin") == "*");

    const std::string refused{"\"code\":-32000,\"message\":\"origin not allowed\""};
    CHECK(round_trip(fixture, json_post(write_call, web_page_origin)).body.find(refused) != std::string::npos);
    CHECK(round_trip(fixture, json_post(json_block(), web_page_origin)).body.find(refused) !=
          std::string::npos);
    CHECK(round_trip(fixture, json_post(json_block(), "Origin: null\r\n")).body.find(refused) !=
          std::string::npos);
    CHECK(round_trip(fixture, binary_post(ssz_block(), web_page_origin)).status == 403);
    CHECK(fixture.committer.received().empty());

    CHECK(round_trip(fixture, binary_post(ssz_block(), "Origin: https://listed.example\r\n")).status == 200);
    CHECK(round_trip(fixture, json_post(write_call, "Origin: https://listed.example\r\n")).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":null}\n");
}

TEST_CASE("with the origin * every web page may call write methods", "[rpc][origin]") {
    auto options = op_conductor_options();
    options.routes.cors_origins = {"*"};
    RpcFixture fixture{options};
    CHECK(round_trip(fixture, binary_post(ssz_block(), web_page_origin)).status == 200);
    CHECK(round_trip(fixture, json_post(write_call, web_page_origin)).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":null}\n");
}

TEST_CASE("the probes report liveness, readiness and leadership", "[rpc][probes]") {
    RpcFixture fixture;
    fixture.state.leads_ = GENERATE(true, false);
    fixture.state.not_ready_ = GENERATE(as<std::string>{}, "", "vote held");
    CHECK(round_trip(fixture, get("/livez")).status == 200);
    CHECK(round_trip(fixture, get("/leaderz")).status == (fixture.state.leads_ ? 200 : 503));
    const auto ready = round_trip(fixture, get("/readyz"));
    CHECK(ready.status == (fixture.state.not_ready_.empty() ? 200 : 503));
    CHECK((ready.body.find("vote held") != std::string::npos) == !fixture.state.not_ready_.empty());
}

TEST_CASE("after conductor_stop every JSON-RPC response closes its connection", "[rpc]") {
    RpcFixture fixture;
    CHECK(!round_trip(fixture, json_post(json_block())).field("Connection"));
    fixture.state.stopped_ = true;
    CHECK(round_trip(fixture, json_post(json_block())).field("Connection") == "close");
}

TEST_CASE("a node that was stopped is not ready", "[rpc][probes]") {
    RpcFixture fixture;
    fixture.state.stopped_ = true;
    CHECK(round_trip(fixture, get("/readyz")).body == "{\"ready\":false,\"why\":\"stopped\"}\n");
}

TEST_CASE("a path that is not canonical is redirected with its query", "[rpc][paths]") {
    RpcFixture fixture;
    const auto answer = round_trip(fixture, get("//healthz/..//x?a=b"));
    CHECK(answer.status == 307);
    CHECK(answer.field("Location") == "/x?a=b");
    CHECK(answer.body == "<a href=\"/x?a=b\">Temporary Redirect</a>.\n\n");
}

TEST_CASE("the page of a redirect escapes the query", "[rpc][paths]") {
    RpcFixture fixture;
    const auto answer = round_trip(fixture, get("//x?a=\"<b>&c='"));
    CHECK(answer.field("Location") == "/x?a=\"<b>&c='");
    CHECK(answer.body == "<a href=\"/x?a=&#34;&lt;b&gt;&amp;c=&#39;\">Temporary Redirect</a>.\n\n");
}

TEST_CASE("batches beyond their limits are refused", "[rpc][batch]") {
    auto options = op_conductor_options();
    options.routes.batches = {3, 150};
    RpcFixture fixture{options};
    const std::string call{R"({"jsonrpc":"2.0","id":1,"method":"conductor_clusterMembership"})"};
    CHECK(round_trip(fixture, json_post("[" + call + "," + call + "," + call + "," + call + "]")).body ==
          R"({"jsonrpc":"2.0","id":null,"error":{"code":-32600,"message":"batch too large"}})");
    CHECK(fixture.observer.calls().empty());
    const auto cut = round_trip(fixture, json_post("[" + call + "," + call + "," + call + "]")).body;
    CHECK(cut.find("\"version\":0}},{") != std::string::npos);
    CHECK(cut.ends_with("\"error\":{\"code\":-32003,\"message\":\"response too large\"}}]\n"));
}

TEST_CASE("the observer sees only a bounded set of method names", "[rpc][metrics]") {
    RpcFixture fixture;
    (void)round_trip(fixture, json_post(R"([{"jsonrpc":"2.0","id":1,"method":"conductor_leader"},)"
                                        R"({"jsonrpc":"2.0","method":"conductor_foo"},{"id":1}])"));
    (void)round_trip(fixture, json_post(json_block()));
    const auto calls = fixture.observer.calls();
    REQUIRE(calls.size() == 4);
    CHECK(calls[0].method == "conductor_leader");
    CHECK_FALSE(calls[0].error_code);
    CHECK(calls[1].method == "unknown");
    CHECK(calls[1].notification);
    CHECK(calls[1].error_code == -32601);
    CHECK(calls[2].method.empty());
    CHECK(calls[3].method == "conductor_commitUnsafePayload");
    CHECK(calls[3].result_bytes == 4);
}

TEST_CASE("unsubscribing finds no subscription", "[rpc]") {
    RpcFixture fixture;
    CHECK(
        round_trip(fixture,
                   json_post(R"({"jsonrpc":"2.0","id":1,"method":"eth_unsubscribe","params":["0x1"]})"))
            .body ==
        "{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":{\"code\":-32000,\"message\":\"subscription not found\"}}\n");
}

TEST_CASE("the proxy passes parameters, results and errors unchanged", "[rpc][proxy]") {
    RpcFixture fixture;
    fixture.upstream.answer_ = std::string{R"({"b":1.50,"a":[ 1 ],"<":"\u003c"})"};
    const auto answer = round_trip(
        fixture,
        json_post(R"({"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["0xA", true]})"));
    CHECK(answer.body ==
          "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{\"b\":1.50,\"a\":[ 1 ],\"<\":\"\\u003c\"}}\n");
    REQUIRE(fixture.upstream.calls().size() == 1);
    CHECK(fixture.upstream.calls()[0].backend == Backend::execution);
    CHECK(fixture.upstream.calls()[0].method == "eth_getBlockByNumber");
    CHECK(fixture.upstream.calls()[0].params == R"(["0xA", true])");

    fixture.upstream.answer_ = RpcError{-38001, "unknown", R"({"x":1})"};
    CHECK(round_trip(fixture, json_post(R"({"jsonrpc":"2.0","id":1,"method":"optimism_syncStatus"})")).body ==
          "{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":{\"code\":-38001,\"message\":\"unknown\",\"data\":{\"x\":1}}"
          "}\n");
    CHECK(fixture.upstream.calls()[1].backend == Backend::consensus);
    CHECK(fixture.upstream.calls()[1].params == "[]");
}

TEST_CASE("the proxy checks leadership before and after the call", "[rpc][proxy]") {
    const std::string refusal{
        "{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":{\"code\":-32000,\"message\":\"refusing to proxy request to "
        "non-leader sequencer\"}}\n"};
    const auto call = json_post(R"({"jsonrpc":"2.0","id":1,"method":"admin_sequencerActive","params":[]})");
    RpcFixture fixture;
    fixture.upstream.answer_ = std::string{"true"};
    fixture.state.leads_ = false;
    CHECK(round_trip(fixture, call).body == refusal);
    CHECK(fixture.upstream.calls().empty());

    fixture.state.leads_ = true;
    fixture.upstream.during_call_ = [&] { fixture.state.leads_ = false; };
    CHECK(round_trip(fixture, call).body == refusal);
    CHECK(fixture.upstream.calls().size() == 1);

    // miner_setMaxDASize is forwarded on followers too.
    const auto any =
        json_post(R"({"jsonrpc":"2.0","id":1,"method":"miner_setMaxDASize","params":["0x0","0x1"]})");
    CHECK(round_trip(fixture, any).body == "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":true}\n");
}

TEST_CASE("invalid block references and numbers are rejected with Go's messages", "[rpc][proxy]") {
    RpcFixture fixture;
    const auto [method, params, code, why] = GENERATE(table<std::string, std::string, int, std::string>({
        {"eth_getBlockByNumber", R"(["0x", false])", -32602, R"(invalid argument 0: hex string \"0x\")"},
        {"eth_getBlockByNumber", R"(["", false])", -32602, "invalid argument 0: empty hex string"},
        {"eth_getBlockByNumber", R"(["0x1g", false])", -32602, "invalid argument 0: invalid hex string"},
        {"eth_getBlockByNumber", R"(["0x8000000000000000", false])", -32602,
         "invalid argument 0: block number larger than int64"},
        {"eth_getBlockByNumber", R"(["0x10000000000000000", false])", -32602,
         "invalid argument 0: hex number > 64 bits"},
        {"eth_getBlockByNumber", R"(["latest", false, 1])", -32602, "too many arguments, want at most 2"},
        {"miner_setMaxDASize", R"(["0x01", "0x1"])", -32602,
         "invalid argument 0: json: cannot unmarshal hex number with leading zero digits into Go value of type "
         "*hexutil.Big"},
        {"miner_setMaxDASize", R"(["0x1", "0x1g"])", -32602,
         "invalid argument 1: json: cannot unmarshal invalid hex string into Go value of type *hexutil.Big"},
        {"optimism_outputAtBlock", R"(["0x10000000000000000"])", -32000,
         "failed to decode block number: hex number > 64 bits"},
    }));
    const auto answer = round_trip(
        fixture, json_post(R"({"jsonrpc":"2.0","id":1,"method":")" + method + R"(","params":)" + params + "}"));
    auto want = R"("error":{"code":)" + std::to_string(code) + R"(,"message":")" + why + R"("}})";
    for (auto at = want.find('>'); at != std::string::npos; at = want.find('>')) want.replace(at, 1, "\\u003e");
    INFO(answer.body);
    CHECK(answer.body.find(want) != std::string::npos);
    CHECK(fixture.upstream.calls().empty());
}

TEST_CASE("arguments are decoded, then counted, then validated", "[rpc][params][commit]") {
    RpcFixture fixture;
    const auto [method, params, why] = GENERATE(table<std::string, std::string, std::string>({
        {"eth_unsubscribe", "[1,2]",
         "invalid argument 0: json: cannot unmarshal number into Go value of type rpc.ID"},
        {"eth_unsubscribe", R"(["a",2])", "too many arguments, want at most 1"},
        {"eth_unsubscribe", "[]", "missing value for required argument 0"},
        {"conductor_leader", "1e308", "non-array args"},
        {"conductor_leader", "1E400", "json: cannot unmarshal number 1E400 into Go value of type float64"},
        {"conductor_commitUnsafePayload", R"([{"executionPayload":{"gasUsed":1}},2])",
         "invalid argument 0: json: cannot unmarshal non-string into Go struct field "
         "ExecutionPayload.executionPayload.gasUsed of type hexutil.Uint64"},
        {"conductor_commitUnsafePayload", R"([{"executionPayload":{}},2])",
         "too many arguments, want at most 1"},
        {"conductor_commitUnsafePayload", "[{},2]", "too many arguments, want at most 1"},
        {"conductor_commitUnsafePayload", "[null,null]", "too many arguments, want at most 1"},
    }));
    CAPTURE(method, params);
    const auto answer = round_trip(
        fixture, json_post(R"({"jsonrpc":"2.0","id":1,"method":")" + method + R"(","params":)" + params + "}"));
    CHECK(answer.body.find(R"("error":{"code":-32602,"message":")" + why + R"("}})") != std::string::npos);
}

TEST_CASE("additional methods are proxied unchecked, except those that control the node", "[rpc][proxy]") {
    FakeUpstream upstream;
    upstream.answer_ = std::string{"\"10\""};
    MethodTable table;
    const ProxyDependencies deps{[] { return true; }, upstream};
    REQUIRE(add_proxied_methods(table, {"net_version", "opp2p_peers", "net_version"}, deps).has_value());
    boost::asio::io_context context;
    const std::string params{R"({"any":"thing"})"};
    const Caller caller{true, Instant::max(), {}};
    auto task = table.find("net_version")->run_async(*json::first_value(params), caller);
    auto answer = boost::asio::co_spawn(context, std::move(task), boost::asio::use_future);
    context.run();
    CHECK(*answer.get() == "\"10\"");
    CHECK(upstream.calls().at(0).params == params);
    CHECK(table.find("net_version")->access.writes);

    const std::string forbidden = GENERATE("admin_startSequencer", "admin_stopSequencer", "miner_start",
                                           "conductor_pause", "eth", "eth_", "debug_setHead", "");
    const auto refused = add_proxied_methods(table, {forbidden}, deps);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().text == "proxy.methods: \"" + forbidden + "\" cannot be proxied");
}

TEST_CASE("the nodes behind the proxy are asked over HTTP from any thread", "[rpc][proxy][threads]") {
    RpcFixture backend_server;
    IoThreads threads{2};
    const auto url = *http::read_url("http://127.0.0.1:" + std::to_string(backend_server.port()));
    const auto closed = "127.0.0.1:" + std::to_string(conductor::test::free_port());
    const auto dead = *http::read_url("http://" + closed + "/key");
    {
        NodeUpstream upstream{threads.next(), {{url}, {dead}}};
        const auto forward = [&](Backend backend, const std::string& method) {
            return boost::asio::co_spawn(threads.next(), upstream.ask(backend, method, "[]"),
                                         boost::asio::use_future);
        };
        std::vector<std::future<Answer>> answers;
        for (int i = 0; i < 20; ++i) answers.push_back(forward(Backend::execution, "conductor_leader"));
        for (auto& answer : answers) CHECK(*answer.get() == "true");

        const auto unknown = forward(Backend::execution, "eth_x").get();
        REQUIRE_FALSE(unknown.has_value());
        CHECK(unknown.error().code == -32601);
        CHECK(unknown.error().message == "the method eth_x does not exist/is not available");
        const auto refused = forward(Backend::consensus, "optimism_syncStatus").get();
        REQUIRE_FALSE(refused.has_value());
        CHECK(refused.error().code == -32000);
        CHECK(refused.error().message ==
              "Post \"http://" + closed + "\": dial tcp " + closed + ": connect: connection refused");
    }
}

TEST_CASE("a proxied block of 70 MiB arrives whole and uncompressed, also in a batch", "[rpc][proxy]") {
    const auto block = '"' + std::string(std::size_t{70} << 20U, 'a') + '"';
    RpcFixture backend_server;
    backend_server.upstream.answer_ = block;
    IoThreads threads{1};
    const auto url = *http::read_url("http://127.0.0.1:" + std::to_string(backend_server.port()));
    NodeUpstream upstream{threads.next(), {{url}, {url}}};
    const auto result =
        boost::asio::co_spawn(threads.next(),
                              upstream.ask(Backend::execution, "eth_getBlockByNumber", R"(["0x1",true])"),
                              boost::asio::use_future)
            .get();
    REQUIRE(result.has_value());
    CHECK((*result == block));

    const auto batch = round_trip(
        backend_server,
        json_post(R"([{"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["0x1",true]}])",
                  "Accept-Encoding: gzip\r\n"));
    CHECK_FALSE(batch.field("Content-Encoding"));
    CHECK((batch.body == "[" + result_text("1", block) + "]\n"));
}

TEST_CASE("the proxy repeats a call after a closed connection, unless it sends a transaction", "[rpc][proxy]") {
    const auto respond = [](conductor::test::PeerConnection& connection) {
        connection.send(conductor::test::rpc_answer(connection.read_request(), "true"));
    };
    const auto respond_then_close = [&](conductor::test::PeerConnection& connection) {
        respond(connection);
        connection.read_request();
    };
    const conductor::test::Peer node{{respond_then_close, respond}};
    IoThreads threads{1};
    const auto url = *http::read_url("http://127.0.0.1:" + std::to_string(node.port()));
    NodeUpstream upstream{threads.next(), {{url}, {url}}};
    const auto succeeds = [&](const char* method) {
        auto call = upstream.ask(Backend::execution, method, "[]");
        return boost::asio::co_spawn(threads.next(), std::move(call), boost::asio::use_future)
            .get()
            .has_value();
    };
    REQUIRE(succeeds("eth_chainId"));
    SECTION("a read") {
        CHECK(succeeds("eth_chainId"));
        CHECK(node.accepted() == 2);
    }
    SECTION("a transaction") {
        CHECK_FALSE(succeeds("eth_sendTransaction"));
        CHECK(node.accepted() == 1);
    }
}

TEST_CASE("GET /status serves the status page if there is one", "[rpc][paths]") {
    RpcFixture without;
    CHECK(round_trip(without, get("/status")).status == 404);
    auto options = op_conductor_options();
    options.routes.status_page = [](auth::Reader) -> boost::asio::awaitable<std::string> { co_return "<p>ok"; };
    RpcFixture fixture{options};
    const auto answer = round_trip(fixture, get("/status"));
    CHECK(answer.body == "<p>ok");
    CHECK(answer.field("Content-Type") == "text/html; charset=utf-8");
    CHECK(answer.field("Cache-Control") == "no-store");
    CHECK(answer.field("X-Content-Type-Options") == "nosniff");
    CHECK(round_trip(fixture, "POST /status HTTP/1.1\r\nHost: t\r\n\r\n").status == 405);
}

TEST_CASE("the proxy supports https, and its errors show the URL without the path", "[rpc][proxy][tls]") {
    const conductor::test::Certificate certificate{"IP:127.0.0.1"};
    const conductor::test::Certificate other{"IP:127.0.0.1"};
    conductor::test::TlsServer backend_server{
        certificate, [](const auto& request) { return conductor::test::rpc_answer(request, "true"); }};
    IoThreads threads{1};
    NodeUpstream upstream{threads.next(),
                          {*http::read_endpoint(backend_server.url(), certificate.file()),
                           *http::read_endpoint(backend_server.url() + "/key", other.file())}};
    const auto forward = [&](Backend backend) {
        return boost::asio::co_spawn(threads.next(), upstream.ask(backend, "admin_sequencerActive", "[]"),
                                     boost::asio::use_future)
            .get();
    };
    for (int i = 0; i < 2; ++i) CHECK(*forward(Backend::execution) == "true");
    const auto refused = forward(Backend::consensus);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().message.starts_with("Post \"" + backend_server.url() +
                                              "\": tls: failed to verify certificate: "));
    CHECK(backend_server.requests == 2);
}
