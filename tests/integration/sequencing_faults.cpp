// A node that is absent, returns errors, hangs or responds with garbage, and SIGTERM in each phase of the
// start.

#include <catch2/catch.hpp>
#include <thread>

#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "tests/integration/recorded_hosts.hpp"
#include "tests/integration/sequencing.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

const Variables short_timeouts{{"OP_CONDUCTOR_NODE_RPC_TIMEOUT", "300ms"},
                               {"OP_CONDUCTOR_EXECUTION_RPC_TIMEOUT", "300ms"},
                               {"OP_CONDUCTOR_HEALTHCHECK_TIMEOUT", "300ms"}};

struct NodeCall {
    const char* surface;
    const char* method;
};

/// Each call of a leader that finds its node stopped and one block behind.
const std::vector<NodeCall> calls_of_start{{"cl", "admin_sequencerActive"},   {"el", "eth_getBlockByNumber"},
                                           {"cl", "admin_postUnsafePayload"}, {"cl", "admin_startSequencer"},
                                           {"cl", "optimism_syncStatus"},     {"cl", "opp2p_peerStats"}};

void inject_fault(SequencingHost& host, const NodeCall& call, const std::string& how) {
    host.fault(call.surface, "{\"method\":\"" + std::string{call.method} + "\"," + how + "}");
}

void stop_one_behind(SequencingHost& host) {
    // A commit that ends after the fork would bring the dropped block back, as the parent of its own block.
    (void)host.node().sim("sim_stall", "[true]");
    REQUIRE(eventually(time_limit, [&] { return !host.node().flag("committing"); }));
    (void)host.node().sim("sim_fork", "[1,0]");
    (void)host.node().sim("sim_stopSequencing");
    (void)host.node().sim("sim_stall", "[false]");
}

/// A failed stop is retried until it succeeds.
void check_stop_is_retried(SequencingHost& host, const std::string& how) {
    inject_fault(host, {"cl", "admin_stopSequencer"}, how);
    host.provoke_stop();
    CHECK(eventually(time_limit, [&] { return host.calls("admin_stopSequencer") > 0; }));
    // `conductor_leader` is false while a stop is in flight, but the member stays the Raft leader.
    CHECK(host.logged("event=leader_lost") == 0);
    CHECK(host.status("/livez") == 200);
    host.heal();
    CHECK(host.produces(2));
    CHECK(host.ask("conductor_leader") == "true");
    CHECK(host.daemon().stop() == 0);
}

/// The duration and the response of one call to the daemon.
struct TimedCall {
    TimedCall(HttpClient& client, std::string_view method) {
        const auto since = std::chrono::steady_clock::now();
        result = result_of(rpc_call(client, method));
        took = std::chrono::steady_clock::now() - since;
    }
    std::string result;
    std::chrono::nanoseconds took{0};
};

/// Every call to the node fails once, so that the start fails at each of its steps.
void survives_all_calls(SequencingHost& host, const std::string& how) {
    REQUIRE(host.sequence());
    std::map<std::string, std::uint64_t> before;
    for (const auto& call : calls_of_start) {
        before[call.method] = host.calls(call.method);
        inject_fault(host, call, how + ",\"times\":1");
    }
    stop_one_behind(host);
    CHECK(host.produces(1, 15s));
    for (const auto& count : before) {
        INFO(count.first);
        // The health checks repeat their calls independently of the start.
        CHECK(eventually(time_limit, [&] { return host.calls(count.first) > count.second + 1; }));
    }
    check_stop_is_retried(host, how);
}

