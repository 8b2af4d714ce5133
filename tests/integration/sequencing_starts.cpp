// Starts that succeed and starts that are refused: variables, flags and plugins.

#include <catch2/catch.hpp>
#include <csignal>
#include <fstream>

#include "tests/integration/plugin_host.hpp"
#include "tests/support/patient.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

fs::path fixture(const std::string& name) {
    return test_plugins() / (name + ".so");
}

/// The variables of op-conductor's runbook, with ports that the system chooses.
Variables runbook(const fs::path& work, const SimnodeProcess& node) {
    return {{"RAFT_SERVER_ID_PREFIX", "sequencer-0"},
            {"OP_CONDUCTOR_CONSENSUS_PORT", "0"},
            {"OP_CONDUCTOR_RAFT_STORAGE_DIR", (work / "data").string()},
            {"OP_CONDUCTOR_RAFT_BOOTSTRAP", "true"},
            {"OP_CONDUCTOR_RPC_ADDR", "127.0.0.1"},
            {"OP_CONDUCTOR_RPC_PORT", "0"},
            {"OP_CONDUCTOR_RPC_ENABLE_ADMIN", "true"},
            {"OP_CONDUCTOR_RPC_ENABLE_PROXY", "true"},
            {"OP_CONDUCTOR_NODE_RPC", node.cl_url()},
            {"OP_CONDUCTOR_EXECUTION_RPC", node.el_url()},
            {"OP_CONDUCTOR_HEALTHCHECK_INTERVAL", "1"},
            {"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", "600"},
            {"OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT", "1"},
            {"OP_CONDUCTOR_PAUSED", "true"},
            {"OP_CONDUCTOR_LOG_FORMAT", "logfmt"}};
}

}  // namespace

TEST_CASE("exactly the runbook's variables start a daemon that leads and lets its node produce",
          "[sequencing][start][S-61]") {
    SequencingHost host{"runbook"};
    DaemonProcess process{
        {conductord_program(), {}, runbook(host.work(), host.node()), host.work() / "out.log"}};
    const auto served = process.line_with("Started RPC server", time_limit);
    REQUIRE(served.has_value());
    const auto port = static_cast<std::uint16_t>(std::stoul(served->substr(served->rfind(':') + 1)));
    HttpClient client{"127.0.0.1", port, 5s};
    CHECK(eventually(time_limit, [&] { return result_of(rpc_call(client, "conductor_leader")) == "true"; }));
    CHECK(rpc_call(client, "conductor_leaderWithID").find("\"id\":\"sequencer-0\"") != std::string::npos);
    const auto named = process.line_with("RAFT_SERVER_ID_PREFIX serves as server id", time_limit);
    REQUIRE(named.has_value());
    CHECK(named->find("lvl=warn") != std::string::npos);
    const auto logged = process.output();
    CHECK(logged.find("RAFT_SERVER_ID_PREFIX") == logged.rfind("RAFT_SERVER_ID_PREFIX"));
    const auto defaulted = process.line_with("consensus.addr", time_limit);
    REQUIRE(defaulted.has_value());
    CHECK(defaulted->find("127.0.0.1") != std::string::npos);
    process.signal(SIGTERM);
    CHECK(process.wait(time_limit) == 0);
}

TEST_CASE("under compat=go the runbook's variables are not enough", "[sequencing][start][S-61]") {
    SequencingHost host{"runbook-go"};
    auto variables = runbook(host.work(), host.node());
    variables["OP_CONDUCTOR_COMPAT"] = "go";
    DaemonProcess process{{conductord_program(), {}, variables, host.work() / "out.log"}};
    CHECK(process.wait(time_limit) == 1);
    CHECK(process.output().find("flag consensus.addr is required") != std::string::npos);
}

