// The schedule of health checks: intervals, rounds and timeouts.
#include "core/control/health_scheduler.hpp"

#include <catch2/catch.hpp>

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

CheckPlan plan(const std::string& name, Duration interval = 1s, Duration limit = 5s) {
    CheckPlan made;
    made.settings.instance = name;
    made.interval = interval;
    made.limit = limit;
    return made;
}

class Clockwork {
public:
    explicit Clockwork(std::vector<CheckPlan> checks) : scheduler{made(std::move(checks)), start_of_time} {}

    /// Wakes the scheduler at each deadline up to `until` after the start. Returns the outputs that are not
    /// empty.
    std::vector<SchedulerOutput> run_to(Duration until) {
        std::vector<SchedulerOutput> steps;
        const auto end = start_of_time + until;
        for (int guard = 0; guard < 10000; ++guard) {
            const auto due = scheduler.next_deadline(now);
            if (due > end) break;
            REQUIRE(due >= now);
            now = due;
            auto step = scheduler.wake(now, wall());
            if (step.verdict || !step.begin.empty()) steps.push_back(std::move(step));
        }
        now = end;
        return steps;
    }
    SchedulerOutput find(CheckRunId run_id, CheckStatus status) {
        return scheduler.found(now, run_id, Finding{status, FaultClass::hard, "slow", {}});
    }
    std::chrono::nanoseconds wall() const { return now.time_since_epoch() + wall_offset; }

    Instant now{start_of_time};
    std::chrono::nanoseconds wall_offset{1'700'000'000s};
    HealthScheduler scheduler;

private:
    static HealthSchedulerSettings made(std::vector<CheckPlan> checks) {
        HealthSchedulerSettings settings;
        settings.checks = std::move(checks);
        return settings;
    }
};

}  // namespace

TEST_CASE("the first run begins after one interval", "[control][rounds]") {
    Clockwork clockwork{{plan("a")}};
    CHECK(clockwork.run_to(999ms).empty());
    const auto steps = clockwork.run_to(1s);
    REQUIRE(steps.size() == 1);
    REQUIRE(steps[0].begin.size() == 1);
    CHECK(steps[0].begin[0].limit == 5s);
}

TEST_CASE("a round ends with the last of its checks, changed or not", "[control][rounds]") {
    Clockwork clockwork{{plan("a"), plan("b")}};
    const auto begun = clockwork.run_to(1s)[0].begin;
    REQUIRE(begun.size() == 2);
    CHECK_FALSE(clockwork.find(begun[1].run_id, CheckStatus::healthy).ended);
    const auto last = clockwork.find(begun[0].run_id, CheckStatus::healthy);
    CHECK(last.ended);
    REQUIRE(last.verdict);
    CHECK(last.verdict->healthy);
}

TEST_CASE("a changed status is reported before its round ends", "[control][rounds]") {
    Clockwork clockwork{{plan("a"), plan("b")}};
    const auto begun = clockwork.run_to(1s)[0].begin;
    const auto first = clockwork.find(begun[1].run_id, CheckStatus::unhealthy);
    CHECK_FALSE(first.ended);
    REQUIRE(first.verdict);
    CHECK_FALSE(first.verdict->healthy);
}

TEST_CASE("the end of a round marks a status that it has already reported", "[control][rounds]") {
    Clockwork clockwork{{plan("a"), plan("b")}};
    auto begun = clockwork.run_to(1s).front().begin;
    CHECK_FALSE(clockwork.find(begun[0].run_id, CheckStatus::unhealthy).again);
    const auto end = clockwork.find(begun[1].run_id, CheckStatus::healthy);
    CHECK(end.ended);
    CHECK(end.again);

    // The next round reports it once, at its end. A round with two changes reports both.
    begun = clockwork.run_to(2s).front().begin;
    CHECK_FALSE(clockwork.find(begun[0].run_id, CheckStatus::unhealthy).verdict.has_value());
    CHECK_FALSE(clockwork.find(begun[1].run_id, CheckStatus::healthy).again);
    begun = clockwork.run_to(3s).front().begin;
    CHECK(clockwork.find(begun[0].run_id, CheckStatus::healthy).verdict.has_value());
    const auto turned = clockwork.find(begun[1].run_id, CheckStatus::unhealthy);
    REQUIRE(turned.verdict.has_value());
    CHECK_FALSE(turned.verdict->healthy);
    CHECK_FALSE(turned.again);
}

TEST_CASE("a round with a hanging check ends when the next begins, which skips that check",
          "[control][rounds]") {
    Clockwork clockwork{{plan("a"), plan("hangs")}};
    const auto begun = clockwork.run_to(1s)[0].begin;
    CHECK_FALSE(clockwork.find(begun[0].run_id, CheckStatus::healthy).ended);
    const auto next = clockwork.run_to(2s);
    REQUIRE(next.size() == 1);
    CHECK(next[0].ended);
    REQUIRE(next[0].begin.size() == 1);
    CHECK(next[0].begin[0].check == 0);
}

