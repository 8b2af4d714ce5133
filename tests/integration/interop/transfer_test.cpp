// Successful and failing leadership transfers between conductord and hashicorp/raft.
#include <signal.h>

#include <catch2/catch.hpp>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

TEST_CASE("after a transfer with or without a target, either implementation leads in the next term",
          "[integration][interop][transfer][C-77][C-78]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::conductord, Kind::go}};
        REQUIRE(cluster.form() == "");
        REQUIRE(cluster.commit_many(3) == "");
        for (int turn = 0; turn < 6; ++turn) {
            const auto from = cluster.leader();
            const auto to = 1 - from;
            INFO(cluster.at(from).id() << " to " << cluster.at(to).id() << ", turn " << turn);
            const auto term = cluster.go(1).term();
            REQUIRE((turn < 3 ? cluster.at(from).transfer_to(cluster.at(to).server_address())
                              : cluster.at(from).transfer()) == "");
            steady.expect(eventually(time_limit, [&] { return cluster.at(to).leads(); }));
            REQUIRE(eventually(time_limit, [&] { return cluster.at(to).term() > term; }));
            steady.expect(cluster.at(to).term() == term + 1);
            steady.expect(cluster.go(1).term() == term + 1);
            REQUIRE(cluster.commit() == "");
        }
        REQUIRE(cluster.compare() == "");
    });
}

TEST_CASE("a leader of either implementation stays leader after a transfer to an invalid target",
          "[integration][interop][transfer][C-79][C-81]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go, Kind::conductord}};
        for (std::size_t i = 0; i < cluster.size(); ++i) REQUIRE(cluster.at(i).start());
        REQUIRE(cluster.leader() == 0);
        REQUIRE(cluster.at(0).add_voter(cluster.at(1).server_address()) == "");
        REQUIRE(cluster.at(0).add_nonvoter(cluster.at(2).server_address()) == "");
        REQUIRE(cluster.at(0).add_nonvoter(cluster.at(3).server_address()) == "");
        REQUIRE(cluster.commit_many(3) == "");
        REQUIRE(cluster.agree());  // the term gauge is now current
        const auto term = cluster.at(0).term();
        auto& cpp_side = cluster.at(0);
        REQUIRE(cpp_side.transfer_to({"nobody", "127.0.0.1:1"}).find("cannot find replication state for") !=
                std::string::npos);
        REQUIRE(cpp_side.transfer_to(cpp_side.server_address()).find("cannot transfer leadership to itself") !=
                std::string::npos);
        REQUIRE(cpp_side.transfer_to(cluster.at(2).server_address()) != "");
        steady.expect(cpp_side.leads());
        REQUIRE(cluster.commit_many(3) == "");
        steady.expect(cpp_side.term() == term);

        // Go transfers leadership to a nonvoter on request. A conductord nonvoter declines.
        REQUIRE(cluster.make_leader(1) == "");
        const auto under_go = cluster.at(1).term();
        REQUIRE(cluster.at(1).transfer_to(cluster.at(3).server_address()) != "");
        steady.expect(cluster.leader() == 1);
        REQUIRE(cluster.commit_many(3) == "");
        steady.expect(cluster.at(1).term() == under_go);
        REQUIRE(eventually(time_limit, [&] { return cluster.at(3).term() >= under_go; }));
        steady.expect(cluster.at(3).term() == under_go);
        REQUIRE(cluster.compare() == "");
    });
}

TEST_CASE("a transfer to a frozen hashicorp/raft member fails, and commits continue",
          "[integration][interop][transfer][C-80]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
        REQUIRE(cluster.form() == "");
        REQUIRE(cluster.commit_many(3) == "");
        cluster.at(2).signal(SIGSTOP);
        const auto error = cluster.at(0).transfer_to(cluster.at(2).server_address());
        steady.expect(!lost_leadership(error), error);
        if (!lost_leadership(error)) REQUIRE_THAT(error, Catch::Contains("leadership transfer timeout"));
        steady.expect(cluster.at(0).leads());
        REQUIRE(cluster.commit_many(3) == "");
        cluster.at(2).signal(SIGCONT);
        // It may still read TimeoutNow from its socket and win the election.
        REQUIRE(cluster.commit_many(3) == "");
        REQUIRE(cluster.compare() == "");
    });
}
