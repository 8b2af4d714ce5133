// What `reset-head` and the commands that make a leader ignore a member refuse, and which calls they make.
#include <catch2/catch.hpp>

#include "tests/unit/conductorctl/scripted_cluster.hpp"

using Catch::Contains;
using conductor::report::Branch;
using conductor::report::Health;
using conductor::report::StartBlocker;
using conductor::report::WaitReason;
using conductor::test::ScriptedCluster;

namespace {

using Calls = std::vector<std::string>;
using Values = std::map<std::string, std::string>;

struct Scripted : ScriptedCluster {
    Report& a = reports.at("a");
    Report& b = reports.at("b");
    Report& c = reports.at("c");

    void strand() {
        for (auto& [id, report] : reports) {
            report.head = Block{96, "0x60"};
            report.health = Health::unhealthy;
        }
        a.stranded = true;
    }
    /// Returns the output.
    std::string succeed(const std::string& command, const Values& values = {}) {
        const auto result = run(command, values);
        INFO(result.text);
        CHECK(result.code == 0);
        return result.text;
    }
    std::string be_refused(const std::string& command, const Values& values = {}) {
        const auto result = run(command, values);
        INFO(result.text);
        CHECK(result.code == 1);
        CHECK(changes.empty());
        return result.text;
    }
};

std::pair<std::string, Values> way_to_ignore_c(int number) {
    const std::vector<std::pair<std::string, Values>> ways{
        {"waive-peer-check", {}},
        {"member remove", {{"ID", "c"}}},
        {"member demote", {{"ID", "c"}}},
        {"member replace", {{"OLD", "c"}, {"NEW", "d"}, {"RAFT_ADDRESS", "d:1"}}}};
    return ways.at(static_cast<std::size_t>(number));
}

}  // namespace

TEST_CASE_METHOD(Scripted, "reset-head takes a stranded leader to an ancestor", "[reset_head]") {
    strand();
    a.sequencing = GENERATE(true, false);
    std::string note{"block 100 would be discarded"};
    SECTION("among conductords") {}
    SECTION("beside a silent member") {
        silent = {"c"};
        note = "c does not respond. If its node has the replicated head";
    }
    SECTION("beside an op-conductor") {
        op_conductors = {"c"};
        note = "c runs op-conductor, which ignores the reset";
    }
    CHECK_THAT(be_refused("reset-head"), Contains("conductorctl reset-head 0x60"));
    CHECK_THAT(succeed("reset-head", {{"HASH", "0x60"}}), Contains(note));
    CHECK(changes == Calls{R"(a conductor_resetUnsafeHead ["0x60"])"});
}

TEST_CASE_METHOD(Scripted, "reset-head needs every member unless the leader is stranded", "[reset_head]") {
    a.head = Block{100, "0xff"};
    a.fork.branch = Branch::forked;
    silent = {"c"};
    CHECK_THAT(be_refused("reset-head", {{"HASH", "0xff"}}), Contains("c is not"));
}

TEST_CASE_METHOD(Scripted, "a hash stands for its branch while the node derives further blocks",
                 "[reset_head]") {
    strand();
    hashes = {{93, "0x5d"}, {94, "0x5e"}, {95, "0x5f"}, {96, "0x60"}};
    SECTION("before the command") {
        be_refused("reset-head", {{"HASH", "0xff"}});
        succeed("reset-head", {{"HASH", "0x5d"}});
        CHECK(changes == Calls{R"(a conductor_resetUnsafeHead ["0x60"])"});
    }
    SECTION("during the command") {
        on_change = [this] {
            a.head = Block{97, "0x61"};
            a.fork.branch = Branch::forked;
        };
        succeed("reset-head", {{"HASH", "0x60"}});
        CHECK(changes == Calls{R"(a conductor_resetUnsafeHead ["0x61"])"});
    }
    SECTION("but not for a stored block that is to be given up") {
        on_change = [this] { a.head = Block{97, "0x61"}; };
        be_refused("reset-head", {{"HASH", "0x60"}});
    }
    SECTION("but not for another branch") {
        on_change = [this] { a.head = Block{96, "0xff"}; };
        be_refused("reset-head", {{"HASH", "0x60"}});
    }
}

