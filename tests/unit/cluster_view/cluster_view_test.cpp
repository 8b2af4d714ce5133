// The pure parts. tests/integration/conductorctl tests the survey with real conductors.
#include <catch2/catch.hpp>

#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/status_page.hpp"

using namespace conductor::cluster_view;
using Texts = std::vector<std::string>;

namespace {

Cluster healthy_cluster() {
    Cluster cluster;
    for (const std::string id : {"a", "b", "c"}) {
        const Report report{.id = id,
                            .leader = id == "a",
                            .leader_id = "a",
                            .term = 2,
                            .health = Health::healthy,
                            .sequencing = id == "a",
                            .head = Block{100, "0x01"}};
        cluster.members.push_back({id, "http://" + id, id + ":50050", true, true, true, report, ""});
    }
    return cluster;
}

Texts codes(const Cluster& cluster) {
    Texts out;
    for (const auto& problem : diagnose(cluster))
        out.push_back((problem.critical ? "!" : "") + std::string{name_of(problem.code)} +
                      (problem.member.empty() ? "" : " " + problem.member));
    return out;
}

}  // namespace

TEST_CASE("the diagnosis names the cause first, with its fix", "[cluster_view]") {
    auto cluster = healthy_cluster();
    REQUIRE(codes(cluster).empty());
    auto& a = *cluster.members[0].report;
    auto& b = *cluster.members[1].report;
    auto& c = *cluster.members[2].report;
    const auto fix = [&] { return diagnose(cluster).at(0).fix; };

    SECTION("all members are paused") {
        a.paused = b.paused = c.paused = true;
        CHECK(codes(cluster) == Texts{"all_paused"});
        a.sequencing = false;
        a.health = b.health = c.health = Health::stalled;
        CHECK(codes(cluster) == Texts{"!all_paused"});
        CHECK(fix() == "conductorctl resume --all");
    }
    SECTION("the leader is paused") {
        a.paused = true;
        a.sequencing = false;
        CHECK(codes(cluster) == Texts{"!leader_paused a"});
    }
    SECTION("the leader's node does not respond, and one follower is behind") {
        a.sequencing.reset();
        b.head->number = 100 - cluster.tolerated_lag() - 1;
        CHECK(codes(cluster) == Texts{"!no_sequencer a", "behind b"});
        CHECK(fix() == "conductorctl transfer --to c");
    }
    SECTION("an op-conductor without a proxy cannot tell whether it sequences") {
        a.sequencing.reset();
        cluster.members[0].conductord = false;
        b.stored_head = c.stored_head = b.head;
        CHECK(codes(cluster).empty());
    }
    SECTION("a start error that a transfer would not cure") {
        a.sequencing = false;
        a.start.blocker = StartBlocker{WaitReason::no_unsafe_head};
        CHECK(fix().ends_with("conductorctl waive-peer-check"));
        a.start.blocker = StartBlocker{WaitReason::fork};
        CHECK(fix().ends_with("conductorctl reset-head 0x01"));
        b.head->hash = "0x02";
        CHECK(fix() == "conductorctl transfer --to b");
    }
    SECTION("two members lead") {
        b.leader = true;
        CHECK(codes(cluster) == Texts{"!two_leaders"});
    }
    SECTION("an override was forgotten") {
        c.overridden = true;
        c.sequencing = true;
        CHECK(codes(cluster) == Texts{"!two_sequencers c", "overridden c"});
        CHECK(fix() == "conductorctl override off c");
    }
    SECTION("after an override, op-node must restart before the member is resumed") {
        a.paused = a.own_override.ended = true;
        a.sequencing = GENERATE(true, false);
        b.paused = c.paused = GENERATE(true, false);
        CHECK(fix().starts_with("Restart op-node on a first"));
        CHECK(fix().ends_with(b.paused ? "conductorctl resume --all" : "conductorctl undrain a"));
    }
    SECTION("a leader that only the tool cannot reach is no reason for an override") {
        cluster.members[0].report.reset();
        cluster.members[1].report.reset();
        CHECK(codes(cluster) == Texts{"leader_unreachable a", "unreachable a", "unreachable b"});
        CHECK_FALSE(lacks_leader(cluster, diagnose(cluster)));
        c.leader_id.clear();
        CHECK(codes(cluster).at(0) == "!no_quorum");
        CHECK_THAT(fix(), Catch::Contains("conductorctl override on c"));
    }
    SECTION("an id is safe to paste and to print") {
        cluster.members[1].id = "b'; x\x1b";
        b.paused = true;
        CHECK(fix() == R"(conductorctl resume $'b\x27\x3b\x20x\x1b')");
        cluster.members[1].id = "b'; x";
        CHECK(fix() == R"(conductorctl resume 'b'\''; x')");
    }
}

