// The real simnode as a process: how it sequences beside a conductor, gossips, and misbehaves on command.

#include <signal.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <set>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "tests/support/conductor_daemon.hpp"
#include "tests/support/simnode_process.hpp"
#include "tests/unit/simnode/conductor_double.hpp"
#include "tests/unit/simnode/running_node.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using simnode::Fault;
using simnode::test::ConductorDouble;

namespace {

bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

void gossip_to(const RunningNode& from, const RunningNode& to) {
    from.sim("sim_peers", "[[\"" + to.control_url() + "\"]]");
}

Fault hanging(const std::string& method, std::chrono::milliseconds time) {
    Fault fault;
    fault.method = method;
    fault.delay = time;
    return fault;
}

/// A stalled sequencer with at least four committed blocks, and a peer that has them.
struct StalledPair {
    TempDir work{"simnode-protocol"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work, "a", {"--safe-distance=3"}};
    RunningNode peer{work, "b", {"--safe-distance=3"}};
    std::uint64_t height{0};

    StalledPair() {
        gossip_to(node, peer);
        gossip_to(peer, node);
        node.use(conductor);
        REQUIRE(result_of(node.sequence()) == "null");
        REQUIRE(node.reaches(4));
        height = node.stall();
        REQUIRE(peer.reaches(height));
    }
    /// Lets the sequencer pass its old height, and waits for the peer.
    void go_on() const {
        node.sim("sim_stall", "[false]");
        REQUIRE(node.reaches(height + 2));
        (void)node.stall();
        REQUIRE(peer.reports("unsafe_l2", node.head_hash()));
    }
};

}  // namespace

TEST_CASE("each block is committed in order and with a correct hash before it becomes a head",
          "[simnode][sequence]") {
    const TempDir work{"simnode-sequence"};
    const bool binary = GENERATE(false, true);
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work, "a", {std::string{"--binary-commit="} + (binary ? "true" : "false")}};
    RunningNode peer{work, "b"};
    gossip_to(node, peer);
    node.use(conductor);
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(peer.reaches(4));
    CHECK(node.flag("active"));
    CHECK_FALSE(peer.flag("active"));

    const auto head = node.head_number();
    const auto committed = conductor.committed();
    REQUIRE(committed.size() >= head);
    std::uint64_t number = 0;
    for (const auto& block : committed) {
        CHECK(block.number.value() == ++number);
        CHECK(payload::check_block_hash(block).has_value());
        if (number > 1) CHECK(block.parent == committed[number - 2].hash);
    }
    const auto payload = payload::envelope_from_json(peer.sim("sim_payload", "[3]"));
    REQUIRE(payload.has_value());
    CHECK(payload->ssz == committed[2].ssz);
    CHECK(has(node.sim("sim_produced", "[2]"), to_hex(committed[2].hash)));
    CHECK_FALSE(has(node.sim("sim_produced", "[2]"), to_hex(committed[1].hash)));
    CHECK((conductor.calls("conductor_commitUnsafePayload") == 0) == binary);
}

TEST_CASE("a refused block does not become a head and is committed again", "[simnode][sequence]") {
    const TempDir work{"simnode-refused"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work, "a"};
    RunningNode peer{work, "b"};
    gossip_to(node, peer);
    node.use(conductor);
    conductor.refuse_commits("node is not the leader");
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(eventually(time_limit, [&] { return node.count("commits_failed") >= 1; }));
    CHECK(has(node.sim("sim_status"),
              "failed to commit unsafe payload to conductor: operation failed permanently after 2 attempts: "
              "node is not the leader"));
    CHECK(node.head_number() == 0);
    CHECK(peer.head_number() == 0);
    node.sim("sim_stopSequencing");  // each failed commit had two attempts
    CHECK(
        eventually(time_limit, [&] { return conductor.refused().size() == 2 * node.count("commits_failed"); }));

    conductor.refuse_commits({});
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(peer.reaches(1));
    CHECK(conductor.committed().front().hash == conductor.refused().front().hash);
}

TEST_CASE("a commit to a silent conductor fails after 1 s for both attempts", "[simnode][sequence]") {
    const TempDir work{"simnode-hanging"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work};
    node.use(conductor);
    conductor.set_fault(hanging("conductor_commitUnsafePayload", 20s));
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(eventually(time_limit, [&] { return node.count("commits_failed") >= 1; }));
    CHECK(has(node.sim("sim_status"), "context deadline exceeded"));
    node.sim("sim_stall", "[true]");  // each failed commit had time for only one attempt
    CHECK(eventually(time_limit, [&] {
        return conductor.calls("conductor_commitUnsafePayload") == node.count("commits_failed");
    }));
    CHECK(node.head_number() == 0);

    conductor.clear_faults();
    node.sim("sim_stall", "[false]");
    CHECK(node.reaches(1));
}

