// The schedule of health checks: intervals, rounds and timeouts.
#include "core/conductor/control/health_scheduler.hpp"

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

class SchedulerFixture {
public:
    explicit SchedulerFixture(std::vector<CheckPlan> checks)
        : scheduler{made(std::move(checks)), start_of_time} {}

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
            if (step.health || !step.begin.empty()) steps.push_back(std::move(step));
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
    SchedulerFixture fixture{{plan("a")}};
    CHECK(fixture.run_to(999ms).empty());
    const auto steps = fixture.run_to(1s);
    REQUIRE(steps.size() == 1);
    REQUIRE(steps[0].begin.size() == 1);
    CHECK(steps[0].begin[0].limit == 5s);
}

TEST_CASE("a round ends with the last of its checks, changed or not", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a"), plan("b")}};
    const auto begun = fixture.run_to(1s)[0].begin;
    REQUIRE(begun.size() == 2);
    CHECK_FALSE(fixture.find(begun[1].run_id, CheckStatus::healthy).ended);
    const auto last = fixture.find(begun[0].run_id, CheckStatus::healthy);
    CHECK(last.ended);
    REQUIRE(last.health);
    CHECK(last.health->healthy);
}

TEST_CASE("a changed status is reported before its round ends", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a"), plan("b")}};
    const auto begun = fixture.run_to(1s)[0].begin;
    const auto first = fixture.find(begun[1].run_id, CheckStatus::unhealthy);
    CHECK_FALSE(first.ended);
    REQUIRE(first.health);
    CHECK_FALSE(first.health->healthy);
}

TEST_CASE("the end of a round marks a status that it has already reported", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a"), plan("b")}};
    auto begun = fixture.run_to(1s).front().begin;
    CHECK_FALSE(fixture.find(begun[0].run_id, CheckStatus::unhealthy).again);
    const auto end = fixture.find(begun[1].run_id, CheckStatus::healthy);
    CHECK(end.ended);
    CHECK(end.again);

    // The next round reports it once, at its end. A round with two changes reports both.
    begun = fixture.run_to(2s).front().begin;
    CHECK_FALSE(fixture.find(begun[0].run_id, CheckStatus::unhealthy).health.has_value());
    CHECK_FALSE(fixture.find(begun[1].run_id, CheckStatus::healthy).again);
    begun = fixture.run_to(3s).front().begin;
    CHECK(fixture.find(begun[0].run_id, CheckStatus::healthy).health.has_value());
    const auto turn_ended = fixture.find(begun[1].run_id, CheckStatus::unhealthy);
    REQUIRE(turn_ended.health.has_value());
    CHECK_FALSE(turn_ended.health->healthy);
    CHECK_FALSE(turn_ended.again);
}

TEST_CASE("a round with a hanging check ends when the next begins, which skips that check",
          "[control][rounds]") {
    SchedulerFixture fixture{{plan("a"), plan("hangs")}};
    const auto begun = fixture.run_to(1s)[0].begin;
    CHECK_FALSE(fixture.find(begun[0].run_id, CheckStatus::healthy).ended);
    const auto next = fixture.run_to(2s);
    REQUIRE(next.size() == 1);
    CHECK(next[0].ended);
    REQUIRE(next[0].begin.size() == 1);
    CHECK(next[0].begin[0].check == 0);
}

TEST_CASE("the result of a run that has timed out is ignored", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a", 1s, 500ms)}};
    const auto run_id = fixture.run_to(1s)[0].begin[0].run_id;
    (void)fixture.run_to(1600ms);
    const auto late = fixture.find(run_id, CheckStatus::unhealthy);
    CHECK_FALSE(late.health);
    CHECK(fixture.scheduler.report(fixture.now)[0].status == CheckStatus::unknown);
}

TEST_CASE("a busy check gives no result", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a")}};
    const auto run_id = fixture.run_to(1s)[0].begin[0].run_id;
    const auto step = fixture.scheduler.found(fixture.now, run_id, std::nullopt);
    CHECK(step.ended);
    CHECK(fixture.scheduler.report(fixture.now)[0].status == CheckStatus::unknown);
}

