// Blocks that reach no other node, forks and the reserve: each fault beside the ordinary event that looks like
// it.
#include <catch2/catch.hpp>

#include "core/daemon/cluster/disk_watch.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/status_page.hpp"
#include "core/tools/cluster_view/status_table.hpp"
#include "tests/unit/cluster_view/trio.hpp"

using namespace conductor::cluster_view;
using namespace std::chrono_literals;
using Catch::Contains;

namespace {

/// The problems that are no effect of another one. `!` marks a critical one.
std::string verdict_on(const Trio& trio) {
    std::vector<std::string> labels;
    for (const auto& problem : diagnose(trio.cluster))
        if (!problem.effect_of)
            labels.push_back(conductor::text::concat(problem.critical ? "!" : "", name_of(problem.code)));
    return conductor::text::join(labels);
}

std::string first_line_of(const Trio& trio) {
    return production_text(trio.cluster, chain_state(trio.cluster, diagnose(trio.cluster)));
}

/// The standbys' nodes have refused the blocks of the last 20 s.
Trio with_refused_blocks() {
    Trio trio;
    trio['a'].stored_head_age_ms = 0;
    for (const char id : {'a', 'b', 'c'}) trio[id].block_time_ms = 2000;
    for (const char id : {'b', 'c'}) {
        trio[id].head = Block{90, "0x09"};
        trio[id].head_age_ms = 20'000;
    }
    return trio;
}

}  // namespace

