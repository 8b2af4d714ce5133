#include "core/conductor/peer_status/chain_verdict.hpp"

#include <algorithm>
#include <vector>

namespace conductor::peer_status {

namespace {

using enum ChainVerdict;

// An empty log proves nothing, and its first leader starts on the highest head of any voter. That could be the
// neighbour's, whose chain the log would then prove for good. Only this is worth the risk of counting nodes.
// Unknown nodes count for `own`, and a profile only breaks a tie, because a chain may have borrowed its name.
ChainVerdict by_count(const ChainIdentity& own, std::span<const ChainClaim> others,
                      const ChainIdentity& profile) {
    const auto on = [&](const ChainIdentity& chain) {
        return std::ranges::count_if(others, [&](const auto& other) { return other.chain.agrees_with(chain); });
    };
    const auto prefers = [&](const ChainIdentity& one, const ChainIdentity& to) {
        return profile.agrees_with(one) && profile.differs_from(to);
    };
    const auto not_against =
        1 + std::ranges::count_if(others, [&](const auto& other) { return !other.chain.differs_from(own); });
    auto verdict = accepted;
    for (const auto& [rival, proven] : others) {
        if (!rival.differs_from(own) || on(rival) <= on(own)) continue;
        if (prefers(rival, own) || on(rival) > not_against) return foreign;
        if (!prefers(own, rival)) verdict = disputed;
    }
    return verdict;
}

}  // namespace

// A wrong `foreign` takes a sound sequencer out of service, so no number of nodes outweighs the log.
ChainVerdict judge_chain(const ChainClaim& own, std::span<const ChainClaim> others, bool log_has_block,
                         const ChainIdentity& profile) {
    const auto differs = [&](const ChainClaim& other) { return other.chain.differs_from(own.chain); };
    if (own.proven || std::ranges::none_of(others, differs)) return accepted;
    std::vector<ChainClaim> proofs;
    std::ranges::copy_if(others, std::back_inserter(proofs), &ChainClaim::proven);
    if (proofs.empty()) return log_has_block ? disputed : by_count(own.chain, others, profile);
    if (!std::ranges::all_of(proofs, differs)) return accepted;
    const auto contradicts = [&](const ChainClaim& other) { return other.chain.differs_from(proofs[0].chain); };
    return std::ranges::any_of(proofs, contradicts) ? disputed : foreign;
}

}  // namespace conductor::peer_status
