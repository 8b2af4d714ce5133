// What `status` says when nodes have left the replicated head, and about a reorganisation that was followed.
#include <catch2/catch.hpp>

#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/lost_head.hpp"
#include "core/tools/cluster_view/status_page.hpp"
#include "core/tools/cluster_view/status_table.hpp"
#include "tests/unit/cluster_view/trio.hpp"

using namespace conductor::cluster_view;

namespace {

/// Three members whose chain has stood at block 100 for a minute. `a` leads.
struct Standstill {
    Standstill() {
        for (const std::string id : {"a", "b", "c"}) {
            Report report{.id = id, .unix_ms = 1'000'000, .leader = id == "a", .leader_id = "a", .term = 2};
            report.health = Health::stalled;
            report.sequencing = false;
            report.head = report.stored_head = Block{100, "0x64"};
            report.fork.branch = Branch::on_chain;
            report.fork.follows_reorganisations = true;
            report.head_age_ms = report.stored_head_age_ms = 60'000;
            report.watched_ms = 600'000;
            cluster.members.push_back({id, "http://" + id, id + ":1", true, true, true, report, ""});
        }
    }

    Report& of(std::size_t place) { return cluster.members.at(place).report.value(); }
    Report& leader() { return of(0); }
    void move(std::size_t place, const Block& head, Branch branch, bool left = false) {
        of(place).head = head;
        of(place).fork.branch = branch;
        of(place).fork.left = left;
        of(place).health = Health::unhealthy;
    }
    void move_all(const Block& head, Branch branch, bool left = false) {
        for (std::size_t place = 0; place < cluster.members.size(); ++place) move(place, head, branch, left);
    }
    [[nodiscard]] Problem first() const { return diagnose(cluster).at(0); }

    void check_decision(const std::string& command) const {
        CHECK(first().code == Code::head_lost);
        CHECK_THAT(first().text, Catch::StartsWith("The chain has stopped. No node has the replicated head"));
        CHECK(first().advice.action == Action::decide);
        CHECK(first().advice.command.empty());
        CHECK_THAT(first().fix, Catch::EndsWith(": conductorctl " + command));
        for (const auto& problem : diagnose(cluster)) {
            CHECK(problem.advice.action != Action::resync_node);
            CHECK((problem.advice.action != Action::restart_node || problem.advice.members.front() != "a"));
        }
    }

    Cluster cluster;
};

}  // namespace

TEST_CASE_METHOD(Standstill, "if all nodes have left the replicated head, the reset is named", "[lost_head]") {
    move_all({96, "0x60"}, Branch::forked, true);
    leader().sequencing = GENERATE(true, false);
    leader().paused = GENERATE(true, false);
    SECTION("all respond") {
        CHECK(diagnose(cluster).size() == (leader().paused ? 2 : 1));
    }
    SECTION("only one node responds") {
        cluster.members[1].report.reset();
        of(2).head.reset();
        of(2).sequencing.reset();
        of(2).fork.branch = Branch::unknown;
        CHECK_THAT(first().fix, Catch::StartsWith("The node of b or c cannot be seen"));
    }
    SECTION("an op-conductor tells no head") {
        cluster.members[1].conductord = false;
        of(1) = {.id = "b", .leader_id = "a", .health = Health::unhealthy};
    }
    SECTION("an older member shows the head of its engine, and has failed to start on it") {
        move(1, {100, "0x64"}, Branch::on_chain);
        of(1).fork.follows_reorganisations = false;
        CHECK(first().code != Code::head_lost);
        of(1).events = {{1, 1, EventKind::elected, "b"}};
    }
    check_decision("reset-head 0x60");
}

TEST_CASE_METHOD(Standstill, "reset-head is not advised while a stuck node may hold the blocks",
                 "[lost_head]") {
    move_all({96, "0x60"}, Branch::forked, true);
    of(1).node_blocker.text = "it has lost their state; execute them again";
    read_sentences(of(1));
    CHECK(first().code == Code::node_stuck);
    for (const auto& problem : diagnose(cluster)) CHECK_THAT(problem.fix, !Catch::Contains("reset-head"));
}

TEST_CASE_METHOD(Standstill, "a cluster gets the time to follow a reorganisation by itself", "[lost_head]") {
    move_all({96, "0x60"}, Branch::forked, true);
    leader().stored_head_age_ms = 1000;
    CHECK(first().code == Code::head_lost);
    CHECK(first().advice.action == Action::wait);
}

TEST_CASE_METHOD(Standstill, "if no report shows where the nodes are, reset-head is left to ask",
                 "[lost_head]") {
    for (std::size_t place = 0; place < 3; ++place) {
        of(place).fork.follows_reorganisations = false;
        of(place).events = {{1, place, EventKind::elected, of(place).id}};
    }
    leader().start.blocker = StartBlocker{WaitReason::start_failed};
    leader().start.error = "failed to start sequencer: block hash does not match: head 0x60, received 0x64";
    read_sentences(leader());
    check_decision("reset-head");
}

