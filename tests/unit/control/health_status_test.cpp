#include "core/conductor/control/health_status.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

const Finding good{.status = CheckStatus::healthy, .fault = FaultClass::hard, .reason = "", .detail = ""};
const Finding cannot_look{};
Finding bad(FaultClass fault, std::string reason = "") {
    return {.status = CheckStatus::unhealthy, .fault = fault, .reason = std::move(reason), .detail = "why"};
}
CheckSettings gate(const std::string& instance) {
    CheckSettings made;
    made.instance = instance;
    return made;
}
const Instant t0 = start_of_time;

}  // namespace

TEST_CASE("before any check has answered the sequencer counts as healthy", "[control][health]") {
    CHECK(HealthAggregator{{gate("a"), gate("b")}}.health(t0).healthy);
    CHECK(HealthAggregator{{}}.health(t0).healthy);
}

TEST_CASE("each fault class has op-conductor's error text", "[control][health]") {
    CHECK(error_text(FaultClass::stale, "x") == "sequencer is not healthy");
    CHECK(error_text(FaultClass::hard, "") == "sequencer is not healthy");
    CHECK(error_text(FaultClass::hard, "disk") == "sequencer is not healthy: disk");
    CHECK(error_text(FaultClass::node_down, "") == "cannot connect to sequencer rpc endpoints");
    CHECK(error_text(FaultClass::supervisor_down, "") == "cannot connect to supervisor rpc endpoint");
    CHECK(error_text(FaultClass::builder_unreachable, "") == "cannot connect to rollup boost rpc endpoints");
    CHECK(error_text(FaultClass::builder_down, "") == "rollup boost is not healthy");
    CHECK(error_text(FaultClass::builder_partial, "") ==
          "rollup boost is partially healthy, meaning that rbuilder is not healthy but the execution client is "
          "healthy");
}

TEST_CASE("the first failing gate in configured order gives the text, whichever answered first",
          "[control][health]") {
    HealthAggregator fold{{gate("node"), gate("builder")}};
    CHECK(fold.record(t0, 1, bad(FaultClass::builder_down)).text == "rollup boost is not healthy");
    const auto both = fold.record(t0, 0, bad(FaultClass::node_down));
    CHECK(both.fault == FaultClass::node_down);
    CHECK(both.text == "cannot connect to sequencer rpc endpoints");
    CHECK(fold.record(t0, 0, good).fault == FaultClass::builder_down);
    CHECK(fold.record(t0, 1, good).healthy);
}

TEST_CASE("an advice check does not affect the status", "[control][health]") {
    auto advice = gate("hint");
    advice.role = CheckRole::advice;
    HealthAggregator fold{{advice}};
    CHECK(fold.record(t0, 0, bad(FaultClass::hard, "x")).healthy);
    CHECK(fold.report(t0)[0].status == CheckStatus::unhealthy);
    CHECK(fold.report(t0)[0].reason == "x");
}

TEST_CASE("a degraded gate makes the status healthy and degraded", "[control][health]") {
    HealthAggregator fold{{gate("a")}};
    const auto health = fold.record(t0, 0, {.status = CheckStatus::degraded, .reason = {}, .detail = {}});
    CHECK(health.healthy);
    CHECK(health.degraded);
}

