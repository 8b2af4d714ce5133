// Scenarios of tests/architecture/scenarios.txt that need only one daemon and its simnode.

#include <catch2/catch.hpp>
#include <thread>

#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "tests/integration/sequencing.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

constexpr const char* start_call = "admin_startSequencer";
constexpr const char* stop_call = "admin_stopSequencer";
constexpr const char* post_call = "admin_postUnsafePayload";

/// Covers several health rounds and retries, so a forbidden call would have happened.
constexpr auto some_rounds = 800ms;

/// The daemon becomes unhealthy while another process holds its directory, so it is F-F-F when it is elected.
void start_unhealthy(SequencingHost& host) {
    storage::PosixFiles files;
    storage::StoreOptions options;
    options.directory = host.daemon().store().string();
    const auto held = storage::LogStore::open(files, options);
    REQUIRE(held.has_value());
    host.make_head_stale(true);
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_sequencerHealthy", "false"));
    CHECK(host.returns("conductor_leader", "false"));
}

/// Produces blocks, then stops sequencer and daemon. The node stays at the replicated head.
void leave_chain(SequencingHost& host, std::uint64_t blocks = 2) {
    REQUIRE(host.sequence(blocks));
    REQUIRE(host.pause_and_stop());
    REQUIRE(host.daemon().stop() == 0);
}

}  // namespace

TEST_CASE("a sole voter that is resumed before the first commit starts from its own head",
          "[sequencing][S-5]") {
    SequencingHost host{"empty"};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_leader", "true"));
    REQUIRE(host.returns("conductor_paused", "true"));
    CHECK(host.calls(start_call) == 0);
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.produces(3));
    CHECK(host.returns("conductor_active", "true"));
    CHECK(host.calls(start_call) == 1);
    CHECK(host.logged("no unsafe head") == 0);
    CHECK(host.status("/readyz") == 200);
}

TEST_CASE("a leader two blocks behind without repair posts nothing and does not start", "[sequencing][S-35]") {
    SequencingHost host{"behind-2", {{"OP_CONDUCTOR_UNSAFE_REPAIR_DEPTH", "1"}}};
    leave_chain(host, 3);
    (void)host.node().sim("sim_fork", "[2,0]");
    const auto starts = host.calls(start_call);
    start_unhealthy(host);
    CHECK(host.logs("unsafe head mismatch"));
    std::this_thread::sleep_for(some_rounds);
    CHECK(host.calls(start_call) == starts);
    CHECK(host.calls(post_call) == 0);
}

TEST_CASE("a follower starts, stops and transfers nothing while its health comes and goes",
          "[sequencing][S-36]") {
    SequencingHost host{"follower", {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}}};
    host.make_head_stale(true);
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_sequencerHealthy", "false"));
    host.make_head_stale(false);
    REQUIRE(host.returns("conductor_sequencerHealthy", "true"));
    host.make_head_stale(true);
    REQUIRE(host.returns("conductor_sequencerHealthy", "false"));
    CHECK(host.calls(start_call) == 0);
    CHECK(host.calls(stop_call) == 0);
    CHECK(host.logged("transferring leadership") == 0);
    CHECK(host.returns("conductor_leader", "false"));
}

TEST_CASE("a new leader at the replicated head starts exactly once, with that hash", "[sequencing][S-37]") {
    SequencingHost host{"equal"};
    leave_chain(host);
    const auto starts = host.calls(start_call);
    const auto head = host.node().head_hash();
    REQUIRE(host.start_daemon());
    CHECK(host.returns("conductor_active", "true"));
    CHECK(host.produces(2));
    CHECK(host.calls(start_call) == starts + 1);
    CHECK(host.logs("head=" + head));
}

TEST_CASE("a leader one block behind whose post fails posts again, and starts once", "[sequencing][S-37]") {
    SequencingHost host{"post-fails"};
    leave_chain(host);
    (void)host.node().sim("sim_fork", "[1,0]");
    host.fault("cl", R"({"method":"admin_postUnsafePayload","kind":"error","text":"not now","times":1})");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    CHECK(host.produces(2));
    CHECK(host.logs("failed to post unsafe head payload envelope to op-node"));
    CHECK(host.calls(post_call) == 2);
    CHECK(host.calls(start_call) == starts + 1);
}

