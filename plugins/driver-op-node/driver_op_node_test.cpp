#include "tests/unit/plugins/driver_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;
using conductor::BlockHash;
using conductor::BlockNumber;
using conductor::Result;

namespace {

struct OpNodeDriver : DriverFixture {
    explicit OpNodeDriver(const std::string& mode = "auto")
        : DriverFixture{"driver-op-node", "io.conductord.op-node", {raw("start_mode", mode)}} {}
};

template <class T>
CallError refused(const Result<T, CallError>& result) {
    REQUIRE_FALSE(result);
    return result.error();
}

constexpr const char* raw_transaction{"eth_getRawTransactionByBlockHashAndIndex"};

/// The recorded block, changed to have `count` different transactions.
struct DriverWithBlock : OpNodeDriver {
    explicit DriverWithBlock(std::size_t count) {
        auto block = recorded("okx", "eth_getBlockByNumber [\"0x1\", false]").reply;
        const auto hashes = json_slice(block.body, "/result/transactions");
        const std::string transaction{*json_slice(block.body, "/result/transactions/0")};
        std::string list{transaction};
        for (std::size_t i = 1; i < count; ++i) list += "," + transaction;
        const auto at = block.body.find(*hashes);
        block.body.replace(at, hashes->size(), "[" + list + "]");
        nodes.responds("eth_getBlockByNumber", block);
        // Batches and single requests both ask in order, so the queued responses match the indices.
        for (std::size_t i = 0; i < count; ++i) nodes.result(raw_transaction, "\"" + text(i) + "\"");
    }
    static std::string text(std::size_t i) { return "0x7e" + std::to_string(1000 + i); }
    /// Whether the payload holds transactions 0 … count − 1 in their order.
    static bool has_transactions(const std::string& payload, std::size_t count) {
        for (std::size_t i = 0; i < count; ++i)
            if (json_slice(payload, "/executionPayload/transactions/" + std::to_string(i)) !=
                "\"" + text(i) + "\"")
                return false;
        return !json_slice(payload, "/executionPayload/transactions/" + std::to_string(count));
    }
};

HttpReply batch_rejection(int code, const std::string& message) {
    return {200, R"({"jsonrpc":"2.0","id":null,"error":{"code":)" + std::to_string(code) + R"(,"message":")" +
                     message + "\"}}"};
}

struct Reached {
    int number;
    std::uint8_t hash, parent;
};

/// The head is 0x11…, and its origin is block 3 of L1, with the hash 0xaa…; 0xbb… is another block.
std::string status_at(Reached derivation) {
    const auto block = [](Reached at) {
        return R"({"timestamp":1,"number":)" + std::to_string(at.number) + R"(,"hash":")" +
               hex_of(filled(at.hash)) + R"(","parentHash":")" + hex_of(filled(at.parent)) + "\"";
    };
    return R"({"unsafe_l2":)" + block({14, 0x11, 0x10}) + R"(,"l1origin":)" + block({3, 0xaa, 2}) +
           R"(}},"safe_l2":)" + block({0, 0x01, 0}) + R"(},"current_l1":)" + block(derivation) + "}}";
}

}  // namespace

TEST_CASE("a start passes the hash and recognises a running sequencer", "[plugins][driver-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    OpNodeDriver driver;
    driver.nodes.responds("admin_startSequencer", recorded(flavour, "start with the head's hash"));
    CHECK_FALSE(driver.start(filled(0x11))->already);
    CHECK(driver.nodes.asked().front() == "node admin_startSequencer [\"" + hex_of(filled(0x11)) + "\"]");

    OpNodeDriver running;
    running.nodes.responds("admin_startSequencer", recorded(flavour, "start when running"));
    CHECK(running.start(filled(0x11))->already);
}

TEST_CASE("a start wakes op-node, and succeeds however that request ends", "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    driver.nodes.result("admin_startSequencer", "null");
    driver.nodes.error("optimism_outputAtBlock", -32000, "could not get payload: not found");
    driver.nodes.error("optimism_outputAtBlock", -32601, "Method not found");
    driver.nodes.responds("optimism_outputAtBlock", HttpReply{200, "no JSON"});
    driver.nodes.fails("optimism_outputAtBlock", {HttpError::Kind::timed_out, "context deadline exceeded"});
    SteadyTime last_deadline;
    driver.world.http->answer = [&, reply = driver.world.http->answer](const HttpCall& call) {
        last_deadline = call.deadline;
        return reply(call);
    };
    for (int start = 0; start < 4; ++start) {
        CHECK(driver.start(filled(0x11)));
        CHECK(driver.nodes.asked().back() == R"(node optimism_outputAtBlock ["0xffffffffffff"])");
        CHECK(last_deadline <= SteadyTime::clock::now() + std::chrono::milliseconds{100});
    }
}