/// A pause takes at most `limit` while a call to the node hangs for 2 s.
void check_pause_beside_each_call(std::chrono::milliseconds limit) {
    // The timeout is long, so that the call is still in flight when the pause arrives.
    SequencingHost host{"pause-in-flight",
                        {{"OP_CONDUCTOR_NODE_RPC_TIMEOUT", "2s"},
                         {"OP_CONDUCTOR_EXECUTION_RPC_TIMEOUT", "2s"},
                         {"OP_CONDUCTOR_HEALTHCHECK_TIMEOUT", "2s"}}};
    REQUIRE(host.sequence());
    auto calls = calls_of_start;
    calls.push_back({"cl", "admin_stopSequencer"});
    for (const auto& call : calls) {
        INFO(call.method);
        // The time of a trivial call before and after is subtracted as the machine's overhead. The call itself
        // needs less than half of the limit, so the other half is the shortest stall that matters.
        run_steady(limit / 2, [&](Steady& steady) {
            const auto before = host.calls(call.method);
            inject_fault(host, call, R"("kind":"hang","ms":4000)");
            if (call.method == std::string{"admin_stopSequencer"})
                host.provoke_stop();
            else
                stop_one_behind(host);
            REQUIRE(eventually(time_limit, [&] { return host.calls(call.method) > before; }));
            const auto client = host.daemon().client();
            const TimedCall earlier{*client, "conductor_paused"};
            const TimedCall pause{*client, "conductor_pause"};
            const TimedCall later{*client, "conductor_paused"};
            REQUIRE(pause.result == "null");
            REQUIRE(later.result == "true");
            steady.expect_within(earlier.took, 1s);  // or else the hang may have ended before the pause
            steady.expect_within(pause.took - std::max(earlier.took, later.took), limit);
            host.heal();
            REQUIRE(host.returns("conductor_sequencerHealthy", "true"));
            REQUIRE(eventually(time_limit, [&] { return host.ask("conductor_resume") == "null"; }));
            REQUIRE(host.produces(1));
        });
    }
}

}  // namespace

TEST_CASE("a daemon without its node is alive but not ready, and sequences once the node is up",
          "[sequencing][S-49]") {
    SequencingHost host{"absent"};
    host.node().kill();
    host.daemon().start();
    REQUIRE(host.daemon().serves(time_limit));
    CHECK(host.returns("conductor_leader", "true"));
    CHECK(host.status("/livez") == 200);
    CHECK(host.status("/readyz") == 503);
    host.node().start();
    REQUIRE(host.node().serves());
    host.heal();
    (void)host.node().sim("sim_conductor",
                          "[\"http://127.0.0.1:" + std::to_string(host.daemon().port()) + "\"]");
    CHECK(eventually(time_limit, [&] { return host.status("/readyz") == 200; }));
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.produces(1));
}

TEST_CASE("the daemon serves RPC and waits while op-node has no conductor enabled", "[sequencing][S-49]") {
    SequencingHost host{"disabled"};
    (void)host.node().sim("sim_conductorEnabled", "[false]");
    host.daemon().start();
    REQUIRE(host.logs("event=conductor_not_enabled"));
    CHECK(host.returns("conductor_leader", "true"));
    CHECK(host.status("/readyz") == 503);
    (void)host.node().sim("sim_conductorEnabled", "[true]");
    CHECK(eventually(time_limit, [&] { return host.status("/readyz") == 200; }));
}

TEST_CASE("a node without admin_conductorEnabled is accepted with a warning", "[sequencing][S-49]") {
    SequencingHost host{"too-old"};
    host.fault("cl",
               R"({"method":"admin_conductorEnabled","kind":"error","code":-32601,"text":"no such method"})");
    CHECK(host.sequence(1));
    CHECK(host.logged("conductorEnabled method not found") == 1);
}

TEST_CASE("the sequencer starts although the node fails each call once", "[sequencing][faults]") {
    SequencingHost host{"refuses", short_timeouts};
    survives_all_calls(host, R"("kind":"error","text":"refused for a test")");
}

TEST_CASE("the sequencer starts although each call to the node gets one invalid response",
          "[sequencing][faults]") {
    SequencingHost host{"nonsense", short_timeouts};
    survives_all_calls(host, R"("kind":"nonsense","status":200,"text":"<html>Bad Gateway</html>")");
}

TEST_CASE("the daemon keeps working while any call to the node hangs", "[sequencing][faults]") {
    SequencingHost host{"hangs", short_timeouts};
    const std::string how{R"("kind":"hang","ms":2000)"};
    REQUIRE(host.sequence());
    for (const auto& call : calls_of_start) {
        INFO(call.method);
        const auto before = host.calls(call.method);
        inject_fault(host, call, how);
        stop_one_behind(host);
        CHECK(eventually(time_limit, [&] { return host.calls(call.method) > before; }));
        CHECK(host.ask("conductor_leader") == "true");
        CHECK(host.status("/livez") == 200);
        host.heal();
        REQUIRE(host.produces(1));
    }
    check_stop_is_retried(host, how);
}

TEST_CASE("a pause does not wait for any call to the node that hangs", "[sequencing][faults][S-42]") {
    check_pause_beside_each_call(1s);  // the call hangs for twice as long
}