TEST_CASE("blocks that reach no standby are one critical problem of the leader", "[cluster_view][audience]") {
    Trio trio;
    trio.without_gossip("bc", 15'000);
    CHECK(verdict_on(trio) == "!blocks_unpublished");
    CHECK(diagnose(trio.cluster).at(0).member == "a");
    CHECK_THAT(first_line_of(trio), Catch::StartsWith("The leader's blocks reach no other"));
    CHECK_THAT(diagnose(trio.cluster).at(0).fix, Catch::StartsWith("Check the peers"));
    trio['a'].peers.linked = {"b", "c"};
    CHECK_THAT(diagnose(trio.cluster).at(0).fix,
               Contains("are peers, so check the signer") && Catch::EndsWith("conductorctl transfer --to b"));
    CHECK(verdict_on(trio.silent("c")) == "!blocks_unpublished, unreachable");
    CHECK(verdict_on(with_refused_blocks()) == "!blocks_unpublished");
    CHECK_THAT(verdict_on(with_refused_blocks().paused("abc")), Contains("!blocks_unpublished"));
}

TEST_CASE("a standby that has had no chance to miss gossip does not end the problem",
          "[cluster_view][audience]") {
    Trio trio;
    trio.without_gossip("b", 60'000);
    SECTION("it has just led") {
        trio['c'].unheard_ms = 60'000;
    }
    SECTION("it fetches its blocks from the other standby") {
        trio['b'].head = trio['c'].head = Block{97, "0x09"};
        trio['a'].block_time_ms = 1000;
    }
    CHECK(verdict_on(trio) == "!blocks_unpublished");
}

TEST_CASE("an old safe head does not hide unpublished blocks", "[cluster_view][audience]") {
    Trio trio;
    trio.without_gossip("bc", 15'000).fails('a', CheckState::old_head)['a'].old_safe_head = true;
    CHECK(verdict_on(trio) == "!blocks_unpublished");
}

TEST_CASE("what only looks like unpublished blocks is not critical", "[cluster_view][audience]") {
    Trio trio;
    SECTION("one standby is deaf") {
        trio.without_gossip("b", 60'000);
    }
    SECTION("the other one misses a few blocks too") {
        trio.without_gossip("b", 60'000).without_gossip("c", 6000)['c'].unheard_ms = 8000;
    }
    SECTION("the deaf standby is stopped, and the other one gets each block three blocks late") {
        trio.without_gossip("", 0).silent("b")['a'].peers.lacked_gossip_ms = {{"b", 60'000}};
        trio['a'].block_time_ms = 250;
        trio['c'].head = Block{97, "0x09"};
        trio['c'].unheard_ms = GENERATE(as<std::optional<std::int64_t>>{}, 0, std::nullopt);
    }
    SECTION("the only standby that hears has just become the leader") {
        trio.without_gossip("b", 60'000)['a'].unheard_ms = 1000;
        trio['c'].unheard_ms = 60'000;
    }
    SECTION("the leader catches up with old blocks") {
        trio.without_gossip("bc", 40'000).fails('a', CheckState::old_head);
    }
    SECTION("the nodes are of a kind without gossip") {
        trio.without_gossip("bc", 600'000)['a'].counts_peers = false;
    }
    SECTION("the only standby is drained, and its node was stopped") {
        trio = with_refused_blocks();
        trio.paused("b")['b'].pause = Pause{.drained = true};
        trio.silent("c");
    }
    SECTION("the standbys import slowly") {
        trio = with_refused_blocks();
        trio['b'].head_age_ms = trio['c'].head_age_ms = 4000;
    }
    SECTION("the first block after a halt is on its way") {
        trio = with_refused_blocks();
        trio['b'].head = trio['c'].head = Block{99, "0x09"};
    }
    CHECK_THAT(verdict_on(trio), !Contains("!"));
}

TEST_CASE("a coming fork is a warning, and critical shortly before if the leader differs",
          "[cluster_view][audience]") {
    CHECK(verdict_on(Trio{}.knows_fork("abc", 60)).empty());
    CHECK(verdict_on(Trio{}.knows_fork("bc", 2'000'000)).empty());  // a rolling upgrade in good time
    CHECK(verdict_on(Trio{}.knows_fork("bc", -200'000)).empty());   // another program omits an old fork
    CHECK(verdict_on(Trio{}.knows_fork("bc", 1'000'000)) == "forks_differ");
    CHECK(verdict_on(Trio{}.knows_fork("bc", 3000)) == "!forks_differ");
    CHECK(verdict_on(Trio{}.knows_fork("ab", 3000)) == "forks_differ");
    CHECK(verdict_on(Trio{}.knows_fork("a", 3000).knows_fork("bc", 900'000)) == "!forks_differ");  // postponed

    Trio forgotten;
    forgotten.knows_fork("", 0)['a'].configured_chain["forks.karst"] = std::to_string(Trio::now_ms / 1000 + 60);
    CHECK(verdict_on(forgotten) == "!forks_differ");
    CHECK_THAT(diagnose(forgotten.cluster).at(0).text,
               Contains("not set on a, b, c; 1800000060 on the profile of a"));

    Trio postponed;
    postponed.knows_fork("abc", 900'000)['a'].configured_chain = forgotten['a'].configured_chain;
    CHECK(verdict_on(postponed) == "forks_differ");

    Trio older;
    older.knows_fork("ab", 60)['c'].chain.clear();
    CHECK(verdict_on(older).empty());
}

TEST_CASE("after a missed fork each step of the way back is the first advice", "[cluster_view][audience]") {
    auto trio = with_refused_blocks();
    trio.knows_fork("bc", -20);
    CHECK(verdict_on(trio) == "!blocks_unpublished, forks_differ");
    CHECK_THAT(diagnose(trio.cluster).at(0).fix, Contains("and its engine on a"));

    trio.stalled()['a'].sequencing.reset();
    trio['a'].head.reset();
    CHECK_THAT(diagnose(trio.cluster).at(0).fix, Catch::EndsWith("conductorctl drain --force a"));

    trio.paused("a")['a'].pause = Pause{.drained = true};
    trio['a'].leader = false;
    trio['b'].leader = true;
    trio['b'].stored_head_age_ms = 60'000;
    CHECK_THAT(diagnose(trio.cluster).at(0).fix, Catch::EndsWith("conductorctl reset-head 0x09"));
}

TEST_CASE("an active sequencer is no block", "[cluster_view][audience]") {
    Trio trio;
    for (const char id : {'a', 'b', 'c'}) trio[id].watched_ms = 3000;
    CHECK(chain_state(trio.cluster, diagnose(trio.cluster)) == ChainState::unknown);
    CHECK_THAT(first_line_of(trio), Contains("unknown"));
    trio['b'].stored_head_age_ms = 100;
    CHECK_THAT(first_line_of(trio), Catch::StartsWith("Blocks are being produced."));
}

TEST_CASE("only repeated unplanned changes of leader are a problem, and only while they go on",
          "[cluster_view][audience]") {
    CHECK(verdict_on(Trio{}.elections(15, 8, 5)) == "leader_flaps");
    CHECK(verdict_on(Trio{}.elections(6, 90, 100)) == "leader_flaps");
    CHECK(verdict_on(Trio{}.elections(15, 8, 30)).empty());
    CHECK(verdict_on(Trio{}.elections(4, 8, 1)).empty());  // each host has crashed once
    auto transfers = Trio{}.elections(15, 8, 1, true);
    CHECK(verdict_on(transfers).empty());
    for (std::uint64_t term = 85; term < 100; ++term)
        transfers['a'].events.push_back({.term = term, .kind = EventKind::transfer});
    CHECK(verdict_on(transfers) == "leader_flaps");
}

TEST_CASE("a wrong clock is blamed on the member that differs from the others", "[cluster_view][audience]") {
    Trio trio;
    trio['a'].peers.clock_behind_ms = {{"c", 2100}};
    CHECK(verdict_on(trio).empty());
    trio['b'].peers.clock_behind_ms = {{"c", 3000}};
    REQUIRE(verdict_on(trio) == "clock_skew");
    CHECK(diagnose(trio.cluster).at(0).member == "c");
}

TEST_CASE("without a majority the page guesses only once whether the chain runs", "[cluster_view][audience]") {
    const auto page = status_page(Trio{}.leaderless().silent("bc").cluster, "a", 0);
    CHECK_THAT(page, Contains("the chain may still be running") && !Contains("The chain may have stopped"));
}

TEST_CASE("a disk is slow only while its flushes stay slow", "[cluster_view][audience]") {
    const auto factor = GENERATE(1, 4);
    conductor::daemon::DiskWatch disk{factor * 1s};
    const conductor::Instant now{};
    const auto is_slow_after = [&](int flushes, conductor::Duration took) {
        for (int i = 0; i < flushes; ++i) disk.flushed(now, took);
        return disk.state(now).slow_flush_ms.has_value();
    };
    CHECK_FALSE(is_slow_after(1, 5s));
    CHECK_FALSE(is_slow_after(100, factor * 400ms));
    CHECK(is_slow_after(5, factor * 401ms));
    CHECK(is_slow_after(1, 1ms));
    CHECK_FALSE(disk.state(now + 2min).slow_flush_ms);
    CHECK_FALSE(is_slow_after(4, 1ms));
}
