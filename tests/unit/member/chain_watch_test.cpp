// Which node is on another chain, and when a member waits for that verdict.
#include "core/conductor/member/chain_watch.hpp"

#include <catch2/catch.hpp>
#include <vector>

using namespace conductor;
using namespace std::chrono_literals;
using control::NodeChain;
using peer_status::ChainClaim;
using peer_status::ChainIdentity;
using peer_status::ChainVerdict;

namespace {

const ChainIdentity ours{"10", "1", "0xaa"}, theirs{"11", "1", "0xbb"}, third{"12", "1", "0xcc"}, unknown{};
const Instant start{1h};

ChainVerdict by_log(const ChainClaim& own, const std::vector<ChainClaim>& others) {
    const auto verdict = judge_chain(own, others, true, unknown);
    for (const auto& profile : {ours, theirs}) CHECK(judge_chain(own, others, true, profile) == verdict);
    return verdict;
}

ChainVerdict without_log(const ChainIdentity& own, const std::vector<ChainIdentity>& others,
                         const ChainIdentity& profile = {}) {
    std::vector<ChainClaim> claims;
    claims.reserve(others.size());
    for (const auto& other : others) claims.push_back({other});
    return judge_chain({own}, claims, false, profile);
}

peer_status::PeerEntry row(const ChainClaim& claim, bool asked = true) {
    peer_status::PeerEntry out;
    out.claim = claim;
    out.asked = asked;
    return out;
}

}  // namespace

TEST_CASE("each of the three facts tells another chain, and an unknown one does not", "[member][chain]") {
    const auto own = GENERATE(ChainIdentity{"11", "1", "0xaa"}, ChainIdentity{"10", "5", "0xaa"},
                              ChainIdentity{"10", "1", "0xbb"});
    CHECK(by_log({own}, {{ours, true}}) == ChainVerdict::foreign);
    CHECK(by_log({{"", "1", "0xaa"}}, {{ours, true}}) == ChainVerdict::accepted);
    CHECK(by_log({unknown}, {{ours, true}}) == ChainVerdict::accepted);
}

TEST_CASE("one proven node outweighs any number of others, and any profile", "[member][chain]") {
    CHECK(by_log({ours, true}, {{theirs}, {theirs}}) == ChainVerdict::accepted);
    CHECK(by_log({ours}, {{ours, true}, {theirs}, {theirs}, {theirs}}) == ChainVerdict::accepted);
    CHECK(by_log({theirs}, {{theirs}, {ours, true}}) == ChainVerdict::foreign);
}

TEST_CASE("no node is foreign without a proof, or if the proofs disagree", "[member][chain]") {
    CHECK(by_log({ours}, {{theirs}, {theirs}}) == ChainVerdict::disputed);
    CHECK(by_log({theirs}, {{theirs}, {theirs}}) == ChainVerdict::accepted);
    CHECK(by_log({ours}, {{ours, true}, {theirs, true}}) == ChainVerdict::accepted);
    CHECK(by_log({third}, {{ours, true}, {theirs, true}}) == ChainVerdict::disputed);
}

TEST_CASE("beside an empty log the majority decides, and the profile only in a tie", "[member][chain]") {
    CHECK(without_log(theirs, {ours, ours}, theirs) == ChainVerdict::foreign);
    CHECK(without_log(ours, {theirs, ours}, theirs) == ChainVerdict::accepted);
    CHECK(without_log(ours, {unknown, unknown}, theirs) == ChainVerdict::accepted);
    const auto others =
        GENERATE(std::vector{ours}, std::vector{ours, unknown}, std::vector{ours, ours, theirs});
    CHECK(without_log(theirs, others, ours) == ChainVerdict::foreign);
    CHECK(without_log(theirs, others) == ChainVerdict::disputed);
    CHECK(without_log(theirs, others, theirs) == ChainVerdict::accepted);
}

TEST_CASE("a node is proven only beside an engine of its chain, and until it names another",
          "[member][chain]") {
    member::ChainWatch watch;
    watch.node_asked({.chain = theirs, .engine = ours});
    CHECK_FALSE(watch.has_log_head());
    watch.node_asked({.chain = ours});  // the engine is silent
    CHECK_FALSE(watch.has_log_head());
    watch.node_asked({.chain = ours, .engine = ours});
    CHECK(watch.has_log_head());
    watch.node_asked({});
    CHECK(watch.claim().proven);
    watch.node_asked({.chain = theirs, .engine = theirs});
    CHECK_FALSE(watch.claim().proven);

    member::ChainWatch restarted;
    restarted.restore(watch.proof());
    CHECK_FALSE(restarted.claim().proven);
    restarted.node_asked({.chain = ours, .engine = theirs});
    CHECK(restarted.claim().proven);
}

TEST_CASE("a member waits only for answers that could make its node foreign", "[member][chain]") {
    member::ChainWatch watch;
    const auto verdict = [&](Duration after, std::vector<peer_status::PeerEntry> rows, bool leads = true) {
        return watch.judge(start + after, {std::move(rows)}, true, leads, false);
    };
    CHECK(verdict(0s, {}) == NodeChain::accepted);
    CHECK(verdict(0s, {row({}), row({})}) == NodeChain::accepted);
    CHECK(verdict(0s, {row({ours}), row({ours})}) == NodeChain::awaited);
    watch.node_asked({.chain = ours});
    CHECK(verdict(0s, {row({ours, true}), row({}, false)}) == NodeChain::accepted);
    const std::vector open{row({theirs}), row({}, false)};
    CHECK(verdict(0s, open) == NodeChain::awaited);
    CHECK(verdict(control::silence_limit, open) == NodeChain::disputed);
    CHECK(verdict(1h, open, false) == NodeChain::awaited);
    CHECK(verdict(1h, {row({theirs, true}), row({})}) == NodeChain::foreign);
}

TEST_CASE("the engine names the chain only for a node that does not", "[member][chain]") {
    member::ChainWatch watch;
    watch.engine_seen(control::Head{});
    CHECK_FALSE(watch.claim().chain.known());
    watch.node_asked({.never_told = true});
    CHECK(watch.claim().chain.differs_from(ours));
    watch.node_asked({.chain = ours});
    CHECK(watch.claim().chain == ours);
}

TEST_CASE("a node that differs from the saved proof is disputed, until another member proves it",
          "[member][chain]") {
    member::ChainWatch watch;
    watch.restore(ours);
    watch.node_asked({.chain = theirs, .engine = theirs});
    CHECK(watch.judge(start, {{row({}), row({})}}, true, false, true) == NodeChain::awaited);
    CHECK(watch.judge(start, {{row({theirs}), row({})}}, true, true, true) == NodeChain::disputed);
    CHECK(watch.judge(start, {{row({theirs, true}), row({})}}, true, false, false) == NodeChain::accepted);
}

TEST_CASE("an engine of another chain makes its member foreign only beside a fork", "[member][chain]") {
    member::ChainWatch watch;
    watch.node_asked({.chain = ours, .engine = ours});
    CHECK(watch.judge(start, {}, true, false, true) ==
          NodeChain::accepted);  // an override has replaced the head
    watch.node_asked({.chain = ours, .engine = theirs});
    CHECK(watch.judge(start, {}, true, false, false) == NodeChain::accepted);
    CHECK(watch.judge(start, {}, true, false, true) == NodeChain::foreign);
}
