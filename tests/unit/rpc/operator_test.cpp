// The operator methods pass their arguments to the control loop and the cluster, and return their errors.
#include <catch2/catch.hpp>

#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"

using namespace conductor;
using namespace conductor::rpc;
using namespace conductor::rpc::test;
using namespace std::chrono_literals;

namespace {

std::string call(RpcFixture& fixture, const std::string& method, const std::string& params = "[]") {
    RawClient client{fixture.port()};
    REQUIRE(client.send(json_post(R"({"jsonrpc":"2.0","id":1,"method":"conductor_)" + method +
                                  R"(","params":)" + params + "}")));
    auto answer = client.receive();
    REQUIRE(answer);
    return answer->body;
}

const std::string null_result{"{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":null}\n"};

std::string refused(int code, const std::string& message) {
    return R"({"jsonrpc":"2.0","id":1,"error":{"code":)" + std::to_string(code) + R"(,"message":")" + message +
           "\"}}\n";
}

}  // namespace

TEST_CASE("each control method calls its operation once", "[rpc][operator]") {
    RpcFixture fixture;
    for (const std::string method : {"pause", "resume", "stop", "waivePeerCheck"})
        CHECK(call(fixture, method) == null_result);
    CHECK(fixture.operators.received() == std::vector<std::string>{"pause", "resume", "stop", "waive"});
}

TEST_CASE("an error of the operation is returned unchanged", "[rpc][operator]") {
    RpcFixture fixture;
    const std::string why{"cannot resume because failed to get sequencer active status: EOF"};
    fixture.operators.answer_with(why);
    CHECK(call(fixture, "resume") == refused(-32000, why));
}

TEST_CASE("an override without a value means true, null means false", "[rpc][operator][S-34]") {
    RpcFixture fixture;
    CHECK(call(fixture, "overrideLeader", "[]") == null_result);
    CHECK(call(fixture, "overrideLeader", "null") == null_result);
    CHECK(call(fixture, "overrideLeader", "[true]") == null_result);
    CHECK(call(fixture, "overrideLeader", "[null]") == null_result);
    CHECK(call(fixture, "overrideLeader", "[false]") == null_result);
    CHECK(fixture.operators.received() == std::vector<std::string>{"override on", "override on", "override on",
                                                                   "override off", "override off"});
    CHECK(call(fixture, "overrideLeader", "[\"yes\"]").find("-32602") != std::string::npos);
    CHECK(fixture.operators.received().size() == 5);
}

TEST_CASE("the second argument of an override is a time to live in whole seconds", "[rpc][operator]") {
    RpcFixture fixture;
    CHECK(call(fixture, "overrideLeader", "[true,90]") == null_result);
    CHECK(call(fixture, "overrideLeader", "[true,null]") == null_result);
    CHECK(call(fixture, "overrideLeader", "[false,null]") == null_result);
    CHECK(fixture.operators.received() ==
          std::vector<std::string>{"override on for 90 s", "override on", "override off"});

    const std::string type{"invalid argument 1: json: cannot unmarshal "};
    CHECK(call(fixture, "overrideLeader", "[true,true]") ==
          refused(-32602, type + "bool into Go value of type uint64"));
    CHECK(call(fixture, "overrideLeader", "[true,1.5]") ==
          refused(-32602, type + "number 1.5 into Go value of type uint64"));
    CHECK(call(fixture, "overrideLeader", "[true,-1]") ==
          refused(-32602, type + "number -1 into Go value of type uint64"));
    const std::string range{"invalid argument 1: the time to live is 1 to 31536000 seconds"};
    CHECK(call(fixture, "overrideLeader", "[true,0]") == refused(-32602, range));
    CHECK(call(fixture, "overrideLeader", "[true,31536001]") == refused(-32602, range));
    CHECK(call(fixture, "overrideLeader", "[true,18446744073709551615]") == refused(-32602, range));
    CHECK(call(fixture, "overrideLeader", "[false,90]") ==
          refused(-32602, "invalid argument 1: only an override that is set has a time to live"));
    CHECK(call(fixture, "overrideLeader", "[true,90,1]") ==
          refused(-32602, "too many arguments, want at most 2"));
    CHECK(fixture.operators.received().size() == 3);
}

TEST_CASE("pause and override receive the client's address", "[rpc][operator]") {
    RpcFixture fixture;
    const std::string method = GENERATE(as<std::string>{}, "pause", "overrideLeader");
    CAPTURE(method);
    CHECK(call(fixture, method) == null_result);
    CHECK(fixture.operators.by().starts_with("127.0.0.1:"));
    CHECK(call(fixture, "pause", "[1]") == refused(-32602, "too many arguments, want at most 0"));
}