TEST_CASE("the sequencer starts without a conductor only after an override", "[simnode][override]") {
    const TempDir work{"simnode-override"};
    ConductorDouble conductor{ConductorDouble::Role::follower};
    RunningNode node{work, "a", {"--conductor=http://127.0.0.1:1"}};
    CHECK(has(node.sequence(),
              "sequencer leader check failed: operation failed permanently after 2 attempts: "
              "Post \\\"http://127.0.0.1:1\\\": dial tcp 127.0.0.1:1: connect: connection "
              "refused"));
    node.use(conductor);
    CHECK(has(node.sequence(), "sequencer is not the leader, aborting"));
    const auto asked = conductor.calls("conductor_leader");
    CHECK(asked == 1);

    node.override_leader();
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(3));
    CHECK(conductor.calls("conductor_leader") == asked);
    CHECK(conductor.committed().empty());

    node.sim("sim_restart", "[10]");  // the only way to clear it
    CHECK_FALSE(node.flag("overridden"));
    CHECK_FALSE(node.flag("active"));
    CHECK(node.head_number() >= 3);
    CHECK(has(node.sequence(), "sequencer is not the leader, aborting"));
}

TEST_CASE("a stop waits for the block in flight and answers with the head", "[simnode][stop]") {
    const TempDir work{"simnode-stop"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work};
    node.use(conductor);
    auto slow = hanging("conductor_commitUnsafePayload", 300ms);
    slow.takes_effect = true;
    conductor.set_fault(slow);
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(1));
    REQUIRE(eventually(time_limit,
                       [&] { return conductor.committed().size() >= 2; }));  // its response is still pending
    const auto head = result_of(node.cl("admin_stopSequencer"));
    CHECK(head == '"' + to_hex(conductor.committed().back().hash) + '"');
    CHECK(node.head_hash() == head.substr(1, 66));
    CHECK(has(node.cl("admin_stopSequencer"), "sequencer not running"));
    CHECK(conductor.calls("conductor_leader") == 2);  // one for the start, one for the stop
}

TEST_CASE("a stop does not wait for a block that could not be committed", "[simnode][stop]") {
    const TempDir work{"simnode-stop-failed"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work};
    node.use(conductor);
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(1));
    conductor.refuse_commits("conflicting payload at head");
    const auto failed = node.count("commits_failed");
    REQUIRE(eventually(time_limit, [&] { return node.count("commits_failed") > failed; }));
    const auto stopped_at = result_of(node.cl("admin_stopSequencer"));
    CHECK(stopped_at == '"' + node.head_hash() + '"');
    CHECK_FALSE(node.flag("active"));
}

TEST_CASE("blocks of hundreds of kilobytes are committed and gossiped in either form", "[simnode][size]") {
    const TempDir work{"simnode-size"};
    const auto* const form = GENERATE("--binary-commit=false", "--binary-commit=true");
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work, "a", {form, "--payload-bytes=400000"}};
    RunningNode peer{work, "b"};
    gossip_to(node, peer);
    node.use(conductor);
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(peer.reaches(2));
    CHECK(conductor.committed().front().ssz.size() > 400'000);
    CHECK(payload::check_block_hash(conductor.committed().front()).has_value());
}

TEST_CASE("a real conductord stores simnode's blocks from JSON and from SSZ", "[simnode][conductord]") {
    const TempDir work{"simnode-conductord"};
    const auto* const form = GENERATE("--binary-commit=false", "--binary-commit=true");
    ConductorDaemon conductor{{simnode_program().parent_path() / "conductord", work.path(), "seq-1", {}, {}}};
    conductor.start();
    REQUIRE(conductor.leads(10s));
    RunningNode node{work, "a", {form, "--payload-bytes=50000"}};
    node.sim("sim_conductor", "[\"http://127.0.0.1:" + std::to_string(conductor.port()) + "\"]");
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(5));
    CHECK(node.sim("sim_status").find("commits_failed\":0,") != std::string::npos);
    const auto stopped_at = result_of(node.cl("admin_stopSequencer"));
    CHECK(stopped_at == '"' + node.head_hash() + '"');
    CHECK(conductor.stop() == 0);
}

