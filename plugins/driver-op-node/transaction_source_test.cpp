// Reading a payload back through a server that behaves like rollup-boost, over real sockets.
//
// In engine/transactions.jsonl, types 0 to 4 were signed and encoded by Python's eth-account. Deposits (encoded
// by pyrlp) and the post-execution transaction follow the definitions in op-geth. engine/full_block.json is a
// response of op-geth.
#include <catch2/catch.hpp>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/plugin/services/blocking_http.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/plugins/driver_fixture.hpp"

namespace conductor::plugin::test {
namespace {

std::string recorded_full_block() {
    return content(checkout::test_data() + "/engine/full_block.json");
}

/// An execution client with one block that has transactions of every type. It closes the connection when it
/// receives a batch.
class ProxiedEngine {
public:
    explicit ProxiedEngine(bool serves_raw) : serves_raw_{serves_raw} {
        json::Array bodies;
        std::ifstream in{checkout::test_data() + "/engine/transactions.jsonl"};
        for (std::string line; std::getline(in, line);) {
            bodies.raw(json::View::parse(line)["json"].raw());
            transactions.push_back(string_at(line, "/raw"));
        }
        REQUIRE(transactions.size() == 10);
        const std::string recorded_list{json::View::parse(block_)["transactions"].raw()};
        block_.replace(block_.find(recorded_list), recorded_list.size(), bodies.text());
        peer_ = std::make_unique<conductor::test::Peer>(
            std::vector<conductor::test::Script>(2, [this](auto& connection) { this->serve(connection); }));
    }
    [[nodiscard]] HttpEndpoint endpoint() const {
        return {"http://127.0.0.1:" + std::to_string(peer_->port()), 20s, {}, {}};
    }

    std::vector<std::string> transactions;
    std::atomic<int> raw_requests{0};
    std::atomic<int> body_requests{0};

private:
    void serve(conductor::test::PeerConnection& connection) {
        for (auto request = connection.read_request(); request.ends_with('}');
             request = connection.read_request()) {
            const auto body = request.substr(request.find("\r\n\r\n"));
            connection.send(conductor::test::ok(respond(json::View::parse(body))));
        }
    }
    std::string respond(const json::View& request) {
        const auto argument = request["params"].elements().at(1);
        json::Object response;
        response.raw("id", request["id"].raw());
        if (request["method"].string() == "eth_getBlockByNumber") {
            if (argument.raw() == "true") ++body_requests;
            return response.raw("result", block_).text();
        }
        ++raw_requests;
        if (serves_raw_) return response.add("result", transactions.at(argument.u64().value_or(0))).text();
        return response.raw("error", R"({"code":-32601,"message":"Method not found"})").text();
    }

