#include "tests/support/steady.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <sstream>
#include <stdexcept>
#include <thread>

using namespace conductor::test;
using namespace std::chrono_literals;

TEST_CASE("an election without a long stall fails at once, and names its place", "[steady]") {
    std::ostringstream out;
    int attempts = 0;
    const auto elects = [&](Steady& steady) {
        ++attempts;
        steady.expect(false, "term 3");
    };
    CHECK_THROWS_WITH(run_steady(1h, elects, out),
                      Catch::Contains("steady_test.cpp:") && Catch::Contains("term 3"));
    CHECK(attempts == 1);
    CHECK(out.str().empty());
}

TEST_CASE("an election or a gap during a stall is repeated, and the stall is reported", "[steady]") {
    const bool gap = GENERATE(false, true);
    // A child takes the stall, because a shell would treat a stopped test as a suspended job.
    const auto child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        std::ostringstream out;
        int attempts = 0;
        const auto stalls_once = [&](Steady& steady) {
            if (++attempts == 1) (void)::raise(SIGSTOP);
            if (gap)
                steady.expect_within(attempts == 1 ? 1250ms : 1000ms, 1s);
            else
                steady.expect(attempts > 1);
        };
        try {
            run_steady(200ms, stalls_once, out);
        } catch (const std::exception&) {
            ::_exit(2);
        }
        ::_exit(attempts == 2 && out.str().starts_with("repeated: the machine stalled for ") ? 0 : 1);
    }
    int status = 0;
    REQUIRE(::waitpid(child, &status, WUNTRACED) == child);
    REQUIRE(WIFSTOPPED(status));
    std::this_thread::sleep_for(300ms);
    ::kill(child, SIGCONT);
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(status == 0);
}

TEST_CASE("a gap fails at once if no stall covers its excess", "[steady]") {
    std::ostringstream out;
    const auto waits = [](Steady& steady) {
        for (const auto gap : {2s, 3601s, 3s}) steady.expect_within(gap, 1s);
    };
    CHECK_THROWS_WITH(run_steady(0ms, waits, out),
                      Catch::StartsWith("no long stall") && Catch::Contains("3600000 ms can explain"));
    CHECK(out.str().empty());
}

// With a threshold of zero, every attempt counts as stalled.
TEST_CASE("a stall repeats a case at most twice, and only for an election or a gap", "[steady]") {
    std::ostringstream out;
    int attempts = 0;
    SECTION("every attempt has an election") {
        const auto elects = [&](Steady& steady) {
            ++attempts;
            steady.expect(false);
        };
        CHECK_THROWS_WITH(run_steady(0ms, elects, out), Catch::StartsWith("every attempt has failed"));
        CHECK(attempts == 3);
    }
    SECTION("another assertion fails after an election") {
        const auto loses_block = [&](Steady& steady) {
            ++attempts;
            steady.expect(false);
            throw std::runtime_error{"a block is lost"};
        };
        CHECK_THROWS_WITH(run_steady(0ms, loses_block, out), "a block is lost");
        CHECK(attempts == 1);
    }
    SECTION("nothing fails") {
        run_steady(0ms, [&](Steady& steady) { steady.expect(++attempts > 0); }, out);
        CHECK(attempts == 1);
    }
}