TEST_CASE("an unknown flag, a bad value and a missing variable are refused by name", "[sequencing][start]") {
    SequencingHost host{"bad-settings"};
    auto variables = runbook(host.work(), host.node());
    std::vector<std::string> arguments;
    std::string wanted;
    SECTION("unknown flag") {
        arguments = {"--raft.server.idd=x"};
        wanted = "raft.server.idd";
    }
    SECTION("unparsable value of a flag") {
        arguments = {"--healthcheck.interval=soon"};
        wanted = "healthcheck.interval";
    }
    SECTION("unparsable value of a variable") {
        variables["OP_CONDUCTOR_RPC_PORT"] = "eighty";
        wanted = "eighty";
    }
    SECTION("missing variable") {
        variables.erase("OP_CONDUCTOR_NODE_RPC");
        wanted = "flag node.rpc is required";
    }
    SECTION("a file that is not there") {
        arguments = {"--config=/nowhere/conductord.toml"};
        wanted = "/nowhere/conductord.toml";
    }
    DaemonProcess process{{conductord_program(), arguments, variables, host.work() / "out.log"}};
    CHECK(process.wait(time_limit) == 1);
    INFO(process.output());
    CHECK(process.output().find(wanted) != std::string::npos);
    CHECK_FALSE(fs::exists(host.work() / "data"));
}

TEST_CASE("op-conductor's flags for execution layer and rollup-boost enable their checks, in Go's order",
          "[sequencing][plugins]") {
    SequencingHost host{"go-checks",
                        {{"OP_CONDUCTOR_HEALTHCHECK_EXECUTION_P2P_ENABLED", "true"},
                         {"OP_CONDUCTOR_HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT", "1"},
                         {"OP_CONDUCTOR_ROLLUP_BOOST_ENABLED", "true"}}};
    REQUIRE(host.start_daemon());
    // simnode is no rollup-boost and has no health endpoint.
    CHECK(host.logs("health monitor failed to get rollup-boost status"));
    CHECK(host.logs("cannot connect to rollup boost rpc endpoints"));
    const auto report = host.ask("conductor_healthReport");
    INFO(report);
    std::size_t at = 0;
    for (const auto* id : {"io.conductord.op-node-sync", "io.conductord.op-node-peers",
                           "io.conductord.el-peers", "io.conductord.rollup-boost"}) {
        const auto next = report.find(id, at);
        REQUIRE(next != std::string::npos);
        at = next;
    }
    CHECK(report.find("boost.unreachable") != std::string::npos);
    CHECK(report.find("el.peers.few") == std::string::npos);
}

TEST_CASE("a node of another network causes a warning and is still controlled",
          "[sequencing][start][profile]") {
    SequencingHost host{"other-network", {{"OP_CONDUCTOR_NETWORK", "base-mainnet"}}};
    REQUIRE(host.start_daemon());
    CHECK(host.logs("network=base-mainnet fact=chain_id configured=8453 node=901 part=execution,node"));
    CHECK(host.logs("part=execution,node differences="));
    CHECK(host.logs(",genesis_l2_hash,"));
    CHECK(host.logged("event=network_mismatch") == 1);
    CHECK(host.returns("conductor_leader", "true"));
    CHECK(host.daemon().stop() == 0);
}

TEST_CASE("the largest limits that op-conductor accepts are accepted", "[sequencing][start]") {
    const std::string most{"18446744073709551615"};
    SequencingHost host{"largest-limits",
                        {{"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", most},
                         {"OP_CONDUCTOR_HEALTHCHECK_SAFE_ENABLED", "true"},
                         {"OP_CONDUCTOR_HEALTHCHECK_SAFE_INTERVAL", most},
                         {"OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT", most}}};
    REQUIRE(host.start_daemon());
    CHECK(host.logs("peer count is below minimum"));
    host.make_head_stale(true);
    CHECK(host.returns("conductor_sequencerHealthy", "false"));
    CHECK(host.logged("unsafe head is falling behind") == 0);
}

TEST_CASE("a check from the configuration file is added to those from flags", "[sequencing][plugins][S-47]") {
    PluginHost host{"beside", "org.example.sample", "mode = \"healthy\""};
    REQUIRE(host->sequence(1));
    REQUIRE(host->logs("sequencer is healthy"));
    host->make_head_stale(true);
    CHECK(host->returns("conductor_sequencerHealthy", "false"));
    CHECK(host->logs("unsafe head is falling behind the unsafe interval"));
}

