// The status line and the warnings about states that last, in virtual time.
#include "core/conductor/control/reminders.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

struct RemindersFixture {
    /// Checks once a second for `span`, and returns the lines with this event.
    std::vector<Line> during(Duration span, std::string_view event) {
        std::vector<Line> lines;
        for (const auto until = now + span; now < until; now += 1s)
            for (const auto& line : reminders.check(now, situation, facts))
                if (line.event == event) lines.push_back(line);
        return lines;
    }
    Instant now{start_of_time};
    Situation situation;
    ReminderFacts facts;
    Reminders reminders;
};

}  // namespace

TEST_CASE("the status line appears once a minute, with null for an unknown head", "[control][reminders]") {
    RemindersFixture member;
    member.situation.leads = true;
    member.facts = {.term = Term{7}, .leader = peer_b, .stored_head = block(41)};
    CHECK(member.during(60s, "status").empty());
    const auto lines = member.during(10min, "status");
    REQUIRE(lines.size() == 10);
    CHECK(lines[0].fields ==
          std::vector<LogField>{{"status", std::string{"leader: true, healthy: true, active: false"}},
                                {"paused", false},
                                {"consensus_num", std::uint64_t{41}},
                                {"node_num", nullptr},
                                {"term", std::uint64_t{7}},
                                {"leader_id", peer_b.text()}});
}

TEST_CASE("a paused leader warns every minute while its node is stopped or silent", "[control][reminders]") {
    RemindersFixture member;
    member.situation.leads = member.situation.paused = true;
    member.situation.sequencer = SequencerState{Active::no};
    CHECK(member.during(3s, "paused_leader_idle").empty());
    CHECK(member.during(3min, "paused_leader_idle").size() == 3);
    member.situation.sequencer = SequencerState{Active::yes};
    CHECK(member.during(3min, "paused_leader_idle").empty());
    member.situation.sequencer.query_failed(FailureKind::timed_out);
    CHECK(member.during(3min, "paused_leader_idle").size() == 3);
}

TEST_CASE("a paused leader warns about an active node only if it has not started it", "[control][reminders]") {
    RemindersFixture member;
    member.situation.leads = member.situation.paused = true;
    member.situation.sequencer = SequencerState{Active::yes, StartedBy::loop};
    CHECK(member.during(2min, "active_while_paused").empty());
    member.situation.sequencer.set_started_by(GENERATE(StartedBy::unknown, StartedBy::other));
    CHECK(member.during(55s, "active_while_paused").empty());  // a bootstrap
    CHECK(member.during(2min, "active_while_paused").size() == 2);
}

TEST_CASE("a node runs ahead only if its head grows while the replicated head stays", "[control][reminders]") {
    RemindersFixture member;
    member.situation.leads = true;
    member.situation.sequencer = SequencerState{Active::yes};
    const auto errors = [&](std::uint64_t node, std::uint64_t stored) {
        member.facts = {.node_head = block(node), .stored_head = block(stored)};
        return member.during(2min, "publishes_unstored").size();
    };
    CHECK(errors(11, 10) == 0);
    CHECK(errors(21, 20) == 0);
    CHECK(errors(23, 20) == 2);
    CHECK(errors(24, 24) == 0);
    CHECK_FALSE(member.reminders.publishes_unstored());
}

TEST_CASE("a shutdown warns only if no other voter is known to be unpaused", "[control][reminders]") {
    Situation situation;
    CHECK(Reminders::at_shutdown(situation, true).has_value());
    CHECK_FALSE(Reminders::at_shutdown(situation, false).has_value());
    situation.peers.rows = {peer(peer_b), peer(peer_c)};
    situation.peers.rows[0].status.paused = peer_status::Tristate::yes;
    CHECK_FALSE(Reminders::at_shutdown(situation, true).has_value());
    situation.peers.rows[1].member.voter = false;
    CHECK(Reminders::at_shutdown(situation, false).has_value());
    situation.paused = true;
    CHECK_FALSE(Reminders::at_shutdown(situation, true).has_value());
}