TEST_CASE("a start resets op-node only if its derivation contradicts the origin of its head",
          "[plugins][driver-op-node]") {
    const auto resets_after = [](const std::vector<Reached>& derivation, std::uint8_t started_on = 0x11) {
        OpNodeDriver driver;
        for (const auto& at : derivation) driver.nodes.result("optimism_syncStatus", status_at(at));
        for (std::size_t poll = 0; poll < derivation.size(); ++poll) REQUIRE(driver.reorganisation({}));
        driver.nodes.result("admin_startSequencer", "null");
        driver.nodes.result("admin_resetDerivationPipeline", "null");
        REQUIRE(driver.start(filled(started_on)));
        return std::ranges::count(driver.nodes.asked(), "node admin_resetDerivationPipeline -");
    };
    CHECK(resets_after({{3, 0xbb, 2}}) == 1);
    CHECK(resets_after({{4, 4, 0xbb}, {5, 5, 4}}) == 1);
    CHECK(resets_after({{2, 2, 1}, {3, 0xaa, 2}, {4, 4, 0xaa}, {5, 5, 4}}) == 0);
    CHECK(resets_after({{3, 0xbb, 2}, {3, 0xaa, 2}}) == 0);
    CHECK(resets_after({{3, 0, 0}}) == 0);
    CHECK(resets_after({{3, 0xbb, 2}}, 0x12) == 0);
}

TEST_CASE("a lost reset is repeated until the sequencer is stopped", "[plugins][driver-op-node]") {
    const bool stopped = GENERATE(false, true);
    const bool start_is_lost = GENERATE(false, true);
    OpNodeDriver driver;
    driver.nodes.fails(start_is_lost ? "admin_startSequencer" : "admin_resetDerivationPipeline",
                       {HttpError::Kind::timed_out, "context deadline exceeded"});
    driver.nodes.result("optimism_syncStatus", status_at({3, 0xbb, 2}));
    for (const auto* method : {"admin_startSequencer", "admin_stopSequencer", "admin_resetDerivationPipeline"})
        driver.nodes.result(method, "null");
    REQUIRE(driver.reorganisation({}));
    REQUIRE(driver.start(filled(0x11)).has_value() != start_is_lost);
    if (stopped) REQUIRE(driver.stop());
    for (int poll = 0; poll < 3; ++poll) REQUIRE(driver.reorganisation({}));
    CHECK(std::ranges::count(driver.nodes.asked(), "node admin_resetDerivationPipeline -") ==
          (start_is_lost ? 0 : 1) + (stopped ? 0 : 1));
}

TEST_CASE("a refused start can be retried and keeps op-node's error text", "[plugins][driver-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    OpNodeDriver mismatch;
    mismatch.nodes.responds("admin_startSequencer", recorded(flavour, "start with a wrong hash"));
    const auto error = refused(mismatch.start(filled(0x11)));
    CHECK(error.status == CONDUCTOR_REMOTE_ERROR);
    CHECK(error.text.starts_with("block hash does not match: head 0x"));

    OpNodeDriver follower;
    follower.nodes.responds("admin_startSequencer", recorded(flavour, "start on a follower"));
    CHECK(refused(follower.start(filled(0x11))).status == CONDUCTOR_REMOTE_ERROR);
    CHECK(refused(follower.start(filled(0x11))).text == "sequencer is not the leader, aborting");
}

