#include "core/conductor/member/relapses.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using namespace std::chrono_literals;

namespace {

struct Reigns {
    /// Returns the wait at the end of that reign.
    Duration end_at(std::int64_t seconds, const char* last_event = "stepped_down", bool planned = false) {
        for (const auto* kind : {"elected", "sequencer_started", "transfer", last_event})
            events.push_back(
                {.unix_ms = seconds * 1000, .kind = report::ReportedKind{kind}, .planned = planned});
        return member::wait_after_relapses(events, seconds * 1000);
    }
    std::vector<report::Event> events;
};

}  // namespace

TEST_CASE("the wait doubles with each relapse, up to ten minutes, and a quiet time ends the series",
          "[member][relapses]") {
    Reigns reigns;
    std::int64_t now = 1000;
    for (const auto wait : {20s, 40s, 80s, 160s, 320s, 600s, 600s}) {
        CHECK(reigns.end_at(now) == wait);
        now += wait.count() + 5;
    }
    CHECK(reigns.end_at(now + 600) == 20s);
}

TEST_CASE("a crash is a failure, and a planned transfer is none", "[member][relapses]") {
    Reigns reigns;
    CHECK(reigns.end_at(100, "stepped_down", true) == 0s);
    CHECK(reigns.end_at(200, "new_leader") == 20s);
    CHECK(reigns.end_at(210) == 40s);
    CHECK(member::wait_after_relapses(reigns.events, 215'000) == 35s);
    CHECK(member::wait_after_relapses(reigns.events, 50'000) == 0s);  // the clock was set back
}
