// Input from env files, charts and guides: each mistake gets one error, under the name that was set.
#include <catch2/catch.hpp>

#include "core/tools/local_daemon/local_daemon.hpp"
#include "tests/unit/config/support.hpp"

using namespace conductor;
using namespace conductor::config;
using namespace conductor::config::test;
using Catch::Contains;

namespace {

constexpr auto default_file = "/etc/conductord/conductord.toml";

std::string only_problem(Start start) {
    const auto problems = start.load().problems;
    CAPTURE(problems);
    REQUIRE(problems.size() == 1);
    return problems.front();
}

}  // namespace

TEST_CASE("a malformed variable is one problem, with its name and the reason", "[config][mistakes]") {
    const auto [name, written, reason] = GENERATE(table<std::string, std::string, std::string>({
        {"RPC_PORT", "8547 # for op-node", "a trailing comment; write OP_CONDUCTOR_RPC_PORT=8547"},
        {"RPC_PORT", "8547\t#c", "contains a trailing comment;"},
        {"RPC_PORT", "8547\r", "a carriage return"},
        {"NETWORK", "# none", "a trailing comment"},
        {"PAUSED", "'true'", "quotes"},
        {"RAFT_SERVER_ID", "\"seq-1\" # unique\r", "and a trailing comment and quotes"},
        {"RAFT_SERVER_ID", "seq-1# unique", "a trailing comment"},
        {"RAFT_SERVER_ID", "\u201cseq-1\u201d", "quotes"},
        {"RAFT_SERVER_ID", "seq-1\n", "whitespace"},
        {"RAFT_SERVER_ID", "seq-1\u00a0", "invisible character"},
        {"RAFT_SERVER_ID", "$(POD_NAME)", "placeholder"},
        {"RAFT_SERVER_ID", "<unique id>", "placeholder"},
        {"RAFT_STORAGE_DIR", "$HOME/raft", "placeholder"},
        {"RAFT_SERVER_ID", "eu/seq-1", "names the data directory"},
        {"RAFT_SERVER_ID", "..", "names the data directory"},
        {"NODE_RPC", "'http://u:secret@n:1'", "write OP_CONDUCTOR_NODE_RPC=http://xxxxx@n:1"},
        {"NODE_RPC", "u:secret@n:1", "did you mean http://xxxxx@n:1?"},
        {"NODE_RPC", "http:/n:1", "did you mean http://n:1?"},
        {"NODE_RPC", "<op-node url or ip>:8545", "placeholder"},
        {"NODE_RPC", "ws://n:1", "did you mean http://n:1?"},
        {"NODE_RPC", "http://n:95450", "is not of the form http://HOST:PORT"},
        {"NODE_RPC", "http://http://n:1", "is not of the form"},
        {"EXECUTION_RPC", "[fd00::3]:8545", "did you mean http://[fd00::3]:8545?"},
        {"ROLLUPBOOST_WS_URL", "builder:1111", "did you mean ws://builder:1111?"},
        {"PEERS_RPC", "a=http://a,b=b:8547", "did you mean http://b:8547?"},
        {"RPC_ADDR", "0.0.0.0:8547", "without scheme and port"},
        {"RPC_ADDR", "10.0.0.256", "one IP address"},
        {"CONSENSUS_ADVERTISED", "10.1.2.3 fd00::3:50050", "one HOST:PORT"},
        {"CONSENSUS_ADVERTISED", "http://a:50050", "without scheme"},
    }));
    CAPTURE(name, written);
    CHECK_THAT(only_problem(Start{}.required().variable(name, written)),
               Contains("OP_CONDUCTOR_" + name + ": ") && Contains(reason) && !Contains("secret"));
}

TEST_CASE("unusual but correct values are accepted", "[config][mistakes]") {
    Start start;
    start.required().variable("NODE_RPC", "HTTP://u:p#/$A<b>@op_node.svc.:1/a?k=$B");
    start.variable("EXECUTION_RPC", "https://[fe80::1%25eth0]:1").variable("RAFT_STORAGE_DIR", "/my data/#1");
    start.variable("PEERS_RPC", "a=http://a,\n b=http://b\n").variable("CONSENSUS_ADDR", "[::]");
    start.variable("ROLLUPBOOST_WS_URL", "ws://a?x=1,2,wss://b");
    const auto settings = start.settings();
    CHECK(settings.peers.rpc.at(1).id == "b");
    CHECK(settings.consensus.addr == "::");
    CHECK(settings.relay.urls == std::vector<std::string>{"ws://a?x=1,2", "wss://b"});
}

