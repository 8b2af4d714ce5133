// Each step of starting the sequencer, and each reason for a failure.
#include "core/conductor/control/sequencer_start.hpp"

#include "tests/unit/control/start_attempt.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

StartSettings go_start_settings() {
    return go_settings().start;
}

}  // namespace

TEST_CASE("equal heads start on the replicated hash", "[control][start]") {
    StartAttempt attempt{GENERATE(StartSettings{}, go_start_settings())};
    attempt.compare(block(10), block(10));
    CHECK(attempt.start_head() == block(10).hash);
    attempt.answer(Done{true, {}});
    CHECK(std::get<Started>(attempt.action).already);
}

TEST_CASE("no start without confirmed leadership", "[control][start]") {
    StartAttempt attempt;
    attempt.begin();
    attempt.fail(FailureKind::not_leader, "node is not the leader");
    CHECK(attempt.refusal().why == WaitReason::unconfirmed);
    CHECK(attempt.refusal().text ==
          "unable to retrieve unsafe head from consensus: failed to apply barrier: node is not the leader");
}

TEST_CASE("a confirmation from another term is rejected", "[control][start]") {
    StartAttempt attempt;
    attempt.begin();
    attempt.answer(Confirmed{Term{4}, block(10), BlockNumber{1}});
    CHECK(attempt.refusal().why == WaitReason::unconfirmed);
}

TEST_CASE("a node that does not report its head is not started", "[control][start]") {
    StartAttempt attempt;
    attempt.begin();
    attempt.answer(Confirmed{Term{5}, block(10), BlockNumber{1}});
    attempt.fail();
    CHECK(attempt.refusal().why == WaitReason::head_unreadable);
    CHECK(attempt.refusal().text ==
          "failed to get latest unsafe block from EL during compareUnsafeHead phase: boom");
}

TEST_CASE("a gap is closed in ascending order", "[control][start]") {
    const auto gap = GENERATE(1U, 2U, 31U, 32U);
    StartAttempt attempt;
    attempt.compare(block(100), block(100 - gap));
    for (auto number = 101 - gap; number <= 100; ++number) {
        REQUIRE(attempt.asks<PostPayload>());
        CHECK(std::get<PostPayload>(std::get<Task>(attempt.action)).number == BlockNumber{number});
        attempt.answer(Done{});
        attempt.answer(HeadIs{block(number)});
    }
    REQUIRE(attempt.asks<ConfirmLeadership>());  // not before leadership and head are confirmed once more
    attempt.answer(Confirmed{Term{5}, block(100), BlockNumber{1}});
    CHECK(attempt.start_head() == block(100).hash);
}

TEST_CASE("after a repair the node is asked again only if its head is not the confirmed one",
          "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(9));
    attempt.answer(Done{});
    const auto [node, confirmed] = GENERATE(std::pair{block(10), block(11)}, std::pair{block(11), block(10)},
                                            std::pair{Head{BlockNumber{10}, hash(99)}, block(10)});
    attempt.answer(HeadIs{node});
    attempt.answer(Confirmed{Term{5}, confirmed, BlockNumber{1}});
    CHECK(attempt.asks<AskHead>());
}

TEST_CASE("blocks that arrive by gossip during a repair are not posted", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(5));
    attempt.answer(Done{});
    attempt.answer(HeadIs{block(9)});
    CHECK(std::get<PostPayload>(std::get<Task>(attempt.action)).number == BlockNumber{10});
}

TEST_CASE("a payload that does not become head within 2 s is a mismatch", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(9));
    attempt.answer(Done{});
    const auto posted = attempt.now;
    while (attempt.asks<AskHead>()) {
        if (attempt.now == posted)
            attempt.fail();  // a failed query does not end the attempt
        else
            attempt.answer(HeadIs{block(9)});
        if (const auto* wait = std::get_if<WaitUntil>(&attempt.action)) {
            attempt.now = wait->when;
            attempt.take(attempt.start.waited());
        }
    }
    CHECK(attempt.now - posted == 2s);
    CHECK(attempt.refusal().why == WaitReason::not_inserted);
    CHECK(attempt.refusal().text == "unsafe head mismatch");
}

