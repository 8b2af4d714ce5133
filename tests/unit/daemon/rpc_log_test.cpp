// The audit log records the client and outcome of each change, but no reads or commits.
#include "core/daemon/rpc_log.hpp"

#include <catch2/catch.hpp>

#include "core/lib/runtime/logging.hpp"

using namespace conductor;
using namespace std::chrono_literals;

namespace {

rpc::CallRecord call_of(std::string_view method, bool changes) {
    rpc::CallRecord record;
    record.method = record.method_as_sent = method;
    record.id = "7";
    record.peer = "10.0.0.9:4711";
    record.is_write = changes;
    record.took = 2ms;
    return record;
}

}  // namespace

TEST_CASE("a call that changes something leaves a line with method, parameters, peer and outcome",
          "[daemon][rpc-log]") {
    const logging::Capture log;
    daemon::RpcLog rpc_log;
    auto record = call_of("conductor_removeServer", true);
    record.params = R"(["seq-2",0])";
    rpc_log.call_answered(record);
    CHECK(log.contains(R"(lvl=info msg="operator's call" method=conductor_removeServer params="[\"seq-2\",0]" )"
                       R"(peer=10.0.0.9:4711 outcome=done event=audit)"));

    record.error = "node is not the leader";
    record.error_code = -32000;
    rpc_log.call_answered(record);
    CHECK(log.contains("outcome=\"node is not the leader\""));
    CHECK(log.contains(R"(lvl=warn msg="Served conductor_removeServer" conn=10.0.0.9:4711 reqid=7)"));
}

TEST_CASE("reads, commits and proxied calls are not audited", "[daemon][rpc-log]") {
    const logging::Capture log;
    daemon::RpcLog rpc_log;
    rpc_log.call_answered(call_of("conductor_leader", false));
    rpc_log.call_answered(call_of("conductor_commitUnsafePayload", true));
    rpc_log.call_answered(call_of("miner_setMaxDASize", true));
    CHECK_FALSE(log.contains("operator's call"));
    CHECK(log.contains("lvl=debug msg=\"Served conductor_leader\""));
}

TEST_CASE("a proxied miner_setMaxDASize is logged as in op-conductor", "[daemon][rpc-log]") {
    const logging::Capture log;
    daemon::RpcLog rpc_log;
    auto record = call_of("miner_setMaxDASize", true);
    rpc_log.call_answered(record);
    CHECK(log.contains("lvl=debug msg=\"successfully proxied miner_setMaxDASize call\""));
    record.error_code = -32601;
    record.error = "the method miner_setMaxDASize does not exist/is not available";
    rpc_log.call_answered(record);
    CHECK(log.contains("lvl=debug msg=\"proxy miner_setMaxDASize call returned an RPC error\""));
    record.error_code = -32000;
    record.error = "Post \"http://127.0.0.1:1\": dial tcp 127.0.0.1:1: connect: connection refused";
    record.call_lost = true;
    rpc_log.call_answered(record);
    CHECK(log.contains("lvl=warn msg=\"proxy miner_setMaxDASize call failed\""));
}

TEST_CASE("text from a client is truncated in the log", "[daemon][rpc-log]") {
    const logging::Capture log;
    daemon::RpcLog rpc_log;
    const std::string long_text(100'000, 'x');
    auto record = call_of("conductor_stop", true);
    record.method_as_sent = record.id = record.params = long_text;
    rpc_log.call_answered(record);
    for (const auto& line : log.lines()) CHECK(line.size() < 1000);
}

TEST_CASE("a flood of failed commits leaves few lines", "[daemon][rpc-log]") {
    const logging::Capture log;
    daemon::RpcLog rpc_log;
    auto call = call_of("conductor_commitUnsafePayload", true);
    call.error_code = -32000;
    rpc::CommitRecord commit{};
    commit.error = call.error = "node is not the leader";
    for (int i = 0; i < 1000; ++i) {
        rpc_log.commit_answered(commit);
        rpc_log.call_answered(call);
    }
    CHECK(log.contains("event=commit_failed"));
    CHECK(log.lines().size() < 100);
}