TEST_CASE("a pause is acknowledged within 50 ms while any call to the node hangs",
          "[.][slow][sequencing][faults][S-42]") {
    check_pause_beside_each_call(50ms);
}

TEST_CASE("a resume fails with the reason while admin_sequencerActive fails", "[sequencing][faults]") {
    SequencingHost host{"mute", short_timeouts};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_paused", "true"));
    host.fault("cl", R"({"method":"admin_sequencerActive","kind":"error","text":"mute for a test"})");
    CHECK(host.ask("conductor_resume").find("mute for a test") != std::string::npos);
    CHECK(host.ask("conductor_paused") == "true");
    CHECK(host.calls("admin_startSequencer") == 0);
}

TEST_CASE("a start that takes effect but returns an error is not repeated", "[sequencing][faults]") {
    SequencingHost host{"obeyed"};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_paused", "true"));
    host.fault("cl",
               R"({"method":"admin_startSequencer","kind":"error","text":"lost","effect":true,"times":1})");
    CHECK(host.ask("conductor_resume") == "null");
    CHECK(host.produces(3));
    CHECK(host.returns("conductor_active", "true"));
    CHECK(host.daemon().process().running());
}

TEST_CASE("a bootstrap can be repeated after a power cut between its term and its entry", "[sequencing]") {
    const bool by_option = GENERATE(true, false);
    SequencingHost host{"cut-bootstrap", {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", by_option ? "true" : "false"}}};
    {
        storage::PosixFiles files;
        storage::StoreOptions options;
        options.directory = host.daemon().store().string();
        std::filesystem::create_directories(host.daemon().store());
        const auto store = storage::LogStore::open(files, options);
        REQUIRE(store.has_value());
        std::array<storage::StoreWrite, 1> first_term;
        first_term[0].hard_state.emplace().term = Term{1};
        REQUIRE((*store)->write(first_term).has_value());
    }
    REQUIRE(host.start_daemon());
    REQUIRE(host.logs("OpConductor started"));
    if (!by_option) CHECK(host.ask("conductor_bootstrap") == "null");
    CHECK(host.returns("conductor_leader", "true"));
}

TEST_CASE("SIGTERM ends a daemon with code 0 in every phase of its start", "[sequencing]") {
    SequencingHost host{"sigterm"};
    SECTION("while its node is absent") {
        host.node().kill();
        host.daemon().start();
        REQUIRE(host.daemon().serves(time_limit));
    }
    SECTION("while its node hangs in the first call") {
        host.fault("cl", R"({"method":"admin_conductorEnabled","kind":"hang","ms":20000})");
        host.daemon().start();
        REQUIRE(eventually(time_limit, [&] { return host.calls("admin_conductorEnabled") > 0; }));
    }
    SECTION("while another process holds its log") {
        storage::PosixFiles files;
        storage::StoreOptions options;
        options.directory = host.daemon().store().string();
        std::filesystem::create_directories(host.daemon().store());
        const auto held = storage::LogStore::open(files, options);
        REQUIRE(held.has_value());
        host.daemon().start();
        REQUIRE(host.logs("held by another process"));
        CHECK(host.daemon().stop(time_limit) == 0);
        return;
    }
    SECTION("while it asks silent members for their membership") {
        SilentPort silent;
        SequencingHost asking{"sigterm-asks",
                              {{"OP_CONDUCTOR_PEERS_RPC", "seq-2=http://" + silent.address()},
                               {"OP_CONDUCTOR_PEERS_POLL_TIMEOUT", "5s"}}};
        asking.daemon().start();
        REQUIRE(asking.daemon().serves(time_limit));
        REQUIRE(asking.logs("OpConductor started"));
        CHECK(asking.daemon().stop(time_limit) == 0);
        return;
    }
    SECTION("once it leads") {
        REQUIRE(host.start_daemon());
        REQUIRE(host.returns("conductor_leader", "true"));
    }
    SECTION("during a start that hangs") {
        host.fault("cl", R"({"method":"admin_startSequencer","kind":"hang","ms":20000})");
        REQUIRE(host.start_daemon());
        REQUIRE(host.returns("conductor_paused", "true"));
        CHECK(host.ask("conductor_resume") == "null");
        REQUIRE(eventually(time_limit, [&] { return host.calls("admin_startSequencer") > 0; }));
    }
    SECTION("while it produces") {
        REQUIRE(host.sequence(1));
    }
    CHECK(host.daemon().stop(time_limit) == 0);
}