TEST_CASE("the result of a run that has timed out is ignored", "[control][rounds]") {
    Clockwork clockwork{{plan("a", 1s, 500ms)}};
    const auto run_id = clockwork.run_to(1s)[0].begin[0].run_id;
    (void)clockwork.run_to(1600ms);
    const auto late = clockwork.find(run_id, CheckStatus::unhealthy);
    CHECK_FALSE(late.verdict);
    CHECK(clockwork.scheduler.report(clockwork.now)[0].status == CheckStatus::unknown);
}

TEST_CASE("a busy check gives no result", "[control][rounds]") {
    Clockwork clockwork{{plan("a")}};
    const auto run_id = clockwork.run_to(1s)[0].begin[0].run_id;
    const auto step = clockwork.scheduler.found(clockwork.now, run_id, std::nullopt);
    CHECK(step.ended);
    CHECK(clockwork.scheduler.report(clockwork.now)[0].status == CheckStatus::unknown);
}

TEST_CASE("a check with a longer interval runs less often and does not affect rounds", "[control][rounds]") {
    Clockwork clockwork{{plan("a"), plan("slow", 3s)}};
    int looks[2] = {0, 0};
    int ended = 0;
    for (int second = 1; second <= 6; ++second)
        for (const auto& step : clockwork.run_to(std::chrono::seconds{second}))
            for (const auto& begin : step.begin) {
                ++looks[begin.check];
                if (clockwork.find(begin.run_id, CheckStatus::healthy).ended) ++ended;
            }
    CHECK(looks[0] == 6);
    CHECK(looks[1] == 2);
    CHECK(ended == 6);
}

TEST_CASE("without checks a round ends at every interval", "[control][rounds]") {
    Clockwork clockwork{{}};
    const auto steps = clockwork.run_to(3s);
    REQUIRE(steps.size() == 3);
    for (const auto& step : steps) CHECK(step.ended);
}

TEST_CASE("missed runs are skipped", "[control][rounds]") {
    Clockwork clockwork{{plan("a")}};
    clockwork.now += 10500ms;
    const auto step = clockwork.scheduler.wake(clockwork.now, clockwork.wall());
    CHECK(step.begin.size() == 1);
    CHECK(clockwork.scheduler.next_deadline(clockwork.now) == start_of_time + 11s);
}

TEST_CASE("after a jump of the wall clock one finding of each check is dropped", "[control][rounds]") {
    Clockwork clockwork{{plan("a")}};
    (void)clockwork.find(clockwork.run_to(1s)[0].begin[0].run_id, CheckStatus::healthy);
    clockwork.wall_offset += 1h;
    const auto step = clockwork.run_to(2s)[0];
    CHECK(step.wall_jumped);
    const auto dropped = clockwork.find(step.begin[0].run_id, CheckStatus::unhealthy);
    REQUIRE(dropped.verdict);
    CHECK(dropped.verdict->healthy);
    const auto counted = clockwork.find(clockwork.run_to(3s)[0].begin[0].run_id, CheckStatus::unhealthy);
    REQUIRE(counted.verdict);
    CHECK_FALSE(counted.verdict->healthy);
}

TEST_CASE("a held status expires without a new result", "[control][rounds]") {
    Clockwork clockwork{{plan("a", 10s, 1s)}};
    const auto run_id = clockwork.run_to(10s).back().begin[0].run_id;
    (void)clockwork.find(run_id, CheckStatus::unknown);
    bool unhealthy = false;
    for (const auto& step : clockwork.run_to(12900ms)) unhealthy = unhealthy || !step.verdict->healthy;
    CHECK_FALSE(unhealthy);
    for (const auto& step : clockwork.run_to(13s)) unhealthy = unhealthy || !step.verdict->healthy;
    CHECK(unhealthy);
}

TEST_CASE("the report has the duration of each check's last run", "[control][rounds]") {
    Clockwork clockwork{{plan("quick"), plan("hangs", 1s, 2s), plan("late", 10s)}};
    const auto steps = clockwork.run_to(1s);
    REQUIRE(steps.size() == 1);
    REQUIRE(steps[0].begin.size() == 2);
    clockwork.now += 30ms;
    (void)clockwork.find(steps[0].begin[0].run_id, CheckStatus::healthy);
    CHECK(clockwork.scheduler.report(clockwork.now)[0].took == Duration{30ms});
    CHECK_FALSE(clockwork.scheduler.report(clockwork.now)[1].took.has_value());
    (void)clockwork.run_to(3s);
    CHECK(clockwork.scheduler.report(clockwork.now)[1].took == Duration{2s});
    CHECK_FALSE(clockwork.scheduler.report(clockwork.now)[2].took.has_value());
}