TEST_CASE("a check from the configuration file affects health like those from flags", "[sequencing][plugins]") {
    PluginHost host{"decides", "org.example.sample", "mode = \"unhealthy\""};
    REQUIRE(host->start_daemon());
    CHECK(host->returns("conductor_sequencerHealthy", "false"));
    CHECK(host->logs("err=\"sequencer is not healthy\""));
    CHECK(host->logs("msg=\"health check reports an unhealthy sequencer\" check=extra reason="));
}

TEST_CASE("the error for a missing plugin names the directories that were searched", "[sequencing][plugins]") {
    PluginHost host{"missing", "org.example.smaple"};
    const auto logged = host.refusal(1);
    CHECK(logged.find("plugin \\\"org.example.smaple\\\" is not installed") != std::string::npos);
    CHECK(logged.find(test_plugins().string()) != std::string::npos);
    CHECK(logged.find(".toml:6:10") != std::string::npos);
}

TEST_CASE("every wrong option of a plugin is reported with its line and a suggestion",
          "[sequencing][plugins]") {
    PluginHost host{"bad-options", "org.example.sample",
                    "mod = \"healthy\", min = 2000, time_limit = \"soon\""};
    const auto logged = host.refusal(1);
    INFO(logged);
    CHECK(logged.find("did you mean \\\"mode\\\"?") != std::string::npos);
    CHECK(logged.find("is out of range") != std::string::npos);

    CHECK(logged.find("Application failed") != std::string::npos);
}

TEST_CASE("a value that is invalid for any option is refused with its line", "[sequencing][plugins]") {
    PluginHost host{"no-option", "org.example.sample", "mode = 2026-01-01, paths = [[1]]"};
    const auto logged = host.refusal(1);
    INFO(logged);
    CHECK(logged.find("mode: a date or time is not a valid option value") != std::string::npos);
    CHECK(logged.find("paths: an array is not a valid option value") != std::string::npos);
}

TEST_CASE("a file that is not a shared library is skipped, and the error names it", "[sequencing][plugins]") {
    const TempDir plugins{"sequencing-no-library"};
    std::ofstream{plugins.path() / "sample.so"} << "#!/bin/sh\n";
    PluginHost host{"no-library", "org.example.sample", {}, plugins.path()};
    const auto logged = host.refusal(1);
    CHECK(logged.find("is not installed") != std::string::npos);
    CHECK(logged.find("skipped: " + (plugins.path() / "sample.so").string() + ": not a shared library") !=
          std::string::npos);
}

TEST_CASE("a world-writable library is refused with the command that fixes it", "[sequencing][plugins]") {
    const TempDir plugins{"sequencing-writable"};
    const bool linked = GENERATE(false, true);
    CAPTURE(linked);
    fs::copy_file(fixture("sample"), plugins.path() / "sample.so");
    fs::permissions(plugins.path() / "sample.so", fs::perms{0666});
    const TempDir links{"sequencing-linked"};
    fs::create_symlink(plugins.path() / "sample.so", links.path() / "link.so");
    PluginHost host{"writable", "org.example.sample", {}, linked ? links.path() : plugins.path()};
    CHECK(host.refusal(1).find("chmod go-w '" + (plugins.path() / "sample.so").string()) != std::string::npos);
}