TEST_CASE("a lagging node ignores gossip and later fetches the missing blocks", "[simnode][gossip]") {
    const TempDir work{"simnode-lag"};
    RunningNode node{work, "a"};
    RunningNode peer{work, "b"};
    gossip_to(node, peer);
    gossip_to(peer, node);
    node.override_leader();
    peer.sim("sim_lag", "[true]");
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(4));
    CHECK(peer.head_number() == 0);
    CHECK(eventually(time_limit, [&] { return peer.count("gossip_ignored") >= 1; }));

    SECTION("with sync") {
        peer.sim("sim_lag", "[false]");
        CHECK(eventually(time_limit, [&] { return peer.head_number() + 1 >= node.head_number(); }));
    }
    SECTION("without sync") {
        peer.sim("sim_sync", "[false]");
        peer.sim("sim_lag", "[false]");
        REQUIRE(eventually(time_limit, [&] { return peer.count("queued") >= 2; }));
        CHECK(peer.head_number() == 0);
    }
}

TEST_CASE("a killed node restarts on its ports with genesis and fetches the chain from its peers",
          "[simnode][process]") {
    const TempDir work{"simnode-kill"};
    RunningNode node{work, "a"};
    RunningNode peer{work, "b"};
    gossip_to(node, peer);
    node.override_leader();
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(peer.reaches(2));
    const auto url = peer.cl_url();
    peer.kill();
    CHECK(peer.cl("admin_sequencerActive").empty());
    peer.start();
    REQUIRE(peer.serves());
    CHECK(peer.cl_url() == url);
    gossip_to(peer, node);
    CHECK(peer.reaches(3));
    CHECK(peer.stop() == 0);
    node.process().signal(SIGINT);
    CHECK(node.process().wait(5s) == 0);
}

TEST_CASE("a fault changes the response, with or without executing the call", "[simnode][fault]") {
    const TempDir work{"simnode-faults"};
    RunningNode node{work};
    node.override_leader();

    node.sim("sim_fault",
             R"(["cl",{"method":"admin_sequencerActive","kind":"error","text":"out of order","times":1}])");
    CHECK(has(node.cl("admin_sequencerActive"), R"("error":{"code":-32000,"message":"out of order"})"));
    CHECK(result_of(node.cl("admin_sequencerActive")) == "false");

    node.sim("sim_fault", R"(["el",{"kind":"nonsense","status":502,"text":"<html>"}])");
    HttpClient el{"127.0.0.1", node.el_port(), 5s};
    const auto nonsense =
        el.post("/", "application/json", R"({"jsonrpc":"2.0","id":1,"method":"eth_chainId"})");
    REQUIRE(nonsense.has_value());
    CHECK(nonsense->status == 502);
    CHECK(nonsense->body == "<html>");
    node.sim("sim_clearFaults");
    CHECK(result_of(node.el("eth_chainId")) == R"("0x385")");

    node.sim("sim_fault", R"(["cl",{"method":"admin_startSequencer","kind":"hang","ms":20000,"effect":true}])");
    HttpClient impatient{"127.0.0.1", node.cl_port(), 200ms};
    CHECK(rpc_call(impatient, "admin_startSequencer", "[\"" + node.head_hash() + "\"]").empty());
    CHECK(eventually(time_limit, [&] { return node.flag("active"); }));  // executed despite the fault
    node.sim("sim_stopSequencing");
    node.sim("sim_refuseStart", R"(["no prestate, cannot determine if sequencer start at 0x00 is safe"])");
    CHECK(has(node.sequence(), "no prestate"));
    CHECK_FALSE(node.flag("active"));
    node.sim("sim_refuseStart", R"([""])");
    CHECK(result_of(node.sequence()) == "null");

    CHECK(has(node.control("sim_fault", R"(["xl",{}])"), "no surface: xl"));
    CHECK(has(node.control("sim_fault", R"(["cl",{"kind":"flood"}])"), "no kind of fault: flood"));
}

TEST_CASE("a closed port refuses connections and can be reopened", "[simnode][fault]") {
    const TempDir work{"simnode-listener"};
    RunningNode node{work};
    node.sim("sim_listener", R"(["cl",false])");
    CHECK(node.cl("admin_sequencerActive").empty());
    CHECK(result_of(node.el("net_peerCount")) == R"("0x0")");
    CHECK_FALSE(node.flag("cl_open"));
    node.sim("sim_listener", R"(["cl",true])");
    CHECK(result_of(node.cl("admin_sequencerActive")) == "false");
}

