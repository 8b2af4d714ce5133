// The configurations in tests/data/field. Each is checked as it stands, except for the path of its rollup
// configuration. For a real start, further flags replace its hosts, ports and directory.
#include <catch2/catch.hpp>
#include <csignal>
#include <fstream>
#include <sstream>

#include "tests/support/checkout.hpp"
#include "tests/support/daemon_process.hpp"
#include "tests/support/port.hpp"

using namespace conductor::test;
using Catch::Contains;

namespace {

class Deployment {
public:
    explicit Deployment(const std::string& file) {
        std::ofstream{work_.path() / "rollup.json"} << R"({"l2_chain_id":901})";
        script("conductord", "exec '" CONDUCTORD "' \"$@\" --config= $ROLLUP $MORE");
        script("hostname", "echo $POD_ADDRESSES");
        environment = {{"PATH", work_.path().string() + ":/usr/bin:/bin"}, {"POD_ADDRESSES", "10.1.2.3"}};
        if (file.ends_with(".env")) add_variables(file);
        if (file.ends_with(".args")) arguments_ = {"-c", "exec conductord $(cat \"$0\")", path_of(file)};
        if (file.ends_with(".sh")) arguments_ = {path_of(file), "2"};
        if (file == "compose.args" || file == "package.env")
            environment["ROLLUP"] = "--rollup.config=" + directory() + "/rollup.json";
    }

    /// As `docker --env-file`: everything after the equals sign is the value.
    void add_variables(const std::string& file) {
        std::ifstream in{path_of(file)};
        for (std::string line; std::getline(in, line);)
            environment[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    }

    DaemonProcess start(const std::string& more_flags) {
        environment["MORE"] = more_flags;
        return DaemonProcess{{"/bin/sh", arguments_, environment, work_.path() / "log"}};
    }

    std::string check(int expected_code) {
        auto process = start("--check-config");
        CHECK(process.wait(time_limit) == expected_code);
        return process.output();
    }

    [[nodiscard]] std::string directory() const { return work_.path().string(); }

    std::map<std::string, std::string> environment;

private:
    static std::string path_of(const std::string& file) {
        return conductor::checkout::test_data() + "/field/" + file;
    }

    void script(const std::string& name, const std::string& command) const {
        std::ofstream{work_.path() / name} << "#!/bin/sh\n" << command << "\n";
        std::filesystem::permissions(work_.path() / name, std::filesystem::perms::owner_all);
    }

    TempDir work_{"field"};
    std::vector<std::string> arguments_{"-c", "exec conductord"};
};

std::vector<std::string> warnings(const std::string& output) {
    std::vector<std::string> out;
    std::istringstream lines{output};
    for (std::string line; std::getline(lines, line);)
        for (const auto* level : {"lvl=warn", "lvl=error", "\"warn\"", "\"error\"", "\"WARN\"", "\"ERROR\""})
            if (line.find(level) != std::string::npos) out.push_back(line);
    return out;
}

}  // namespace

TEST_CASE("configurations from the field are valid and start, also with Kubernetes service links", "[field]") {
    const std::string file = GENERATE("compose.args", "package.env", "statefulset.sh");
    CAPTURE(file);
    Deployment deployment{file};
    const auto plain = deployment.check(0);
    CHECK_THAT(plain, Contains("the configuration is valid"));
    CHECK(warnings(plain) == std::vector<std::string>{});

    deployment.add_variables("service-links.env");
    const auto linked = warnings(deployment.check(0));
    REQUIRE(linked.size() == 1);
    CHECK_THAT(linked[0], Contains("op-conductor-consensus-0,op-conductor-metrics,op-conductor-rpc"));

    const HeldPort raft;
    const HeldPort absent_node;
    const auto port = std::to_string(raft.number());
    const auto node = "://127.0.0.1:" + std::to_string(absent_node.number());
    auto process = deployment.start(
        "--consensus.addr=127.0.0.1 --rpc.addr=127.0.0.1 --metrics.addr=127.0.0.1 --websocket.addr=127.0.0.1 "
        "--rpc.port=0 --metrics.port=0 --websocket.server-port=0 --consensus.port=" +
        port + " --consensus.advertised=127.0.0.1:" + port + " --node.rpc=http" + node +
        " --execution.rpc=http" + node + " --raft.storage.dir=" + deployment.directory() +
        (file == "package.env" ? " --rollupboost.ws-url=ws" + node : ""));
    const bool started = process.line_with("OpConductor started", time_limit).has_value();
    INFO(process.output());
    REQUIRE(started);
    process.signal(SIGTERM);
    CHECK(process.wait(time_limit) == 0);
}

TEST_CASE("the runbook's block as an env file is refused with a reason for each value", "[field]") {
    const auto output = Deployment{"runbook.env"}.check(1);
    for (const auto* reason :
         {"quotes; write OP_CONDUCTOR_RAFT_SERVER_ID=sequencer-1\n",
          "quotes; write OP_CONDUCTOR_NODE_RPC=http://op-node:9545\n",
          "comment; write OP_CONDUCTOR_RPC_ADDR=0.0.0.0\n", "comment; write OP_CONDUCTOR_RPC_PORT=8547\n",
          "comment; write OP_CONDUCTOR_NETWORK=op-mainnet\n", "\n5 problems\n"})
        CHECK_THAT(output, Contains(reason));
}

TEST_CASE("the second address of a pod is named as a stray argument", "[field]") {
    Deployment deployment{"statefulset.sh"};
    deployment.environment["POD_ADDRESSES"] = "10.1.2.3 fd00::3";
    deployment.environment["OP_CONDUCTOR_CONFIG"] = "";
    CHECK_THAT(deployment.check(1),
               Contains("unexpected argument \"fd00::3:50050\"") && Contains("\n1 problem\n"));
}

TEST_CASE("--check-config reads the certificate authorities of the builder", "[field]") {
    Deployment deployment{"package.env"};
    deployment.environment["OP_CONDUCTOR_ROLLUPBOOST_WS_CA"] = deployment.directory() + "/absent.pem";
    CHECK_THAT(deployment.check(1), Contains("rollupboost.ws-ca: "));
}
