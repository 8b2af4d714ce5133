// Faults in a cluster with hashicorp/raft: gaps on a pipelined connection, and killed, frozen or isolated
// members.
#include <signal.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <random>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

const MemberOptions with_node{false, {}, {}, {}, true};

/// After an election, the logs may differ in uncommitted entries until the new leader has committed a block.
void commit_everywhere(MixedCluster& cluster, std::uint64_t number) {
    REQUIRE(ask_each_leader([&] { return cluster.at(cluster.leader()).commit(small_block(number)); }) == "");
    for (std::size_t i = 0; i < cluster.size(); ++i)
        REQUIRE(eventually(time_limit, [&] { return cluster.at(i).head_number() == number; }));
}

/// Drops single appends of a busy Go leader. After each, all members must catch up within the limit. The limit
/// is generous, because a stopped pipeline never recovers.
void lose_appends(int rounds, std::chrono::seconds time_limit) {
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::go, Kind::conductord}, with_node};
        REQUIRE(cluster.form() == "");
        auto& go = cluster.go(0);
        std::uint64_t height = 2'000'000;
        for (int round = 0; round < rounds; ++round) {
            INFO("round " << round);
            REQUIRE(go.command("/fault?drop-appends=1") == "");
            // Commits without waiting fill the pipeline, so further appends follow the gap.
            const auto error = go.load(small_block(height), height, 40);
            steady.expect(!lost_leadership(error), error);
            if (lost_leadership(error)) break;
            REQUIRE(error == "");
            height += 40;
            REQUIRE(eventually(time_limit, [&] { return cluster.at(1).head_number() == height - 1; }));
            REQUIRE(go.state_number("drops-left") == 0);
            steady.expect(cluster.leader() == 0);
        }
        if (!steady.disruptions().empty()) commit_everywhere(cluster, height + 40);
        auto go_side = go.log();
        auto cpp_side = cluster.at(1).log();
        REQUIRE((!go_side.empty() && !cpp_side.empty()));
        // Members retain different amounts below their snapshots.
        const auto first = std::max(go_side.front().index, cpp_side.front().index);
        for (auto* log : {&go_side, &cpp_side})
            std::erase_if(*log, [&](const auto& line) { return line.index < first; });
        const bool same = cpp_side == go_side;
        REQUIRE(same);
    });
}

/// Repeatedly kills and restarts a conductord follower. The busy Go leader must keep replicating to it.
void restart_under_load(std::chrono::milliseconds span) {
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::go, Kind::conductord, Kind::conductord}, with_node};
        REQUIRE(cluster.form() == "");
        auto& go = cluster.go(0);
        std::uint64_t height = 2'000'000;
        const auto until = std::chrono::steady_clock::now() + span;
        for (std::size_t round = 0; round < 3 || std::chrono::steady_clock::now() < until; ++round) {
            INFO("round " << round);
            const auto victim = 1 + round % 2;
            std::string error;
            std::thread load{[&] { error = go.load(small_block(height), height, 300); }};
            std::this_thread::sleep_for(20ms);
            cluster.at(victim).kill();
            const bool started = cluster.at(victim).start();
            load.join();
            REQUIRE(started);
            INFO(cluster.states_and_logs());
            steady.expect(!lost_leadership(error), error);
            if (lost_leadership(error)) break;
            REQUIRE(error == "");
            height += 300;
            for (const std::size_t i : {1U, 2U})
                REQUIRE(eventually(time_limit, [&] { return cluster.at(i).head_number() == height - 1; }));
        }
        if (!steady.disruptions().empty()) commit_everywhere(cluster, height + 300);
        // Snapshots have compacted each log up to a different index.
        const auto go_side = go.log();
        for (const std::size_t i : {1U, 2U}) {
            const auto cpp_side = cluster.at(i).log();
            REQUIRE_FALSE(cpp_side.empty());
            const auto first = std::max(cpp_side.front().index, go_side.front().index);
            const auto from_first = [first](std::vector<EntrySummary> log) {
                std::erase_if(log, [first](const EntrySummary& line) { return line.index < first; });
                return log;
            };
            const auto shared = from_first(cpp_side);
            if (steady.disruptions().empty()) REQUIRE(shared.size() >= 300);
            const bool same = shared == from_first(go_side);
            REQUIRE(same);
        }
    });
}

/// Kills, freezes or isolates one random member at a time, and commits blocks in each round.
void random_rounds(const std::vector<Kind>& kinds, int rounds) {
    const auto* given = std::getenv("CONDUCTOR_INTEROP_SEED");
    const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device{}();
    INFO("CONDUCTOR_INTEROP_SEED=" << seed);
    std::mt19937_64 random{seed};
    MixedCluster cluster{kinds, with_node};
    REQUIRE(cluster.form() == "");
    for (int round = 0; round < rounds; ++round) {
        const auto which = static_cast<std::size_t>(random() % cluster.size());
        auto& victim = cluster.at(which);
        const auto fault = random() % 3;
        INFO("round " << round << ": " << victim.id() << " fault " << fault);
        const bool cut = fault == 2 && victim.is_go();
        if (cut)
            REQUIRE(cluster.go(which).command("/fault?isolate=1") == "");
        else if (fault == 0)
            victim.kill();
        else
            victim.signal(SIGSTOP);
        const bool stopped = !cut && fault != 0;
        // A frozen member cannot respond.
        std::this_thread::sleep_for(std::chrono::milliseconds{random() % 1500});
        if (stopped) victim.signal(SIGCONT);
        REQUIRE(cluster.commit_many(3) == "");
        if (cut) REQUIRE(cluster.go(which).command("/fault?isolate=0") == "");
        if (!victim.runs()) REQUIRE(victim.start());
        REQUIRE(cluster.commit_many(2) == "");
        REQUIRE(cluster.agree(30s));
    }
    CHECK(cluster.compare() == "");
}