TEST_CASE("a configuration error names its remedy", "[plugins][driver-op-node]") {
    OpNodeDriver no_admin;
    no_admin.nodes.responds("admin_startSequencer", recorded("okx", "admin_foo"));
    no_admin.nodes.responds("admin_sequencerActive", recorded("okx", "admin_foo"));
    CHECK(refused(no_admin.start(filled(1))).status == CONDUCTOR_BAD_CONFIG);
    CHECK_THAT(refused(no_admin.active()).text,
               Catch::Contains("with --rpc.enable-admin") && Catch::Contains("--mode sequencer"));

    OpNodeDriver not_enabled;
    not_enabled.nodes.error("admin_stopSequencer", -32000, "sequencer is not enabled");
    CHECK(refused(not_enabled.stop()).status == CONDUCTOR_BAD_CONFIG);

    OpNodeDriver locked;
    locked.nodes.responds("admin_sequencerActive", HttpReply{401, "missing token"});
    CHECK(refused(locked.active()).status == CONDUCTOR_BAD_CONFIG);
    CHECK(refused(locked.start(std::nullopt)).status == CONDUCTOR_BAD_CONFIG);
    CHECK_THAT(refused(locked.active()).text, Catch::Contains("credentials"));

    OpNodeDriver vhosts;
    vhosts.nodes.responds("eth_getBlockByNumber", HttpReply{403, "invalid host specified\n"});
    CHECK_THAT(refused(vhosts.unsafe_head()).text,
               Catch::StartsWith("eth_getBlockByNumber at endpoint \"execution\": HTTP status 403") &&
                   Catch::Contains("--http.vhosts") && !Catch::Contains("credentials"));
}

TEST_CASE("the driver distinguishes an unreachable node from a timeout", "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    CHECK(refused(driver.active()).status == CONDUCTOR_UNREACHABLE);
    CHECK(refused(driver.unsafe_head()).status == CONDUCTOR_UNREACHABLE);
    driver.nodes.fails("admin_stopSequencer", {HttpError::Kind::timed_out, "context deadline exceeded"});
    CHECK(refused(driver.stop()).status == CONDUCTOR_TIMED_OUT);
    CHECK(refused(driver.stop()).text == "context deadline exceeded");
}

TEST_CASE("auto mode starts without the hash only if the head matches", "[plugins][driver-op-node]") {
    const auto latest = recorded("okx", "latest");
    OpNodeDriver driver;
    driver.nodes.error("admin_startSequencer", -32602, "too many arguments, want at most 0");
    driver.nodes.result("admin_startSequencer", "null");
    driver.nodes.result("admin_sequencerActive", "false");
    driver.nodes.responds("eth_getBlockByNumber", latest);
    const auto head = driver.unsafe_head();
    REQUIRE(head);
    driver.status_is(*head);

    CHECK_FALSE(driver.start(head->hash)->already);
    CHECK(driver.nodes.asked().back() == "node admin_startSequencer -");
    const auto error = refused(driver.start(filled(0x22)));
    CHECK(error.status == CONDUCTOR_REMOTE_ERROR);
    CHECK(error.text == "block hash does not match: head " + hex_of(head->hash) + ":" +
                            std::to_string(head->number.value()) + ", received " + hex_of(filled(0x22)));
    CHECK(driver.nodes.asked().back() == "node optimism_syncStatus -");
}

TEST_CASE("auto mode sends the hash again to a node that has come to need it", "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    for (int start = 0; start < 2; ++start) {
        driver.nodes.error("admin_startSequencer", -32602, "Invalid params");
        driver.nodes.result("admin_startSequencer", "null");
    }
    driver.nodes.result("admin_sequencerActive", "false");
    driver.nodes.responds("eth_getBlockByNumber", recorded("okx", "latest"));
    const auto head = driver.unsafe_head()->hash;
    driver.status_is(*driver.unsafe_head());
    REQUIRE(driver.start(head));
    REQUIRE(driver.start(head));
    CHECK(driver.nodes.asked().back() == "node admin_startSequencer [\"" + hex_of(head) + "\"]");
}

TEST_CASE("hash-param mode never starts without the hash, parameterless mode never with it",
          "[plugins][driver-op-node]") {
    OpNodeDriver strict{"hash-param"};
    strict.nodes.responds("admin_startSequencer", recorded("okx", "start params []"));
    CHECK(refused(strict.start(filled(1))).status == CONDUCTOR_REMOTE_ERROR);
    CHECK(strict.nodes.asked().size() == 1);

    OpNodeDriver bare{"parameterless"};
    bare.nodes.result("admin_sequencerActive", "true");
    CHECK(bare.start(filled(1))->already);
    CHECK(bare.nodes.asked() == std::vector<std::string>{"node admin_sequencerActive -"});
}

