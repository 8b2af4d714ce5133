// The catalogue against the diagnosis and against the manual, and what follows from its columns.
#include <catch2/catch.hpp>

#include <fstream>
#include <functional>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/alert.hpp"
#include "core/tools/cluster_view/causes.hpp"
#include "tests/support/checkout.hpp"
#include "tests/unit/cluster_view/trio.hpp"

using namespace conductor::cluster_view;

namespace {

/// By the name of the problem that they raise; `!` stands for a critical one.
std::multimap<std::string, void (*)(Trio&)> faults_by_problem() {
    return {
        {"!no_response", [](Trio& t) { t.silent("abc"); }},
        {"!no_cluster", [](Trio& t) { t.leaderless().sole_voter().member('a').voter = false; }},
        {"!no_quorum", [](Trio& t) { t.leaderless().silent("bc"); }},
        {"!locked_out", [](Trio& t) { t.leaderless().silent("bc", NoReport::locked); }},
        {"!vote_held", [](Trio& t) { t.leaderless().silent("c")['b'].vote_held = true; }},
        {"!founder_displaced", [](Trio& t) { t.leaderless().sole_voter()['a'].displaced = true; }},
        {"!sole_voter_waits", [](Trio& t) { t.leaderless().sole_voter()['a'].peers.awaited = {"b"}; }},
        {"!majority_moved", [](Trio& t) { t.leaderless()['a'].address_moved = t['b'].address_moved = true; }},
        {"!two_leaders", [](Trio& t) { t['b'].leader = true; }},
        {"!no_leader", [](Trio& t) { t.leaderless(); }},
        {"!no_sequencer", [](Trio& t) { t.idle(); }},
        {"!chain_stalled", [](Trio& t) { t.stalled(); }},
        {"!two_sequencers", [](Trio& t) { t['b'].sequencing = true; }},
        {"!follower_sequences", [](Trio& t) { t.idle()['b'].sequencing = true; }},
        {"!unknown_layout", [](Trio& t) { t['b'].payloads.unknown_layout = "too long"; }},
        {"!wrong_hash", [](Trio& t) { t['b'].payloads.wrong_hash = "block 7"; }},
        {"!head_lost", [](Trio& t) { t.idle().stalled().forked()['a'].stranded = true; }},
        {"!other_sequencer",
         [](Trio& t) { t.idle()['a'].start.blocker = StartBlocker{WaitReason::other_sequencer}; }},
        {"!override_held", [](Trio& t) { t.idle().silent("b")['a'].peers.overridden = {"b"}; }},
        {"override_held", [](Trio& t) { t.silent("b")['a'].peers.overridden = {"b"}; }},
        {"stray_caller", [](Trio& t) { t['b'].stray_caller = "10.0.0.9:4000"; }},
        {"!unstored_blocks", [](Trio& t) { t['a'].publishes_unstored = true; }},
        {"!blocks_unpublished", [](Trio& t) { t.without_gossip("bc", 20'000); }},
        {"!forks_differ", [](Trio& t) { t.knows_fork("bc", 60); }},
        {"forks_differ", [](Trio& t) { t.knows_fork("bc", 86'400); }},
        {"leader_flaps", [](Trio& t) { t.elections(6, 10, 1); }},
        {"chains_differ",
         [](Trio& t) {
             t['a'].chain["chain_id"] = "1";
             t['b'].chain["chain_id"] = "2";
         }},
        {"shared_node", [](Trio& t) { t['a'].peer_id = t['b'].peer_id = "16U"; }},
        {"disk_slow", [](Trio& t) { t['b'].disk.slow_flush_ms = 1500; }},
        {"disk_full", [](Trio& t) { t['b'].disk.free_bytes = 0; }},
        {"clock_skew", [](Trio& t) { t['b'].peers.clock_behind_ms = {{"a", 3000}, {"c", 3000}}; }},
        {"!leader_paused", [](Trio& t) { t.idle().paused("a"); }},
        {"leader_paused", [](Trio& t) { t.fed_from_outside().paused("a"); }},
        {"!all_paused", [](Trio& t) { t.idle().paused("abc"); }},
        {"all_paused", [](Trio& t) { t.paused("abc"); }},
        {"!stranger", [](Trio& t) { t.silent("b").member('b').foreign = Report{.leader = true}; }},
        {"stranger", [](Trio& t) { t.silent("b").member('b').foreign = Report{}; }},
        {"!certificate_expired", [](Trio& t) { t.leaderless().expired("require"); }},
        {"certificate_expired", [](Trio& t) { t.expired("prefer"); }},
        {"!certificate_expired", [](Trio& t) { t.expired("require"); }},
        {"certificate_expiring", [](Trio& t) { t['b'].tls = {ReportedTlsMode{"require"}, 9, true, false}; }},
        {"certificate_expiring", [](Trio& t) { t['b'].tls = {ReportedTlsMode{"prefer"}, 9, true, true}; }},
        {"!certificate_expiring", [](Trio& t) { t['b'].tls = {ReportedTlsMode{"require"}, 9, true, true}; }},
        {"!wrong_address", [](Trio& t) { t.leaderless()['b'].address = "c:1"; }},
        {"wrong_address", [](Trio& t) { t['b'].address = "c:1"; }},
        {"unreachable", [](Trio& t) { t.silent("b"); }},
        {"no_address", [](Trio& t) { t.silent("b").member('b').rpc.clear(); }},
        {"locked", [](Trio& t) { t.silent("b", NoReport::locked); }},
        {"leader_unreachable", [](Trio& t) { t.silent("a"); }},
        {"not_ready", [](Trio& t) { t['b'].not_ready.text = "stopped"; }},
        {"not_ready",
         [](Trio& t) {
             t['b'].not_ready = {"starting", true};
             t['b'].sequencing.reset();
         }},
        {"cut_off", [](Trio& t) { t['b'].leader_id.clear(); }},
        {"log_behind", [](Trio& t) { t['a'].contacts = {{"b", 1, 99}, {"c", 1, 0}}; }},
        {"peer_unreachable", [](Trio& t) { t['b'].peers.unreachable = {"c"}; }},
        {"peer_unknown", [](Trio& t) { t['b'].peers.unknown = {"c"}; }},
        {"!forked", [](Trio& t) { t['a'].head = Block{100, "0x02"}; }},
        {"forked", [](Trio& t) { t['b'].head = Block{100, "0x02"}; }},
        {"!offers_rival", [](Trio& t) { t['a'].fork.offers_conflict = true; }},
        {"offers_rival", [](Trio& t) { t['b'].fork.offers_conflict = true; }},
        {"!node_stuck",
         [](Trio& t) { t.stalled()['a'].node_blocker = {"no state; restart it", "no state", "restart it"}; }},
        {"node_stuck",
         [](Trio& t) { t['b'].node_blocker = {"no state; restart it", "no state", "restart it"}; }},
        {"paused", [](Trio& t) { t.paused("b"); }},
        {"overridden", [](Trio& t) { t['b'].overridden = true; }},
        {"unhealthy", [](Trio& t) { t.fails('b', "peers"); }},
        {"unhealthy", [](Trio& t) { t['b'].health = Health::stalled; }},
        {"wrong_chain", [](Trio& t) { t['b'].wrong_chain = "chain_id"; }},
        {"check_pending", [](Trio& t) { t['b'].checks.push_back({.name = "signer"}); }},
        {"node_silent", [](Trio& t) { t['b'].sequencing.reset(); }},
        {"behind", [](Trio& t) { t['b'].head = Block{50, "0x05"}; }},
        {"gossip_missing", [](Trio& t) { t['b'].gossip_missing_ms = 9000; }},
        {"plugin_crashed", [](Trio& t) { t['b'].plugins.faults = {{"mine", "org.example", true}}; }},
        {"plugin_missing", [](Trio& t) { t['b'].plugins.missing = {{"mine", "no file"}}; }},
        {"plugin_changed", [](Trio& t) { t['b'].plugins.changed = {"mine"}; }},
        {"advice_failing", [](Trio& t) { t['b'].checks = {{"mine", false, Verdict::degraded}}; }},
        {"observer_failing", [](Trio& t) { t['b'].plugins.faults = {{"mine", "org.example", false}}; }},
        {"advice_failing", [](Trio& t) { t['b'].checks = {{"mine", false, Verdict::unhealthy}}; }},
        {"foreign_leader", [](Trio& t) { t['b'].refused_leader = "x"; }},
        {"other_configuration",
         [](Trio& t) {
             t.cluster.version = t['b'].membership_version = 1;
             t['b'].servers = {{"x", "x:1"}};
         }},
        {"not_a_member", [](Trio& t) { t.member('c').listed = t.member('c').voter = false; }},
        {"limit_exhausted", [](Trio& t) { t['b'].exhausted = "tasks"; }},
        {"reload_refused", [](Trio& t) { t['b'].reload_refused = "line 1"; }},
        {"restart_pending", [](Trio& t) { t['b'].restart_pending = {"rpc.port"}; }},
        {"new_fields_missing", [](Trio& t) { t['a'].payloads.unknown_keys = {"slot"}; }},
        {"no_reserve", [](Trio& t) { t.sole_voter(); }},
        {"relay_without_builder", [](Trio& t) { t['a'].relay_connected = false; }},
        {"no_builder",
         [](Trio& t) {
             t['a'].settings["control.block-timeout"] = "0s";
             t['b'].has_builder = true;
         }},
    };
}

std::string label_of(Code code, bool critical) {
    return conductor::text::concat(critical ? "!" : "", name_of(code));
}

}  // namespace

TEST_CASE("the diagnosis raises each problem of the catalogue with each of its severities, and no other",
          "[cluster_view][catalogue]") {
    REQUIRE(diagnose(Trio{}.cluster).empty());
    std::set<std::pair<Code, bool>> raised;
    for (const auto& [wanted, fault] : faults_by_problem()) {
        Trio trio;
        fault(trio);
        std::vector<std::string> labels;
        for (const auto& problem : diagnose(trio.cluster)) {
            raised.emplace(problem.code, problem.critical);
            labels.push_back(label_of(problem.code, problem.critical));
        }
        CHECK_THAT(labels, Catch::VectorContains(wanted));
    }
    for (const auto& kind : catalogue) {
        // It needs a file, so tests/integration/conductorctl/status_test.py raises it.
        if (kind.code == Code::cluster_file_outdated) continue;
        for (const bool critical : {false, true}) {
            INFO(label_of(kind.code, critical));
            CHECK(raised.contains({kind.code, critical}) == kind.allows(critical));
        }
    }
}

TEST_CASE("the manual lists the codes and the severities of the catalogue", "[cluster_view][catalogue]") {
    using conductor::text::split, conductor::text::trim;
    std::set<std::string> listed, known;
    std::ifstream page{conductor::checkout::sources() + "/docs/troubleshooting.md"};
    std::string line;
    while (std::getline(page, line) && !line.starts_with("| Code |")) {
    }
    std::getline(page, line);
    while (std::getline(page, line) && line.starts_with('|')) {
        const auto cells = split(line, '|');
        for (const auto code : split(cells.at(1), ',')) {
            if (trim(cells.at(2)) != "yes") listed.emplace(trim(code, " `"));
            if (trim(cells.at(2)) != "no") listed.insert(conductor::text::concat("!", trim(code, " `")));
        }
    }
    for (const auto& kind : catalogue)
        for (const bool critical : {false, true})
            if (kind.allows(critical)) known.insert(label_of(kind.code, critical));
    CHECK(listed == known);
}

TEST_CASE("problems are merged by their causes, whatever their words", "[cluster_view][catalogue]") {
    CHECK(folded(diagnose(Trio{}.fails('b', "peers", "one peer").fails('c', "peers", "no peers").cluster))
              .size() == 1);
    CHECK(
        folded(diagnose(Trio{}.fails('b', "l1", "l1 is down").fails('c', "l2", "l2 is down").cluster)).size() ==
        2);
}

TEST_CASE("a node that has not started yet gives one post", "[cluster_view][catalogue]") {
    Trio trio;
    trio.fails('b', CheckState::node_down)['b'].not_ready = {"starting", true};
    trio['b'].sequencing.reset();
    const auto problems = diagnose(trio.cluster);
    REQUIRE(problems.size() == 2);
    CHECK(as_alert(problems[0]).key == as_alert(problems[1]).key);
    CHECK(says_the_same(as_alert(problems[0]), as_alert(problems[1])));
}

TEST_CASE("a library that waits for a restart gives one warning", "[cluster_view][catalogue]") {
    Trio trio;
    trio['b'].plugins.changed = trio['b'].restart_pending = {"driver"};
    CHECK(diagnose(trio.cluster).size() == 1);
}

TEST_CASE("a second fault is no effect of the first", "[cluster_view][catalogue]") {
    Trio trio;
    SECTION("a paused member's node dies") {
        trio.paused("b").fails('b', CheckState::node_down);
    }
    SECTION("a gate fails while the chain stands") {
        trio.stalled().fails('b', "disk");
    }
    SECTION("a member dies beside another one's expired certificate") {
        trio.expired("prefer").silent("c");
    }
    SECTION("a node falls behind while a certificate is about to expire") {
        trio['b'].tls = {ReportedTlsMode{"require"}, 9, true, true};
        trio['c'].head = Block{50, "0x05"};
    }
    SECTION("a second link breaks") {
        trio['b'].peers.unknown = {"a", "c"};
    }
    const auto problems = diagnose(trio.cluster);
    REQUIRE(problems.size() == 2);
    CHECK_FALSE(problems[1].effect_of);
}

TEST_CASE("a problem gains a cause when the blocks that it mentions cease", "[cluster_view][catalogue]") {
    Trio before;
    SECTION("an override without a majority") {
        before.leaderless().silent("ac")['b'].overridden = true;
        before['b'].sequencing = true;
    }
    SECTION("a majority out of reach") {
        before.leaderless().fed_from_outside().silent("ac");
    }
    SECTION("the override of a silent member") {
        before.fed_from_outside().silent("c")['a'].peers.overridden = {"c"};
    }
    auto after = before;
    after['b'].sequencing = false;
    after['b'].head_age_ms = 60'000;
    const auto told = as_alert(diagnose(before.cluster).at(0)), due = as_alert(diagnose(after.cluster).at(0));
    CHECK(due.key == told.key);
    CHECK(due.causes != told.causes);
    CHECK(std::ranges::includes(due.causes, told.causes));
}

TEST_CASE("a warning is told again if its fix no longer holds", "[cluster_view][catalogue]") {
    Trio before, after;
    SECTION("a sequencer outside replaces that of a paused cluster") {
        before.paused("abc");
        after.paused("abc").fed_from_outside();
    }
    SECTION("a node does not confirm the end of its override") {
        before['a'].overridden = after['a'].overridden = after['a'].own_override.ending = true;
    }
    const auto told = as_alert(diagnose(before.cluster).at(0)), due = as_alert(diagnose(after.cluster).at(0));
    REQUIRE(due.key == told.key);
    REQUIRE(due.fix != told.fix);
    CHECK_FALSE(says_the_same(told, due));
}
