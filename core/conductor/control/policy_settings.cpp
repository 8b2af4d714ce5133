#include "core/conductor/control/policy_settings.hpp"

namespace conductor::control {

void apply_go_compat(PolicySettings& settings) {
    settings.rules.go_table = true;
    // Elections are faster here than op-conductor's, so its table would move leadership hundreds of times a
    // second.
    settings.election_refill = std::chrono::milliseconds{100};
    settings.rules.hold_partial = false;
    settings.rules.startup_grace_span = {};
    settings.yield_when_idle = false;
    settings.transfer_at_shutdown = false;
    settings.start.repairs = false;
    settings.start.waits_for_peers = false;
    settings.protection.long_wait_guards_commits = false;
    auto& added = settings.added;
    added.judges_ancestry = added.follows_reorganisations = added.guards_first_block = false;
    added.repairs_active_node = added.feeds_standby = added.reports_rank = added.polls_for_gossip = false;
    added.replaces_slow_leader = added.chooses_target = added.awaits_commit = false;
    added.guards_overrides = added.unblocks_stop = added.tells_raft_block_time = false;
}

Duration time_limit(const PolicySettings& settings, const Task& task) {
    if (target_of(task) == CallTarget::node) return settings.node_limit;
    if (std::holds_alternative<RankTargets>(task)) return settings.rank_limit;
    return std::holds_alternative<TransferLeadership>(task) ? settings.transfer_limit : settings.confirm_limit;
}

}  // namespace conductor::control
