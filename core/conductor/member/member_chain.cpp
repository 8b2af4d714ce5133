// A member serves only a node of its cluster's chain (docs/design/control-loop.md#node-of-another-chain).
#include <utility>

#include "core/conductor/member/member.hpp"
#include "core/conductor/member/saved_state.hpp"
#include "core/conductor/peer_status/status_json.hpp"

namespace conductor::member {

namespace {

// A round of polls ends only with its slowest member, but the first response mostly decides.
constexpr Duration awaited_verdict_period = std::chrono::milliseconds{20};

}  // namespace

void Member::judge_chain() {
    using control::NodeChain;
    if (!node_confirmed_ || settings_.policy.witness) return;
    chain_.engine_seen(watch_.genesis());
    if (open_ && node().has_stored_head() && chain_.has_log_head())
        ports_.saved.store(saved_name::proven_chain, chain_json(chain_.proof()) + "\n");
    const bool log_has_block = !raft_runs() || ports_.raft.logged_chain().head;
    const bool leads = raft_runs() && raft().role() == consensus::Role::leader;
    const auto verdict =
        chain_.judge(now(), peers(), log_has_block, leads, node().standing(now()).forked_at.has_value());
    if (chain_.awaits_answer(now()) && !std::exchange(judges_chain_soon_, true))
        after(awaited_verdict_period, [this] {
            judges_chain_soon_ = false;
            judge_chain();
        });
    const auto before = std::exchange(node_chain_, verdict);
    if (before == verdict) return;
    loop_.chain_judged(verdict);
    if (verdict == NodeChain::foreign)
        write_log({control::Level::error,
                   "the node is on another chain than the cluster, and gets no start, stop or block",
                   "foreign_node"});
    if (before == NodeChain::foreign)
        write_log({control::Level::info, "the node no longer counts as one of another chain", "own_node"});
}

// A neighbour's sequencer looks the same, and this verdict leads to its stop.
bool Member::publishes_unstored() const {
    const bool is_own = node_chain_ == control::NodeChain::accepted ||
                        (!has_foreign_node() && loop_.policy().situation().owes_stop());
    return is_own && reminders_.publishes_unstored();
}

bool Member::keeps_off_node() const {
    return has_foreign_node() && !loop_.policy().situation().owes_stop();
}

}  // namespace conductor::member