    bool serves_raw_;
    std::string block_{recorded_full_block()};
    std::unique_ptr<conductor::test::Peer> peer_;
};

/// The transactions of block 1 as the driver reads them. Each request advances the driver's clock by `latency`.
std::string read_back(const std::string& driver, const ProxiedEngine& engine, const ProxiedEngine& fallback,
                      std::chrono::nanoseconds latency = {}) {
    const auto client = *BlockingHttp::make({{"execution", engine.endpoint()}, {"node", fallback.endpoint()}});
    DriverFixture fixture{
        "driver-" + driver, "io.conductord." + driver, {raw_list<std::string>("execution_fallback", {"node"})}};
    fixture.world.clock->monotonic = SystemClock{}.monotonic_ns();
    fixture.world.http->answer = [&](const HttpCall& call) {
        fixture.world.clock->monotonic += static_cast<std::uint64_t>(latency.count());
        return client->post(call);
    };
    const auto envelope = fixture.wait<std::string>(
        [](auto& host, auto done) { host.payload_at(BlockNumber{1}, 30s, std::move(done)); });
    if (!envelope) return envelope.error().text;
    return std::string{json::View::parse(*envelope)["executionPayload"]["transactions"].raw()};
}

}  // namespace

TEST_CASE("transactions are read one by one, else from the fallback endpoint, else from the full block",
          "[plugins][read-back]") {
    const std::string driver = GENERATE("op-node", "kona");
    const bool engine_has_raw = GENERATE(true, false);
    const bool fallback_has_raw = GENERATE(true, false);
    ProxiedEngine engine{engine_has_raw};
    ProxiedEngine fallback{fallback_has_raw};
    CHECK(read_back(driver, engine, fallback) == json::encode(engine.transactions));
    CHECK(engine.raw_requests == (engine_has_raw ? 10 : 1));
    CHECK((fallback.raw_requests == 0) == engine_has_raw);
    CHECK(engine.body_requests == (engine_has_raw || fallback_has_raw ? 0 : 1));
}

TEST_CASE("slow single requests leave time to read the full block", "[plugins][read-back]") {
    ProxiedEngine engine{true};
    ProxiedEngine fallback{true};
    CHECK(read_back("op-node", engine, fallback, 2s) == json::encode(engine.transactions));
    CHECK(engine.raw_requests < 10);
    CHECK(engine.body_requests == 1);
}

TEST_CASE("a payload built from a full block of op-geth has the hash of that block", "[plugins][read-back]") {
    DriverFixture fixture{"driver-op-node", "io.conductord.op-node", {}};
    fixture.nodes.result("eth_getBlockByNumber", recorded_full_block());
    const auto text = fixture.payload_at(1);
    REQUIRE(text);
    const auto envelope = payload::envelope_from_json(*text, {});
    REQUIRE(envelope);
    CHECK(payload::check_block_hash(*envelope));
    CHECK(envelope->unknown_keys.empty());
}

TEST_CASE("a block that is read back has Mantle's amounts, and the keys of a later fork",
          "[plugins][read-back]") {
    DriverFixture fixture{"driver-op-node", "io.conductord.op-node", {}};
    auto block = recorded_full_block();
    const std::string recorded_list{json::View::parse(block)["transactions"].raw()};
    block.replace(
        block.find(recorded_list), recorded_list.size(),
        R"([{"type":"0x7e","sourceHash":"0x01","from":"0x02","to":"0x03","mint":"0x4","value":"0x5","gas":"0x6",)"
        R"("ethValue":"0x7","input":"0x08","ethTxValue":"0x9"}],"slotNumber":"0x2a")");
    fixture.nodes.result("eth_getBlockByNumber", block);
    const auto text = fixture.payload_at(1);
    REQUIRE(text);
    CHECK(string_at(*text, "/executionPayload/transactions/0") == "0x7eca01020304050680070809");
    CHECK(text->ends_with(R"(,"slotNumber":"0x2a"}})"));
}

TEST_CASE("if no source has the transactions, the error names each method and endpoint",
          "[plugins][read-back]") {
    const auto error_with = [](const std::string& from, const std::string& to) {
        DriverFixture fixture{"driver-op-node", "io.conductord.op-node", {}};
        auto block = recorded_full_block();
        fixture.nodes.result("eth_getBlockByNumber", block);
        fixture.nodes.result("eth_getBlockByNumber", block.replace(block.find(from), from.size(), to));
        fixture.nodes.error("eth_getRawTransactionByBlockHashAndIndex", -32601, "Method not found");
        return fixture.payload_at(1).error().text;
    };
    CHECK(error_with("\"0x7e\"", "\"0x55\"") ==
          "eth_getRawTransactionByBlockHashAndIndex at endpoint \"execution\": Method not found; "
          "eth_getBlockByNumber at endpoint \"execution\": transaction 0: unknown type 0x55");
    CHECK(error_with("sourceHash", "other").ends_with("transaction 0: sourceHash is missing or malformed"));
    CHECK(error_with("\"input\": \"0x", "\"input\": \"0x1").ends_with("input is missing or malformed"));
    CHECK(error_with("\"input\": \"0x", "\"input\": \"0x\\\"").ends_with("input is missing or malformed"));
    CHECK(error_with("\"hash\": \"0x", "\"hash\": \"0x00").ends_with("is not canonical there"));
}

}  // namespace conductor::plugin::test
