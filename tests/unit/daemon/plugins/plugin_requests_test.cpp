// The list of plugins that results from op-conductor's flags and from the file.
#include "core/opstack/bindings/plugin_requests.hpp"

#include <catch2/catch.hpp>

#include "tests/unit/config/support.hpp"

using namespace conductor;
using config::test::Start;
using namespace std::chrono_literals;

namespace {

config::Settings settings_of(Start start) {
    auto loaded = start.load();
    auto* settings = std::get_if<config::Settings>(&loaded.outcome);
    if (settings == nullptr) FAIL(std::get<config::Exit>(loaded.outcome).output);
    return std::move(*settings);
}

Start plain() {
    Start start;
    start.required();
    return start;
}

std::vector<opstack::PluginRequest> requests_of(const Start& start) {
    auto requests = opstack::plugin_requests(settings_of(start));
    if (!requests) FAIL(requests.error().front());
    return std::move(*requests);
}

std::vector<std::string> check_ids(const std::vector<opstack::PluginRequest>& requests) {
    std::vector<std::string> out;
    for (const auto& request : requests)
        if (request.kind == CONDUCTOR_HEALTH_CHECK) out.push_back(request.instance.plugin);
    return out;
}

/// The value of an option as text; empty if it is not set.
std::string option_of(const opstack::PluginRequest& request, const std::string& key) {
    for (const auto& option : request.instance.options.entries) {
        if (option.key != key) continue;
        const auto& value = option.node.content;
        if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
        if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
        return std::get<std::string>(value);
    }
    return {};
}

const std::vector<std::string> op_conductor_checks{"io.conductord.op-node-sync", "io.conductord.op-node-peers",
                                                   "io.conductord.el-peers", "io.conductord.rollup-boost"};

}  // namespace

TEST_CASE("the default checks are op-conductor's two checks of the consensus node", "[daemon][requests]") {
    const auto requests = requests_of(plain());
    CHECK(check_ids(requests) ==
          std::vector<std::string>{op_conductor_checks.begin(), op_conductor_checks.begin() + 2});
    CHECK(option_of(requests[0], "unsafe_interval") == "12s");
    CHECK(option_of(requests[1], "min") == "1");
    CHECK(requests.at(2).instance.plugin == "io.conductord.op-node");
    CHECK(option_of(requests[0], "empty_head_timeout") == "10s");
    CHECK(requests.at(2).if_declared.empty());
}

TEST_CASE("flags append the execution peer and rollup-boost checks in op-conductor's order",
          "[daemon][requests]") {
    const auto start =
        plain()
            .variable("HEALTHCHECK_EXECUTION_P2P_ENABLED", "true")
            .variable("HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT", "3")
            .variable("HEALTHCHECK_EXECUTION_P2P_CHECK_API", "admin")
            .variable("ROLLUP_BOOST_ENABLED", "true")
            .variable("ROLLUP_BOOST_HEALTHCHECK_TIMEOUT", "7s")
            .variable("HEALTHCHECK_ROLLUP_BOOST_PARTIAL_HEALTHINESS_TOLERANCE_LIMIT", "4")
            .variable("HEALTHCHECK_ROLLUP_BOOST_PARTIAL_HEALTHINESS_TOLERANCE_INTERVAL_SECONDS", "60");
    const auto requests = requests_of(start);
    CHECK(check_ids(requests) == op_conductor_checks);
    CHECK(option_of(requests[2], "api") == "admin");
    CHECK(option_of(requests[2], "min") == "3");
    CHECK(option_of(requests[2], "execution") == "execution-p2p");
    CHECK(option_of(requests[3], "boost") == "rollup-boost");
    CHECK(option_of(requests[3], "variant") == "standard");
    CHECK(option_of(requests[3], "tolerance_limit") == "4");
    CHECK(option_of(requests[3], "tolerance_interval") == "1m0s");
    // The flag limits the HTTP request, and the check gets a margin.
    CHECK(requests[3].instance.timeout == Duration{7100ms});

    const auto endpoints = opstack::endpoints_of_flags(settings_of(start));
    CHECK(endpoints.at("execution-p2p").url == "http://127.0.0.1:8545");
    CHECK(endpoints.at("rollup-boost").url == "http://127.0.0.1:8545");
    CHECK(endpoints.at("rollup-boost").timeout == Duration{7s});
}