void idle(std::chrono::milliseconds span) {
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
        REQUIRE(cluster.form() == "");
        REQUIRE(cluster.commit_many(3) == "");
        const auto term = cluster.go(1).term();
        std::this_thread::sleep_for(span);
        steady.expect(cluster.leader() == 0);
        for (std::size_t i = 0; i < cluster.size(); ++i) steady.expect(cluster.at(i).term() == term);
    });
}

}  // namespace

TEST_CASE("a lost append closes the pipelined connection, and Go continues within seconds",
          "[integration][interop][fault][C-12][C-48]") {
    NEEDS_GO();
    lose_appends(10, 5s);
}

TEST_CASE("two thousand lost appends never stall Go's pipeline", "[.][slow][interop][fault][C-12][C-48]") {
    NEEDS_GO();
    const auto* given = std::getenv("CONDUCTOR_INTEROP_ROUNDS");
    lose_appends(given != nullptr ? std::atoi(given) : 2000, 30s);
}

TEST_CASE("Go keeps replicating to a conductord that restarts under load",
          "[integration][interop][fault][C-13]") {
    NEEDS_GO();
    restart_under_load(0s);
}

TEST_CASE("Go keeps replicating through ten minutes of restarts", "[.][slow][interop][fault][C-13]") {
    NEEDS_GO();
    restart_under_load(10min);
}

TEST_CASE("an idle conductord leader causes no election", "[integration][interop][fault][C-56]") {
    NEEDS_GO();
    idle(5s);
}

TEST_CASE("an idle conductord leader causes no election in twenty seconds", "[.][slow][interop][fault][C-56]") {
    NEEDS_GO();
    idle(20s);
}

TEST_CASE("Go learns of a commit when traffic stops", "[integration][interop][fault][C-57]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
    REQUIRE(cluster.form() == "");
    const auto both_have_it = [&] {
        return cluster.go(1).head_number() == cluster.newest() &&
               cluster.go(2).head_number() == cluster.newest();
    };
    // A busy machine misses 150 ms occasionally. A leader that waits for the next entry would always miss it.
    int soon = 0;
    for (int i = 0; i < 20; ++i) {
        REQUIRE(cluster.commit() == "");
        if (eventually(150ms, both_have_it)) ++soon;
        REQUIRE(eventually(time_limit, both_have_it));
    }
    CHECK(soon >= 10);
}

TEST_CASE("a returning conductord does not depose the leader", "[integration][interop][fault][C-33][C-35]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        MixedCluster cluster{{Kind::go, Kind::go, Kind::conductord}};
        REQUIRE(cluster.form() == "");
        REQUIRE(cluster.commit_many(3) == "");
        const auto term = cluster.at(0).term();
        cluster.at(2).signal(SIGSTOP);
        REQUIRE(cluster.commit_many(3) == "");
        std::this_thread::sleep_for(4s);
        cluster.at(2).signal(SIGCONT);
        std::this_thread::sleep_for(500ms);
        REQUIRE(cluster.commit_many(3) == "");
        steady.expect(cluster.leader() == 0);

        // If the others are unreachable, its pre-votes do not raise the term.
        for (const std::size_t i : {0U, 1U}) cluster.at(i).signal(SIGSTOP);
        std::this_thread::sleep_for(5s);
        steady.expect(cluster.at(2).term() == term);
        for (const std::size_t i : {0U, 1U}) cluster.at(i).signal(SIGCONT);
        REQUIRE(cluster.commit_many(3) == "");
        REQUIRE(cluster.compare() == "");
    });
}

TEST_CASE("a conductord leader steps down when the Go voters are frozen, or after it was frozen",
          "[integration][interop][fault][C-54][C-90]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(3) == "");
    REQUIRE(cluster.make_leader(0) == "");
    for (const std::size_t i : {1U, 2U}) cluster.at(i).signal(SIGSTOP);
    std::this_thread::sleep_for(600ms);
    CHECK_FALSE(cluster.at(0).leads());
    for (const std::size_t i : {1U, 2U}) cluster.at(i).signal(SIGCONT);
    REQUIRE(cluster.make_leader(0) == "");
    REQUIRE(cluster.commit_many(3) == "");

    cluster.at(0).signal(SIGSTOP);
    CHECK(eventually(time_limit, [&] { return cluster.at(1).leads() || cluster.at(2).leads(); }));
    cluster.at(0).signal(SIGCONT);
    CHECK_FALSE(cluster.at(0).leads());
    CHECK(cluster.leader() != 0);
    REQUIRE(cluster.commit_many(3) == "");
    CHECK(cluster.compare() == "");
}

TEST_CASE("random kills, stops and cuts end in the same log everywhere",
          "[integration][interop][fault][C-82]") {
    NEEDS_GO();
    random_rounds({Kind::go, Kind::conductord, Kind::go}, 4);
    random_rounds({Kind::conductord, Kind::go, Kind::conductord}, 4);
}

TEST_CASE("a hundred random kills, stops and cuts end in the same log everywhere",
          "[.][slow][interop][fault][C-82]") {
    NEEDS_GO();
    random_rounds({Kind::go, Kind::conductord, Kind::go}, 100);
    random_rounds({Kind::conductord, Kind::go, Kind::conductord}, 100);
}

TEST_CASE("ten thousand commands of a conductord leader arrive in order", "[.][slow][interop][C-50]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::conductord, Kind::go, Kind::go}};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(10'000) == "");
    REQUIRE(cluster.agree());
    for (const std::size_t i : {1U, 2U}) CHECK(cluster.go(i).state_number("applied") == 10'000);
    CHECK(cluster.compare() == "");
}
