// Jumps of the wall clock in a cluster of real daemons. Leadership must not depend on that clock.
#include <catch2/catch.hpp>
#include <fstream>

#include "tests/integration/committing_group.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

TEST_CASE("a cluster keeps its leader and its blocks when wall clocks jump by an hour or by decades",
          "[group][clock]") {
    CommittingGroup group{three("group-clocks")};
    const auto error_of = [&](std::size_t which) {
        return group.sites.work() / group.sites.at(which).id / "clock";
    };
    for (std::size_t i = 0; i < 3; ++i) {
        group.sites.at(i).daemon.set("LD_PRELOAD", CONDUCTOR_WALL_CLOCK_LIBRARY);
        group.sites.at(i).daemon.set("CONDUCTOR_WALL_CLOCK", error_of(i).string());
    }
    group.begin(5);
    const auto term = [&] { return group.sites.figure(group.leader, "op_conductor_raft_term").value_or(-1); };
    REQUIRE(eventually(time_limit, [&] { return term() > 0; }));
    const auto before = term();

    constexpr std::int64_t year = 31'557'600;
    for (const std::int64_t seconds : {std::int64_t{3600}, std::int64_t{-3600}, 10 * year, -50 * year})
        for (std::size_t i = 0; i < 3; ++i) {
            INFO(group.sites.at(i).id << " is wrong by " << seconds << " s");
            std::ofstream{error_of(i)} << seconds;
            const auto until = std::chrono::steady_clock::now() + 500ms;
            while (std::chrono::steady_clock::now() < until) {
                group.commit(1);
                CHECK(group.sites.leads(group.leader));
            }
        }
    CHECK(term() == before);
    for (std::size_t i = 0; i < 3; ++i)
        CHECK(group.sites.at(i).daemon.process().line_with("event=wall_jumped", time_limit).has_value());

    // One member restarts with its clock in the 1970s, like a host without a clock battery.
    const auto follower = (group.leader + 1) % 3;
    CHECK(group.sites.stop(follower) == 0);
    group.commit(3);
    REQUIRE(group.sites.start(follower));
    group.commit(3);
    CHECK(group.sites.leads(group.leader));
    group.account_for_all();
}