TEST_CASE("a library with another ABI, a false description or a link error is refused by id",
          "[sequencing][plugins]") {
    struct BadLibrary {
        const char* variant;
        const char* message;
    };
    const auto library =
        GENERATE(BadLibrary{"other_abi", "for ABI 2.0; this conductord speaks ABI 0.3"},
                 BadLibrary{"unlike_note", "differs from its note"},
                 BadLibrary{"short_entry", "its entry table has 8 bytes"},
                 BadLibrary{"short_descriptor", "its descriptor has 16 bytes"},
                 BadLibrary{"no_symbol", "has no symbol conductor_plugin_v1"},
                 BadLibrary{"misses_symbol", "undefined symbol: conductor_test_no_such_function"},
                 BadLibrary{"needs_absent", "libabsent.so: cannot open shared object file"});
    PluginHost host{library.variant, std::string{"org.example.raw."} + library.variant};
    const auto logged = host.refusal(1);
    INFO(logged);
    CHECK(logged.find(std::string{"org.example.raw."} + library.variant) != std::string::npos);
    CHECK(logged.find(library.message) != std::string::npos);
    CHECK(logged.find("failed to load plugins") != std::string::npos);
}

TEST_CASE("a check whose creation fails by a bug does not prevent the start", "[sequencing][plugins]") {
    using Case = std::pair<std::string, std::string>;
    const auto [variant, message] = GENERATE(Case{"throws_in_create", "an exception left the plugin"},
                                             Case{"short_table", "is missing, too short or has empty members"});
    PluginHost host{variant, "org.example.raw." + variant};
    REQUIRE(host->start_daemon());
    CHECK(host->logs("plugin does not start, and is tried again"));
    CHECK(host->logs(message));
    CHECK(host->daemon().stop(time_limit) == 0);
}

TEST_CASE("a plugin that hangs in its creation does not prevent the start", "[sequencing][plugins]") {
    PluginHost host{"hang-in-create", "org.example.sample",
                    "mode = \"hang-in-create\", release = \"/nowhere\""};
    REQUIRE(host->start_daemon());
    CHECK(host->logs("its process hung in create"));
}

TEST_CASE("a hanging health check neither stops the node nor blocks the shutdown", "[sequencing][plugins]") {
    PluginHost host{"hang-in-judge", "org.example.sample", "mode = \"hang\", release = \"/nowhere\""};
    REQUIRE(host->sequence(1));
    CHECK(host->logged("stopping sequencer") == 0);
    CHECK(host->produces(5));
    CHECK(host->ask("conductor_leader") == "true");
    CHECK(host->daemon().stop(time_limit) == 0);
}

TEST_CASE("after a crash in a plugin's constructor the daemon starts and names the plugin",
          "[sequencing][plugins]") {
    PluginHost host{"constructor-crash", "org.example.unborn"};
    REQUIRE(host->start_daemon());
    CHECK(
        host->logs("org.example.unborn\\\" cannot be loaded: its process crashed in its constructors: abort"));
    CHECK(host->ask("conductor_plugins")
              .find(fixture("crash-in-constructor").string() + R"(","state":"failing: )") != std::string::npos);
}

TEST_CASE("running plugins are listed with their state", "[sequencing][plugins]") {
    PluginHost host{"listed", "org.example.sample", "mode = \"degraded\""};
    REQUIRE(host->start_daemon());
    REQUIRE(host->logs("sequencer is healthy"));
    // The verdict does not wait for this check, so its first result may come later.
    const std::string state{"sample.so\",\"state\":\"degraded, "};
    std::string list;
    (void)eventually(time_limit, [&] {
        list = host->ask("conductor_plugins");
        return list.find(state) != std::string::npos;
    });
    INFO(list);
    CHECK(list.find("{\"instance\":\"op-node-sync\",\"id\":\"io.conductord.op-node-sync\",\"kind\":\"conductor."
                    "health-check/1\",\"version\":\"" CONDUCTOR_VERSION
                    "\",\"abi\":\"0.3\",") != std::string::npos);
    const auto at = list.find(state);
    REQUIRE(at != std::string::npos);
    const auto took = list.find_first_not_of("0123456789", at + state.size());
    CHECK(took > at + state.size());
    CHECK(list.compare(took, 5, " ms\"}") == 0);
    CHECK(list.find("driver-op-node.so\",\"state\":\"at work\"}") != std::string::npos);
    CHECK(list.find("\"io.conductord.health-aware\"") != std::string::npos);
}