TEST_CASE("all URLs without a scheme are reported together", "[config][mistakes]") {
    Start start;
    start.required().variable("NODE_RPC", "op-node:9545").words({"--execution.rpc=op-geth:8545"});
    start.file(default_file, "rollupboost.ws-url = \"b:1\"\n");
    CHECK_THAT(start.refusal(), Contains("OP_CONDUCTOR_NODE_RPC: ") && Contains("--execution.rpc: ") &&
                                    Contains("conductord.toml:1:22: rollupboost.ws-url: "));
}

TEST_CASE("variables of Kubernetes Services are ignored, misspelled ones are still named",
          "[config][mistakes]") {
    const auto variables = read_environment({{"OP_CONDUCTOR_PORT", "tcp://10.96.0.1:8547"},
                                             {"OP_CONDUCTOR_SERVICE_HOST", "10.96.0.1"},
                                             {"OP_CONDUCTOR_SERVICE_PORT_HTTP_RPC", "8547"},
                                             {"OP_CONDUCTOR_CONSENSUS_PORT", "udp://[fd00::1]:50050"},
                                             {"OP_CONDUCTOR_RPC_PORT_8547_TCP_PORT", "8547"},
                                             {"OP_CONDUCTOR_RPC_PORT", "9000"},
                                             {"OP_CONDUCTOR_WEBSOCKET_SERVICE_PORT", "8546"}});
    CHECK(variables.problems.empty());
    CHECK(variables.services ==
          std::set<std::string>{"op-conductor", "op-conductor-consensus", "op-conductor-rpc"});
    CHECK(variables.unknown == std::vector<std::string>{"OP_CONDUCTOR_WEBSOCKET_SERVICE_PORT"});
    REQUIRE(variables.set.size() == 1);
    CHECK(variables.set[0].value == Value{std::int64_t{9000}});
}

TEST_CASE("a stray argument is named instead of the flags that it hides", "[config][mistakes]") {
    CHECK_THAT(
        only_problem(Start{}.words({"--consensus.advertised=10.1.2.3", "fd00::3:50050", "--raft.server.id=0"})),
        Contains("unexpected argument \"fd00::3:50050\" after --consensus.advertised"));
    CHECK_THAT(only_problem(Start{}.required().words({"--paused", "false", "--check-config"})),
               Contains("write --paused=false"));
    CHECK(has_line(Start{}.required().words({"extra"}).load(), "ignoring the rest of the command line",
                   "unexpected argument \"extra\": it is ignored"));
}

TEST_CASE("an error in a file is not followed by missing options", "[config][mistakes]") {
    const std::string content =
        GENERATE("[healthcheck\ninterval = 1", "healthcheck.interval = true", "healthcheck.intervall = 1",
                 "[healthchek]\ninterval = 1", "network = \"op-mainnet\"");
    CHECK_THAT(only_problem(Start{}.required().without("HEALTHCHECK_INTERVAL").file(default_file, content)),
               Contains("conductord.toml:1:"));
}

TEST_CASE("an unreadable default file or conf.d is an error", "[config][mistakes]") {
    const std::string unreadable = GENERATE(as<std::string>{}, default_file, "/etc/conductord/conf.d");
    Dependencies deps;
    deps.files.exists = [&](const std::string& path) { return path == unreadable; };
    deps.files.read = [](const std::string&) -> Result<FileText, ErrorText> {
        return ErrorText{"permission denied"};
    };
    deps.files.list = [](const std::string&) { return std::vector<std::string>{}; };
    CHECK(load({}, deps).problems == std::vector{"failed to read config: open " + unreadable +
                                                 ": permission denied; a user other than root needs the group "
                                                 "conductord: usermod -aG conductord USER"});
    CHECK(disk_files().exists("/" + std::string(300, 'x')));  // only "not found" means absent
}

