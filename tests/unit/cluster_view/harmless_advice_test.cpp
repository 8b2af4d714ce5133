// Advice that would destroy data or blame the wrong program, beside the events that have provoked it.
#include <catch2/catch.hpp>

#include "tests/unit/cluster_view/trio.hpp"

using namespace conductor::cluster_view;
using Catch::Contains;

namespace {

std::string all_fixes(const Trio& trio) {
    std::string out;
    for (const auto& problem : diagnose(trio.cluster)) out += problem.fix + "\n";
    return out;
}

/// Each member lists all three.
Trio listed_trio() {
    Trio trio;
    trio.cluster.version = 5;
    for (const char id : {'a', 'b', 'c'}) {
        trio[id].servers = {{"a", "a:1"}, {"b", "b:1"}, {"c", "c:1"}};
        trio[id].membership_version = 5;
        trio[id].unix_ms = Trio::now_ms;
    }
    return trio;
}

}  // namespace

TEST_CASE("reports of different moments empty no data directory", "[cluster_view][advice]") {
    auto trio = listed_trio();
    SECTION("a transfer lies between them") {
        trio['b'].leader = true;
        trio['b'].term = 3;
        CHECK(diagnose(trio.cluster).at(0).advice.action == Action::wait);
    }
    SECTION("a change of members lies between them") {
        trio['b'].servers.pop_back();
        trio['b'].membership_version = 6;
    }
    SECTION("the founder has reported before the others joined and took over") {
        trio['a'].servers.resize(1);
        trio['b'].leader = true;
        trio['b'].term = 3;
        CHECK_THAT(all_fixes(trio), Contains("data directory"));
        trio['b'].events.push_back({.unix_ms = Trio::now_ms - 1000, .kind = EventKind::elected});
    }
    SECTION("a founder that has restarted without data is catching up") {
        trio['b'].servers = {{"b", "b:1"}};
        trio['b'].membership_version = 1;
        trio['b'].vote_held = true;
        trio['b'].not_ready.text = "vote is held";
    }
    CHECK_THAT(all_fixes(trio), !Contains("data directory"));
}

TEST_CASE("a node is not blamed for a wait inside its conductor", "[cluster_view][advice]") {
    auto trio = listed_trio();
    trio['b'].sequencing.reset();
    REQUIRE_THAT(all_fixes(trio), Contains("Restart "));
    SECTION("the conductor has no thread left") {
        trio['b'].exhausted = "tasks";
    }
    SECTION("all disks hang") {
        trio.leaderless();
        for (const char id : {'a', 'b', 'c'}) {
            trio[id].sequencing.reset();
            trio[id].not_ready.text = "store is mute";
            read_sentences(trio[id]);
        }
        CHECK_THAT(diagnose(trio.cluster).at(0).fix, Contains("raft.storage.dir"));
    }
    CHECK_THAT(all_fixes(trio), !Contains("Restart "));
}

TEST_CASE("a member that bootstrap is adding is not resumed, because that is refused",
          "[cluster_view][advice]") {
    Trio trio;
    trio.paused("c")['c'].pause = Pause{.reason = std::string{joining_pause}};
    trio.member('c').voter = false;
    CHECK(advice_for_pause(trio.member('c')) == run_command({"bootstrap"}));
}

TEST_CASE("the loss of L1 gets its advice while blocks still come", "[cluster_view][advice]") {
    Trio trio;
    trio['a'].health = Health::degraded;
    trio['a'].checks = {
        {.verdict = Verdict::degraded, .reason = "the node has seen no L1 block after 5 for 130 s"}};
    read_sentences(trio['a']);
    CHECK_THAT(all_fixes(trio), Contains("restore the node's access to L1") && Contains("Do not restart"));
}
