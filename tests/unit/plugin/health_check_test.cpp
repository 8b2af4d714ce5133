#include "core/plugin/kinds/health_check.hpp"

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

Finding finding_in_mode(const std::string& mode, std::vector<TomlEntry> more = {}) {
    PluginHostFixture world;
    const auto instance = world.sample(mode, std::move(more));
    auto finding = world.judge(*instance);
    world.close(*instance);
    return finding;
}

CallError open_error(const std::string& file, const std::string& id, std::vector<TomlEntry> options = {}) {
    PluginHostFixture world;
    const auto instance = world.make(file, id, std::move(options));
    const auto opened = world.open(*instance);
    REQUIRE_FALSE(opened);
    world.close(*instance);
    return opened.error();
}

}  // namespace

TEST_CASE("verdict, class, reason and detail of a check are passed on", "[plugin][health]") {
    const auto healthy = finding_in_mode("healthy");
    CHECK(healthy.status == CheckStatus::healthy);
    CHECK(healthy.reason.empty());
    CHECK_FALSE(check_failed(healthy));

    const auto unhealthy = finding_in_mode("unhealthy");
    CHECK(unhealthy.status == CheckStatus::unhealthy);
    CHECK(unhealthy.fault == FaultClass::stale);
    CHECK(unhealthy.reason == "sample.bad");
    CHECK(unhealthy.detail == "it is bad");
    CHECK(finding_in_mode("degraded").status == CheckStatus::degraded);
}

TEST_CASE("a reason outside the declared set becomes other", "[plugin][health]") {
    CHECK(finding_in_mode("undeclared").reason == "other");
    CHECK(finding_in_mode("long-reason").reason == "other");
}

TEST_CASE("the detail is truncated and made printable", "[plugin][health]") {
    CHECK(finding_in_mode("malformed-utf8").detail == "a\xef\xbf\xbd\xef\xbf\xbd( z");
    CHECK(finding_in_mode("long").detail.size() == detail_bound);
    CHECK(finding_in_mode("long").status == CheckStatus::unhealthy);
}

TEST_CASE("a secret in the detail is masked", "[plugin][health]") {
    const TemporaryDirectory directory;
    const auto file = directory.write("token", "hunter2").string();
    const auto token = raw("token", secret_from("file", file));
    CHECK(finding_in_mode("leak-secret", {token}).detail == "token is ***");
}

TEST_CASE("an invalid verdict becomes unknown, and an invalid class becomes hard", "[plugin][health]") {
    const auto odd = finding_in_mode("odd-verdict");
    CHECK(odd.status == CheckStatus::unknown);
    CHECK(check_failed(odd));
    CHECK(odd.detail == "malformed: verdict 9");
    CHECK(finding_in_mode("odd-class").fault == FaultClass::hard);
    CHECK(finding_in_mode("odd-class").status == CheckStatus::unhealthy);
}

TEST_CASE("an exception from judge gives an unknown result", "[plugin][health]") {
    CHECK(finding_in_mode("throw").detail == "judge threw");
    CHECK(finding_in_mode("throw").status == CheckStatus::unknown);
    CHECK(finding_in_mode("throw-int").detail == "unknown exception");

    PluginHostFixture world;
    const auto instance = world.make("throws-in-judge", raw_id("throws_in_judge"), {});
    REQUIRE(world.open(*instance));
    const auto finding = world.judge(*instance);
    CHECK(check_failed(finding));
    CHECK(finding.detail == "an exception left the plugin");
    CHECK(check_failed(world.judge(*instance)));
    world.close(*instance);
}

