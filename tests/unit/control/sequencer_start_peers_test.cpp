// How the reports of other members affect a start: overrides, higher heads, an empty log.
#include "tests/unit/control/start_attempt.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

peer_status::PeerEntry overridden(const ServerId& id) {
    auto row = peer(id);
    row.status.overridden = peer_status::Tristate::yes;
    return row;
}

}  // namespace

TEST_CASE("no start while another member is overridden, voter or not", "[control][start][S-32]") {
    auto row = overridden(peer_c);
    row.member.voter = GENERATE(true, false);
    StartAttempt attempt{{}, {peer(peer_b), row}};
    attempt.waived = GENERATE(true, false);
    attempt.begin();
    CHECK(attempt.refusal().why == WaitReason::peer_overridden);
    CHECK(attempt.refusal().blocked_by == std::vector<ServerId>{peer_c});
    CHECK(attempt.refusal().hold);
}

TEST_CASE("an override that is reported during the attempt still prevents the start", "[control][start]") {
    StartAttempt attempt;
    attempt.begin();
    attempt.answer(Confirmed{Term{5}, block(10), BlockNumber{1}});
    attempt.view.rows[1] = overridden(peer_c);
    attempt.answer(HeadIs{block(10)});
    CHECK(attempt.refusal().why == WaitReason::peer_overridden);
}

TEST_CASE("no start before the first poll of the peers has ended, answered or not", "[control][start]") {
    auto row = silent_peer(peer_c);
    row.asked = false;
    StartAttempt attempt{{}, {peer(peer_b), row}};
    attempt.begin();
    CHECK(attempt.refusal().why == WaitReason::no_first_poll);
    attempt.view.rows[1].asked = true;
    attempt.compare(block(10), block(10));
    CHECK(attempt.asks<StartSequencer>());
}

TEST_CASE("a start without a member's report names that member once per term", "[control][start][S-65]") {
    StartAttempt attempt{{}, {peer(peer_b), silent_peer(peer_c)}};
    const auto warnings = [&] {
        return std::count_if(attempt.lines.begin(), attempt.lines.end(), [](const Line& line) {
            return line.level == Level::warn && std::string{line.event} == "peers_unknown" &&
                   std::get<std::string>(line.fields[0].value) == "seq-2";
        });
    };
    attempt.compare(block(10), block(10));
    CHECK(warnings() == 1);
    attempt.fail();
    attempt.compare(block(10), block(10));
    CHECK(warnings() == 1);
}

TEST_CASE("a voter above the replicated head is handed leadership, if the pace allows",
          "[control][start][S-32]") {
    auto sick_but_high = ahead(peer_c, 60);
    sick_but_high.status.health = peer_status::Health::unhealthy;  // its chain stands still
    StartAttempt attempt{{}, {ahead(peer_b, 55), sick_but_high}};
    attempt.compare(block(10), block(10));
    CHECK(attempt.handed_to() == peer_c);
    attempt.may_transfer = false;
    attempt.compare(block(10), block(10));
    CHECK(attempt.refusal().why == WaitReason::peer_ahead);
    CHECK(attempt.refusal().alarm);
    attempt.waived = true;
    attempt.compare(block(10), block(10));
    CHECK(attempt.start_head() == block(10).hash);
}

TEST_CASE("a voter above the replicated head that is not known to be unpaused holds the start back",
          "[control][start]") {
    auto row = ahead(peer_c, 60);
    row.status.paused = GENERATE(peer_status::Tristate::yes, peer_status::Tristate::unknown);
    StartAttempt attempt{{}, {peer(peer_b), row}};
    attempt.compare(block(10), block(10));
    CHECK(attempt.refusal().why == WaitReason::peer_ahead);
}

TEST_CASE("a leader whose node is as high as the highest voter commits its own head", "[control][start]") {
    StartAttempt attempt{{}, {peer(peer_b), ahead(peer_c, 60)}};
    attempt.compare(block(10), block(60));
    CHECK(attempt.asks<AskBlock>());
}

TEST_CASE("on an empty log the leader starts from its own head when every voter has responded",
          "[control][start][S-5]") {
    StartAttempt attempt{
        {}, GENERATE(std::vector<peer_status::PeerEntry>{}, std::vector{ahead(peer_b, 7), ahead(peer_c, 6)})};
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.start_head() == block(7).hash);
}

TEST_CASE("on an empty log the leader does not start while a voter is silent", "[control][start][S-66]") {
    auto row = ahead(peer_c, 6);
    SECTION("as a whole") {
        row = silent_peer(peer_c);
    }
    SECTION("about its head") {
        row.status.head.reset();
    }
    SECTION("about production") {
        row.status.active = peer_status::Tristate::unknown;
    }
    SECTION("about override") {
        row.status.overridden = peer_status::Tristate::unknown;
    }
    StartAttempt attempt{{}, {ahead(peer_b, 7), row}};
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.refusal().why == WaitReason::no_unsafe_head);
    CHECK(attempt.refusal().text == "no unsafe head");
    CHECK(attempt.refusal().alarm);
    CHECK(attempt.refusal().blocked_by == std::vector<ServerId>{peer_c});
    attempt.waived = true;
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.start_head() == block(7).hash);
}

TEST_CASE("on an empty log leadership goes to the highest voter", "[control][start][S-66]") {
    StartAttempt attempt{{}, {ahead(peer_b, 8), ahead(peer_c, 9)}};
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.handed_to() == peer_c);
}

TEST_CASE("on an empty log another active sequencer prevents the start, even with a waiver",
          "[control][start][S-66]") {
    auto row = ahead(peer_c, 6);
    row.status.active = peer_status::Tristate::yes;
    StartAttempt attempt{{}, {ahead(peer_b, 7), row}};
    attempt.waived = GENERATE(true, false);
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.refusal().why == WaitReason::peer_active);
    CHECK(attempt.refusal().text == "no unsafe head");
}

TEST_CASE("on an empty log two different blocks of one number prevent the start", "[control][start]") {
    auto row = peer(peer_b);
    row.status.head = Head{BlockNumber{7}, hash(99)};
    StartAttempt attempt{{}, {row}};
    attempt.waived = GENERATE(true, false);
    attempt.compare(std::nullopt, block(7));
    CHECK(attempt.refusal().why == WaitReason::no_unsafe_head);
}

TEST_CASE("on an empty log a node without a block is not started", "[control][start]") {
    StartAttempt attempt{{}, {}};
    attempt.compare(std::nullopt, Head{});
    CHECK(attempt.refusal().why == WaitReason::no_unsafe_head);
}

TEST_CASE("a first payload that appears during the attempt is confirmed before the start",
          "[control][start][fresh-start]") {
    StartAttempt attempt{{}, {}};
    attempt.begin();
    attempt.answer(Confirmed{Term{5}, std::nullopt, std::nullopt});
    attempt.newest = block(11);
    attempt.answer(HeadIs{block(10)});
    CHECK(attempt.asks<ConfirmLeadership>());
}
