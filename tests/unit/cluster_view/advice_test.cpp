// The first problem of a cluster and its advice, and the choice of the cluster in a survey.
#include <catch2/catch.hpp>

#include "core/lib/http/addressee.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/status_page.hpp"
#include "core/tools/cluster_view/survey.hpp"

using namespace conductor::cluster_view;

namespace {

using Words = std::vector<std::string>;

Report running_member(const std::string& id) {
    Report report{.id = id, .unix_ms = 0, .leader = id == "a", .leader_id = "a", .term = 2};
    report.servers = {
        {"a", "a:1", true, "http://a"}, {"b", "b:1", true, "http://b"}, {"c", "c:1", true, "http://c"}};
    report.membership_version = 5;
    report.cluster_id = "ours";
    report.health = Health::healthy;
    report.sequencing = id == "a";
    report.head = report.stored_head = Block{100, "0x64"};
    report.fork.branch = Branch::on_chain;
    report.head_age_ms = report.stored_head_age_ms = 500;
    report.watched_ms = 600'000;
    return report;
}

/// The members that have a report respond; the others fail with `silence`.
struct Three {
    std::map<std::string, Report> reports{
        {"a", running_member("a")}, {"b", running_member("b")}, {"c", running_member("c")}};
    Report& a = reports["a"];
    Report& b = reports["b"];
    Report& c = reports["c"];
    NoReport silence{NoReport::other};
    Words asked{"a", "b", "c"};

    [[nodiscard]] Cluster cluster() const {
        SurveyPlan plan;
        for (const auto& id : asked)
            plan.contacts.push_back({id, *conductor::http::read_endpoint("http://" + id, "")});
        SurveyRounds rounds{plan};
        for (auto waiting = rounds.next(); !waiting.empty(); waiting = rounds.next()) {
            for (auto& [contact, member] : waiting) {
                member.conductord = reports.contains(contact.id);
                if (member.conductord) member.report = reports.at(contact.id);
                if (!member.conductord) member.cause = silence;
            }
        }
        return rounds.result().cluster;
    }
    [[nodiscard]] Problem first() const { return diagnose(cluster()).at(0); }
    [[nodiscard]] Words command() const {
        return first().advice.needs_person() ? Words{} : first().advice.command;
    }
};

}  // namespace

TEST_CASE_METHOD(Three, "a member without a majority is not told to fork a live chain", "[cluster_view]") {
    REQUIRE(diagnose(cluster()).empty());
    reports.erase("a");
    reports.erase("b");
    c.leader_id.clear();
    silence = NoReport::timed_out;
    CHECK(first().advice.action == Action::check_from_another_host);
    CHECK_THAT(first().text, Catch::Contains("may still be producing"));
    CHECK_THAT(first().fix, Catch::Contains("forks the chain") && Catch::Contains("override on c"));
    CHECK_FALSE(first().stopped);
    c.head = Block{104, "0x68"};
    CHECK_THAT(first().fix, !Catch::Contains("override") && !Catch::Contains("recover"));
}

TEST_CASE_METHOD(Three, "a held vote does not count towards an election", "[cluster_view]") {
    reports.erase("a");
    b.leader_id = c.leader_id = "";
    c.vote_held = true;
    CHECK(first().code == Code::vote_held);
    CHECK(first().stopped);
    CHECK(first().advice.members == Words{"a"});
    CHECK_THAT(first().fix, Catch::Contains("override on b") &&
                                Catch::Contains("start c once with OP_CONDUCTOR_RAFT_JOIN=new"));
    CHECK(first().fix.find("is mounted") < first().fix.find("override on b"));
}

TEST_CASE_METHOD(Three, "no more held votes are released than an election needs", "[cluster_view]") {
    a.leader = false;
    a.sequencing = false;
    a.leader_id = b.leader_id = c.leader_id = "";
    b.vote_held = c.vote_held = true;
    CHECK(first().code == Code::vote_held);
    CHECK_THAT(first().fix, Catch::Contains("start b once with"));
}

TEST_CASE_METHOD(Three, "a sequencer that builds nothing is a stopped chain, one that catches up is not",
                 "[cluster_view]") {
    a.health = b.health = c.health = Health::stalled;
    CHECK_FALSE(first().critical);
    a.head_age_ms = a.stored_head_age_ms = 13'000;
    a.health = GENERATE(Health::stalled, Health::healthy);  // healthy: its clock has gone back
    CHECK(first().code == Code::chain_stalled);
    CHECK(first().advice.action == Action::restart_node);
    CHECK_THAT(status_page(cluster(), "a", 0), Catch::Contains("<title>The chain has stopped"));
    a.paused = true;
    CHECK(command() == Words{"resume", "a"});
}