TEST_CASE("a check that hangs is abandoned at its deadline while other checks continue", "[plugin][health]") {
    PluginHostFixture world;
    const TemporaryDirectory directory;
    const auto release = (directory.path() / "release").string();
    const auto hanging = world.sample("hang", {raw("release", release)}, {.grace = 5ms});
    const auto healthy = world.sample("healthy");

    const auto late = world.judge(*hanging, 200ms);
    CHECK(check_failed(late));
    CHECK(late.status == CheckStatus::unknown);
    CHECK(late.detail == "no answer in time");
    CHECK_FALSE(world.try_judge(*hanging, 200ms).has_value());
    CHECK(world.judge(*healthy).status == CheckStatus::healthy);

    std::ofstream{release} << "";
    while (hanging->busy()) std::this_thread::sleep_for(1ms);
    world.close(*hanging);
    world.close(*healthy);
}

// A callback may own the instance, whose worker would wait for itself if it destroyed that callback.
TEST_CASE("the worker keeps no callback that has been called", "[plugin][health]") {
    PluginHostFixture world;
    const TemporaryDirectory directory;
    const auto release = (directory.path() / "release").string();
    const auto hanging = world.sample("hang", {raw("release", release)}, {.grace = 5ms});
    const auto called = std::make_shared<bool>();
    HealthCheck{*hanging}.judge(200ms, [called](const auto&) { *called = true; });
    REQUIRE(world.core.run_until([&] { return *called; }));
    CHECK(called.use_count() == 1);

    std::ofstream{release} << "";
    while (hanging->busy()) std::this_thread::sleep_for(1ms);
    world.close(*hanging);
}

TEST_CASE("a check that polls cancel_fd returns at its deadline", "[plugin][health]") {
    PluginHostFixture world;
    const auto instance = world.sample("wait", {}, {.grace = 1s, .stuck = 1s});
    CHECK(check_failed(world.judge(*instance, 200ms)));
    while (instance->busy()) std::this_thread::sleep_for(1ms);
    CHECK(!instance->hangs());
    world.close(*instance);
}

TEST_CASE("a failed create reports the plugin's error", "[plugin][health]") {
    const auto threw = open_error("sample", "org.example.sample", {raw("mode", "throw-in-create")});
    CHECK(threw.text == "cannot be created");
    CHECK(threw.status == CONDUCTOR_INTERNAL);
    const auto bad = open_error("sample", "org.example.sample", {raw("mode", "bad-config")});
    CHECK(bad.text == "no such thing");
    CHECK(bad.status == CONDUCTOR_BAD_CONFIG);
    CHECK(open_error("throws-in-create", raw_id("throws_in_create")).text == "an exception left the plugin");
}

TEST_CASE("missing or short function tables are rejected before use", "[plugin][health]") {
    CHECK(open_error("short-table", raw_id("short_table")).text.find("missing, too short") !=
          std::string::npos);
    CHECK(open_error("no-table", raw_id("no_table")).text.find("missing, too short") != std::string::npos);
    CHECK(open_error("empty-instance", raw_id("empty_instance")).text.find("empty or too short") !=
          std::string::npos);
}

TEST_CASE("a hanging create times out", "[plugin][health]") {
    PluginHostFixture world;
    const TemporaryDirectory directory;
    const auto release = (directory.path() / "release").string();
    const auto instance = world.make("sample", "org.example.sample",
                                     {raw("mode", "hang-in-create"), raw("release", release)}, {.grace = 5ms});
    const auto opened = world.open(*instance, 200ms);
    REQUIRE_FALSE(opened);
    CHECK(opened.error().outcome == CallOutcome::late);
    std::ofstream{release} << "";
    while (instance->busy()) std::this_thread::sleep_for(1ms);
    world.close(*instance);  // also destroys an instance that was created late
}

TEST_CASE("an instance may be closed without having been opened, and calls after that fail",
          "[plugin][health]") {
    PluginHostFixture world;
    const auto never = world.make("sample", "org.example.sample", {});
    world.close(*never);
    CHECK(check_failed(world.judge(*never)));
}

TEST_CASE("two instances of one library live side by side", "[plugin][health]") {
    PluginHostFixture world;
    const auto a = world.sample("healthy");
    const auto b = world.sample("unhealthy");
    CHECK(world.judge(*a).status == CheckStatus::healthy);
    CHECK(world.judge(*b).status == CheckStatus::unhealthy);
    CHECK(world.judge(*a).status == CheckStatus::healthy);
    world.close(*a);
    world.close(*b);
}

