// Lines of the control loop as operators read them.
#include "core/daemon/control/control_log.hpp"

#include <catch2/catch.hpp>

#include "core/lib/runtime/logging.hpp"

using namespace conductor;
using namespace conductor::daemon;

TEST_CASE("a line keeps its level, message and keys, and its event comes last", "[daemon][log]") {
    const logging::Capture capture;
    metrics::Metrics registry{"v0"};
    ControlLog log{true, registry};
    log.write_log({control::Level::warn,
                   "another voter should lead",
                   "lead_handed_on",
                   {{"why", std::string{"behind"}}, {"term", std::uint64_t{7}}, {"leader", true}}});
    REQUIRE(capture.lines().size() == 1);
    CHECK(capture.contains(
        R"(lvl=warn msg="another voter should lead" why=behind term=7 leader=true event=lead_handed_on)"));
}

TEST_CASE("a line without an event has no such key", "[daemon][log]") {
    const logging::Capture capture;
    metrics::Metrics registry{"v0"};
    ControlLog log{true, registry};
    log.write_log({control::Level::debug, "comparing unsafe head", "", {}});
    CHECK_FALSE(capture.contains("event="));
    CHECK(capture.contains("lvl=debug"));
}

TEST_CASE("a healthy round is logged every time with log.compat, otherwise only after a change",
          "[daemon][log]") {
    const bool compat = GENERATE(true, false);
    const logging::Capture capture{logging::Level::info};
    metrics::Metrics registry{"v0"};
    ControlLog log{compat, registry};
    control::HealthStatus unhealthy;
    unhealthy.healthy = false;
    for (const auto& health :
         {control::HealthStatus{}, control::HealthStatus{}, unhealthy, control::HealthStatus{}})
        log.round_ended(health);
    CHECK(capture.lines().size() == (compat ? 3 : 2));
}

TEST_CASE("counts and rounds are passed on to the metrics", "[daemon][log]") {
    const logging::Capture capture;
    metrics::Metrics registry{"v0"};
    ControlLog log{true, registry};
    control::Count start;
    start.counter = control::Counter::starts;
    start.success = true;
    log.count(start);
    log.round_ended({});
    CHECK_THAT(registry.scrape(), Catch::Contains("sequencer_starts_count{success=\"true\"} 1\n"));
    CHECK_THAT(registry.scrape(), Catch::Contains("healthchecks_count{error=\"\",success=\"true\"} 1\n"));
}