TEST_CASE_METHOD(Three, "a leader that spares the only copy of a block is left alone", "[cluster_view]") {
    a.head_age_ms = a.stored_head_age_ms = 13'000;
    a.spares_only_copy = true;
    CHECK(first().code == Code::chain_stalled);
    CHECK(first().advice.action == Action::wait);
    CHECK_THAT(first().text, Catch::Contains("would leave it unpublished"));
}

TEST_CASE_METHOD(Three, "a slow start is left alone while no call has failed", "[cluster_view]") {
    a.sequencing = GENERATE(std::optional{false}, std::optional<bool>{});
    a.health = b.health = c.health = Health::stalled;
    a.head_age_ms = a.stored_head_age_ms = 20'000;
    CHECK(first().advice.action != Action::wait);
    if (GENERATE(false, true)) a.head.reset();  // so slow that its last head has expired
    a.starts_sequencer = true;
    CHECK(first().code == Code::no_sequencer);
    CHECK(first().advice.action == Action::wait);
    a.start.blocker = StartBlocker{WaitReason::head_unreadable};
    CHECK(first().advice.action != Action::wait);
}

TEST_CASE_METHOD(Three, "a start that must first catch up is left to a member that has the blocks",
                 "[cluster_view]") {
    a.sequencing = false;
    a.starts_sequencer = true;
    a.head_age_ms = a.stored_head_age_ms = 20'000;
    a.head = Block{70, "0x46"};
    CHECK(command() == Words{"transfer", "--to", "b"});
    b.head = c.head = Block{71, "0x47"};
    CHECK(first().advice.action == Action::wait);
}

