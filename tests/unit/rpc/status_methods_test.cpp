// The JSON of the status methods, and that they wait for the core thread.
#include "core/conductor/rpc/status_methods.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>

using namespace conductor;
using namespace conductor::rpc;
using namespace std::chrono_literals;

namespace {

/// Responds only when the test triggers it.
class FakeStatusProvider final : public control::StatusProvider {
public:
    void own_status(std::function<void(peer_status::Status)> done) override { status = std::move(done); }
    void peers(std::function<void(peer_status::View)> done) override { view = std::move(done); }
    void health(std::function<void(control::HealthReport)> done) override { report = std::move(done); }
    void plugins(std::function<void(std::vector<control::PluginRow>)> done) override { rows = std::move(done); }

    std::function<void(peer_status::Status)> status;
    std::function<void(peer_status::View)> view;
    std::function<void(control::HealthReport)> report;
    std::function<void(std::vector<control::PluginRow>)> rows;
};

class StatusMethodsFixture {
public:
    StatusMethodsFixture() { add_status_methods(table_, provider); }
    void call(const std::string& name) {
        const auto* method = table_.find(name);
        REQUIRE(method != nullptr);
        CHECK_FALSE(method->access.writes);
        boost::asio::co_spawn(context, method->run_async(std::nullopt, caller),
                              [this](const std::exception_ptr&, const Answer& answer) { result = *answer; });
        poll();
    }
    void poll() {
        context.restart();
        context.poll();
    }

    const Caller caller{true, Instant::max(), {}};
    boost::asio::io_context context;  // outlives the stored callbacks, which own timers
    FakeStatusProvider provider;
    std::string result;

private:
    MethodTable table_;
};

control::HealthReport::Check completed_check(const std::string& instance, control::CheckStatus status) {
    control::HealthReport::Check check;
    check.report.instance = instance;
    check.report.status = status;
    check.plugin = "conductor.health." + instance;
    check.since = 1'700'000'000'123ms;
    check.report.took = 12ms;
    return check;
}

}  // namespace

TEST_CASE("conductor_peerStatus waits for the core thread", "[rpc][peers]") {
    StatusMethodsFixture fixture;
    fixture.call("conductor_peerStatus");
    CHECK(fixture.result.empty());
    REQUIRE(fixture.provider.status);
    peer_status::Status status;
    status.id = ServerId{"seq-1"};
    status.protocol = peer_status::Protocol::conductord;
    status.paused = peer_status::Tristate::yes;
    fixture.provider.status(status);
    fixture.poll();
    CHECK(fixture.result ==
          R"({"id":"seq-1","version":null,"protocol":"conductord","leaseTimeoutMs":null,"health":null,)"
          R"("paused":true,"overridden":null,"active":null,"ready":null,"head":null})");
}

TEST_CASE("conductor_peers shows the table", "[rpc][peers]") {
    StatusMethodsFixture fixture;
    fixture.call("conductor_peers");
    REQUIRE(fixture.provider.view);
    fixture.provider.view({});
    fixture.poll();
    CHECK(fixture.result == "[]");
}

TEST_CASE("conductor_healthReport has no verdict before the first check", "[rpc][peers]") {
    StatusMethodsFixture fixture;
    fixture.call("conductor_healthReport");
    REQUIRE(fixture.provider.report);
    control::HealthReport report;
    report.checks.push_back({});
    report.checks[0].report.instance = "sync";
    fixture.provider.report(report);
    fixture.poll();
    CHECK(fixture.result == R"({"verdict":null,"sinceUnixMs":null,"checks":[{"instance":"sync","plugin":null,)"
                            R"("role":"gate","verdict":null,"class":null,"reason":null,"detail":null,)"
                            R"("sinceUnixMs":null,"tookMs":null}]})");
}

TEST_CASE("a health report has class and reason only for failing checks", "[rpc][peers]") {
    control::HealthReport report;
    report.health.healthy = false;
    report.since = 1'700'000'000'000ms;
    auto good = completed_check("sync", control::CheckStatus::healthy);
    auto bad = completed_check("peers", control::CheckStatus::unhealthy);
    bad.report.role = control::CheckRole::advice;
    bad.report.fault = control::FaultClass::builder_partial;
    bad.report.reason = "too-few";
    bad.report.detail = "1 of \"2\"";
    report.checks = {good, bad};
    CHECK(
        report_json(report) ==
        R"({"verdict":"unhealthy","sinceUnixMs":1700000000000,"checks":[)"
        R"({"instance":"sync","plugin":"conductor.health.sync","role":"gate","verdict":"healthy","class":null,)"
        R"("reason":null,"detail":null,"sinceUnixMs":1700000000123,"tookMs":12},)"
        R"({"instance":"peers","plugin":"conductor.health.peers","role":"advice","verdict":"unhealthy",)"
        R"("class":"builder_partial","reason":"too-few","detail":"1 of \"2\"","sinceUnixMs":1700000000123,)"
        R"("tookMs":12}]})");
    report.health.healthy = report.health.degraded = true;
    CHECK(report_json(report).starts_with(R"({"verdict":"degraded")"));
}

TEST_CASE("conductor_plugins lists each instance with its path and state", "[rpc][peers]") {
    StatusMethodsFixture fixture;
    fixture.call("conductor_plugins");
    REQUIRE(fixture.provider.rows);
    fixture.provider.rows({{"disk",
                            "org.example.disk",
                            "conductor.health-check/1",
                            "1.0.0",
                            "0.1",
                            "/usr/local/lib/conductord/plugins/disk.so",
                            "healthy",
                            {}}});
    fixture.poll();
    CHECK(fixture.result ==
          R"([{"instance":"disk","id":"org.example.disk","kind":"conductor.health-check/1",)"
          R"("version":"1.0.0","abi":"0.1","path":"/usr/local/lib/conductord/plugins/disk.so",)"
          R"("state":"healthy"}])");
    fixture.call("conductor_plugins");
    fixture.provider.rows({});
    fixture.poll();
    CHECK(fixture.result == "[]");
}