TEST_CASE("the status changes only after the configured number of equal results", "[control][health]") {
    auto check = gate("a");
    check.failures_to_unhealthy = 3;
    check.successes_to_healthy = 2;
    HealthAggregator fold{{check}};
    CHECK(fold.record(t0, 0, good).healthy);
    CHECK(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK(fold.record(t0, 0, good).healthy);  // ends the streak
    CHECK(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK_FALSE(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK_FALSE(fold.record(t0, 0, good).healthy);
    CHECK_FALSE(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK_FALSE(fold.record(t0, 0, good).healthy);
    CHECK(fold.record(t0, 0, good).healthy);
}

TEST_CASE("by default one sample decides, as in Go", "[control][health]") {
    HealthAggregator fold{{gate("a")}};
    CHECK_FALSE(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK(fold.record(t0, 0, good).healthy);
}

TEST_CASE("a failing gate that changes its reason changes the text at once", "[control][health]") {
    auto check = gate("a");
    check.failures_to_unhealthy = 3;
    HealthAggregator fold{{check}};
    for (int i = 0; i < 3; ++i) (void)fold.record(t0, 0, bad(FaultClass::stale));
    CHECK(fold.record(t0, 0, bad(FaultClass::node_down)).fault == FaultClass::node_down);
}

TEST_CASE("the status has the longest cooldown of the failing gates", "[control][health]") {
    auto quick = gate("quick");
    quick.fault_cooldown = 10s;
    auto slow = gate("slow");
    slow.fault_cooldown = 90s;
    HealthAggregator fold{{quick, slow, gate("usual")}};
    CHECK(fold.health(t0).fault_cooldown == 0s);
    CHECK(fold.record(t0, 0, bad(FaultClass::hard)).fault_cooldown == 10s);
    CHECK(fold.record(t0, 2, bad(FaultClass::hard)).fault_cooldown == 60s);
    CHECK(fold.record(t0, 1, bad(FaultClass::hard)).fault_cooldown == 90s);
}

TEST_CASE("a check without a result keeps its last one for hold_for, then fails", "[control][health]") {
    const bool was_good = GENERATE(true, false);
    HealthAggregator fold{{gate("disk")}};
    (void)fold.record(t0, 0, was_good ? good : bad(FaultClass::stale));
    CHECK(fold.record(t0 + 1s, 0, cannot_look).healthy == was_good);
    CHECK(fold.next_deadline(t0 + 1s) == t0 + 4s);
    CHECK(fold.record(t0 + 2s, 0, cannot_look).healthy == was_good);
    const auto late = fold.health(t0 + 4s);
    CHECK_FALSE(late.healthy);
    CHECK(late.only_faults);
    CHECK(late.fault == FaultClass::hard);
    CHECK(late.text == "sequencer is not healthy: other");
    CHECK(late.detail == "check disk has no result");
    CHECK(fold.record(t0 + 5s, 0, good).healthy);
    CHECK_FALSE(fold.next_deadline(t0 + 5s).has_value());
}

TEST_CASE("a missing result can be configured to fail at once or never", "[control][health]") {
    auto check = gate("a");
    check.on_unknown = OnUnknown::unhealthy;
    CHECK_FALSE(HealthAggregator{{check}}.record(t0, 0, cannot_look).healthy);
    check.on_unknown = OnUnknown::healthy;
    HealthAggregator fold{{check}};
    (void)fold.record(t0, 0, cannot_look);
    CHECK(fold.health(t0 + 1h).healthy);
}

TEST_CASE("op-conductor's checks add no reason to the error text", "[control][health][S-47]") {
    auto check = gate("op-node");
    check.names_reason = false;
    HealthAggregator fold{{check}};
    CHECK(fold.record(t0, 0, bad(FaultClass::hard, "peers")).text == "sequencer is not healthy");
}

TEST_CASE("the status tells whether staleness, the builder or missing results are the only cause",
          "[control][health]") {
    HealthAggregator fold{{gate("a"), gate("b")}};
    auto health = fold.record(t0, 0, bad(FaultClass::stale));
    CHECK(health.only_stale);
    CHECK_FALSE(health.only_partial);
    CHECK_FALSE(health.only_faults);
    health = fold.record(t0, 1, bad(FaultClass::builder_partial));
    CHECK_FALSE(health.only_stale);
    CHECK_FALSE(health.only_partial);
    CHECK(fold.record(t0, 0, good).only_partial);
}

TEST_CASE("the status tells when the last of the failing gates began to fail", "[control][health]") {
    HealthAggregator fold{{gate("a"), gate("b"), gate("c")}};
    CHECK_FALSE(fold.record(t0, 2, bad(FaultClass::stale)).failed_at);
    CHECK(fold.record(t0 + 1s, 1, bad(FaultClass::hard)).failed_at == t0 + 1s);
    CHECK(fold.record(t0 + 2s, 0, bad(FaultClass::hard)).failed_at == t0 + 2s);
    CHECK(fold.record(t0 + 3s, 1, bad(FaultClass::hard)).failed_at == t0 + 2s);
    CHECK(fold.record(t0 + 4s, 0, good).failed_at == t0 + 1s);
    CHECK(fold.health(t0 + 4s).failing == std::set<std::string>{"b"});
}

TEST_CASE("the health reported to other members follows from status and heads", "[control][health]") {
    HealthStatus health;
    CHECK(own_health(health, block(7), block(7)) == peer_status::Health::healthy);
    health.degraded = true;
    CHECK(own_health(health, block(7), block(7)) == peer_status::Health::degraded);
    CHECK(own_health(unhealthy_status(FaultClass::builder_partial), block(7), block(7)) ==
          peer_status::Health::degraded);
    CHECK(own_health(unhealthy_status(FaultClass::stale), block(7), block(7)) == peer_status::Health::stalled);
    CHECK(own_health(unhealthy_status(FaultClass::stale), block(6), block(7)) ==
          peer_status::Health::unhealthy);
    CHECK(own_health(unhealthy_status(FaultClass::stale), std::nullopt, std::nullopt) ==
          peer_status::Health::unhealthy);
    CHECK(own_health(unhealthy_status(FaultClass::hard), block(7), block(7)) == peer_status::Health::unhealthy);
}

TEST_CASE("a jump of the wall clock drops one result per check", "[control][health]") {
    ClockJumpDetector watch{3s};
    CHECK_FALSE(watch.jumped(t0, 1000s));
    CHECK_FALSE(watch.jumped(t0 + 10s, 1010s));
    CHECK_FALSE(watch.jumped(t0 + 11s, 1014s));
    CHECK(watch.jumped(t0 + 12s, 1025s));
    CHECK_FALSE(watch.jumped(t0 + 13s, 1026s));
    CHECK(watch.jumped(t0 + 14s, 1000s));

    HealthAggregator fold{{gate("a")}};
    (void)fold.record(t0, 0, good);
    fold.skip_next();
    CHECK(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    CHECK_FALSE(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
}

TEST_CASE("the report lists every check in configured order with the time of its last change",
          "[control][health]") {
    HealthAggregator fold{{gate("a"), gate("b")}};
    (void)fold.record(t0, 0, good);
    (void)fold.record(t0 + 1s, 0, bad(FaultClass::stale, "age"));
    (void)fold.record(t0 + 2s, 0, bad(FaultClass::stale, "age"));
    const auto report = fold.report(t0 + 3s);
    REQUIRE(report.size() == 2);
    CHECK(report[0].since == t0 + 1s);
    CHECK(report[0].detail == "why");
    CHECK(report[1].status == CheckStatus::unknown);
    CHECK_FALSE(report[1].since.has_value());
}

TEST_CASE("a broken check reports its latest error and the time of its first one", "[control][health]") {
    using namespace std::chrono_literals;
    HealthAggregator fold{{gate("a")}};
    (void)fold.record(t0, 0, {CheckStatus::healthy, FaultClass::hard, {}, {}});
    (void)fold.record(t0 + 1s, 0, {CheckStatus::unknown, FaultClass::hard, {}, "first"});
    (void)fold.record(t0 + 2s, 0, {CheckStatus::unknown, FaultClass::hard, {}, "second"});
    const auto broken = fold.report(t0 + 9s).at(0);
    CHECK(broken.status == CheckStatus::unhealthy);
    CHECK(broken.error == "second");
    CHECK(broken.since == t0 + 1s);
    CHECK(broken.broken_since == t0 + 1s);
    (void)fold.record(t0 + 10s, 0, {CheckStatus::healthy, FaultClass::hard, {}, {}});
    CHECK(fold.report(t0 + 10s).at(0).error.empty());
}

TEST_CASE("an added check decides nothing before its first result, and the others keep theirs",
          "[control][health]") {
    using namespace std::chrono_literals;
    HealthAggregator fold{{gate("old")}};
    REQUIRE_FALSE(fold.record(t0, 0, bad(FaultClass::stale)).healthy);
    fold.replace({gate("new"), gate("old")});
    CHECK(fold.health(t0).only_stale);
    CHECK(fold.record(t0, 1, good).healthy);
    (void)fold.record(t0, 0, cannot_look);
    CHECK(fold.health(t0 + 1h).healthy);
    CHECK(fold.report(t0 + 1h).at(0).status == CheckStatus::unhealthy);
    CHECK(fold.report(t0 + 1h).at(0).role == CheckRole::advice);
    CHECK_FALSE(fold.record(t0 + 1h, 0, bad(FaultClass::hard)).healthy);
    fold.replace({gate("old")});
    CHECK(fold.health(t0 + 1h).healthy);
}

TEST_CASE("a gate that has never passed is unproven, and fails at its first failure", "[control][health]") {
    auto patient = gate("a");
    patient.failures_to_unhealthy = 3;
    HealthAggregator fold{{patient}};
    CHECK(fold.record(t0, 0, cannot_look).unproven);
    CHECK_FALSE(fold.record(t0, 0, bad(FaultClass::hard)).healthy);
    CHECK_FALSE(fold.record(t0, 0, good).unproven);
    CHECK(fold.health(t0 + 59s).unreliable);
    CHECK_FALSE(fold.health(t0 + 60s).unreliable);
}

TEST_CASE("after timeouts the thresholds count from the state that the member shows", "[control][health]") {
    auto check = gate("a");
    check.failures_to_unhealthy = 3;
    check.successes_to_healthy = 2;
    check.hold_for = 5s;
    HealthAggregator fold{{check}};
    CHECK(fold.record(t0, 0, good).healthy);
    CHECK(fold.record(t0, 0, bad(FaultClass::hard)).healthy);
    CHECK(fold.record(t0, 0, cannot_look).healthy);
    SECTION("a timeout within the hold changes nothing") {
        CHECK(fold.record(t0 + 4s, 0, bad(FaultClass::hard)).healthy);
    }
    SECTION("a failure after the hold leaves the member unhealthy") {
        CHECK_FALSE(fold.record(t0 + 6s, 0, bad(FaultClass::hard)).healthy);
    }
    SECTION("a recovery after the hold needs all its successes") {
        CHECK(fold.record(t0 + 6s, 0, good).only_faults);
        CHECK(fold.record(t0 + 7s, 0, good).healthy);
    }
}
