// A member serves only a node of its cluster's chain (docs/design/control-loop.md#node-of-another-chain).
#include <utility>

#include "core/conductor/member/member.hpp"

namespace conductor::member {

namespace {

// A round of polls ends only with its slowest member, but the first response mostly decides.
constexpr Duration awaited_verdict_period = std::chrono::milliseconds{20};

}  // namespace

void Member::judge_chain() {
    using control::NodeChain;
    if (!node_confirmed_ || settings_.policy.witness) return;
    const auto verdict = chain_vote_.judge(now(), watch_.genesis(), peers());
    if (verdict == NodeChain::awaited && !std::exchange(judges_chain_soon_, true))
        after(awaited_verdict_period, [this] {
            judges_chain_soon_ = false;
            judge_chain();
        });
    // An earlier process has started a sequencer that was never seen stopped and continues this log.
    const auto& sequencer = loop_.policy().situation().sequencer;
    const bool left_over =
        sequencer.active() == control::Active::yes && sequencer.started_by() != control::StartedBy::other;
    if (verdict == NodeChain::foreign && left_over && node().has_stored_head()) loop_.node_commanded();
    const auto before = std::exchange(node_chain_, verdict);
    if (before == verdict) return;
    loop_.chain_judged(verdict);
    if (verdict == NodeChain::foreign)
        write_log({control::Level::error,
                   "the node is on another chain than the other nodes, and gets no start, stop or block",
                   "foreign_node"});
    if (before == NodeChain::foreign)
        write_log({control::Level::info, "the node no longer counts as one of another chain", "own_node"});
}

bool Member::keeps_off_node() const {
    return has_foreign_node() && !loop_.policy().situation().owes_stop();
}

}  // namespace conductor::member
