#include "core/conductor/member/chain_vote.hpp"

#include <utility>
#include <vector>

#include "core/lib/base/hex.hpp"

namespace conductor::member {

using control::NodeChain;
using peer_status::ChainIdentity;

void ChainVote::node_asked(const std::optional<ChainIdentity>& told, ChainIdentity profile) {
    asked_ = true;
    told_ = told.value_or(told_);
    profile_ = std::move(profile);
}

ChainIdentity ChainVote::own(const std::optional<control::Head>& genesis) const {
    auto out = told_;
    if (out.block_zero.empty() && genesis) out.block_zero = to_hex(genesis->hash);
    return out;
}

NodeChain ChainVote::judge(Instant now, const std::optional<control::Head>& genesis,
                           const peer_status::View& peers) {
    const auto chain = own(genesis);
    std::vector<ChainIdentity> others;
    std::size_t agreeing = 1, opposable = 0;
    bool incomplete = !asked_;
    for (const auto& row : peers.rows) {
        if (row.witness) continue;
        others.push_back(row.chain);
        incomplete = incomplete || !row.asked;
        if (asked_ && row.chain.agrees_with(chain))
            ++agreeing;
        else if (!row.asked || row.chain.known())
            ++opposable;
    }
    if (is_outvoted(chain, profile_, others)) {
        awaited_since_.reset();
        return NodeChain::foreign;
    }
    // An ordinary stop or start waits for no answer that could not change the verdict.
    const bool may_lose_tie = !asked_ || chain.differs_from(profile_);
    if (!incomplete || opposable < agreeing + (may_lose_tie ? 0 : 1)) {
        awaited_since_.reset();
        return NodeChain::accepted;
    }
    if (!awaited_since_) awaited_since_ = now;
    return now < *awaited_since_ + control::silence_limit ? NodeChain::awaited : NodeChain::accepted;
}

}  // namespace conductor::member