TEST_CASE("closing an instance cancels its running call, then stops and destroys it", "[plugin][health]") {
    PluginHostFixture world;
    const auto instance = world.sample("wait");
    std::optional<Finding> found;
    HealthCheck{*instance}.judge(60s, [&](std::optional<Finding> finding) { found = std::move(finding); });
    std::optional<bool> ended;
    instance->close(5s, [&](bool good) { ended = good; });
    REQUIRE(world.core.run_until([&] { return ended.has_value(); }));
    CHECK(*ended);
    REQUIRE(found);
    CHECK(check_failed(*found));
}

TEST_CASE("closing an instance with a hanging call reports that it has not ended", "[plugin][health]") {
    PluginHostFixture world;
    const TemporaryDirectory directory;
    const auto release = (directory.path() / "release").string();
    const auto instance = world.sample("hang", {raw("release", release)}, {.grace = 5ms});
    CHECK(check_failed(world.judge(*instance, 200ms)));
    std::optional<bool> ended;
    instance->close(200ms, [&](bool good) { ended = good; });
    REQUIRE(world.core.run_until([&] { return ended.has_value(); }));
    CHECK_FALSE(*ended);
    std::ofstream{release} << "";
    while (instance->busy()) std::this_thread::sleep_for(1ms);
}

TEST_CASE("two instances of the same name can be swapped between calls", "[plugin][health]") {
    PluginHostFixture world;
    const auto slot = world.sample("healthy");
    const auto other = world.sample("unhealthy");
    slot->swap(*other);
    CHECK(world.judge(*slot).status == CheckStatus::unhealthy);
    CHECK(world.judge(*other).status == CheckStatus::healthy);
    world.close(*other);
    CHECK(world.judge(*slot).status == CheckStatus::unhealthy);
    world.close(*slot);
}

TEST_CASE("a hanging start, stop or destroy times out", "[plugin][health]") {
    const std::string mode = GENERATE("hang-in-start", "hang-in-stop", "hang-in-destroy");
    CAPTURE(mode);
    PluginHostFixture world;
    const TemporaryDirectory directory;
    const auto release = (directory.path() / "release").string();
    const auto instance = world.make("sample", "org.example.sample",
                                     {raw("mode", mode), raw("release", release)}, {.grace = 5ms});
    const auto opened = world.open(*instance, mode == "hang-in-start" ? 200ms : 5s);
    CHECK(opened.has_value() == (mode != "hang-in-start"));
    if (!opened) CHECK(opened.error().text == "no answer in time");
    std::optional<bool> ended;
    instance->close(200ms, [&](bool good) { ended = good; });
    REQUIRE(world.core.run_until([&] { return ended.has_value(); }));
    CHECK_FALSE(*ended);
    std::ofstream{release} << "";
    while (instance->busy()) std::this_thread::sleep_for(1ms);
}

TEST_CASE("after a failed start the plugin is stopped before it is destroyed", "[plugin][health]") {
    PluginHostFixture world;
    const auto instance = world.make("sample", "org.example.sample", {raw("mode", "throw-in-start")});
    CHECK_FALSE(world.open(*instance));
    REQUIRE(world.log->lines.size() == 1);
    CHECK(world.log->lines.front().message == "stopped");
    world.close(*instance);
    CHECK(world.log->lines.size() == 1);
}

TEST_CASE("an exception from start is reported, and one from stop is ignored", "[plugin][health]") {
    CHECK(open_error("sample", "org.example.sample", {raw("mode", "throw-in-start")}).text ==
          "cannot be started");
    PluginHostFixture world;
    const auto instance = world.sample("throw-in-stop");
    std::optional<bool> ended;
    instance->close(5s, [&](bool good) { ended = good; });
    REQUIRE(world.core.run_until([&] { return ended.has_value(); }));
    CHECK(*ended);
}
