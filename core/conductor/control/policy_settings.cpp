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
    settings.added = {
        .judges_ancestry = false,
        .follows_reorganisations = false,
        .guards_first_block = false,
        .guards_overrides = false,
        .repairs_active_node = false,
        .feeds_standby = false,
        .reports_rank = false,
        .polls_for_gossip = false,
        .replaces_slow_leader = false,
        .chooses_target = false,
        .awaits_commit = false,
        .unblocks_stop = false,
        .tells_raft_block_time = false,
    };
}

Duration time_limit(const PolicySettings& settings, const Task& task) {
    if (target_of(task) == CallTarget::node) return settings.node_limit;
    if (std::holds_alternative<RankTargets>(task)) return settings.rank_limit;
    return std::holds_alternative<TransferLeadership>(task) ? settings.transfer_limit : settings.confirm_limit;
}

}  // namespace conductor::control
