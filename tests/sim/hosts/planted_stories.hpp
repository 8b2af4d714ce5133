// The story in which `--planted` hunts each fault of faults.cmake. A hunt through all stories would spend most
// of its seeds where the fault cannot show.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

namespace conductor::sim::hosts {

[[nodiscard]] inline std::string_view story_of_fault(std::string_view fault) {
    static const std::map<std::string_view, std::string_view> stories{
        {"fork_founder_forgets_its_pause", "standby"},
        {"fork_override_expires_on_a_leader", "override"},
        {"fork_override_ends_after_a_failed_stop", "override"},
        {"fork_silence_ends_an_override", "override"},
        {"fork_rival_below_the_head", "power_cut"},
        {"fork_sole_voter_asks_nobody", "founder_restored"},
        {"fork_sole_voter_trusts_silence", "founder_restored"},
        {"fork_override_beside_a_live_chain", "partition"},
        {"fork_override_trusts_the_applied_head", "override_after_power_cut"},
        {"fork_override_forgets_its_blocks", "override_repeated"},
        {"fork_force_skips_a_repair", "override_after_power_cut"},
        {"fork_override_without_known_members", "override_while_log_opens"},
        {"lagging_voter_counts", "rolling_restart"},
        {"fork_several_founders", "bootstrap"},
        {"fork_directory_of_another_member", "directory_copied"},
        {"recover_keeps_the_cluster_id", "recover"},
        {"follows_another_cluster", "addresses"},
        {"fork_restart_forgets_unstored_blocks", "override_ended"},
        {"fork_leader_resumes_an_overridden_node", "override_ended"},
        {"fork_longer_branch_replaces_an_override", "override_outgrown"},
        {"fork_start_beside_arriving_blocks", "override_anywhere"},
        {"fork_silence_denies_an_override", "override_anywhere"},
        {"fork_override_of_a_nonvoter", "override_anywhere"},
        {"fork_one_node_overrules_the_log", "confused_node"},
        {"fork_one_node_deepens_a_reorganisation", "l1_reorganised"},
        {"fork_holds_are_not_saved", "override_ended"},
        {"fork_override_is_not_restored", "override"},
        {"fork_commits_pass_unjudged", "power_cut"},
        {"reorganisation_stops_the_chain", "l1_reorganised"},
        {"followers_of_l1_never_lead", "l1_reorganised"},
        {"derived_blocks_stop_the_chain", "window_expired"},
        {"engine_hides_a_replacement", "block_invalidated"},
        {"late_standbys_turn_the_log_back", "block_invalidated"},
        {"abandoned_block_is_acknowledged", "block_invalidated"},
        {"deep_reorganisation_moves_leadership", "l1_reorganised"},
        {"stop_hangs_after_a_rewind", "l1_reorganised"},
        {"stall_goes_unnoticed", "silent_fault"},
        {"lost_gossip_goes_unnoticed", "silent_fault"},
        {"round_ends_on_the_last_member", "standbys_refuse_gossip"},
        {"witness_keeps_leadership", "witness"},
        {"deep_gap_is_not_repaired", "far_behind"},
        {"missing_builders_move_leadership", "builders_down"},
        {"no_member_relays_leadership", "single_link_cut"},
        {"turns_end_after_one_round", "long_outage"},
        {"stuck_standbys_look_like_lost_gossip", "standbys_import_nothing"},
        {"turns_never_grow", "slow_nodes"},
        {"cut_link_hides_the_long_turn", "slow_nodes"},
        {"slow_blocks_are_forgotten", "slow_nodes"},
        {"slow_leader_stays", "slow_nodes"},
        {"leader_without_a_head_stays", "slow_nodes"},
        {"relapses_are_not_damped", "gate_of_load"},
        {"late_import_looks_like_lost_gossip", "late_imports"},
        {"common_pause_moves_leadership", "pairs"},
        {"late_answers_are_discarded", "pairs"},
        {"fork_emptied_member_votes", "emptied_member"},
        {"fork_restart_ends_the_founders_pause", "founder_storm"},
        {"fork_copy_does_not_listen", "founder_storm"},
        {"fork_founder_trusts_timeouts", "founder_storm"},
        {"fork_founder_does_not_listen", "founder_emptied"},
        {"fork_founder_ignores_its_old_cluster", "founder_emptied_apart"},
        {"silent_port_is_a_dead_node", "twins"},
        {"stall_refuses_a_commit", "twins"},
        {"short_stall_costs_a_node", "twins"},
        {"refused_transfer_stops_the_node", "twins"},
        {"pace_keeps_a_killed_node", "twins"},
        {"stray_caller_stops_the_sequencer", "single_faults"},
        {"fork_silent_engine_admits_a_stray", "single_faults"},
        {"wrong_engine_holds_every_start", "single_faults"},
        {"lone_member_stops_a_neighbour", "single_faults"},
        {"missing_certificate_keeps_a_leader", "twins"},
        {"advice_keeps_a_leader", "twins"},
        {"slow_import_chooses_an_unfit_member", "twins"},
        {"paused_target_gives_way_at_once", "twins"},
        {"slow_successor_counts_as_dead", "twins"},
        {"mute_leader_stays_beside_a_failing_gate", "twins"},
        {"leader_without_peers_stays", "twins"},
        {"quick_stop_drops_the_only_copy", "twins"},
        {"chat_ignores_severity", "chat"},
        {"chat_ignores_causes", "chat"},
        {"chat_trusts_a_filter", "chat"},
        {"chat_takes_a_dead_node_for_an_effect", "chat"},
        {"alarm_before_a_block_is_due", "unhealthy_on_time"},
        {"changed_report", "advice"},
        {"changed_status_text", "advice"},
        {"changed_status_json", "advice"},
        {"changed_status_page", "advice"},
        {"changed_notification", "chat"},
        {"repeat_skips_the_confirmation", "slow_commits"},
        {"priority_is_ignored", "preferred_member"},
        {"stall_causes_an_election", "conductors_stall"}};
    return stories.at(fault);
}

struct Hunt {
    std::uint64_t first{0};
    std::uint64_t seeds{2000};
    bool plain{false};
};
[[nodiscard]] inline Hunt hunt_of_fault(std::string_view fault) {
    // It needs two conditions and one short event, so it shows in about one twin of 5,000. The hunt begins
    // shortly before such a seed, and may take as many seeds as the long stage.
    if (fault == "slow_import_chooses_an_unfit_member") return {.first = 16'800, .seeds = 20'000};
    // The same: the engine must go away in an import, and return with all its blocks.
    if (fault == "quick_stop_drops_the_only_copy") return {.first = 2'713'900, .seeds = 20'000};
    // The same: one standby is down, the other fails a gate, and the leader loses its peers or its signer.
    if (fault == "mute_leader_stays_beside_a_failing_gate") return {.first = 13'000, .seeds = 20'000};
    // The same, beside a standby that is too slow to show that it has heard a block.
    if (fault == "leader_without_peers_stays") return {.first = 300, .seeds = 20'000};
    // It needs a rare pair of events, and no standing condition.
    return {.plain = fault == "pace_keeps_a_killed_node"};
}

}  // namespace conductor::sim::hosts