TEST_CASE("the reported age, peer count, conductor flag and state root can be falsified", "[simnode][lie]") {
    const TempDir work{"simnode-lies"};
    RunningNode node{work, "a", {"--genesis-time=1700000000"}};
    node.sim("sim_skew", "[60,0]");
    CHECK(has(node.cl("optimism_syncStatus"), R"("timestamp":1699999940,"l1origin")"));
    node.sim("sim_peerCount", "[25]");
    CHECK(result_of(node.el("net_peerCount")) == R"("0x19")");
    CHECK(has(node.cl("opp2p_peerStats"), R"({"connected":25,)"));
    node.sim("sim_peerCount", "[null]");
    CHECK(result_of(node.el("net_peerCount")) == R"("0x0")");
    node.sim("sim_conductorEnabled", "[false]");
    CHECK(result_of(node.cl("admin_conductorEnabled")) == "false");
    const auto truth = node.el("eth_getBlockByNumber", R"(["latest",false])");
    node.sim("sim_falseBlocks", "[true]");
    CHECK(node.el("eth_getBlockByNumber", R"(["latest",false])") != truth);
    node.sim("sim_clearFaults");
    CHECK(node.el("eth_getBlockByNumber", R"(["latest",false])") == truth);
    CHECK(result_of(node.cl("admin_conductorEnabled")) == "true");
}

TEST_CASE("a stalled node stays active and seals no blocks", "[simnode][fault]") {
    const TempDir work{"simnode-stall"};
    RunningNode node{work};
    node.override_leader();
    node.sim("sim_stall", "[true]");
    CHECK(result_of(node.sequence()) == "null");
    std::this_thread::sleep_for(300ms);
    CHECK(node.head_number() == 0);
    CHECK(result_of(node.cl("admin_sequencerActive")) == "true");
    node.sim("sim_stall", "[false]");
    CHECK(node.reaches(1));
}

TEST_CASE("a posted payload is acknowledged at once and becomes the head after the insert delay",
          "[simnode][post]") {
    const TempDir work{"simnode-post"};
    RunningNode source{work, "a"};
    RunningNode node{work, "b"};
    source.override_leader();
    CHECK(result_of(source.sequence()) == "null");
    REQUIRE(source.reaches(2));
    const auto first = source.sim("sim_payload", "[1]");
    const auto second = source.sim("sim_payload", "[2]");
    const auto hash = to_hex(payload::envelope_from_json(first)->hash);

    node.override_leader();
    node.sim("sim_insertDelay", "[1500]");
    CHECK(result_of(node.cl("admin_postUnsafePayload", "[" + second + "]")) == "null");  // waits for its parent
    CHECK(result_of(node.cl("admin_postUnsafePayload", "[" + first + "]")) == "null");
    CHECK(has(node.cl("admin_startSequencer", "[\"" + hash + "\"]"), "block hash does not match: head 0x"));
    REQUIRE(node.reaches(2));

    // op-geth's responses are enough to rebuild each payload.
    const auto raw = node.el("eth_getRawTransactionByBlockHashAndIndex", "[\"" + hash + "\",\"0x0\"]");
    CHECK(has(first, result_of(raw)));
    CHECK(result_of(node.el("eth_getRawTransactionByBlockHashAndIndex", "[\"" + hash + "\",\"0x1\"]")) ==
          R"("0x")");
    CHECK(has(node.el("eth_getBlockByHash", "[\"" + hash + "\",true]"), R"("type":"0x7e")"));
    CHECK(result_of(node.el("eth_blockNumber")) == R"("0x2")");
}

TEST_CASE("a fork leaves the node on uncommitted blocks", "[simnode][fork]") {
    const TempDir work{"simnode-fork"};
    ConductorDouble conductor{ConductorDouble::Role::leader};
    RunningNode node{work};
    node.use(conductor);
    CHECK(result_of(node.sequence()) == "null");
    REQUIRE(node.reaches(3));
    CHECK_FALSE(result_of(node.cl("admin_stopSequencer")).empty());
    const auto head = node.head_number();
    const auto hash = node.head_hash();
    node.sim("sim_fork", "[1,2]");
    CHECK(node.head_number() == head + 1);
    std::set<std::string> committed;
    for (const auto& block : conductor.committed()) committed.insert(to_hex(block.hash));
    CHECK(committed.contains(hash));
    CHECK_FALSE(committed.contains(node.head_hash()));
}

