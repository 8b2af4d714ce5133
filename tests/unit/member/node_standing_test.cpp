#include "core/conductor/member/node_standing.hpp"

#include "core/conductor/peer_status/status_json.hpp"
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control::test;
using control::Head;
using report::Branch;

namespace {

Head off_chain(std::uint64_t number) {
    return {BlockNumber{number}, hash(200)};
}

/// A member whose log shows the blocks 5 to 10.
struct JudgedMember {
    JudgedMember() { node.stored_moved(now, block(10)); }
    std::optional<Head> see(const Head& head, const BlockHash& parent = {}) {
        const auto hash_at = [](BlockNumber number) {
            return number < BlockNumber{5} ? std::nullopt : std::optional{block(number.value()).hash};
        };
        return node.node_seen(now, control::Link{head, parent}, {block(10), hash_at});
    }
    [[nodiscard]] report::Report report() const {
        report::Facts facts;
        node.fill(now, facts);
        auto out = report_of(facts);
        node.add_details(now, out);
        return out;
    }
    Instant now{start_of_time};
    member::NodeStanding node{now};
};

}  // namespace

TEST_CASE("a node up to the replicated head is judged by the log", "[member][ancestry]") {
    JudgedMember member;
    for (const auto& [head, branch] : {std::pair{block(10), Branch::on_chain},
                                       {block(7), Branch::on_chain},
                                       {off_chain(7), Branch::forked},
                                       {off_chain(10), Branch::forked},
                                       {block(2), Branch::unknown}}) {
        CHECK_FALSE(member.see(head));
        CHECK(member.report().fork.branch == branch);
    }
}

TEST_CASE("a node above the replicated head is asked, and a fork counts until it is refuted",
          "[member][ancestry]") {
    JudgedMember member;
    CHECK_FALSE(member.see(block(11), hash(10)));
    CHECK(member.see(off_chain(20)) == block(10));
    CHECK(member.report().fork.branch == Branch::unknown);
    member.node.block_read(block(10), control::HeadIs{off_chain(10)});
    CHECK(member.see(block(21)) == block(10));
    member.node.block_read(block(10), control::Failed{});
    CHECK(member.node.standing(member.now).forked_at == block(21));
    member.node.block_read(block(10), control::HeadIs{block(10)});

    report::Facts status;
    status.id = self;
    status.protocol = peer_status::Protocol::conductord;
    member.node.fill(member.now, status);
    CHECK(status.forked == peer_status::Tristate::no);
    CHECK(status.contains == block(10));
    CHECK(peer_status::read_status(peer_status::status_json(status)) == status_of(status));
}

TEST_CASE("rivals count only while they keep coming", "[member][ancestry]") {
    JudgedMember member;
    for (int i = 0; i < 3; ++i, member.now += 1s) {
        CHECK(member.node.offered(member.now, true));
        CHECK(member.report().fork.offers_conflict == (i == 2));
    }
    SECTION("a good block ends them") {
        CHECK_FALSE(member.node.offered(member.now, false));
    }
    SECTION("silence ends them") {
        member.now += 3s;
    }
    CHECK_FALSE(member.report().fork.offers_conflict);
}

TEST_CASE("a flood of rivals counts at once, and rarely reaches the control loop", "[member][ancestry]") {
    JudgedMember member;
    int reported = 0;
    for (int i = 0; i < 1000; ++i) reported += member.node.offered(member.now, true) ? 1 : 0;
    CHECK(reported == 16);
    CHECK(member.report().fork.offers_conflict);
}

TEST_CASE("the blocks of an override count as unstored until the log has reached them", "[member][ancestry]") {
    JudgedMember member;
    control::Situation situation;
    situation.overridden = true;
    (void)member.see(off_chain(20));
    member.node.follow(situation);
    member.node.follow({});
    CHECK(member.node.standing(member.now).unstored);
    member.node.stored_moved(member.now, off_chain(20));
    member.node.follow({});
    CHECK_FALSE(member.node.standing(member.now).unstored);
}

TEST_CASE("a head has an age only after it was seen to change", "[member][ancestry]") {
    JudgedMember member;
    (void)member.see(block(9));
    member.now += 1s;
    CHECK_FALSE(member.report().head_age_ms);
    CHECK_FALSE(member.report().stored_head_age_ms);
    (void)member.see(block(10));
    member.now += 1s;
    member.node.stored_moved(member.now, block(11));
    member.now += 1s;
    CHECK(member.report().head_age_ms == 2000);
    CHECK(member.report().stored_head_age_ms == 1000);
    CHECK(member.report().watched_ms == 3000);
}