TEST_CASE("a user of the group is told to open a closed conf.d", "[config][mistakes]") {
    const std::string closed = "/etc/conductord/conf.d";
    Dependencies deps;
    deps.files.exists = [&](const std::string& path) { return path == closed; };
    deps.files.read = [&](const std::string& path) -> Result<FileText, ErrorText> {
        return ErrorText{path == closed ? "permission denied" : "is a directory"};
    };
    deps.files.list = [](const std::string&) { return std::vector<std::string>{}; };
    CHECK_THAT(load({}, deps).problems.at(0), Contains("chmod -R g+rX " + closed) && !Contains("usermod"));
}

TEST_CASE("an unknown network is a warning unless its profile is needed", "[config][mistakes]") {
    Start start;
    start.required().variable("NETWORK", "devnet");
    start.deps.profile = [](const std::string&) -> Result<ProfileContent, ErrorText> {
        return ErrorText{"a hint"};
    };
    start.deps.unknown_network = [](const std::string&) { return true; };
    CHECK(start.settings().network.unknown);
    CHECK(has_line(start.load(), "unknown network, continuing without its profile", "devnet"));
    CHECK_THAT(only_problem(start.without("HEALTHCHECK_INTERVAL")), Contains("invalid network: \"devnet\""));
}

TEST_CASE("options of op-conductor after v1.19 are accepted", "[config]") {
    Start start;
    start.required().words({"--execution.header-cache-size=256"});
    CHECK(start.variable("RPC_HTTP_BODY_LIMIT_MB", "1").settings().rpc.json_body_limit == 1U << 20U);
    CHECK(start.variable("RPC_HTTP_BODY_LIMIT_MB", "512").settings().rpc.json_body_limit == 256U << 20U);
}

TEST_CASE("an alias works as a flag, a variable and a key", "[config]") {
    const auto warns = [](Start start) {
        return start.required().settings().values.flag("control.warn-active-sequencer");
    };
    CHECK(warns({}));
    CHECK_FALSE(warns(Start{}.words({"--control.fencing=false"})));
    CHECK_FALSE(warns(Start{}.variable("CONTROL_FENCING", "false")));
    CHECK_FALSE(warns(Start{}.file(default_file, "control.fencing = false")));
    CHECK(Start{}.required().words({"--control.interval=750ms"}).settings().health.interval ==
          std::chrono::milliseconds{750});
}

TEST_CASE("an env file is parsed as systemd does", "[config][local]") {
    CHECK(
        parse_environment_file(
            "# A=1\n ; B=1\nnothing\n C = 1 \r\nD='a\\b'\nE=\"a\\\"\\b\"\nF=a\\\nb\nG=1 # c\nH=\nI=1\nI=\"2") ==
        Environment{
            {"C", "1"}, {"D", "a\\b"}, {"E", "a\"\\b"}, {"F", "ab"}, {"G", "1 # c"}, {"H", ""}, {"I", "2"}});
}

TEST_CASE("the local daemon is found although required options are missing", "[config][local]") {
    Start start;
    static_cast<void>(start.load());  // connects `around.files`
    const auto& files = start.deps.files;
    CHECK(find_local_daemon({}, files).rpc_source.empty());
    start.file("/etc/conductord/conf.d/a.toml", "[rpc]\nport = 1\naddr = \"::1\"\n");
    CHECK(find_local_daemon({}, files).rpc_url == "http://[::1]:1");
    start.file("/etc/conductord/conductord.env", "OP_CONDUCTOR_RPC_PORT='2'\nOP_CONDUCTOR_RPC_ADDR=0.0.0.0\n");
    CHECK(find_local_daemon({}, files).rpc_url == "http://127.0.0.1:2");
    CHECK(find_local_daemon({}, files).rpc_source == "/etc/conductord/conductord.env");
    CHECK(find_local_daemon({{"OP_CONDUCTOR_RPC_PORT", "3"}}, files).rpc_url == "http://127.0.0.1:3");
    CHECK(find_local_daemon({{"OP_CONDUCTOR_RPC_PORT", "x"}}, files).problems.size() == 1);
}