TEST_CASE("changes of the membership carry id, address and version", "[rpc][operator]") {
    RpcFixture fixture;
    (void)call(fixture, "addServerAsVoter", R"(["b","10.0.0.2:50050",7])");
    (void)call(fixture, "addServerAsNonvoter", R"(["b","10.0.0.2:50050"])");
    (void)call(fixture, "demoteVoter", R"(["b",18446744073709551615])");
    (void)call(fixture, "removeServer", R"(["b",null])");
    CHECK(fixture.operators.received() ==
          std::vector<std::string>{"add voter b 10.0.0.2:50050 7", "add nonvoter b 10.0.0.2:50050 0",
                                   "demote b  18446744073709551615", "remove b  0"});
}

TEST_CASE("a transfer is passed on with or without a target", "[rpc][operator]") {
    RpcFixture fixture;
    CHECK(call(fixture, "transferLeader") == null_result);
    CHECK(call(fixture, "transferLeaderToServer", R"(["b","10.0.0.2:50050"])") == null_result);
    CHECK(call(fixture, "transferLeaderToServer", R"(["b","10.0.0.2:50050",0])") == null_result);
    CHECK(call(fixture, "transferLeaderToServer", R"(["b"])").find("required argument 1") != std::string::npos);
    CHECK(fixture.operators.received() == std::vector<std::string>{"transfer to anybody",
                                                                   "transfer b 10.0.0.2:50050",
                                                                   "transfer b 10.0.0.2:50050"});
}

TEST_CASE("a transfer to an empty id is not treated as a transfer without a target", "[rpc][operator]") {
    RpcFixture fixture;
    for (const auto* const params : {R"(["",""])", R"([null,null])"})
        CHECK(call(fixture, "transferLeaderToServer", params) == null_result);
    CHECK(fixture.operators.received() == std::vector<std::string>{"transfer  ", "transfer  "});
}

TEST_CASE("a membership change returns its warning next to the result, except with compat=go",
          "[rpc][operator]") {
    auto options = op_conductor_options();
    options.compat_go = GENERATE(false, true);
    RpcFixture fixture{options};
    fixture.operators.warning = R"("b" is paused)";
    const std::string warned = R"({"jsonrpc":"2.0","id":1,"result":null,"warning":"\"b\" is paused"})";
    CHECK(call(fixture, "addServerAsVoter", R"(["b","x:1"])") ==
          (options.compat_go ? null_result : warned + '\n'));
}

TEST_CASE("conductor_transferLeader fails on a follower, except with compat=go", "[rpc][operator]") {
    auto options = op_conductor_options();
    options.compat_go = GENERATE(false, true);
    RpcFixture fixture{options};
    fixture.operators.answer_with("node is not the leader");
    CHECK(call(fixture, "transferLeader") ==
          (options.compat_go ? null_result : refused(-32000, "node is not the leader")));
    CHECK(call(fixture, "transferLeaderToServer", R"(["b","x:1"])") ==
          refused(-32000, "node is not the leader"));
    CHECK(call(fixture, "removeServer", R"(["b"])") == refused(-32000, "node is not the leader"));
    fixture.operators.answer_with("cannot find peer");
    CHECK(call(fixture, "transferLeader") == refused(-32000, "cannot find peer"));
}

TEST_CASE("rpc.enable-admin adds effectiveConfig and resetUnsafeHead, which needs a full hash",
          "[rpc][operator]") {
    auto options = op_conductor_options();
    CHECK(call(*std::make_unique<RpcFixture>(options), "resetUnsafeHead", "[]").find("-32601") !=
          std::string::npos);
    options.admin = true;
    RpcFixture fixture{options};
    CHECK(call(fixture, "effectiveConfig") == "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{\"options\":{}}}\n");
    const std::string hash = "0x" + std::string(64, 'a');
    CHECK(call(fixture, "resetUnsafeHead", "[\"" + hash + "\"]") == null_result);
    CHECK(fixture.operators.received() == std::vector<std::string>{"reset " + hash});
    for (const std::string& wrong :
         std::vector<std::string>{"0x", "0x12", std::string(64, 'a'), hash + "00", "0x" + std::string(64, 'g')})
        CHECK(call(fixture, "resetUnsafeHead", "[\"" + wrong + "\"]") ==
              refused(-32602, "invalid argument 0: a block hash is 0x and 64 hexadecimal digits"));
    CHECK(call(fixture, "resetUnsafeHead", "[]").find("required argument 0") != std::string::npos);
    const std::string why{"cannot reset: not every member is known to be conductord: seq-2"};
    fixture.operators.answer_with(why);
    CHECK(call(fixture, "resetUnsafeHead", "[\"" + hash + "\"]") == refused(-32000, why));
}

TEST_CASE("a hanging operation times out before the write timeout", "[rpc][operator]") {
    auto options = op_conductor_options();
    options.http.write_timeout = 250ms;
    RpcFixture fixture{options};
    fixture.operators.hold_back();
    CHECK(call(fixture, "pause").find("-32002") != std::string::npos);
}