TEST_CASE_METHOD(Standstill, "nodes below the replicated head", "[lost_head]") {
    move_all({99, "0x63"}, Branch::on_chain);
    SECTION("drop what is posted") {
        leader().start.blocker = StartBlocker{WaitReason::left};
        leader().head_age_ms = 100;
        check_decision("reset-head 0x63");
    }
    SECTION("build rivals") {
        leader().sequencing = leader().fork.offers_conflict = true;
        check_decision("reset-head 0x63");
    }
    SECTION("refuse a stored block") {
        leader().start.blocker = StartBlocker{GENERATE(WaitReason::not_inserted, WaitReason::post_failed)};
        check_decision("reset-head 0x63");
        CHECK_THAT(first().fix,
                   Catch::Contains("block 100") && Catch::Contains("Only if the block is invalid"));
    }
    SECTION("wait for the reset of op-node") {
        leader().start.blocker = StartBlocker{WaitReason::post_failed};
        leader().head_age_ms = 12'000;
        CHECK(first().advice.action == Action::wait);
    }
    SECTION("are being repaired from the log") {
        leader().start.blocker = StartBlocker{WaitReason::behind};
        leader().stranded = true;
        SECTION("block by block") {
            leader().head_age_ms = 100;
        }
        SECTION("after the wait for gossip") {
            leader().stored_head_age_ms = 20'000;
        }
        CHECK(first().advice.action == Action::wait);
    }
    SECTION("may be repaired under another leader") {
        move(0, {101, "0xff"}, Branch::forked);
        CHECK_THAT(first().fix, !Catch::Contains("reset-head"));
    }
}

TEST_CASE_METHOD(Standstill, "after an expired window, derived blocks do not count as produced",
                 "[lost_head]") {
    const auto branch = GENERATE(Branch::unknown, Branch::forked);
    move_all({7, "0x07"}, branch);
    leader().head_age_ms = 800;
    leader().sequencing = GENERATE(true, false);
    leader().stranded = true;
    if (leader().sequencing == false && branch == Branch::unknown)
        leader().start.blocker = StartBlocker{WaitReason::behind};
    check_decision("reset-head 0x07");
    CHECK_THAT(first().fix, Catch::Contains("admin_setRecoverMode") && Catch::Contains("batcher"));
    CHECK(production_text(cluster, chain_state(cluster, diagnose(cluster))) ==
          "No blocks are being produced. The newest came 60 s ago.");
}

TEST_CASE_METHOD(Standstill, "blocks above the log count as produced only under an override", "[lost_head]") {
    leader().sequencing = true;
    leader().head = Block{120, "0x78"};
    leader().head_age_ms = 800;
    CHECK(first().code == Code::chain_stalled);
    CHECK_THAT(first().fix, Catch::Contains("recover mode"));
    leader().overridden = true;
    CHECK(production_text(cluster, chain_state(cluster, diagnose(cluster))) ==
          "Blocks are being produced. The newest came 0.8 s ago.");
    leader().sequencing = false;
    CHECK_THAT(production_text(cluster, ChainState::stopped), Catch::EndsWith("came 0.8 s ago."));
}

TEST_CASE_METHOD(Standstill, "one node that has left is sent to its L1 endpoint", "[lost_head]") {
    SECTION("a follower") {
        leader().sequencing = true;
        leader().stored_head_age_ms = 500;
        move(1, {96, "0x60"}, Branch::forked, true);
        of(2).health = leader().health = Health::healthy;
        CHECK(first().code == Code::forked);
        CHECK_THAT(first().fix, Catch::StartsWith("Check the L1 endpoint of op-node on b"));
    }
    SECTION("the leader") {
        move(0, {96, "0x60"}, Branch::forked, true);
        CHECK(first().fix == "conductorctl transfer --to b");
        of(1).health = of(2).health = Health::unhealthy;
        CHECK_THAT(first().fix, Catch::StartsWith("Check the L1 endpoint of op-node on a"));
    }
}

TEST_CASE_METHOD(Standstill, "a reorganisation is shown for ten minutes, and is no problem", "[lost_head]") {
    for (std::size_t place = 0; place < 3; ++place) of(place).health = Health::healthy;
    leader().sequencing = true;
    leader().stored_head_age_ms = 500;
    const Event event{970'000, 2, EventKind::reorganisation, "a", "L1 has dropped 4 blocks"};
    leader().events = {event};
    const std::string text{"30 s ago, a followed a reorganisation: L1 has dropped 4 blocks."};
    CHECK(recent_reorganisation(cluster) == text);
    CHECK_THAT(status_page(cluster, "a", 0), Catch::Contains(text));
    CHECK(diagnose(cluster).empty());
    leader().events = {event, event, event};
    CHECK_THAT(recent_reorganisation(cluster), Catch::Contains("recover mode"));
    leader().unix_ms = 1'570'000;
    CHECK(recent_reorganisation(cluster).empty());
}

TEST_CASE_METHOD(Standstill, "an old safe head points to the batcher", "[advice]") {
    const std::string head = GENERATE("safe", "unsafe");
    leader().health_reason = "op-node-sync: " + head + " head 3 is 1300 s old, at most 1200 s";
    read_sentences(leader());
    const auto advice = advice_for_health(cluster.members.front());
    CHECK((advice.remark.find("op-batcher") != std::string::npos) == (head == "safe"));
}

TEST_CASE("a log that follows another chain's sequencer is a stopped chain", "[cluster_view][lost_head]") {
    Trio trio;
    trio.idle();
    for (const char id : {'a', 'b', 'c'}) {
        trio[id].stored_head = Block{5'000'020, "0x05"};
        trio[id].stored_head_age_ms = 500;
        trio[id].head_age_ms = 20'000;
    }
    const auto problems = diagnose(trio.cluster);
    CHECK(chain_state(trio.cluster, problems) == ChainState::stopped);
    CHECK_THAT(problems.at(0).fix, Catch::EndsWith("conductorctl reset-head 0x01"));
    SECTION("a silent member may build those blocks") {
        trio.silent("c");
    }
    SECTION("the nodes are only far behind") {
        trio['b'].fork.branch = Branch::on_chain;
    }
    CHECK_FALSE(log_follows_another_chain(trio.cluster));
}
