// Validation of a plugin configuration, and the differences between two of them.
#include "core/daemon/plugins/plugin_plan.hpp"

#include <catch2/catch.hpp>
#include <fstream>

#include "core/daemon/plugins/reloader.hpp"
#include "tests/support/trusted_copy.hpp"
#include "tests/unit/config/support.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::config::test::Start;
using namespace std::chrono_literals;

namespace {

constexpr const char* sample_id = "org.example.sample";

std::string file_with(const std::string& tables) {
    const auto libraries = conductor::test::trusted_copy(CONDUCTOR_SAMPLE_PLUGINS);
    return "[plugins]\ntrust = \"user\"\ndirectories = [\"" + libraries.string() + "\"]\n" + tables;
}
std::string sample_check(const std::string& options, const std::string& more = {}) {
    return "[[health]]\nname = \"extra\"\nplugin = \"org.example.sample\"\n" + more + "options = { " + options +
           " }\n";
}

config::Settings settings_with(const std::string& tables) {
    Start start;
    start.required();
    auto loaded = start.words({"--config", "/c.toml"}).file("/c.toml", file_with(tables)).load();
    auto* settings = std::get_if<config::Settings>(&loaded.outcome);
    if (settings == nullptr)
        FAIL((loaded.problems.empty() ? std::string{"no daemon"} : loaded.problems.front()));
    return std::move(*settings);
}

// This program cannot be a plugin's process. tests/sdk/isolation_test.py tests those.
Result<PluginPlan, Problems> resolve_for_reload(const config::Settings& settings, const PluginPlan& running) {
    return resolve_plugins(settings, {.running = &running, .child_program = nullptr});
}

PluginPlan plan_at_start(const std::string& tables) {
    auto plan = resolve_plugins(settings_with(tables), {.child_program = nullptr});
    if (!plan) FAIL(plan.error().front());
    return std::move(*plan);
}

/// The first check of the file, which follows the two default checks.
const ResolvedPlugin& file_check(const PluginPlan& plan) {
    return plan.plugins.at(2);
}

PluginPlan plan_at_reload(const PluginPlan& before, const std::string& tables) {
    auto plan = resolve_for_reload(settings_with(tables), before);
    if (!plan) FAIL(plan.error().front());
    return std::move(*plan);
}

Difference difference(const std::string& old_tables, const std::string& new_tables) {
    const auto before = plan_at_start(old_tables);
    const auto after = plan_at_reload(before, new_tables);
    return difference_of(file_check(before), file_check(after));
}

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("every key of a check changes without a restart", "[daemon][reload]") {
    const auto before = sample_check("mode = \"healthy\", min = 1");
    CHECK(difference(before, before) == Difference::none);
    CHECK(difference(before, sample_check("min = 1")) == Difference::none);  // the default is the same
    CHECK(difference(before, sample_check("mode = \"degraded\", min = 1")) == Difference::live);
    CHECK(difference(before, sample_check("mode = \"healthy\", min = 2")) == Difference::live);
    CHECK(difference(before, sample_check("mode = \"degraded\", min = 2")) == Difference::live);
    for (const auto* more : {"role = \"advice\"\n", "interval = \"7s\"\n", "timeout = \"3s\"\n",
                             "hold_for = \"9s\"\n", "fault_cooldown = \"9s\"\n", "failures_to_unhealthy = 2\n"})
        CHECK(difference(before, sample_check("mode = \"healthy\", min = 1", more)) == Difference::live);
}

TEST_CASE("a change of the driver, or of the role of a builder's check, needs a restart", "[daemon][reload]") {
    const std::string driver = "[driver]\nplugin = \"io.conductord.op-node\"\n";
    CHECK(difference(driver, driver + "options = { node = \"execution\" }\n") == Difference::restart);
    const std::string builder = "[[health]]\nname = \"b\"\nplugin = \"io.conductord.rollup-boost\"\n";
    CHECK(difference(builder, builder + "role = \"advice\"\n") == Difference::restart);
    CHECK(difference(builder, builder + "interval = \"7s\"\n") == Difference::live);
}

TEST_CASE("a changed secret needs no restart", "[daemon][reload]") {
    const auto file =
        std::filesystem::temp_directory_path() / ("conductor-secret-" + std::to_string(::getpid()));
    const auto tables = sample_check("token = { file = \"" + file.string() + "\" }");
    std::ofstream{file} << "old";
    const auto before = plan_at_start(tables);
    CHECK(difference_of(file_check(before), file_check(plan_at_reload(before, tables))) == Difference::none);
    std::ofstream{file} << "new";
    CHECK(difference_of(file_check(before), file_check(plan_at_reload(before, tables))) == Difference::live);
    std::filesystem::remove(file);
    const auto gone = resolve_for_reload(settings_with(tables), before);
    REQUIRE_FALSE(gone.has_value());
    CHECK(gone.error().front().find("/c.toml:7:") != std::string::npos);
}

TEST_CASE("only the driver, the strategy and the check of a builder come and go with a restart",
          "[daemon][reload]") {
    const std::string second = "[[health]]\nname = \"second\"\nplugin = \"org.example.second\"\n";
    const auto before = plan_at_start(sample_check("") + second);
    for (const auto& tables : {sample_check("") + second, sample_check(""), second + sample_check("")})
        CHECK(instances_needing_restart(before, plan_at_reload(before, tables)).empty());
    const std::string others =
        "[transfer]\nplugin = \"io.conductord.round-robin\"\n[rollup-boost]\nenabled = true\n";
    CHECK(instances_needing_restart(before, plan_at_reload(before, others)) ==
          Names{"health-aware", "rollup-boost", "transfer"});
}

TEST_CASE("only an endpoint that the driver or the daemon calls needs a restart to move", "[daemon][reload]") {
    const auto endpoint = [](const std::string& url) { return "[endpoints.there]\nurl = \"" + url + "\"\n"; };
    const auto check = sample_check("node = \"there\"");
    const auto before = plan_at_start(check + endpoint("http://127.0.0.1:1"));
    const auto moved = plan_at_reload(before, check + endpoint("http://127.0.0.1:2"));
    CHECK(moved_endpoints(before, moved) == std::set<std::string>{"there"});
    CHECK(instances_needing_restart(before, moved).empty());
    const auto driver =
        check + "[driver]\nplugin = \"io.conductord.op-node\"\noptions = { node = \"there\" }\n";
    const auto shared = plan_at_start(driver + endpoint("http://127.0.0.1:1"));
    CHECK(instances_needing_restart(shared, plan_at_reload(shared, driver + endpoint("http://127.0.0.1:2"))) ==
          Names{"driver", "extra"});
    const auto token =
        std::filesystem::temp_directory_path() / ("conductor-token-" + std::to_string(::getpid()));
    // An editor may add a line end, spaces or a byte order mark.
    std::ofstream{token} << GENERATE(as<std::string>{}, "t", "t\n", "t\r\n", " t \n\n", "\xEF\xBB\xBFt\r\n");
    const auto after =
        plan_at_reload(before, sample_check("node = \"there\"") + endpoint("http://127.0.0.1:1") +
                                   "token_file = \"" + token.string() + "\"\n");
    CHECK(instances_needing_restart(before, after).empty());
    CHECK(after.endpoints.at("there").fields.front().second == "Bearer t");
    std::filesystem::remove(token);
}

TEST_CASE("a reload reports all errors with positions", "[daemon][reload]") {
    const auto before = plan_at_start(sample_check("mode = \"healthy\""));
    const auto bad =
        resolve_for_reload(settings_with(sample_check("mod = \"healthy\", min = 5000") +
                                         "[[health]]\nname = \"new\"\nplugin = \"org.example.smaple\"\n"),
                           before);
    REQUIRE_FALSE(bad.has_value());
    const auto& problems = bad.error();
    REQUIRE(problems.size() == 3);
    CHECK(problems[0].starts_with("/c.toml:7:"));
    CHECK(problems[0].find("did you mean \"mode\"?") != std::string::npos);
    CHECK(problems[1].find("is out of range") != std::string::npos);
    CHECK(problems[2].find("/c.toml:10:10: health \"new\": plugin \"org.example.smaple\" is not installed") !=
          std::string::npos);
}

TEST_CASE("a reload loads a new third-party library", "[daemon][reload]") {
    const auto before = plan_at_start("");
    const auto after = plan_at_reload(before, sample_check("min = 2"));
    REQUIRE(after.plugins.size() == before.plugins.size() + 1);
    CHECK(file_check(after).loaded.descriptor->id == sample_id);
    CHECK(instances_needing_restart(before, after).empty());
    CHECK_FALSE(resolve_for_reload(settings_with(sample_check("whatever = 1")), before).has_value());
}

TEST_CASE("a reload validates the options of a newly added bundled plugin", "[daemon][reload]") {
    const auto before = plan_at_start("");
    const auto bad =
        resolve_for_reload(settings_with("[[health]]\nname = \"page\"\nplugin = \"io.conductord.http\"\n"
                                         "options = { endpont = \"node\" }\n"),
                           before);
    REQUIRE_FALSE(bad.has_value());
    CHECK(bad.error().front().find("unknown option \"endpont\"; did you mean \"endpoint\"?") !=
          std::string::npos);
}

TEST_CASE("instance names are unique across kinds", "[daemon][reload]") {
    const auto twice =
        resolve_plugins(settings_with("[[health]]\nname = \"mine\"\nplugin = \"org.example.second\"\n"
                                      "[transfer]\nname = \"mine\"\nplugin = \"io.conductord.round-robin\"\n"),
                        {.child_program = nullptr});
    REQUIRE_FALSE(twice.has_value());
    CHECK(twice.error().front().find("transfer \"mine\": the name is taken by another instance") !=
          std::string::npos);
}

TEST_CASE("changed daemon options are reported, except for live options of checks", "[daemon][reload]") {
    const auto effective = [](const std::vector<std::string>& words) {
        Start start;
        start.required();
        return start.words(words).load().effective;
    };
    const auto before = effective({});
    CHECK(changed_options(before, before).empty());
    CHECK(changed_options(before, effective({"--healthcheck.unsafe-interval", "99"})).empty());
    CHECK(changed_options(before, effective({"--raft.heartbeat-timeout", "2s", "--healthcheck.interval",
                                             "9"})) == Names{"healthcheck.interval", "raft.heartbeat-timeout"});
}