TEST_CASE("the last failover runs from its cause to the next start, with each event once", "[cluster_view]") {
    auto cluster = healthy_cluster();
    cluster.members[2].report->events = {{1, 1, EventKind::elected, "c", ""},
                                         {2, 1, EventKind::sequencer_started, "c", ""}};
    cluster.members[1].report->events = {{11, 2, EventKind::leader_lost, "c", ""},
                                         {19, 2, EventKind::new_leader, "a", ""},
                                         {90, 2, EventKind::unhealthy, "b", ""}};
    cluster.members[0].report->events = {{10, 1, EventKind::leader_lost, "c", "timeout"},
                                         {20, 2, EventKind::elected, "a", ""},
                                         {25, 2, EventKind::sequencer_started, "a", ""}};
    Texts steps;
    for (const auto& event : last_failover(cluster)) steps.push_back(describe(event));
    CHECK(steps == Texts{"c was lost as leader: timeout", "a was elected", "a started its sequencer"});
    CHECK(utc_text(86'400'007) == "1970-01-02 00:00:00.007");
}

TEST_CASE("a failover's timeline has no step from the time in which the old leader still produced",
          "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& old = cluster.members[2].report->events;
    old = {{1, 1, EventKind::elected, "c"},       {2, 1, EventKind::sequencer_started, "c"},
           {3000, 1, EventKind::unhealthy, "c"},  {4000, 1, EventKind::plugin_crashed, "c"},
           {80'000, 1, EventKind::transfer, "c"}, {80'010, 1, EventKind::stepped_down, "c"}};
    auto& next = cluster.members[0].report->events;
    next = {{80'020, 2, EventKind::elected, "a", "", "", true, 79'900, 80'048},
            {80'030, 2, EventKind::sequencer_started, "a"},
            {99'000, 2, EventKind::unhealthy, "a"}};
    const auto steps = [&] {
        Texts out;
        for (const auto& event : last_failover(cluster)) out.push_back(event.kind.text());
        return out;
    };
    CHECK(steps() == Texts{"transfer", "stepped_down", "elected", "sequencer_started", "first_block"});
    CHECK(last_failover(cluster).back().unix_ms == 80'048);

    // A former leader's stop is confirmed only when its node is back.
    cluster.members[1].report->events = {{72'000, 1, EventKind::sequencer_stopped, "b"}};
    CHECK(steps() == Texts{"transfer", "stepped_down", "elected", "sequencer_started", "first_block"});
    cluster.members[1].report->events.clear();

    old[2].unix_ms = 79'990;
    next[0].last_block_ms = 68'000;
    CHECK(steps() == Texts{"last_block", "unhealthy", "transfer", "stepped_down", "elected",
                           "sequencer_started", "first_block"});
}

TEST_CASE("a failover's timeline omits a former leader's return if the last block is unknown",
          "[cluster_view]") {
    auto cluster = healthy_cluster();
    cluster.members[1].report->events = {{1000, 2, EventKind::elected, "b"},
                                         {1010, 2, EventKind::sequencer_started, "b"}};
    cluster.members[2].report->events = {
        {20'000, 2, GENERATE(EventKind::sequencer_stopped, EventKind::stepped_down), "c"}};
    cluster.members[0].report->events = {{126'000, 3, EventKind::elected, "a"},
                                         {126'010, 3, EventKind::sequencer_started, "a"}};
    CHECK(last_failover(cluster).front().unix_ms == 126'000);

    cluster.members[1].report->events.push_back({61'000, 2, EventKind::sequencer_stopped, "b"});
    CHECK(last_failover(cluster).front().unix_ms == 61'000);
}

TEST_CASE("a spare voter needs both a majority and a sequencer beside it", "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& b = cluster.members[1].report;
    auto& c = cluster.members[2].report;
    cluster.members[0].report->paused = true;
    b->paused = true;
    CHECK(spare_voters(cluster) == 1);
    c->paused = true;
    CHECK(spare_voters(cluster) == 0);
    b->paused = false;
    c.reset();
    CHECK(spare_voters(cluster) == 0);
    b.reset();
    CHECK(spare_voters(cluster) == -1);
}

TEST_CASE("a plugin that crashes on all members is one problem, before the health that it costs",
          "[cluster_view]") {
    auto cluster = healthy_cluster();
    for (auto& member : cluster.members) {
        member.report->health = Health::unhealthy;
        member.report->checks = {{.name = "mine", .verdict = Verdict::unhealthy, .broken = true}};
        member.report->plugins.faults = {{"mine", "org.example.mine", true, "segmentation fault"}};
    }
    CHECK(codes(cluster) == Texts{"plugin_crashed a", "plugin_crashed b", "plugin_crashed c", "unhealthy a",
                                  "unhealthy b", "unhealthy c"});
    const auto shown = folded(diagnose(cluster));
    REQUIRE(shown.size() == 2);
    CHECK(shown[0].text.ends_with("fails on a: segmentation fault. b, c have the same problem."));
    CHECK(shown[0].fix.starts_with("On a, b, c, if it keeps failing, copy"));
    CHECK(shown[1].effect_of == Code::plugin_crashed);

    cluster.members[1].report->checks.push_back({.name = "other", .verdict = Verdict::unhealthy});
    CHECK(diagnose(cluster).back().effect_of == std::nullopt);
}

TEST_CASE("a report survives JSON, and other JSON is no report", "[cluster_view]") {
    auto report = *healthy_cluster().members[0].report;
    report.servers = {{"a", "a:1", true, ""}, {"b\"", "b:1", false, "http://b:2"}};
    report.own_override.ended = report.address_moved = true;
    *std::array{&report.fork.left, &report.fork.follows_reorganisations, &report.receives_blocks,
                &report.stranded}
         .at(GENERATE(0U, 1U, 2U, 3U)) = true;
    report.start.blocker = StartBlocker{WaitReason::peer_ahead, {"b (new)", "c"}};
    report.settings = {{"raft.lease-timeout", "500ms"}};
    report.events = {{5, 2, EventKind::elected, "a", "timeout"}};
    CHECK(read_report(to_json(report)) == report);
    for (const auto* text : {"", "null", "[]", "{}", R"({"id":"a","leader":"yes","paused":false})"})
        CHECK_FALSE(read_report(text));
}

TEST_CASE("a value of a later version is unknown, and is passed on", "[cluster_view]") {
    const auto report =
        read_report(R"({"id":"a","leader":true,"paused":false,"health":"warming","events":[{"kind":"moved"}]})")
            .value();
    CHECK(report.health == Health::unknown);
    CHECK(report.events.at(0).kind == EventKind::unknown);
    CHECK_THAT(to_json(report),
               Catch::Contains(R"("health":"warming")") && Catch::Contains(R"("kind":"moved")"));
}

TEST_CASE("a reason that a later version adds is unknown, and keeps its members", "[cluster_view]") {
    const auto later = read_report(
        R"({"id":"a","leader":true,"paused":false,"startObstacle":{"reason":"a_later_code","members":["b"]}})");
    CHECK(later.value().start.blocker == StartBlocker{WaitReason::unknown, {"b"}});
}

TEST_CASE("the status page escapes every text of a member", "[cluster_view]") {
    const std::string markup{"<img src=x>"};
    auto cluster = healthy_cluster();
    auto& member = cluster.members[1];
    auto& report = *member.report;
    member.id = member.address = report.version = report.health_reason = report.not_ready.text = markup;
    report.health = ReportedHealth{markup};
    report.events = {{1, 1, ReportedKind{markup}, markup, markup}, {2, 2, EventKind::elected, markup, markup}};
    cluster.members[2].report.reset();
    cluster.members[2].error = cluster.members[2].rpc = markup;
    CHECK_THAT(status_page(cluster, markup, 0),
               Catch::Contains("&#60;img src=x&#62;") && !Catch::Contains("<img"));
}

TEST_CASE("the timeline of the status page shows seconds from one second on", "[cluster_view]") {
    auto cluster = healthy_cluster();
    cluster.members[0].report->events = {{1000, 2, EventKind::elected, "a", ""},
                                         {1999, 2, EventKind::unhealthy, "a", ""},
                                         {2000, 2, EventKind::transfer, "a", ""},
                                         {13'462, 2, EventKind::sequencer_started, "a", ""}};
    const auto page = status_page(cluster, "a", 0);
    for (const char* offset : {">+0 ms<", ">+999 ms<", ">+1.0 s<", ">+12.4 s<"})
        CHECK_THAT(page, Catch::Contains(offset));
}

TEST_CASE("a cluster that one more loss would stop is not OK", "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& a = *cluster.members[0].report;
    SECTION("too few voters") {
        cluster.members[2].voter = false;
        CHECK(codes(cluster) == Texts{"no_reserve"});
    }
    SECTION("too few nodes") {
        cluster.members[1].report->witness = true;
        CHECK(codes(cluster).empty());
        cluster.members[2].report->witness = true;
        CHECK(codes(cluster) == Texts{"no_reserve"});
    }
    SECTION("a log that falls behind, in the blocks of two seconds") {
        a.contacts = {{"b", 20, 10}, {"c", 20, 0}};
        CHECK(codes(cluster) == Texts{"log_behind b"});
        a.block_time_ms = 200;
        CHECK(codes(cluster).empty());
    }
}

TEST_CASE("a leader whose node builds without answering has not stopped the chain", "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& a = *cluster.members[0].report;
    a.sequencing.reset();
    a.stored_head_age_ms = 100;
    CHECK(codes(cluster) == Texts{"node_silent a"});
    CHECK(chain_state(cluster, diagnose(cluster)) == ChainState::running);
}

TEST_CASE("a node is not called silent during its start", "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& a = *cluster.members[0].report;
    a.sequencing.reset();
    a.stored_head_age_ms = 100;
    a.starts_sequencer = true;
    CHECK(codes(cluster).empty());
}

TEST_CASE("a transfer is planned unless a fault has caused it", "[cluster_view]") {
    auto cluster = healthy_cluster();
    auto& transfer =
        cluster.members[0].report->events.emplace_back(Event{10, 2, EventKind::transfer, "a", "", "", true});
    auto& election =
        cluster.members[1].report->events.emplace_back(Event{30, 3, EventKind::elected, "b", "", "", true});
    cluster.members[2].report->events = {{20, 3, EventKind::leader_lost, "a"}};
    CHECK(history(cluster).size() == 2);
    CHECK(is_planned(last_failover(cluster)));
    transfer.planned = false;
    CHECK_FALSE(is_planned(last_failover(cluster)));
    election.planned = false;
    CHECK(history(cluster).size() == 3);
}
