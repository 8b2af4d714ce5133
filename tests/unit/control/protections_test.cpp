// What the policy does for a node with traits (docs/nodes.md#node-detection-and-protections).
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

struct WithBaseNode : PolicyDriver {
    using PolicyDriver::PolicyDriver;
    void describe() {
        send(NodeDescribed{{.name = "base-consensus", .refusal_harms = true, .polling_disturbs = true}});
    }
    /// Returns the number of queries, each of which gets this answer.
    long polls_within(Duration time, bool active) {
        const auto before = count_of("active");
        for (const auto until = now + time; now < until; now += 1s) {
            report_health(healthy_status());
            refreshed(active);
        }
        return count_of("active") - before;
    }
    void get_stuck() { send(NodeJudged{{.offers_rival = true}}); }
};

}  // namespace

TEST_CASE("a stopped node that polling disturbs is asked only when it offers a commit",
          "[control][protections]") {
    WithBaseNode standby;
    standby.follow();
    CHECK(standby.polls_within(10s, false) == 10);
    standby.describe();
    CHECK(standby.polls_within(60s, false) == 0);

    standby.send(NodeJudged{{.refuses = true}});
    CHECK(standby.report().continuation == peer_status::Continuation::cannot);
    standby.send(NodeJudged{});
    CHECK_FALSE(standby.policy.situation().sequencer.silent());
    CHECK(standby.polls_within(60s, false) == 0);

    standby.policy.commit_offered();
    CHECK(standby.polls_within(1s, true) == 1);
    standby.answer("stop", Done{});
    CHECK(standby.polls_within(60s, false) == 0);
}

TEST_CASE("such a node is asked ever more rarely while it is active without blocks", "[control][protections]") {
    WithBaseNode leader{settings(), {}};
    leader.describe();
    leader.sequence();
    for (std::uint64_t number = 11; number < 30; ++number) {
        leader.send(HeadMoved{block(number)});
        CHECK(leader.polls_within(2s, true) == 0);
    }
    CHECK(leader.polls_within(2s, true) == 1);
    CHECK(leader.polls_within(120s, true) == 5);
}

TEST_CASE("a stuck node is not waited for", "[control][protections]") {
    WithBaseNode leader;
    leader.describe();
    leader.sequence();
    const auto began = leader.now;
    if (GENERATE(true, false)) {
        leader.send(SiblingRefused{});
        REQUIRE(leader.is_pending("stop"));
    }
    leader.get_stuck();
    while (!leader.is_pending("rank") && leader.now < began + 30s) leader.pass(100ms);
    CHECK(leader.now - began <= 200ms);
}

TEST_CASE("an operator's transfer waits for the stop, unless the node is stuck", "[control][protections]") {
    WithBaseNode leader{settings(), {}};
    leader.describe();
    leader.sequence();
    leader.send(TransferRequest{OperatorRequestId{1}});
    leader.pass(1s);
    CHECK(leader.replies.empty());
    leader.get_stuck();
    CHECK(leader.replies.size() == 1);
}

TEST_CASE("a stuck node is started only after its restart", "[control][protections]") {
    WithBaseNode sole{settings(), {}};
    sole.describe();
    sole.follow();
    sole.refreshed(false);
    sole.get_stuck();
    sole.lead();
    sole.pass(60s);
    CHECK(sole.count_of("confirm") == 0);
    sole.send(NodeJudged{});
    sole.answer_until_start();
}

TEST_CASE("a follower is patient with a leader if either node needs that", "[control][protections]") {
    const auto harmed = protections_for({.refusal_harms = true}, {});
    CHECK_FALSE(is_patient_with_leader({}, false, {}));
    CHECK(is_patient_with_leader({}, true, {}));
    CHECK(is_patient_with_leader(harmed, false, {}));
    CHECK_FALSE(is_patient_with_leader(harmed, true, {.demands_fast_failover = true}));
}