TEST_CASE("rollup-boost's next variant and the execution peer check use the URLs of their flags",
          "[daemon][requests]") {
    const auto start = plain()
                           .variable("HEALTHCHECK_EXECUTION_P2P_ENABLED", "true")
                           .variable("HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT", "1")
                           .variable("HEALTHCHECK_EXECUTION_P2P_RPC_URL", "http://127.0.0.1:8551")
                           .variable("ROLLUP_BOOST_NEXT_ENABLED", "true")
                           .variable("ROLLUP_BOOST_NEXT_HEALTHCHECK_URL", "http://127.0.0.1:8081/health");
    const auto requests = requests_of(start);
    CHECK(check_ids(requests) == op_conductor_checks);
    CHECK(option_of(requests[2], "api") == "net");
    CHECK(option_of(requests[3], "variant") == "next");
    const auto& fallback = requests.at(4).if_declared.at(0);
    CHECK(fallback.key == "execution_fallback");
    CHECK(*fallback.node.as<config::TomlArray>()->at(0).as<std::string>() == "execution-p2p");
    const auto endpoints = opstack::endpoints_of_flags(settings_of(start));
    CHECK(endpoints.at("execution-p2p").url == "http://127.0.0.1:8551");
    CHECK(endpoints.at("rollup-boost").url == "http://127.0.0.1:8081/health");
}

TEST_CASE("a check in the file replaces the default one and keeps its position in the file",
          "[daemon][requests]") {
    const auto requests = requests_of(
        plain().variable("ROLLUP_BOOST_ENABLED", "true").words({"--config", "/c.toml"}).file("/c.toml", R"(
[[health]]
name = "disk"
plugin = "io.conductord.disk"
[[health]]
name = "builder"
plugin = "io.conductord.rollup-boost"
options = { tolerance_limit = 9 }
[[health]]
name = "peers"
plugin = "io.conductord.el-peers"
)"));
    CHECK(check_ids(requests) == std::vector<std::string>{op_conductor_checks[0], op_conductor_checks[1],
                                                          "io.conductord.disk", op_conductor_checks[3],
                                                          op_conductor_checks[2]});
    CHECK(option_of(requests[3], "tolerance_limit") == "9");
    CHECK(option_of(requests[3], "variant") == "standard");
    CHECK_FALSE(requests[3].instance.timeout.has_value());
    // No flag sets the minimum, so the plugin's default applies.
    CHECK(option_of(requests[4], "min").empty());
}

TEST_CASE("the 65th check is rejected with its position", "[daemon][requests]") {
    const auto with = [](int count) {
        std::string file;
        for (int i = 0; i < count; ++i)
            file += "[[health]]\nname = \"disk-" + std::to_string(i) + "\"\nplugin = \"io.conductord.disk\"\n";
        return opstack::plugin_requests(
            settings_of(plain().words({"--config", "/c.toml"}).file("/c.toml", file)));
    };
    CHECK(check_ids(*with(62)).size() == 64);
    const auto requests = with(63);
    REQUIRE_FALSE(requests);
    CHECK(
        requests.error() ==
        std::vector<std::string>{"/c.toml:187:1: health \"disk-62\": 65 health checks are too many: at most 64 "
                                 "are allowed, because each needs a thread"});
}

TEST_CASE("the strategy is health-aware unless a flag, the file or compat selects another",
          "[daemon][requests]") {
    CHECK(requests_of(plain()).back().instance.plugin == "io.conductord.health-aware");
    auto round_robin = plain().variable("RAFT_ROUND_ROBIN_LEADER_TRANSFER", "true");
    CHECK(requests_of(round_robin).back().instance.plugin == "io.conductord.round-robin");
    CHECK(requests_of(round_robin.variable("COMPAT", "go")).back().instance.plugin ==
          "io.conductord.round-robin");
    auto go = plain().variable("COMPAT", "go");
    CHECK(requests_of(go).back().kind == CONDUCTOR_SEQUENCER_DRIVER);
    const std::string file = "[transfer]\nname = \"mine\"\nplugin = \"org.example.mine\"\n";
    CHECK(
        requests_of(round_robin.words({"--config", "/c.toml"}).file("/c.toml", file)).back().instance.plugin ==
        "org.example.mine");
}
