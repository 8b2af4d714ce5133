// What a leader does when its node has dropped stored blocks, and when blocks arrive that the log lacks.
#include "tests/unit/control/start_attempt.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

peer_status::PeerEntry leaver(const ServerId& id) {
    auto row = ahead(id, 7);
    row.status.left = block(10);
    row.status.first_left = block(8);
    row.status.forked = peer_status::Tristate::yes;
    return row;
}

bool overrules(std::vector<peer_status::PeerEntry> rows) {
    return protocol_overrules({std::move(rows)}, block(8), block(10), OwnNode::left);
}

}  // namespace

TEST_CASE("the log follows two nodes, and never one beside another", "[control][reorganisation]") {
    CHECK(overrules({}));
    CHECK(overrules({leaver(peer_b), peer(peer_c)}));
    CHECK(overrules({leaver(peer_b), silent_peer(peer_c)}));
    CHECK_FALSE(overrules({peer(peer_b), peer(peer_c)}));
    CHECK_FALSE(overrules({silent_peer(peer_b), ahead(peer_c, 7)}));
    CHECK_FALSE(overrules({leaver(peer_b), peer(peer_c), peer(ServerId{"seq-3"})}));

    auto other = lost_peer(peer_c);
    other.witness = true;
    CHECK(overrules({other}));
    other.blind_to_reorganisations = true;
    CHECK_FALSE(overrules({leaver(peer_b), other}));
}

TEST_CASE("the way back to an abandoned branch takes every node", "[control][reorganisation]") {
    auto late = leaver(peer_b);
    late.status.abandoned = true;
    CHECK_FALSE(overrules({late, silent_peer(peer_c)}));
    CHECK_FALSE(
        protocol_overrules({{leaver(peer_b), peer(peer_c)}}, block(8), block(10), OwnNode::left_for_abandoned));
    CHECK(overrules({late, leaver(peer_c)}));
}

TEST_CASE("a second opinion concerns the same first block", "[control][reorganisation]") {
    const auto confirmed_by = [](const std::optional<Head>& first) {
        auto other = leaver(peer_b);
        other.status.first_left = first;
        return overrules({other, silent_peer(peer_c)});
    };
    CHECK_FALSE(confirmed_by(block(3)));
    CHECK_FALSE(confirmed_by(block(9)));
    CHECK_FALSE(confirmed_by(std::nullopt));
    CHECK(confirmed_by(Head{BlockNumber{9}, {}}));
    CHECK_FALSE(confirmed_by(Head{BlockNumber{7}, {}}));
}

TEST_CASE("a leader posts nothing to a node that has left, and asks another node",
          "[control][reorganisation]") {
    StartAttempt attempt;
    attempt.standing = {
        .forked_at = block(7), .rewind = Rewind{block(10), block(7)}, .left_since = attempt.now};
    attempt.compare(block(10), block(10));
    REQUIRE(std::holds_alternative<WaitUntil>(attempt.action));

    SECTION("the head is reset meanwhile") {
        attempt.standing = {.rewind = Rewind{block(10), block(7)}};
        attempt.waived = true;  // as after every reset: the other nodes may still be on the old branch
        attempt.compare(block(7), block(10));
        CHECK(attempt.start_head() == block(7).hash);
    }
    SECTION("no other node confirms") {
        attempt.now += 1s;
        attempt.compare(block(10), block(10));
        CHECK(attempt.refusal().why == WaitReason::left);
    }
}

TEST_CASE("a member that is elected to follow L1 waits for its reset", "[control][reorganisation]") {
    PolicyDriver driver{settings(), {}};
    driver.send(HeadMoved{block(10)});
    driver.send(NodeJudged{{.forked_at = block(7), .left_since = driver.now - 5s, .first_left = block(8)}});
    driver.see({leaver(peer_b), peer(peer_c)});
    driver.lead();
    driver.confirm(block(10));
    driver.answer("head", HeadIs{block(10)});
    CHECK(driver.pending_names().empty());
    CHECK_FALSE(driver.policy.start_refusal());
}

TEST_CASE("a start that has read the head from before a reset begins anew", "[control][reorganisation]") {
    PolicyDriver driver{settings(), {}};
    driver.send(HeadMoved{block(10)});
    driver.sequence();
    driver.send(SiblingRefused{});
    driver.answer("stop", Done{});
    driver.confirm(block(10));
    driver.send(HeadMoved{block(7)});
    driver.confirm(block(7));
    driver.answer("head", HeadIs{block(7)});
    CHECK(driver.is_pending("start"));
}

TEST_CASE("a node that drops what is posted to it gets no third try at once", "[control][reorganisation]") {
    PolicyDriver driver{settings(), {}};
    driver.send(HeadMoved{block(10)});
    driver.sequence();
    for (const bool posts : {true, false}) {
        driver.send(SiblingRefused{});
        CHECK(driver.policy.stops_node());
        driver.answer("stop", Done{});
        driver.confirm(block(10));
        driver.answer("head", HeadIs{block(9)});
        REQUIRE(driver.is_pending("post") == posts);
        if (!posts) break;
        driver.answer("post", Done{});
        driver.answer("head", HeadIs{block(10)});
        driver.confirm(block(10));
        driver.answer("start", Done{});
    }
    CHECK(driver.policy.start_refusal().value().why == WaitReason::left);
}

TEST_CASE("a leader starts only when blocks have stopped arriving", "[control][override]") {
    StartAttempt attempt;
    attempt.standing.seen = {block(12), attempt.now, false};
    attempt.compare(block(10), block(12));
    CHECK(attempt.refusal().why == WaitReason::other_sequencer);

    SECTION("the head stands still") {
        attempt.now += quiet_span;
    }
    SECTION("their builder has stopped") {
        attempt.view.rows[0] = ahead(peer_b, 12);
        attempt.view.rows[0].status.unstored = peer_status::Tristate::yes;
    }
    attempt.compare(block(10), block(12));
    CHECK(attempt.asks<AskBlock>());
}

TEST_CASE("blocks at another stopped node hold the leader, unless they are foreign", "[control][override]") {
    StartAttempt attempt{{}, {ahead(peer_b, 12)}};
    attempt.view.rows[0].member.voter = false;
    attempt.view.rows[0].status.receives_blocks = true;
    attempt.compare(block(10), block(10));
    CHECK(attempt.refusal().why == WaitReason::other_sequencer);
    attempt.view.rows[0].status.forked = peer_status::Tristate::yes;
    attempt.compare(block(10), block(10));
    CHECK(attempt.asks<StartSequencer>());
}

TEST_CASE("a member that answers only in Raft prevents a start above the log", "[control][override]") {
    const auto node = GENERATE(10U, 12U);
    StartAttempt attempt{{}, {peer(peer_b), silent_peer(peer_c)}};
    attempt.view.rows[1].in_raft = peer_status::Tristate::yes;
    attempt.compare(block(10), block(node));
    CHECK((node == 10 ? attempt.asks<StartSequencer>() : attempt.refusal().why == WaitReason::peer_silent));
}

TEST_CASE("futile starts on an empty log do not count as dropped blocks", "[control][reorganisation]") {
    PolicyDriver driver{settings(), {}};
    driver.lead();
    for (int start = 0; start < 2; ++start) {
        driver.confirm(std::nullopt);
        driver.answer("head", HeadIs{block(10)});
        driver.answer("start", Done{});
        driver.send(SiblingRefused{});
        driver.answer("stop", Done{});
    }
    CHECK(driver.report().continuation == peer_status::Continuation::ready);
}