TEST_CASE("a restarted daemon that regains leadership leaves its producing node alone", "[sequencing][S-27]") {
    SequencingHost host{"regain", {{"OP_CONDUCTOR_SHUTDOWN_TRANSFER_LEADERSHIP", "false"}}};
    REQUIRE(host.sequence());
    const auto starts = host.calls(start_call);
    host.daemon().process().kill_hard();
    // With a slow node, the member is elected before it knows that the node sequences.
    if (GENERATE(false, true)) {
        host.fault("cl", R"({"method":"admin_conductorEnabled","kind":"hang","ms":400})");
        host.fault("cl", R"({"method":"admin_sequencerActive","kind":"hang","ms":400})");
    }
    REQUIRE(host.start_daemon());
    CHECK(host.returns("conductor_leader", "true"));
    CHECK(host.returns("conductor_active", "true"));
    CHECK(host.produces(3));
    CHECK(host.calls(stop_call) == 0);
    CHECK(host.calls(start_call) == starts);
}

TEST_CASE("an unhealthy sole voter keeps producing", "[sequencing][S-24][S-39]") {
    SequencingHost host{"unhealthy"};
    REQUIRE(host.sequence());
    host.make_head_stale(true);
    CHECK(host.logs("Sequencer is unhealthy"));
    CHECK(host.logs("event=waiting"));
    CHECK(host.produces(2));
    CHECK(host.calls(stop_call) == 0);
    CHECK(host.returns("conductor_leader", "true"));
    host.make_head_stale(false);
    CHECK(host.produces(2));
    CHECK(host.returns("conductor_active", "true"));
    CHECK(host.returns("conductor_sequencerHealthy", "true"));
}

TEST_CASE("a failed stop is retried until it succeeds", "[sequencing][S-39]") {
    SequencingHost host{"stop-fails"};
    REQUIRE(host.sequence());
    host.fault("cl", R"({"method":"admin_stopSequencer","kind":"error","text":"not now","times":2})");
    host.provoke_stop();
    CHECK(host.logs("failed to stop sequencer: "));
    CHECK(host.logs("stopped sequencer"));
    CHECK(host.calls(stop_call) >= 3);
    host.heal();
    CHECK(host.produces(1));
}

TEST_CASE("on a stalled chain a new leader starts although it is not healthy, and then waits for health",
          "[sequencing][S-40]") {
    SequencingHost host{"stalled"};
    leave_chain(host);
    const auto stops = host.calls(stop_call);
    start_unhealthy(host);
    CHECK(host.logs("started sequencer"));
    CHECK(host.logs("waiting for sequencing to become healthy by itself"));
    CHECK(host.produces(2));
    CHECK(host.calls(stop_call) == stops);
    CHECK(host.logged("transferring leadership") == 0);
    host.make_head_stale(false);
    CHECK(host.returns("conductor_sequencerHealthy", "true"));
    CHECK(host.produces(2));
    CHECK(host.calls(stop_call) == stops);
}

TEST_CASE("a sole voter whose node fails its checks produces once the node answers", "[sequencing][S-40]") {
    SequencingHost host{"node-down"};
    leave_chain(host);
    const auto starts = host.calls(start_call);
    host.fault("cl", R"({"method":"optimism_syncStatus","kind":"error","text":"down"})");
    host.fault("cl", R"({"method":"opp2p_peerStats","kind":"error","text":"down"})");
    REQUIRE(host.start_daemon());
    CHECK(host.logs("cannot connect to sequencer rpc endpoints"));
    host.heal();
    CHECK(host.produces(1));
    CHECK(host.calls(start_call) > starts);
}

TEST_CASE("a pause during a start that hangs is acknowledged at once, and nothing more is called",
          "[sequencing][S-42]") {
    SequencingHost host{"pause"};
    leave_chain(host);
    host.fault("cl", R"({"method":"admin_startSequencer","kind":"hang","ms":10000})");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    REQUIRE(eventually(time_limit, [&] { return host.calls(start_call) == starts + 1; }));
    CHECK(host.ask("conductor_pause") == "null");
    // The response came before the end of the start. sequencing_faults.cpp measures how long it takes.
    const auto log = host.daemon().process().output();
    CHECK(log.find("failed to start sequencer") == std::string::npos);
    CHECK(log.find("event=seq_start_ok") == std::string::npos);
    const auto stops = host.calls(stop_call);
    std::this_thread::sleep_for(some_rounds);
    CHECK(host.calls(start_call) == starts + 1);
    CHECK(host.calls(stop_call) == stops);
    host.heal();
    const auto looks = host.calls("admin_sequencerActive");
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.calls("admin_sequencerActive") > looks);
    CHECK(host.produces(1));
}