TEST_CASE("a check with a longer interval runs less often and does not affect rounds", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a"), plan("slow", 3s)}};
    int looks[2] = {0, 0};
    int ended = 0;
    for (int second = 1; second <= 6; ++second)
        for (const auto& step : fixture.run_to(std::chrono::seconds{second}))
            for (const auto& begin : step.begin) {
                ++looks[begin.check];
                if (fixture.find(begin.run_id, CheckStatus::healthy).ended) ++ended;
            }
    CHECK(looks[0] == 6);
    CHECK(looks[1] == 2);
    CHECK(ended == 6);
}

TEST_CASE("without checks a round ends at every interval", "[control][rounds]") {
    SchedulerFixture fixture{{}};
    const auto steps = fixture.run_to(3s);
    REQUIRE(steps.size() == 3);
    for (const auto& step : steps) CHECK(step.ended);
}

TEST_CASE("missed runs are skipped", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a")}};
    fixture.now += 10500ms;
    const auto step = fixture.scheduler.wake(fixture.now, fixture.wall());
    CHECK(step.begin.size() == 1);
    CHECK(fixture.scheduler.next_deadline(fixture.now) == start_of_time + 11s);
}

TEST_CASE("after a jump of the wall clock one finding of each check is dropped", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a")}};
    (void)fixture.find(fixture.run_to(1s)[0].begin[0].run_id, CheckStatus::healthy);
    fixture.wall_offset += 1h;
    const auto step = fixture.run_to(2s)[0];
    CHECK(step.wall_jumped);
    const auto dropped = fixture.find(step.begin[0].run_id, CheckStatus::unhealthy);
    REQUIRE(dropped.health);
    CHECK(dropped.health->healthy);
    const auto counted = fixture.find(fixture.run_to(3s)[0].begin[0].run_id, CheckStatus::unhealthy);
    REQUIRE(counted.health);
    CHECK_FALSE(counted.health->healthy);
}

TEST_CASE("a held status expires without a new result", "[control][rounds]") {
    SchedulerFixture fixture{{plan("a", 10s, 1s)}};
    const auto run_id = fixture.run_to(1s).back().begin[0].run_id;
    (void)fixture.find(run_id, CheckStatus::unknown);
    bool unhealthy = false;
    for (const auto& step : fixture.run_to(3900ms)) unhealthy = unhealthy || !step.health->healthy;
    CHECK_FALSE(unhealthy);
    for (const auto& step : fixture.run_to(4s)) unhealthy = unhealthy || !step.health->healthy;
    CHECK(unhealthy);
}

TEST_CASE("the report has the duration of each check's last run", "[control][rounds]") {
    SchedulerFixture fixture{{plan("quick"), plan("hangs", 1s, 2s), plan("late", 10s)}};
    const auto steps = fixture.run_to(1s);
    REQUIRE(steps.size() == 1);
    REQUIRE(steps[0].begin.size() == 3);
    fixture.now += 30ms;
    (void)fixture.find(steps[0].begin[0].run_id, CheckStatus::healthy);
    CHECK(fixture.scheduler.report(fixture.now)[0].took == Duration{30ms});
    CHECK_FALSE(fixture.scheduler.report(fixture.now)[1].took.has_value());
    (void)fixture.run_to(3s);
    CHECK(fixture.scheduler.report(fixture.now)[1].took == Duration{2s});
    CHECK_FALSE(fixture.scheduler.report(fixture.now)[2].took.has_value());
}

TEST_CASE("a round does not wait for a removed check, and an added one runs with the next round",
          "[control][health]") {
    SchedulerFixture fixture{{plan("kept", 1s, 5s), plan("removed", 1s, 5s)}};
    const auto runs = fixture.run_to(1s).at(0).begin;
    CHECK_FALSE(fixture.find(runs.at(0).run_id, CheckStatus::healthy).ended);
    CHECK(fixture.scheduler.replace(fixture.now, {plan("added", 1h, 5s), plan("kept", 1s, 5s)}).ended);
    CHECK_FALSE(fixture.find(runs.at(1).run_id, CheckStatus::unhealthy).health);
    const auto next = fixture.run_to(2s).at(0).begin;
    REQUIRE(next.size() == 2);
    CHECK((next[0].instance == "added" && next[0].check == 0 && next[1].instance == "kept"));
}