TEST_CASE_METHOD(StalledPair, "after a reorganisation of L1 the sequencer builds a new branch",
                 "[simnode][l1]") {
    const std::string notice = GENERATE("now", "with-engine", "later");
    const auto newest = node.head_hash();
    const auto dropped = node.hash_at(3);
    const auto kept = node.hash_at(2);
    node.drop_by_l1(dropped, notice);
    peer.drop_by_l1(dropped, "now");
    CHECK(node.reports("unsafe_l2", notice == "later" ? newest : kept));
    CHECK(node.head_hash() == (notice == "with-engine" ? kept : newest));
    go_on();
    CHECK(peer.hash_at(2) == kept);
    CHECK(peer.hash_at(3) != dropped);
    CHECK(to_hex(conductor.committed().at(height).parent) == kept);
}

TEST_CASE_METHOD(StalledPair, "a node takes a dropped block again, and leaves it when it builds",
                 "[simnode][l1]") {
    const auto dropped = peer.hash_at(3);
    const auto kept = peer.hash_at(2);
    peer.override_leader();
    peer.drop_by_l1(dropped, "now");
    CHECK(has(peer.sequence(), "block hash does not match: head " + kept + ":2"));
    CHECK(result_of(peer.cl("admin_postUnsafePayload", "[" + node.sim("sim_payload", "[3]") + "]")) == "null");
    CHECK(peer.reports("unsafe_l2", dropped));
    CHECK(result_of(peer.cl("admin_startSequencer", "[\"" + dropped + "\"]")) == "null");
    REQUIRE(peer.reaches(height + 1));
    CHECK(peer.hash_at(3) != dropped);
    CHECK(node.hash_at(3) == dropped);  // it has not noticed
}

TEST_CASE_METHOD(StalledPair, "after a reorganisation a stop hangs while the conductor leads",
                 "[simnode][l1]") {
    const auto kept = node.hash_at(2);
    node.drop_by_l1(node.hash_at(3), "now");
    HttpClient impatient{"127.0.0.1", node.cl_port(), 200ms};
    CHECK(rpc_call(impatient, "admin_stopSequencer").empty());
    CHECK(node.flag("active"));
    const ConductorDouble follower{ConductorDouble::Role::follower};
    node.use(follower);
    CHECK(result_of(node.cl("admin_stopSequencer")) == '"' + kept + '"');
}

TEST_CASE_METHOD(StalledPair, "derived blocks are safe, and the sequencer builds on them", "[simnode][l1]") {
    CHECK(peer.reports("safe_l2", node.hash_at(height - 3)));
    const auto replaced = GENERATE(0U, 2U);
    const auto params = "[" + std::to_string(height - replaced) + ",1]";
    const auto derived = node.sim("sim_derive", params).substr(1, 66);
    CHECK(peer.sim("sim_derive", params).substr(1, 66) == derived);
    CHECK(node.head_hash() == derived);
    CHECK(node.reports("safe_l2", derived));
    go_on();
    CHECK(to_hex(conductor.committed().at(height).parent) == derived);
}

TEST_CASE_METHOD(StalledPair, "the safe head does not follow a fork", "[simnode][l1]") {
    const auto safe = peer.hash_at(height - 3);
    peer.sim("sim_fork", "[0,20]");
    CHECK(peer.reports("safe_l2", safe));
}

TEST_CASE_METHOD(StalledPair, "a block that the engine refuses is built again", "[simnode][l1]") {
    node.sim("sim_buildInvalid", "[true]");
    go_on();
    const auto committed = conductor.committed();
    CHECK(committed.at(height).number == committed.at(height + 1).number);
    CHECK(to_hex(committed.at(height + 1).hash) == peer.hash_at(height + 1));
}

TEST_CASE("an invalid flag and a taken port are reported", "[simnode][flags]") {
    const TempDir work{"simnode-flags"};
    const auto refused = [&](const std::vector<std::string>& arguments, int code, const std::string& text) {
        DaemonProcess process{{simnode_program(), arguments, {}, work.path() / "refused.log"}};
        INFO(text);
        CHECK(process.wait(30s) == code);
        CHECK(has(process.output(), text));
    };
    refused({"--block-time-ms=0"}, 2, "--block-time-ms: not a number from 1 to 3600000: 0");
    refused({"--cl-port", "65536"}, 2, "--cl-port: not a number from 0 to 65535: 65536");
    refused({"--peer=127.0.0.1:1"}, 2, "--peer: not a URL of the form http://127.0.0.1:8547: 127.0.0.1:1");
    refused({"--binary-commit=yes"}, 2, "--binary-commit: neither true nor false: yes");
    refused({"--colour=1"}, 2, "unknown flag --colour");
    refused({"--peer"}, 2, "--peer lacks its value");
    const RunningNode node{work};
    refused({"--el-port=" + std::to_string(node.el_port())}, 1, std::to_string(node.el_port()));
}