TEST_CASE("a paused leader makes no call when its health changes, and a second pause succeeds",
          "[sequencing][S-43]") {
    SequencingHost host{"paused"};
    REQUIRE(host.sequence());
    CHECK(host.ask("conductor_pause") == "null");
    CHECK(host.ask("conductor_pause") == "null");
    const auto starts = host.calls(start_call);
    for (int i = 0; i < 2; ++i) {
        host.make_head_stale(true);
        REQUIRE(host.returns("conductor_sequencerHealthy", "false"));
        host.make_head_stale(false);
        REQUIRE(host.returns("conductor_sequencerHealthy", "true"));
    }
    CHECK(host.calls(start_call) == starts);
    CHECK(host.calls(stop_call) == 0);
    CHECK(host.logged("transferring leadership") == 0);
    CHECK(host.logged("msg=\"operator's call\" method=conductor_pause params=[] peer=127.0.0.1:") == 2);
    CHECK(host.node().flag("active"));
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.produces(1));
    CHECK(host.ask("conductor_pause") == "null");
    CHECK(host.ask("conductor_stop") == "null");
    CHECK(host.daemon().process().wait(time_limit) == 0);
}

TEST_CASE("a node that is restarted under a leader produces again without a change of leadership",
          "[sequencing][S-44]") {
    SequencingHost host{"restarted"};
    REQUIRE(host.sequence());
    const auto terms = host.logged("Leadership status changed");
    (void)host.node().sim("sim_restart", "[300]");
    CHECK(host.produces(2));
    CHECK(host.logged("Leadership status changed") == terms);
    CHECK(host.logs("sequencer active status updated"));
}

TEST_CASE("the leader restarts a sequencer that was stopped by hand", "[sequencing]") {
    SequencingHost host{"by-hand"};
    REQUIRE(host.sequence());
    (void)host.node().sim("sim_stopSequencing");
    CHECK(host.produces(2));
    CHECK(host.returns("conductor_active", "true"));
}

TEST_CASE("a leader whose node is blocks behind posts each in order and starts", "[sequencing][S-46]") {
    const auto gap = GENERATE(1U, 5U, 32U);
    SequencingHost host{"gap-" + std::to_string(gap), {}, {"--block-time-ms=20"}};
    leave_chain(host, gap + 1);
    (void)host.node().sim("sim_fork", "[" + std::to_string(gap) + ",0]");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    CHECK(host.produces(1, 10s));
    CHECK(host.calls(post_call) == gap);
    CHECK(host.calls(start_call) == starts + 1);
}

TEST_CASE("a leader posts more than the repair depth where no other voter has it", "[sequencing]") {
    SequencingHost host{"gap-alone", {{"OP_CONDUCTOR_UNSAFE_REPAIR_DEPTH", "4"}}, {"--block-time-ms=20"}};
    leave_chain(host, 71);
    (void)host.node().sim("sim_fork", "[70,0]");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    CHECK(host.produces(1, 10s));
    CHECK(host.calls(post_call) == 70);
    CHECK(host.calls(start_call) == starts + 1);
}

TEST_CASE("a leader whose node is ahead commits the node's head before it starts on it", "[sequencing][S-65]") {
    const std::string raw_transaction{"eth_getRawTransactionByBlockHashAndIndex"};
    const bool batches = GENERATE(true, false);
    SequencingHost host{batches ? "ahead" : "ahead-one-by-one", {}, {"--payload-bytes=350000"}};
    leave_chain(host);
    (void)host.node().sim("sim_fork", "[0,3]");
    const auto head = host.node().head_hash();
    // The driver first reads the head's deposit, to compare its origin with the one that the node reports.
    const auto earlier = host.calls(raw_transaction);
    host.daemon().set("OP_CONDUCTOR_PAUSED", "true");
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_leader", "true"));
    REQUIRE(eventually(time_limit, [&] { return host.calls(raw_transaction) > earlier; }));
    const auto before = host.calls(raw_transaction);
    // An engine without batches rejects the first request as a whole.
    if (!batches)
        host.fault("el", R"({"method":")" + raw_transaction + R"(","kind":"error","text":"no","times":1})");
    REQUIRE(host.returns("conductor_resume", "null"));
    CHECK(host.produces(1));
    CHECK(host.logs("head=" + head));
    // The deposit and four more: in one batch, or asked for again one by one.
    CHECK(host.calls(raw_transaction) - before == (batches ? 5 : 10));
}