TEST_CASE("a stop returns the head, and succeeds if the sequencer is not running",
          "[plugins][driver-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    OpNodeDriver driver;
    const auto answer = recorded(flavour, "stop");
    driver.nodes.responds("admin_stopSequencer", answer);
    const auto stopped = driver.stop();
    REQUIRE(stopped);
    CHECK_FALSE(stopped->already);
    REQUIRE(stopped->head);
    CHECK(hex_of(*stopped->head) == string_at(answer.reply.body, "/result"));

    OpNodeDriver idle;
    idle.nodes.responds("admin_stopSequencer", recorded(flavour, "stop when stopped"));
    CHECK(idle.stop()->already);
    CHECK_FALSE(idle.stop()->head);

    OpNodeDriver without_hash;
    without_hash.nodes.result("admin_stopSequencer", "null");
    CHECK_FALSE(without_hash.stop()->already);
    CHECK_FALSE(without_hash.stop()->head);
}

TEST_CASE("active and conductor-enabled are asked of the node each time", "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    driver.nodes.responds("admin_sequencerActive", recorded("okx", "active"));
    driver.nodes.result("admin_sequencerActive", "true");
    driver.nodes.result("admin_sequencerActive", "\"yes\"");
    driver.nodes.result("admin_sequencerActive", "null");
    CHECK_FALSE(*driver.active());
    CHECK(*driver.active());
    CHECK(refused(driver.active()).status == CONDUCTOR_REMOTE_ERROR);
    CHECK(refused(driver.active()).text == "the answer null has an unexpected type");

    driver.nodes.responds("admin_conductorEnabled", recorded("base", "admin_conductorEnabled"));
    driver.nodes.responds("admin_conductorEnabled", recorded("base", "admin_foo"));
    driver.nodes.error("admin_conductorEnabled", -32000, "Method Not Found");
    driver.nodes.error("admin_conductorEnabled", -32000, "busy");
    CHECK(*driver.conductor_enabled());
    CHECK(refused(driver.conductor_enabled()).status == CONDUCTOR_UNSUPPORTED);
    CHECK(refused(driver.conductor_enabled()).status == CONDUCTOR_UNSUPPORTED);
    CHECK(refused(driver.conductor_enabled()).status == CONDUCTOR_REMOTE_ERROR);
}

