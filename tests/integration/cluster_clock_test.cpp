// Jumps of the wall clock in a cluster of real daemons. Leadership must not depend on that clock.
#include <catch2/catch.hpp>
#include <fstream>

#include "tests/integration/committing_cluster.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

TEST_CASE("a cluster keeps its leader and its blocks when wall clocks jump by an hour or by decades",
          "[cluster][clock]") {
    run_steady(patient_stall, [&](Steady& steady) {
        CommittingCluster cluster{three_hosts("cluster-clocks")};
        const auto offset_file = [&](std::size_t which) {
            return cluster.sites.work() / cluster.sites.at(which).id / "clock";
        };
        for (std::size_t i = 0; i < 3; ++i) {
            cluster.sites.at(i).daemon.set("LD_PRELOAD", CONDUCTOR_WALL_CLOCK_LIBRARY);
            cluster.sites.at(i).daemon.set("CONDUCTOR_WALL_CLOCK", offset_file(i).string());
        }
        cluster.begin(5);
        const auto term = [&] {
            return cluster.sites.metric(cluster.leader, "op_conductor_raft_term").value_or(-1);
        };
        REQUIRE(cluster.sites.all_reach(cluster.number));  // the term gauge is now current
        REQUIRE(term() > 0);
        const auto before = term();

        constexpr std::int64_t year = 31'557'600;
        for (const std::int64_t seconds : {std::int64_t{3600}, std::int64_t{-3600}, 10 * year, -50 * year})
            for (std::size_t i = 0; i < 3; ++i) {
                INFO(cluster.sites.at(i).id << " is wrong by " << seconds << " s");
                std::ofstream{offset_file(i)} << seconds;
                const auto until = std::chrono::steady_clock::now() + 500ms;
                while (std::chrono::steady_clock::now() < until) {
                    cluster.commit(1);
                    steady.expect(cluster.sites.leads(cluster.leader));
                }
            }
        steady.expect(term() == before);
        for (std::size_t i = 0; i < 3; ++i)
            REQUIRE(
                cluster.sites.at(i).daemon.process().line_with("event=wall_jumped", time_limit).has_value());

        // One member restarts with its clock in the 1970s, like a host without a clock battery.
        const auto follower = (cluster.leader + 1) % 3;
        REQUIRE(cluster.sites.stop(follower) == 0);
        cluster.commit(3);
        REQUIRE(cluster.sites.start(follower));
        cluster.commit(3);
        steady.expect(cluster.sites.leads(cluster.leader));
        cluster.verify_logs();
    });
}