TEST_CASE("a node that is ahead with a wrong block hash is neither committed nor started",
          "[sequencing][S-65]") {
    SequencingHost host{"false-blocks", with_metrics()};
    leave_chain(host);
    const auto replicated = static_cast<double>(host.node().head_number());
    (void)host.node().sim("sim_fork", "[0,1]");
    (void)host.node().sim("sim_falseBlocks", "[true]");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    CHECK(host.logs("failed to execute step"));
    std::this_thread::sleep_for(some_rounds);
    CHECK(host.calls(start_call) == starts);
    CHECK(host.logged("started sequencer") == 0);
    CHECK(eventually(time_limit, [&] { return host.metric("start_wedged") == 1.0; }));
    CHECK(host.metric("unsafe_head_number{source=\"fsm\"}") == replicated);
    CHECK(host.metric("commit_total{result=\"success\"}").value_or(0) == 0.0);
}

TEST_CASE("a node on a fork at the replicated height is not started", "[sequencing]") {
    SequencingHost host{"fork"};
    leave_chain(host);
    (void)host.node().sim("sim_fork", "[1,1]");
    const auto starts = host.calls(start_call);
    REQUIRE(host.start_daemon());
    CHECK(host.logs("unsafe head mismatch"));
    std::this_thread::sleep_for(some_rounds);
    CHECK(host.calls(start_call) == starts);
    CHECK(host.calls(post_call) == 0);
}

TEST_CASE("an operator can reset the head to another branch, but only to the node's newest block",
          "[sequencing]") {
    SequencingHost host{"reset", {{"OP_CONDUCTOR_RPC_ENABLE_ADMIN", "true"}}};
    leave_chain(host, 4);
    (void)host.node().sim("sim_fork", "[3,1]");  // two numbers below the replicated head
    REQUIRE(host.start_daemon());
    REQUIRE(host.logs("unsafe head mismatch"));
    const auto starts = host.calls(start_call);
    const auto elsewhere = host.ask("conductor_resetUnsafeHead", "[\"0x" + std::string(64, '1') + "\"]");
    CHECK(elsewhere.find("cannot reset: the newest block of the execution layer is 0x") != std::string::npos);
    CHECK(host.calls(start_call) == starts);

    const auto head = host.node().head_hash();
    CHECK(host.ask("conductor_resetUnsafeHead", "[\"" + head + "\"]") == "null");
    CHECK(host.logged("the unsafe head was reset by an operator") == 1);
    CHECK(host.produces(2));
    CHECK(host.logs("head=" + head));
    // The reset outlives a restart, as any entry does.
    REQUIRE(host.pause_and_stop());
    REQUIRE(host.daemon().stop() == 0);
    REQUIRE(host.start_daemon());
    CHECK(host.produces(1));
}

TEST_CASE("a sibling of the replicated head is refused, and the node is restarted on the head",
          "[sequencing][S-67]") {
    SequencingHost host{"sibling"};
    REQUIRE(host.sequence());
    const auto [head, sibling] = host.sibling_of_head();
    CHECK(host.ask("conductor_commitUnsafePayload", "[" + sibling + "]").find("conflicting payload at head") !=
          std::string::npos);
    (void)host.node().sim("sim_stall", "[false]");
    CHECK(host.logs("stopped sequencer"));
    CHECK(host.produces(1));
    CHECK(host.calls(post_call) == 1);
    CHECK(host.logs("head=" + head));
    CHECK(host.ask("conductor_leader") == "true");
}

TEST_CASE("under compat=go a leader that is resumed before the first commit has no unsafe head",
          "[sequencing][S-74]") {
    SequencingHost host{"go-empty", {{"OP_CONDUCTOR_COMPAT", "go"}}};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_leader", "true"));
    REQUIRE(host.returns("conductor_paused", "true"));
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.logs("no unsafe head"));
    CHECK(host.calls(start_call) == 0);
}

TEST_CASE("under compat=go a gap of one block is posted, and a gap of two is left to gossip",
          "[sequencing][S-74]") {
    const auto gap = GENERATE(1U, 2U);
    SequencingHost host{"go-gap-" + std::to_string(gap)};
    leave_chain(host, 3);
    (void)host.node().sim("sim_fork", "[" + std::to_string(gap) + ",0]");
    const auto starts = host.calls(start_call);
    host.daemon().set("OP_CONDUCTOR_COMPAT", "go");
    REQUIRE(host.start_daemon());
    if (gap == 1) {
        CHECK(host.produces(1));
        CHECK(host.calls(post_call) == 1);
        return;
    }
    CHECK(host.logs("unsafe head mismatch"));
    std::this_thread::sleep_for(some_rounds);
    CHECK(host.calls(post_call) == 0);
    CHECK(host.calls(start_call) == starts);
}
