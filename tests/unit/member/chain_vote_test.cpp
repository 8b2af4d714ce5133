// Which node is on another chain, and when a member waits for that verdict.
#include "core/conductor/member/chain_vote.hpp"

#include <catch2/catch.hpp>
#include <vector>

using namespace conductor;
using namespace std::chrono_literals;
using control::NodeChain;
using peer_status::ChainIdentity;

namespace {

const ChainIdentity ours{"10", "1", "0xaa"}, theirs{"11", "1", "0xbb"}, third{"12", "1", "0xcc"}, unknown{};
const Instant start{1h};

bool outvoted(const ChainIdentity& own, const std::vector<ChainIdentity>& others,
              const ChainIdentity& profile = {}) {
    return is_outvoted(own, profile, others);
}

peer_status::PeerEntry row(const ChainIdentity& chain, bool asked = true) {
    peer_status::PeerEntry out;
    out.chain = chain;
    out.asked = asked;
    return out;
}

}  // namespace

TEST_CASE("each of the three facts tells another chain, and an unknown one does not", "[member][chain]") {
    const auto own = GENERATE(ChainIdentity{"11", "1", "0xaa"}, ChainIdentity{"10", "5", "0xaa"},
                              ChainIdentity{"10", "1", "0xbb"});
    CHECK(outvoted(own, {ours, ours}));
    CHECK(outvoted(own, {ours, ours}, own));
    CHECK_FALSE(outvoted(ours, {own, ours}, own));
    CHECK_FALSE(outvoted({"", "1", "0xaa"}, {ours, ours}));
    CHECK_FALSE(outvoted(unknown, {ours, ours}, ours));
}

TEST_CASE("without a majority only the profile decides", "[member][chain]") {
    const auto others = GENERATE(std::vector{ours}, std::vector{ours, unknown}, std::vector{ours, third},
                                 std::vector{ours, ours, theirs});
    CHECK(outvoted(theirs, others, ours));
    CHECK_FALSE(outvoted(theirs, others));
    CHECK_FALSE(outvoted(theirs, others, theirs));
    CHECK_FALSE(outvoted(theirs, others, {"99", "", ""}));
}

TEST_CASE("a profile that differs from all nodes changes nothing", "[member][chain]") {
    CHECK_FALSE(outvoted(ours, {ours, ours}, theirs));
    CHECK_FALSE(outvoted(ours, {unknown, unknown}, theirs));
    CHECK_FALSE(outvoted(ours, {}, theirs));
}

TEST_CASE("a member waits only for answers that could make its node foreign", "[member][chain]") {
    member::ChainVote vote;
    CHECK(vote.judge(start, {}, {}) == NodeChain::accepted);
    CHECK(vote.judge(start, {}, {{row(unknown), row(unknown)}}) == NodeChain::accepted);
    CHECK(vote.judge(start, {}, {{row(ours), row(ours)}}) == NodeChain::awaited);
    vote.node_asked(ours, {});
    CHECK(vote.judge(start, {}, {{row(ours), row(unknown, false)}}) == NodeChain::accepted);
    const peer_status::View open{{row(theirs), row(unknown, false)}};
    CHECK(vote.judge(start, {}, open) == NodeChain::awaited);
    CHECK(vote.judge(start + control::silence_limit, {}, open) == NodeChain::accepted);
    vote.node_asked(std::nullopt, {});
    CHECK(vote.judge(start + 3s, {}, {{row(theirs), row(theirs)}}) == NodeChain::foreign);
}

TEST_CASE("a wrong engine does not make the node foreign", "[member][chain]") {
    member::ChainVote vote;
    vote.node_asked(ours, {});
    CHECK(vote.judge(start, control::Head{}, {{row(ours), row(ours)}}) == NodeChain::accepted);
    vote.node_asked(unknown, {});
    CHECK(vote.judge(start, control::Head{}, {{row(ours), row(ours)}}) == NodeChain::foreign);
}