TEST_CASE("blocks of op-geth are parsed", "[plugins][driver-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    const auto answer = recorded(flavour, "eth_getBlockByNumber [\"0x1\", false]");
    OpNodeDriver driver;
    driver.nodes.responds("eth_getBlockByNumber", answer);
    const auto block = driver.block_at(1);
    REQUIRE(block);
    CHECK(block->number == BlockNumber{1});
    CHECK(hex_of(block->hash) == string_at(answer.reply.body, "/result/hash"));
    CHECK(hex_of(block->parent) == string_at(answer.reply.body, "/result/parentHash"));
    CHECK(block->timestamp_s > 1'700'000'000);
    CHECK(driver.nodes.asked().back() == "execution eth_getBlockByNumber [\"0x1\",false]");

    CHECK(refused(driver.block_at(255)).text == "asked for block 255, got 1");
    CHECK(driver.nodes.asked().back() == "execution eth_getBlockByNumber [\"0xff\",false]");
}

TEST_CASE("a missing block is NOT_FOUND, and a missing latest block is a remote error",
          "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    driver.nodes.result("eth_getBlockByNumber", "null");
    CHECK(refused(driver.block_at(9)).status == CONDUCTOR_NOT_FOUND);
    CHECK(refused(driver.payload_at(9)).status == CONDUCTOR_NOT_FOUND);
    CHECK(refused(driver.unsafe_head()).status == CONDUCTOR_REMOTE_ERROR);

    OpNodeDriver nonsense;
    nonsense.nodes.result("eth_getBlockByNumber",
                          R"({"hash":"0x12","parentHash":"0x12","number":"0x1","timestamp":"0x1"})");
    CHECK(refused(nonsense.unsafe_head()).status == CONDUCTOR_REMOTE_ERROR);
}

TEST_CASE("posting a payload distinguishes success, permanent and temporary errors",
          "[plugins][driver-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    const auto known = recorded(flavour, "postUnsafePayload: old block, known");
    OpNodeDriver driver;
    driver.nodes.responds("admin_postUnsafePayload", known);
    const std::string envelope{*json_slice(known.params, "/0")};
    CHECK_FALSE(driver.post(envelope)->already);
    CHECK(driver.nodes.asked().back() == "node admin_postUnsafePayload [" + envelope + "]");

    const auto status = [&](const HttpReply& reply) {
        OpNodeDriver other;
        other.nodes.responds("admin_postUnsafePayload", reply);
        return refused(other.post("{}")).status;
    };
    CHECK(status(recorded(flavour, "postUnsafePayload: wrong blockHash").reply) == CONDUCTOR_REFUSED);
    CHECK(status(recorded(flavour, "postUnsafePayload: executionPayload empty").reply) == CONDUCTOR_REFUSED);
    CHECK(status(recorded(flavour, "postUnsafePayload: string").reply) == CONDUCTOR_REFUSED);
    CHECK(status(HttpReply{413, "Request Entity Too Large"}) == CONDUCTOR_REFUSED);
    CHECK(status(recorded(flavour, "postUnsafePayload: no params").reply) == CONDUCTOR_REMOTE_ERROR);
    CHECK(status(HttpReply{503, "resetting"}) == CONDUCTOR_REMOTE_ERROR);
}

TEST_CASE("a payload read back from op-geth is the one that op-node had accepted, field by field",
          "[plugins][driver-op-node]") {
    // The same block as a response of op-geth and as the envelope that op-node accepted.
    const auto block = recorded("okx", "eth_getBlockByNumber [\"0x1\", false]");
    const auto posted = recorded("okx", "postUnsafePayload: old block, known");
    const std::string envelope{*json_slice(posted.params, "/0")};
    REQUIRE(string_at(envelope, "/executionPayload/blockHash") == string_at(block.reply.body, "/result/hash"));

    OpNodeDriver driver;
    driver.nodes.responds("eth_getBlockByNumber", block);
    driver.nodes.result("eth_getRawTransactionByBlockHashAndIndex",
                        std::string{*json_slice(envelope, "/executionPayload/transactions/0")});
    const auto fetched = driver.payload_at(1);
    if (!fetched) FAIL(fetched.error().text);
    CHECK(driver.nodes.asked().back() == "execution eth_getRawTransactionByBlockHashAndIndex [\"" +
                                             string_at(block.reply.body, "/result/hash") + "\",\"0x0\"]");
    CHECK(json_slice(*fetched, "/parentBeaconBlockRoot") == json_slice(envelope, "/parentBeaconBlockRoot"));
    for (const std::string name :
         {"parentHash", "feeRecipient", "stateRoot", "receiptsRoot", "logsBloom", "prevRandao", "blockNumber",
          "gasLimit", "gasUsed", "timestamp", "extraData", "baseFeePerGas", "blockHash", "transactions",
          "withdrawals", "blobGasUsed", "excessBlobGas", "withdrawalsRoot"}) {
        CAPTURE(name);
        const auto wanted = json_slice(envelope, "/executionPayload/" + name);
        REQUIRE(wanted);
        CHECK(json_slice(*fetched, "/executionPayload/" + name) == wanted);
    }
}

TEST_CASE("the transactions of a block are asked for in batches of at most a hundred",
          "[plugins][driver-op-node]") {
    DriverWithBlock driver{250};
    const auto fetched = driver.payload_at(1);
    if (!fetched) FAIL(fetched.error().text);
    CHECK(DriverWithBlock::has_transactions(*fetched, 250));
    CHECK(driver.nodes.asked() == std::vector<std::string>{"execution eth_getBlockByNumber [\"0x1\",false]",
                                                           "execution batch of 100", "execution batch of 100",
                                                           "execution batch of 50"});
}

TEST_CASE("after a failed batch all transactions are requested one by one", "[plugins][driver-op-node]") {
    DriverWithBlock driver{101};
    SECTION("the node rejects batches") {
        driver.nodes.batch_responds(batch_rejection(-32600, "batch requests are not supported"));
    }
    SECTION("a proxy rejects batches") {
        driver.nodes.batch_responds({405, "no batches here"});
    }
    SECTION("the response is not an array") {
        driver.nodes.batch_responds({200, R"({"jsonrpc":"2.0","id":1,"result":"0x7e"})"});
    }
    SECTION("the response is not JSON") {
        driver.nodes.batch_responds({200, "[{\"id\":"});
    }
    const auto fetched = driver.payload_at(1);
    if (!fetched) FAIL(fetched.error().text);
    CHECK(DriverWithBlock::has_transactions(*fetched, 101));
    CHECK(driver.nodes.asked().size() == 2 + 101);
    CHECK(driver.nodes.asked()[1] == "execution batch of 100");
    CHECK(driver.nodes.asked()[2].starts_with("execution eth_getRawTransactionByBlockHashAndIndex [\"0x"));
}

TEST_CASE("transactions that are missing from a batch response are requested one by one",
          "[plugins][driver-op-node]") {
    // Of four calls, the first has no response and the third was too large. Unknown and repeated ids are
    // ignored.
    DriverWithBlock driver{4};
    driver.nodes.batch_responds(
        {200, R"([{"id":5,"result":"0x7e1003"},{"id":3,"result":"0x7e1001"},{"id":3,"result":"0xdead"},)"
              R"({"id":4,"error":{"code":-32003,"message":"response too large"}},{"id":99,"result":"0xdead"},)"
              R"({"id":"2","result":"0xdead"},{"id":null,"result":"0xdead"},7,{"id":2}])"});
    DriverWithBlock::DriverResult<std::string> fetched = driver.payload_at(1);
    if (!fetched) FAIL(fetched.error().text);
    // The single requests for the first and third get the first two queued responses.
    CHECK(json_slice(*fetched, "/executionPayload/transactions") ==
          R"(["0x7e1000","0x7e1001","0x7e1001","0x7e1003"])");
    REQUIRE(driver.nodes.asked().size() == 4);
    CHECK(driver.nodes.asked()[2].ends_with(",\"0x0\"]"));
    CHECK(driver.nodes.asked()[3].ends_with(",\"0x2\"]"));
}

TEST_CASE("an error within a batch or a timeout does not lead to single requests",
          "[plugins][driver-op-node]") {
    DriverWithBlock driver{3};
    driver.nodes.batch_responds({200, R"([{"id":2,"result":"0x7e1000"},{"id":3,"error":{"code":-32000,)"
                                      R"("message":"missing trie node"}},{"id":4,"result":"0x7e1002"}])"});
    CHECK_THAT(refused(driver.payload_at(1)).text, Catch::Contains("missing trie node"));
    CHECK(driver.nodes.asked().size() == 3);
    CHECK(driver.nodes.asked().back() == R"(execution eth_getBlockByNumber ["0x1",true])");

    OpNodeDriver late;
    late.nodes.responds(
        "eth_getBlockByNumber",
        HttpReply{200, R"({"result":{"number":"0x1","hash":"0x11","transactions":["0x1","0x2"]}})"});
    late.nodes.fails(raw_transaction, {HttpError::Kind::timed_out, "no answer"});
    CHECK_THAT(refused(late.payload_at(1)).text, Catch::Contains("no answer"));
    CHECK(late.nodes.asked().size() == 2);  // the header and the full block
}

TEST_CASE("a payload with a missing transaction is an error", "[plugins][driver-op-node]") {
    OpNodeDriver driver;
    driver.nodes.responds("eth_getBlockByNumber", recorded("okx", "eth_getBlockByNumber [\"0x1\", false]"));
    driver.nodes.result("eth_getRawTransactionByBlockHashAndIndex", "null");
    driver.nodes.result("eth_getRawTransactionByBlockHashAndIndex", "\"0x\"");
    driver.nodes.fails("eth_getRawTransactionByBlockHashAndIndex", {HttpError::Kind::timed_out, "late"});
    CHECK(refused(driver.payload_at(1)).status == CONDUCTOR_REMOTE_ERROR);
    CHECK(refused(driver.payload_at(1)).status == CONDUCTOR_REMOTE_ERROR);
    CHECK_THAT(refused(driver.payload_at(1)).text, Catch::Contains("\"execution\": late; "));
}

TEST_CASE("the head is read from a block with 100,000 transactions", "[plugins][driver-op-node]") {
    DriverWithBlock driver{100'000};
    static constexpr auto limit = 25s;  // for TSan, and for an unoptimised build on a busy machine
    const auto head =
        driver.wait<Block>([](auto& asked, auto done) { asked.unsafe_head(limit, std::move(done)); });
    if (!head) FAIL(head.error().text);
    CHECK(head->number == BlockNumber{1});
}
