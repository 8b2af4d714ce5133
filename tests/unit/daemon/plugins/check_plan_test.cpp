// A real check as the control loop calls it, and the plan that is derived from its configuration.
#include "core/daemon/plugins/check_plan.hpp"

#include "core/conductor/control/status_provider.hpp"
#include "core/daemon/control/control_log.hpp"
#include "core/lib/runtime/logging.hpp"
#include "tests/unit/daemon/port_doubles.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace conductor::daemon::test;

namespace {

class PeersCheckFixture {
public:
    PeersCheckFixture() { REQUIRE(world_.open(*instance_)); }
    ~PeersCheckFixture() { world_.close(*instance_); }
    std::optional<control::Finding> judge(Duration limit = 5s) {
        plugin::HealthCheck port{*instance_};
        std::vector<std::optional<control::Finding>> got;
        port.judge(limit, [&](std::optional<control::Finding> found) { got.push_back(std::move(found)); });
        REQUIRE(world_.core.run_until([&] { return !got.empty(); }));
        return got.front();
    }

private:
    PluginHostFixture world_;
    std::unique_ptr<plugin::Instance> instance_ =
        world_.make("health-op-node", "io.conductord.op-node-peers", {});

public:
    ScriptedNodes nodes{world_};
};

plugin::LoadedPlugin bundled_check() {
    auto loaded = PluginHostFixture::load_plugin("health-op-node", "io.conductord.op-node-sync");
    loaded.bundled = true;
    return loaded;
}

config::Resolved health_settings() {
    config::Resolved health;
    health.set("healthcheck.interval", "2s");
    health.set("healthcheck.timeout", "5s");
    health.set("healthcheck.failures-to-unhealthy", "2");
    health.set("healthcheck.successes-to-healthy", "3");
    return health;
}

}  // namespace

TEST_CASE("a finding reaches the control loop with its class and reason", "[daemon][health]") {
    PeersCheckFixture fixture;
    const auto down = fixture.judge();
    REQUIRE(down.has_value());
    CHECK(down->status == control::CheckStatus::unhealthy);
    CHECK(down->fault == control::FaultClass::node_down);
    CHECK(down->reason == "node.down");

    fixture.nodes.responds("opp2p_peerStats", recorded("okx", "opp2p_peerStats"));
    const auto healthy = fixture.judge();
    REQUIRE(healthy.has_value());
    CHECK(healthy->status == control::CheckStatus::healthy);
}

TEST_CASE("the start time that a check reports is shown if it is plausible", "[daemon][health][abi]") {
    control::HealthAggregator aggregator{{control::CheckSettings{}}};
    control::Finding finding{control::CheckStatus::unhealthy, control::FaultClass::hard, "x", "y", 70s};
    (void)aggregator.record(Instant{1s}, 0, finding);
    const auto report = aggregator.report(Instant{1s}).front();
    CHECK(report.since_unix == 70s);
    CHECK(control::shown_since(report, control::UnixTime{90s}, 100s) == control::UnixTime{70s});
    CHECK(control::shown_since(report, control::UnixTime{60s}, 65s) ==
          control::UnixTime{60s});  // a time in the future is ignored
    finding.since_unix = -1s;
    (void)aggregator.record(Instant{2s}, 0, finding);
    CHECK(control::shown_since(aggregator.report(Instant{2s}).front(), control::UnixTime{90s}, 100s) ==
          control::UnixTime{90s});
}

TEST_CASE("a check's plan prefers the file, then the plugin's default, then the global setting",
          "[daemon][health]") {
    config::PluginInstance instance;
    instance.name = "sync";
    const auto loaded = bundled_check();
    const auto plain = plan_of(instance, loaded, health_settings());
    CHECK(plain.settings.instance == "sync");
    CHECK(plain.settings.role == control::CheckRole::gate);
    CHECK(plain.interval == loaded.descriptor->interval_or(2s));
    CHECK(plain.limit == loaded.descriptor->timeout_or(5s));
    CHECK(plain.settings.hold_for == 3 * plain.interval);
    CHECK(plain.settings.fault_cooldown == 60s);
    CHECK(plain.settings.failures_to_unhealthy == 2);
    CHECK(plain.settings.successes_to_healthy == 3);
    CHECK(plain.settings.on_unknown == control::OnUnknown::hold);

    instance.role = "advice";
    instance.interval = 7s;
    instance.timeout = 3s;
    instance.on_unknown = "healthy";
    instance.hold_for = 1s;
    instance.fault_cooldown = 9s;
    instance.failures_to_unhealthy = 9;
    const auto configured = plan_of(instance, loaded, health_settings());
    CHECK(configured.settings.role == control::CheckRole::advice);
    CHECK(configured.interval == 7s);
    CHECK(configured.limit == 3s);
    CHECK(configured.settings.on_unknown == control::OnUnknown::healthy);
    CHECK(configured.settings.hold_for == 1s);
    CHECK(configured.settings.fault_cooldown == 9s);
    CHECK(configured.settings.failures_to_unhealthy == 9);
}

TEST_CASE("the daemon logs the failure of every check that op-conductor does not have", "[daemon][health]") {
    auto disk = PluginHostFixture::load_plugin("health-disk", "io.conductord.disk");
    disk.bundled = true;
    const logging::Capture capture;
    metrics::Metrics registry{"v0"};
    ControlLog log{true, registry};
    const auto known = plan_of({}, bundled_check(), health_settings()).settings;
    const auto other = plan_of({}, disk, health_settings()).settings;
    const control::Finding failed{control::CheckStatus::unhealthy, control::FaultClass::hard, "disk.low",
                                  "1 MiB"};
    log.check_ended(known, 1ms, failed);
    CHECK(capture.lines().empty());
    log.check_ended(other, 1ms, failed);
    CHECK(capture.contains(R"(reason=disk.low detail="1 MiB" event=check_unhealthy)"));
    log.check_ended(other, 1ms, {});
    CHECK(capture.contains("event=check_faulty"));
}

TEST_CASE("only a third-party check adds its reason to the error text", "[daemon][health]") {
    auto loaded = bundled_check();
    CHECK_FALSE(plan_of({}, loaded, health_settings()).settings.names_reason);
    loaded.bundled = false;
    CHECK(plan_of({}, loaded, health_settings()).settings.names_reason);
}
