#include "core/conductor/member/chain_watch.hpp"

#include <algorithm>
#include <vector>

#include "core/lib/base/hex.hpp"

namespace conductor::member {

using control::NodeChain;
using peer_status::ChainClaim;
using peer_status::ChainVerdict;

void ChainWatch::node_asked(const ChainAnswer& answer) {
    asked_ = true;
    profile_ = answer.profile;
    if (!answer.chain && !answer.never_told) return;
    told_ = answer.chain.value_or(told_);
    if (answer.engine) engine_differs_ = answer.engine->differs_from(told_);
    engine_agrees_ = answer.never_told || (answer.engine && !answer.engine->differs_from(told_));
}

void ChainWatch::engine_seen(const std::optional<control::Head>& genesis) {
    if (genesis) engine_.block_zero = to_hex(genesis->hash);
}

bool ChainWatch::has_log_head() {
    const auto [chain, proven] = claim();
    if (proven || !engine_agrees_ || !chain.known()) return false;
    proof_ = chain;
    return true;
}

// The engine counts only if the node has answered without block 0, because starts and stops do not go to it.
ChainClaim ChainWatch::claim() const {
    auto chain = told_;
    if (chain.block_zero.empty() && (told_.known() || engine_agrees_)) chain.block_zero = engine_.block_zero;
    return {chain, chain.agrees_with(proof_)};
}

NodeChain ChainWatch::judge(Instant now, const peer_status::View& peers, bool log_has_block, bool leads,
                            bool forked) {
    const auto own = claim();
    std::vector<ChainClaim> others;
    bool settled = own.proven, open = !asked_ && proof_.known();
    for (const auto& row : peers.rows) {
        if (row.witness) continue;
        others.push_back(row.claim);
        settled = settled || (row.claim.proven && row.claim.chain.agrees_with(own.chain));
        open = open || !row.asked || (!asked_ && row.claim.chain.known());
    }
    auto verdict = judge_chain(own, others, log_has_block, profile_);
    // After a restart of all members, no other one may have spoken yet. Only the proof of another member
    // outweighs the saved one, because old volumes may serve a new genesis.
    if (verdict == ChainVerdict::accepted && !settled && proof_.differs_from(own.chain))
        verdict = ChainVerdict::disputed;
    // The blocks of a neighbour's engine would look like those of an override, and hold back every start. An
    // engine may misreport its chain, but beside a fork a wrong guess costs no member that could lead.
    if (forked && has_other_engine()) verdict = ChainVerdict::foreign;
    // An ordinary stop or start waits for no answer that could not change the verdict.
    const bool waits = open && !settled && verdict != ChainVerdict::foreign;
    awaited_since_ = waits ? std::optional{awaited_since_.value_or(now)} : std::nullopt;
    if (verdict == ChainVerdict::foreign) return NodeChain::foreign;
    // A follower's sequencer cannot commit, so the chain loses nothing if that one is left alone. A leader must
    // go on, because only its repair may give any node the head of the log.
    const bool disputed = verdict == ChainVerdict::disputed;
    if ((disputed && !leads) || awaits_answer(now)) return NodeChain::awaited;
    return disputed ? NodeChain::disputed : NodeChain::accepted;
}

}  // namespace conductor::member