TEST_CASE_METHOD(Three, "the chain has stopped only when a block is overdue", "[cluster_view]") {
    struct Pace {
        std::optional<std::int64_t> measured_ms;
        std::int64_t on_time_ms, overdue_ms;
    };
    const auto pace = GENERATE(Pace{200, 1100, 2000}, Pace{1000, 1900, 2000}, Pace{2000, 3900, 4000},
                               Pace{5000, 6900, 7000}, Pace{12'000, 13'900, 14'000}, Pace{{}, 12'900, 13'000});
    CAPTURE(pace.overdue_ms);
    const auto state_after = [&](std::int64_t ms) {
        for (auto& [id, report] : reports) report.head_age_ms = report.stored_head_age_ms = ms;
        return chain_state(cluster(), diagnose(cluster()));
    };
    const auto set_unsafe_interval = [&](const std::string& value) {
        for (auto& [id, report] : reports) report.settings["healthcheck.unsafe-interval"] = value;
    };
    a.block_time_ms = b.block_time_ms = c.block_time_ms = pace.measured_ms;

    SECTION("all safe heads are old") {
        a.health = b.health = c.health = Health::stalled;
        set_unsafe_interval("1h");
    }
    SECTION("only the followers have measured the block time") {
        a.health = Health::stalled;
        a.block_time_ms.reset();
    }
    SECTION("the health check allows less than a block time") {
        a.health = GENERATE(Health::healthy, Health::degraded, Health::stalled, Health::unhealthy);
        set_unsafe_interval(GENERATE("0s", "1s", "2s"));
    }
    SECTION("the leader's node commits, but does not respond") {
        a.sequencing.reset();
        set_unsafe_interval("1s");
    }
    SECTION("the leader cannot be asked") {
        reports.erase("a");
        b.health = c.health = Health::stalled;
    }
    SECTION("a new leader has not started its sequencer yet") {
        a.sequencing = false;
    }
    SECTION("an election is under way") {
        a.sequencing = a.leader = false;
        a.leader_id = b.leader_id = c.leader_id = "";
    }
    SECTION("a sequencer outside a standby cluster produces the blocks") {
        set_unsafe_interval("1s");
        for (auto& [id, report] : reports) {
            report.paused = true;
            report.sequencing = false;
            report.stored_head.reset();
        }
    }
    CHECK(state_after(pace.on_time_ms) != ChainState::stopped);
    CHECK_THAT(status_page(cluster(), "b", 0), !Catch::Contains("has stopped"));
    CHECK(state_after(pace.overdue_ms) == ChainState::stopped);
}

TEST_CASE_METHOD(Three, "a paused leader without a node is left, not resumed", "[cluster_view]") {
    a.paused = b.paused = c.paused = true;
    a.sequencing.reset();
    a.stored_head_age_ms = 13'000;
    b.pause = Pause{.drained = true};
    CHECK(command() == Words{"resume", "c"});
    c.paused = false;
    CHECK(command() == Words{"transfer", "--to", "c"});
}

TEST_CASE_METHOD(Three, "a standby cluster is not told to start beside another sequencer", "[cluster_view]") {
    for (auto& [id, report] : reports) {
        report.paused = true;
        report.sequencing = false;
        report.stored_head.reset();
    }
    CHECK_FALSE(first().critical);
    CHECK(first().advice.action == Action::decide);
    a.head_age_ms = b.head_age_ms = c.head_age_ms = 20'000;
    CHECK(command() == Words{"resume", "--all"});
}

TEST_CASE_METHOD(Three, "an override is ended before anything else", "[cluster_view]") {
    a.sequencing = false;
    c.paused = c.overridden = true;
    c.own_override.until_ms = 600'000;
    c.sequencing = GENERATE(true, false);
    CHECK(command() == Words{"override", "off", "c"});
    CHECK_THAT(diagnose(cluster()).back().text,
               Catch::Contains("expires at 1970-01-01 00:10:00 UTC, in 10 min"));
    reports.erase("c");
    a.peers.overridden = {"c"};
    CHECK(first().code == Code::override_held);
    CHECK(first().advice.action == Action::start_conductor);
    a.head = Block{104, "0x68"};
    CHECK_THAT(first().fix, !Catch::Contains("waive"));
}

TEST_CASE_METHOD(Three, "an override that has replaced a block lasts until every voter responds",
                 "[cluster_view]") {
    a.sequencing = false;
    c.paused = c.overridden = true;
    c.sequencing = true;
    a.fork.branch = b.fork.branch = c.fork.branch = Branch::forked;
    a.head = b.head = c.head = Block{110, "0xff"};
    CHECK(command() == Words{"override", "off", "c"});
    reports.erase("b");
    CHECK(first().advice.action == Action::start_conductor);
}

TEST_CASE_METHOD(Three, "under an override the chain is that of the overridden node", "[cluster_view]") {
    a.sequencing = false;
    c.paused = c.overridden = true;
    c.sequencing = true;
    a.head = b.head = c.head = Block{110, "0x6e"};
    SECTION("a node on a rival branch must be repaired first, because it would get leadership") {
        b.head = GENERATE(Block{200, "0xff"}, Block{110, "0xff"});
        const auto seen = cluster();
        CHECK(seen.forked(*seen.find("b")));
        CHECK(seen.lag(*seen.find("a")) == 0U);
        CHECK(seen.lag(*seen.find("c")) == 0U);
        CHECK(best_successor(seen, "c")->id == "a");
        CHECK(first().advice == Advice{Action::resync_node, {"b"}});
    }
    SECTION("a report that is a moment newer shows no rival") {
        b.head = Block{111, "0x6f"};
        CHECK(command() == Words{"override", "off", "c"});
    }
    SECTION("a sequencer that builds nothing may have lost blocks that the others have") {
        a.head = b.head = Block{200, "0xc8"};
        c.health = Health::stalled;
        c.head_age_ms = c.stored_head_age_ms = 13'000;
        const auto seen = cluster();
        CHECK_FALSE(seen.forked(*seen.find("b")));
    }
}

TEST_CASE_METHOD(Three, "a forked node is named, makes nobody lag, and gets no leadership", "[cluster_view]") {
    SECTION("by its own judgement") {
        b.head = Block{120, "0xff"};
        b.fork.branch = Branch::forked;
    }
    SECTION("by its hash, if it cannot judge") {
        b.head->hash = "0xff";
        b.fork.branch = Branch::unknown;
    }
    CHECK(diagnose(cluster()).size() == 1);
    CHECK(first().code == Code::forked);
    CHECK(first().advice == Advice{Action::resync_node, {"b"}});
    const auto seen = cluster();
    CHECK(best_successor(seen, "a")->id == "c");
}

TEST_CASE_METHOD(Three, "a command chooses the successor by the leader's ranking", "[cluster_view]") {
    b.rank.continues = c.rank.continues = Continuation::ready;
    const auto equal = cluster();
    CHECK(best_successor(equal, "a")->id == "b");
    SECTION("priority") {
        c.rank.priority = 1;
    }
    SECTION("a node that must first import blocks") {
        b.rank.priority = 1;
        b.rank.continues = Continuation::behind;
    }
    SECTION("a turn without a block") {
        b.rank.gave_up = true;
    }
    const auto seen = cluster();
    CHECK(best_successor(seen, "a")->id == "c");
}

TEST_CASE_METHOD(Three, "lost gossip shows although the log keeps the node at the head", "[cluster_view]") {
    b.gossip_missing_ms = 1000;
    CHECK(diagnose(cluster()).empty());
    b.gossip_missing_ms = 6000;
    b.rank.continues = Continuation::ready;
    b.head = Block{a.head->number - 8, "0x5c"};
    CHECK(first().code == Code::gossip_missing);
}

TEST_CASE_METHOD(Three, "no transfer is advised to a member that has just failed to start", "[cluster_view]") {
    a.sequencing = false;
    a.start.blocker = StartBlocker{WaitReason::start_failed};
    b.events = {{1, 1, EventKind::elected, "b", ""}};
    CHECK(command() == Words{"transfer", "--to", "c"});
    c.events = {{2, 2, EventKind::elected, "c", ""}};
    CHECK(first().advice.action == Action::restart_node);
}

TEST_CASE_METHOD(Three, "a leader that waits for another sequencer is not told to start", "[cluster_view]") {
    a.sequencing = false;
    a.head = b.head = Block{104, "0x68"};
    SECTION("blocks arrive") {
        reports.erase("c");
        a.start.blocker = StartBlocker{WaitReason::other_sequencer};
        CHECK(first().code == Code::other_sequencer);
        CHECK_FALSE(first().stopped);
        CHECK(first().advice.members == Words{"c"});
        for (const auto& problem : diagnose(cluster()))
            CHECK_THAT(problem.fix, !Catch::Contains("waive") && !Catch::Contains("member replace"));
    }
    SECTION("a member gives the leader no report") {
        a.start.blocker = StartBlocker{WaitReason::peer_silent, {"c"}};
        CHECK(first().advice.action == Action::check_network);
        CHECK_THAT(first().fix, Catch::EndsWith("nor has newer blocks: conductorctl waive-peer-check"));
    }
    SECTION("a silent member has the last blocks") {
        reports.erase("c");
        a.start.blocker = StartBlocker{WaitReason::peer_ahead, {"c"}};
        CHECK(first().advice.action == Action::start_conductor);
        CHECK_THAT(first().fix, Catch::EndsWith("waive-peer-check --force"));
    }
    SECTION("a nonvoter has them, and its promotion is for a person to decide") {
        a.servers[2].voter = b.servers[2].voter = c.servers[2].voter = false;
        c.head = Block{106, "0x6a"};
        a.start.blocker = StartBlocker{WaitReason::peer_ahead, {"c"}};
        CHECK(first().advice.action == Action::decide);
        CHECK_THAT(first().fix, Catch::Contains("member promote c;"));
    }
}

TEST_CASE_METHOD(Three, "a witness does not count among the nodes that follow an override", "[cluster_view]") {
    reports.erase("a");
    b.witness = true;
    b.head.reset();
    b.fork.branch = Branch::unknown;
    c.paused = c.overridden = true;
    c.sequencing = true;
    c.fork.branch = Branch::forked;
    c.head = Block{110, "0xff"};
    const auto seen = cluster();
    CHECK(seen.override_producer() == seen.find("c"));
}

TEST_CASE_METHOD(Three, "a drained member is shown with who, when and why", "[cluster_view]") {
    b.paused = true;
    b.pause = Pause{60'000, "10.0.0.9:4711", "new disk", true};
    CHECK_THAT(first().text,
               Catch::StartsWith("b was drained by 10.0.0.9:4711 at 1970-01-01 00:01:00 UTC (new disk)"));
    CHECK(first().advice == Advice{Action::finish_maintenance, {"b"}, {"undrain", "b"}});
}

TEST_CASE_METHOD(Three, "a survey believes the leader, and no stranger", "[cluster_view]") {
    c.membership_version = 99;
    c.servers[0].address = "elsewhere:1";
    SECTION("another configuration") {
        CHECK(first().code == Code::other_configuration);
    }
    SECTION("another cluster, also if it is asked first") {
        asked = GENERATE(Words{"a"}, Words{"c"});
        c.cluster_id = "theirs";
        c.leader_id.clear();
        CHECK(first().code == Code::stranger);
        CHECK(cluster().responding_voters() == 2);
    }
    CHECK(first().member == "c");
    CHECK(cluster().members.at(0).address == "a:1");
}

TEST_CASE_METHOD(Three, "old members do not outvote the one that was recovered", "[cluster_view]") {
    asked = GENERATE(Words{"c", "a", "b"}, Words{"a", "b", "c"});
    c.cluster_id = "recovered-1003";
    c.address = "c:1";
    c.servers = {c.servers[2]};
    c.leader = true;
    c.leader_id = "c";
    c.sequencing = true;
    CHECK(cluster().leader()->id == "c");
    CHECK(first().critical);
    CHECK(first().advice == Advice{Action::empty_member, {"a"}});
}

TEST_CASE_METHOD(Three, "a survivor that has bootstrapped anew is not told to give up its data",
                 "[cluster_view]") {
    const auto fix =
        to_text(advice_for_silence({.id = "c", .rpc = "http://c", .cause = NoReport::other_cluster}));
    CHECK_THAT(fix, Catch::Contains("keep the cluster that produces") && Catch::Contains("new bootstrap"));
}

TEST_CASE_METHOD(Three, "under an op-conductor, only applied blocks show that a voter has the log",
                 "[cluster_view]") {
    a.stored_head.reset();
    a.stored_head_age_ms.reset();
    if (GENERATE(false, true)) {  // it has no proxy
        a.sequencing.reset();
        a.head.reset();
    }
    b.watched_ms = 1000;
    bool lacks = true;
    SECTION("a settled cluster") {
        b.stored_head = Block{98, "0x62"};
        lacks = false;
    }
    SECTION("the member has returned without a snapshot") {
        b.stored_head.reset();
    }
    SECTION("it has returned with a recent one") {
        b.stored_head = Block{97, "0x61"};
        b.stored_head_age_ms.reset();
    }
    SECTION("its node has not told a head") {
        b.stored_head = Block{40, "0x28"};
        b.head.reset();
    }
    SECTION("the blocks of an override are in no log") {
        b.stored_head = c.stored_head = Block{40, "0x28"};
        (GENERATE(false, true) ? a : c).overridden = true;
        lacks = false;
    }
    auto mixed = cluster();
    mixed.members.at(0).conductord = false;
    CHECK(std::ranges::count(diagnose(mixed), Code::log_behind, &Problem::code) == (lacks ? 1 : 0));
}

TEST_CASE_METHOD(Three, "a nonvoter is offered if it has the only node that works", "[cluster_view]") {
    for (auto& [id, report] : reports) {
        report.servers[2].voter = false;
        report.head_age_ms = report.stored_head_age_ms = 60'000;
        report.health = Health::stalled;
    }
    a.sequencing.reset();
    CHECK_THAT(first().fix, !Catch::Contains("promote"));
    b.sequencing.reset();
    CHECK(first().stopped);
    CHECK_THAT(first().fix, Catch::EndsWith("conductorctl member promote c"));
    c.head = Block{40, "0x28"};
    CHECK_THAT(first().fix, !Catch::Contains("promote"));
}

TEST_CASE("a request names its addressee, whatever the id contains", "[cluster_view]") {
    using namespace conductor::http;
    CHECK(with_addressee("/", "seq-1") == "/?conductor-id=seq-1");
    const auto query = with_addressee("/?key=1", "a&b %ü").substr(2);
    CHECK_FALSE(is_for_another(query, "a&b %ü"));
    CHECK(is_for_another(query, "a"));
    CHECK(is_for_another("conductor-id=%zz", "a"));
    CHECK_FALSE(is_for_another("key=1", "a"));
}

TEST_CASE_METHOD(Three, "an outage of L1 is named, and no restart is advised", "[cluster_view]") {
    for (auto& [id, report] : reports) {
        report.health = Health::stalled;
        report.head_age_ms = report.stored_head_age_ms = 60'000;
        report.checks = {{.name = "sync",
                          .verdict = Verdict::unhealthy,
                          .reason = "the node has seen no L1 block after 5 for 1900 s",
                          .cause = CheckState::old_head}};
        read_sentences(report);
    }
    CHECK_THAT(first().text, Catch::Contains("no blocks from L1"));
    CHECK(first().advice.action == Action::configure);
    CHECK_THAT(first().fix, Catch::Contains("sequencer drift"));
}

TEST_CASE_METHOD(Three, "only a driver that has an engine gets it blamed", "[cluster_view]") {
    b.head.reset();
    b.head_age_ms = 60'000;
    b.settings["driver"] = "io.conductord.op-node";
    CHECK_THAT(first().text, Catch::Contains("execution client"));
    b.settings["driver"] = "org.example.rest";
    CHECK_THAT(first().text, !Catch::Contains("execution client"));
}