TEST_CASE_METHOD(Scripted, "reset-head waits while the leader tries the dropped blocks once more",
                 "[reset_head]") {
    strand();
    hashes = {{96, "0x60"}, {97, "0x61"}, {98, "0x62"}, {99, "0x63"}};
    a.stranded = GENERATE(false, true);
    a.sequencing = GENERATE(false, true);
    a.head = GENERATE(Block{98, "0x62"}, Block{100, "0x64"});
    a.head_age_ms = 0;
    a.stored_head_age_ms = GENERATE(500, 60'000);
    on_survey = [this, surveys = 0]() mutable {
        if (++surveys == 20) strand();
        if (surveys == 25 && changes.empty()) a.head = a.stored_head;  // the next try
    };
    SECTION("with the hash that status has named") {
        succeed("reset-head", {{"HASH", "0x60"}});
        CHECK(changes == Calls{R"(a conductor_resetUnsafeHead ["0x60"])"});
    }
    SECTION("without a hash") {
        CHECK_THAT(be_refused("reset-head"), Contains("conductorctl reset-head 0x60"));
    }
}

TEST_CASE_METHOD(Scripted, "reset-head does not wait for a leader that produces or is paused", "[reset_head]") {
    int surveys = 0;
    a.paused = GENERATE(false, true);
    a.sequencing = !a.paused;
    a.stored_head_age_ms = 0;
    on_survey = [&] {
        ++surveys;
        if (!a.paused) a.head.value().number = ++a.stored_head.value().number;
    };
    CHECK_THAT(run("reset-head").text, Contains(a.paused ? "Nothing to do" : "is producing blocks"));
    CHECK(surveys < 10);
}

TEST_CASE_METHOD(Scripted, "reset-head offers no reset while a new leader's node catches up", "[reset_head]") {
    std::uint64_t number = 100;
    on_survey = [&] {
        a.head = a.stored_head;
        a.stored_head = Block{++number, "0xaa"};
        a.sequencing = number > 105;
    };
    CHECK_THAT(be_refused("reset-head"), !Contains("conductorctl reset-head"));
}

TEST_CASE_METHOD(Scripted, "reset-head asks op-node before it says that there is nothing to do",
                 "[reset_head]") {
    a.fork.follows_reorganisations = false;
    CHECK_THAT(succeed("reset-head"), Contains("Nothing to do"));
    own_head = Block{96, "0x60"};
    b.head = own_head;
    const Values forced{{"--force", "true"}};
    CHECK_THAT(be_refused("reset-head", forced),
               Contains("has gone back to block 96") && Contains("--to b") && Contains("reset-head 0x60"));
    b.fork.follows_reorganisations = c.fork.follows_reorganisations = false;
    CHECK_THAT(be_refused("reset-head", forced), Contains("the function reorganisation"));
}

TEST_CASE_METHOD(Scripted, "derived blocks do not show that a reset has helped", "[reset_head]") {
    strand();
    on_survey = [this] {
        if (changes.empty()) return;
        reports.at("a").leader = false;
        b.leader = true;
        b.sequencing = true;
        ++b.head.value().number;
    };
    const auto result = run("reset-head", {{"HASH", "0x60"}});
    CHECK(result.code == 1);
    CHECK_THAT(result.text, Contains("b has produced no new block"));
}

TEST_CASE_METHOD(Scripted, "no command lets the leader ignore a node that has published alone", "[unstored]") {
    add("d", false);
    const auto [command, values] = way_to_ignore_c(GENERATE(0, 1, 2, 3));
    CAPTURE(command);
    SECTION("its override is held, and its blocks still arrive") {
        silent = {"c"};
        a.peers.overridden = {"c"};
        a.witness = GENERATE(false, true);
        b.head_age_ms = 100;
        on_survey = [this] { ++b.head.value().number; };
        CHECK_THAT(be_refused(command, values), Contains("gets new blocks"));
    }
    SECTION("it is overridden") {
        c.overridden = true;
        CHECK_THAT(be_refused(command, values), Contains("override off c"));
    }
    SECTION("its last blocks are on no other voter's node") {
        c.head = reports.at("d").head = Block{104, "0x68"};
        seen_overrides = R"([{"id":"c","unstoredHead":{"number":104,"hash":"0x68"},"forked":false}])";
        if (GENERATE(false, true)) silent = {"c"};
        CHECK_THAT(be_refused(command, values), Contains("would fork the chain"));
    }
    SECTION("a leader of an older version only names it") {
        silent = {"c"};
        a.start.blocker = StartBlocker{WaitReason::peer_ahead, {"c"}};
        CHECK_THAT(be_refused(command, values), Contains("would fork the chain"));
    }
}

TEST_CASE_METHOD(Scripted, "a silent member may be removed once nothing depends on it", "[unstored]") {
    silent = {"c"};
    SECTION("its override is held, and no block arrives") {
        a.peers.overridden = {"c"};
        CHECK_THAT(succeed("member remove", {{"ID", "c"}}),
                   Contains("The removal forks the chain if the node of c"));
    }
    SECTION("another voter has its last blocks") {
        seen_overrides = R"([{"id":"c","unstoredHead":{"number":104,"hash":"0x68"},"forked":false}])";
        b.head = Block{104, "0x68"};
        succeed("member remove", {{"ID", "c"}});
    }
    CHECK(changes == Calls{R"(a conductor_removeServer ["c",5])"});
}

TEST_CASE_METHOD(Scripted, "the promotion of an overridden nonvoter does not stop its sequencer",
                 "[unstored]") {
    auto& d = add("d", false);
    d.paused = d.overridden = true;
    d.sequencing = true;
    succeed("member promote", {{"ID", "d"}});
    CHECK(changes == Calls{R"(a conductor_addServerAsVoter ["d","d:1",5])"});
}

TEST_CASE_METHOD(Scripted, "a witness cannot be overridden", "[unstored]") {
    c.witness = true;
    CHECK_THAT(be_refused("override on", {{"ID", "c"}, {"--force", "true"}}), Contains("is a witness"));
}

TEST_CASE_METHOD(Scripted, "no sequencer is started by hand where it could fork the chain", "[refusals]") {
    a.paused = b.paused = c.paused = true;
    SECTION("on a follower") {
        CHECK_THAT(be_refused("sequencer start", {{"ID", "b"}}), Contains("b does not lead"));
    }
    SECTION("under a conductor that decides by itself") {
        a.paused = false;
        CHECK_THAT(be_refused("sequencer start"), Contains("a is not paused"));
    }
    SECTION("beside an override") {
        c.overridden = true;
        const auto* command = GENERATE("sequencer start", "sequencer move");
        CHECK_THAT(be_refused(command, {{"ID", "a"}}), Contains("c is overridden"));
    }
    SECTION("beside the override of a silent member") {
        silent = {"c"};
        a.peers.overridden = {"c"};
        CHECK_THAT(be_refused("sequencer start"), Contains("c is overridden"));
    }
    SECTION("on another branch") {
        a.head = Block{100, "0xff"};
        a.fork.branch = Branch::forked;
        CHECK_THAT(be_refused("sequencer start"), Contains("on another branch"));
    }
    SECTION("below the node of another member") {
        b.head = Block{101, "0x65"};
        CHECK_THAT(be_refused("sequencer start"), Contains("b has block 101"));
    }
    SECTION("on a nonvoter") {
        add("d", false);
        CHECK_THAT(be_refused("sequencer move", {{"ID", "d"}}), Contains("d is not a voter"));
    }
    SECTION("on an unhealthy member, in place of one that works") {
        a.sequencing = true;
        b.health = Health::unhealthy;
        CHECK_THAT(be_refused("sequencer move", {{"ID", "b"}}), Contains("b is unhealthy"));
    }
}

TEST_CASE_METHOD(Scripted, "an override is refused where another sequencer may run", "[refusals]") {
    for (auto& [id, report] : reports) {
        report.leader = false;
        report.leader_id.clear();
    }
    const auto refusal = [this] { return be_refused("override on", {{"ID", "a"}}); };
    SECTION("a majority may still elect a leader") {
        CHECK_THAT(refusal(), Contains("a majority of the voters responds"));
    }
    SECTION("a nonvoter has an override") {
        auto& d = add("d", false);
        d.leader_id.clear();
        d.overridden = true;
        silent = {"b", "c"};
        CHECK_THAT(refusal(), Contains("d is overridden already"));
    }
    SECTION("a silent member had one") {
        silent = {"b", "c"};
        a.peers.overridden = {"c"};
        CHECK_THAT(refusal(), Contains("c was overridden"));
    }
    SECTION("its own node builds rivals") {
        silent = {"b", "c"};
        a.sequencing = true;
        a.fork.offers_conflict = true;
        CHECK_THAT(refusal(), Contains("builds blocks that conflict with replicated ones"));
    }
    SECTION("its last override has not ended yet") {
        silent = {"b", "c"};
        a.overridden = a.own_override.ending = true;
        CHECK_THAT(refusal(), Contains("has not confirmed the stop"));
    }
}

TEST_CASE_METHOD(Scripted, "a resume is refused if it would stop or fork the chain", "[refusals]") {
    a.paused = true;
    SECTION("two members claim to lead") {
        b.leader = true;
        b.leader_id = "b";
        CHECK_THAT(be_refused("resume", {{"ID", "a"}}), Contains("several members report that they lead"));
    }
    SECTION("an unhealthy op-conductor would stop the only sequencer") {
        op_conductors = {"a"};
        a.sequencing = true;
        a.health = b.health = c.health = Health::unhealthy;
        CHECK_THAT(be_refused("resume", {{"ID", "a"}}), Contains("no voter can take over"));
    }
}

TEST_CASE_METHOD(Scripted, "a change of members is refused if it would take a working voter away",
                 "[refusals]") {
    SECTION("the address is that of another member") {
        CHECK_THAT(be_refused("member add", {{"ID", "d"}, {"RAFT_ADDRESS", "b:1"}, {"--force", "true"}}),
                   Contains("b:1 is the address of b"));
    }
    SECTION("the member works at another address") {
        CHECK_THAT(be_refused("member add", {{"ID", "b"}, {"RAFT_ADDRESS", "b:2"}}),
                   Contains("b works at b:1"));
    }
    SECTION("the replacement is silent") {
        silent = {"c"};
        CHECK_THAT(be_refused("member replace", {{"OLD", "c"}, {"NEW", "c"}, {"RAFT_ADDRESS", "c:1"}}),
                   Contains("c would be removed first"));
    }
    SECTION("the replacement votes already") {
        CHECK_THAT(be_refused("member replace", {{"OLD", "c"}, {"NEW", "b"}, {"RAFT_ADDRESS", "b:1"}}),
                   Contains("b is a voter already"));
    }
}

TEST_CASE_METHOD(Scripted, "the watch for an outside sequencer is no longer than needed", "[outside]") {
    a.paused = b.paused = c.paused = true;
    const Values dry{{"--dry-run", "true"}};
    int surveys = 0;
    on_survey = [&] { ++surveys; };
    SECTION("a new chain, or a block that was just stored") {
        const bool is_new = GENERATE(false, true);
        for (auto& [id, report] : reports) {
            report.head_age_ms = report.watched_ms = 0;
            if (!is_new) continue;
            report.head = Block{0, "0x00"};
            report.stored_head.reset();
        }
        CHECK(run("sequencer start", dry).code == 0);
        CHECK(surveys <= 2);
    }
    SECTION("one node catches up with the last block of a stopped sequencer") {
        a.head = b.head = Block{900, "0x384"};
        c.head_age_ms = 0;
        on_survey = [this] { ++c.head.value().number; };
        CHECK(run("sequencer start", dry).code == 0);
    }
    SECTION("the only node that gets the blocks misses some reports") {
        c.head_age_ms = 0;
        c.head = Block{200, "0xc8"};
        on_survey = [&] {
            ++c.head.value().number;
            silent.clear();
            if (++surveys % 4 == 0) silent = {"c"};
        };
        CHECK_THAT(be_refused("resume", {{"--all", "true"}}), Contains("c gets new blocks"));
    }
    SECTION("members that tell no age of their heads") {
        for (auto& [id, report] : reports) {
            report.stored_head.reset();
            report.head_age_ms.reset();
        }
        if (GENERATE(false, true)) op_conductors = {"a", "b", "c"};
        on_survey = [&] {
            if (++surveys % 10 == 0) ++a.head.value().number;
        };
        CHECK_THAT(be_refused("resume", {{"--all", "true"}}), Contains("a gets new blocks"));
    }
}

TEST_CASE_METHOD(Scripted, "an override gives up the log's last block only if its commit has failed", "[ctl]") {
    const Values dry{{"ID", "a"}, {"--dry-run", "true"}};
    add("d", true);
    add("e", true);
    silent = {"c", "d", "e"};
    a.leader = false;
    a.leader_id = b.leader_id = "";
    a.log_end = b.log_end = {{101, "0x65"}, "0x64", false};
    CHECK_THAT(succeed("override on", dry), Contains("blocks of its Raft log, up to 101"));
    SECTION("its proposer knows that") {
        a.log_end->commit_failed = true;
        CHECK_THAT(succeed("override on", dry), !Contains("blocks of its Raft log"));
    }
    SECTION("the node has passed it on a later leader's blocks") {
        a.head = Block{103, "0x67"};
        hashes = {{100, "0x64"}, {101, "0xff"}};
        CHECK_THAT(succeed("override on", dry), !Contains("blocks of its Raft log"));
    }
    SECTION("another member's log is longer") {
        b.log_end = {{102, "0x66"}, "0x65", false};
        CHECK_THAT(be_refused("override on", dry), Contains("override on b"));
    }
}

TEST_CASE_METHOD(Scripted, "under an op-conductor, a voter's log is compared with its own node", "[ctl]") {
    const Values dry{{"ID", "c"}, {"--dry-run", "true"}};
    op_conductors = {"a"};
    a.sequencing = true;
    succeed("drain", dry);
    b.stored_head = Block{40, "0x28"};
    CHECK_THAT(be_refused("drain", dry), Contains("the Raft log of b lacks 60 entries"));
}