TEST_CASE("a failed post reports the node's error", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(9));
    attempt.fail(FailureKind::timed_out, "Post \"URL\": context deadline exceeded");
    CHECK(attempt.refusal().why == WaitReason::post_failed);
    CHECK(attempt.refusal().text == "Post \"URL\": context deadline exceeded");
}

TEST_CASE("a replicated payload with a bad hash is an alarm", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(9));
    attempt.fail(FailureKind::corrupt, "any text of the node");
    CHECK(attempt.refusal().why == WaitReason::payload_corrupt);
    CHECK(attempt.refusal().alarm);
}

TEST_CASE("a payload too large to post waits for gossip with the alarm on where no voter has the head",
          "[control][start][S-75]") {
    StartAttempt attempt{{}, {ahead(peer_b, 9), silent_peer(peer_c)}};
    attempt.compare(block(10), block(9));
    attempt.fail(FailureKind::refused, "413 Request Entity Too Large");
    CHECK(attempt.refusal().why == WaitReason::post_too_large);
    CHECK(attempt.refusal().alarm);
    attempt.compare(block(10), block(9));
    REQUIRE(attempt.asks<PostPayload>());  // an operator may have raised the limit of a proxy
    attempt.fail(FailureKind::refused, "413 Request Entity Too Large");
    attempt.compare(block(10), block(10));
    CHECK(attempt.start_head() == block(10).hash);
}

// This happens if the leader dies while it catches up after an outage: op-node publishes no block older than a
// minute.
TEST_CASE("blocks that no other voter has are posted from the log without a limit", "[control][start]") {
    StartAttempt attempt{{}, {ahead(peer_b, 100), lost_peer(peer_c)}};
    attempt.compare(block(1000), block(100));
    for (std::uint64_t number = 101; number <= 1000; ++number) {
        REQUIRE(attempt.asks<PostPayload>());
        attempt.answer(Done{});
        attempt.answer(HeadIs{block(number)});
    }
    CHECK(attempt.asks<ConfirmLeadership>());
}

TEST_CASE("a gap that the log does not cover is a mismatch", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(50), block(45), BlockNumber{47});
    CHECK(attempt.refusal().why == WaitReason::behind);
    CHECK(attempt.refusal().text == "unsafe head mismatch");
    attempt.compare(block(50), block(46), BlockNumber{47});
    CHECK(attempt.asks<PostPayload>());
}

TEST_CASE("a node ahead of the replicated head has its head committed before the start", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(60));
    REQUIRE(attempt.asks<AskBlock>());
    CHECK(std::get<AskBlock>(std::get<Task>(attempt.action)).number == BlockNumber{10});
    attempt.answer(HeadIs{block(10)});
    CHECK(std::get<FetchPayload>(std::get<Task>(attempt.action)).block == block(60));
    attempt.answer(Done{});
    CHECK(std::get<CommitPayload>(std::get<Task>(attempt.action)).block == block(60));
    attempt.answer(Done{});
    REQUIRE(attempt.asks<ConfirmLeadership>());
    attempt.answer(Confirmed{Term{5}, block(60), BlockNumber{60}});
    attempt.answer(HeadIs{block(60)});
    CHECK(attempt.start_head() == block(60).hash);
}

TEST_CASE("a node that is ahead stays stopped with an alarm if its payload cannot be read",
          "[control][start][S-65]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(60));
    attempt.answer(HeadIs{block(10)});
    attempt.fail(FailureKind::unsupported, "block hash does not match");
    CHECK(attempt.refusal().why == WaitReason::payload_unavailable);
    CHECK(attempt.refusal().alarm);
}

TEST_CASE("a commit of the local head that fails starts nothing", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(60));
    attempt.answer(HeadIs{block(10)});
    attempt.answer(Done{});
    attempt.fail(FailureKind::not_leader, "node is not the leader");
    CHECK(attempt.refusal().why == WaitReason::commit_failed);
}

TEST_CASE("an ancestor that cannot be read is no fork", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(60));
    attempt.fail(FailureKind::timed_out);
    CHECK(attempt.refusal().why == WaitReason::head_unreadable);
    CHECK_FALSE(attempt.refusal().alarm);
}

// The block was being committed when the majority was lost, and an override replaced it.
TEST_CASE("a replicated head that no voter's node has is replaced by the head that all have",
          "[control][start]") {
    const auto of_c = GENERATE(std::optional{block(60)}, std::optional{block(59)},
                               std::optional{Head{BlockNumber{60}, hash(7)}}, std::optional<Head>{});
    auto c = peer(peer_c);
    c.status.head = of_c;
    StartAttempt attempt{{}, {ahead(peer_b, 60), c}};
    attempt.compare(block(10), block(60));
    attempt.answer(HeadIs{Head{BlockNumber{10}, hash(99)}});
    if (of_c == block(60)) {
        REQUIRE(attempt.asks<FetchPayload>());
        CHECK(std::get<FetchPayload>(std::get<Task>(attempt.action)).block == block(60));
        CHECK(attempt.lines.back().event == std::string{"head_superseded"});
    } else {
        CHECK(attempt.refusal().why == WaitReason::fork);
    }
}

// It may be a node of another chain.
TEST_CASE("a sole voter's node does not replace the replicated head", "[control][start]") {
    StartAttempt attempt{{}, {ahead(peer_b, 60)}};
    attempt.view.rows[0].member.voter = false;
    if (GENERATE(true, false)) attempt.view.rows.clear();
    attempt.compare(block(10), block(60));
    attempt.answer(HeadIs{Head{BlockNumber{10}, hash(99)}});
    CHECK(attempt.refusal().why == WaitReason::fork);
}

TEST_CASE("a node on another branch raises an alarm and is not rolled back", "[control][start]") {
    StartAttempt attempt{{}, {silent_peer(peer_b), ahead(peer_c, 9)}};
    const auto where = GENERATE(0, 1, 2);
    if (where == 0) {
        attempt.compare(block(10), Head{BlockNumber{10}, hash(99)});
    } else {
        attempt.compare(block(10), block(60));
        if (where == 1)
            attempt.answer(HeadIs{Head{BlockNumber{10}, hash(99)}});
        else
            attempt.fail(FailureKind::not_found);
    }
    CHECK(attempt.refusal().why == WaitReason::fork);
    CHECK(attempt.refusal().alarm);
    CHECK(attempt.refusal().text == "unsafe head mismatch");
}

TEST_CASE("with compat=go only a gap of exactly one is repaired, and the start follows at once",
          "[control][start][S-74]") {
    StartAttempt attempt{go_start_settings()};
    attempt.compare(block(10), block(9), std::nullopt);
    REQUIRE(attempt.asks<PostPayload>());
    attempt.answer(Done{});
    CHECK(attempt.start_head() == block(10).hash);

    attempt.compare(block(10), GENERATE(block(8), block(11), Head{BlockNumber{10}, hash(99)}));
    CHECK(attempt.refusal().text == "unsafe head mismatch");
    attempt.begin();
    attempt.answer(Confirmed{Term{5}, std::nullopt, std::nullopt});
    CHECK(attempt.refusal().text == "no unsafe head");
}

TEST_CASE("the kind of a start's failure decides whether its outcome is known", "[control][start]") {
    StartAttempt attempt;
    attempt.compare(block(10), block(10));
    SECTION("a node that returned an error has not started") {
        attempt.fail(FailureKind::remote_error, "sequencer is not the leader, aborting");
        CHECK_FALSE(attempt.refusal().outcome_unknown);
        CHECK(attempt.refusal().text == "failed to start sequencer: sequencer is not the leader, aborting");
    }
    SECTION("a node that fell silent may have") {
        attempt.fail(GENERATE(FailureKind::timed_out, FailureKind::unreachable, FailureKind::other));
        CHECK(attempt.refusal().outcome_unknown);
    }
    SECTION("a configuration error raises the alarm") {
        attempt.fail(FailureKind::bad_config, "sequencer is not enabled");
        CHECK(attempt.refusal().alarm);
    }
    CHECK(attempt.refusal().why == WaitReason::start_failed);
}

TEST_CASE("a head that moved since it was confirmed is confirmed again before the start",
          "[control][start][fresh-start]") {
    StartAttempt attempt;
    attempt.begin();
    attempt.answer(Confirmed{Term{5}, block(10), BlockNumber{1}});
    attempt.newest = block(11);
    attempt.answer(HeadIs{block(10)});
    REQUIRE(attempt.asks<ConfirmLeadership>());
    attempt.answer(Confirmed{Term{5}, block(11), BlockNumber{1}});
    attempt.answer(HeadIs{block(10)});
    CHECK(attempt.asks<PostPayload>());
}
