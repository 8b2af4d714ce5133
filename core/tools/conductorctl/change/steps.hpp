// Steps that several commands share. A `plan_` function adds steps to the plan, and each step waits for its
// effect. The other functions are called from a step.
#pragma once

#include <string>

#include "core/conductor/report/pause_mark.hpp"
#include "core/tools/conductorctl/change/change.hpp"
#include "core/tools/conductorctl/change/checks.hpp"

namespace conductor::conductorctl {

/// `block 7`, or `the blocks 7 to 9`.
inline std::string numbers_text(std::uint64_t first, std::uint64_t last) {
    return (first < last ? "the blocks " + std::to_string(first) + " to " : "block ") + std::to_string(last);
}

// joining.cpp

[[nodiscard]] bool has_founders_pause(const Member& member);
/// `bootstrap` has begun to add the member to a formed cluster, and has not finished.
[[nodiscard]] bool is_joining(const Member& member);
/// op-conductor keeps no record of a pause, and neither does a member that has started with the option
/// `paused`.
[[nodiscard]] bool has_operators_pause(const Member& member);
[[nodiscard]] bool bootstrap_would_resume(const Member& member);
void mark_as_joining(Change& change, const std::string& id, bool stays_paused);
void plan_start_of_joining(Change& change, const std::string& id);
void plan_end_of_joining(Change& change, const std::string& id);
/// Makes a pause of `bootstrap` the operator's, so that no repetition ends it. Replaces the reports.
void take_pause_over(Change& change, const std::string& id);

// pauses.cpp

using report::longest_pause_reason;
inline constexpr const char* halted_pause_reason = "the other voters were paused when it joined";

/// Its whole host is drained.
[[nodiscard]] bool has_hold(const Member& member);
/// It runs 0.14, which does not tell a hold from the drain of one member.
[[nodiscard]] bool is_held_by_guess(const Member& member);
/// Its pause, apart from a hold.
[[nodiscard]] std::optional<report::OwnPause> own_pause_of(const Member& member);
[[nodiscard]] bool has_own_drain(const Member& member);
[[nodiscard]] bool is_unsaved(const Member& member);
/// The member, which must have a report, has no pause of its own, or a restart could end that.
[[nodiscard]] bool needs_pause(const Member& member);
/// Every voter is known to be paused, and no sequencer is active.
[[nodiscard]] bool is_halted(const Cluster& cluster);
/// Each voter that responds is paused, and at least one of them not only by a drain.
[[nodiscard]] bool responding_voters_are_paused(const Cluster& cluster, const std::string& except = {});
/// Returns false if the member does not know the argument, and throws after any other failure.
bool call_if_understood(Change& change, const std::string& id, const std::string& method,
                        const json::Object& argument);
void send_pause(Change& change, const std::string& id, const std::string& reason, bool drain);
void pause_member(Change& change, const std::string& id);
/// Gives the daemon a few seconds to save its pause. Replaces the reports.
[[nodiscard]] std::optional<Obstacle> unsaved_pause(Change& change, const std::string& id);
/// Also ends a hold.
void resume_member(Change& change, const std::string& id);
void end_own_pause(Change& change, const std::string& id);
void plan_pause(Change& change, const std::string& id);
void plan_resume(Change& change, const std::string& id);

// leadership.cpp

void check_end_of_standby(Change& change);
void check_resume(Change& change, const Member& member);
/// Waits while that member leads, its engine is away, and no other node has its newest block. Replaces the
/// reports.
void await_only_copy(Change& change, const std::string& id);
/// Gives the logs of the voters, except that of `leaving`, a few seconds to catch up. Replaces the reports.
void settle_logs(Change& change, const std::string& leaving = {});
void plan_wait_until_fit(Change& change, const std::string& id);
/// Checks and plans a transfer to `target`, or to the fittest voter if it is empty. Returns the target.
/// Replaces the reports.
std::string plan_transfer(Change& change, std::string target = {});
/// Waits until the leader's node, or the node of `id`, has produced a block.
void plan_wait_for_blocks(Change& change, const std::string& id = {});
void transfer_leadership(Change& change, const std::string& target);

// sequencer.cpp

/// The member's report, with `sequencing` from the node itself: the conductor's value can be one
/// `healthcheck.interval` old. Replaces the reports.
Report fresh_report(Change& change, const std::string& id);
/// Waits for a node that does not respond yet, at most `--wait`. Replaces the reports.
void await_node(Change& change, const std::string& id);
/// Waits while the node could not be started yet: its conductor opens its log, it or its engine does not
/// respond, or it is looking for its head. `needless` ends the wait early. Replaces the reports.
void await_head(Change& change, const std::string& id, const std::function<bool()>& needless);
/// Tries for `--wait`, and repeats the checks of check_start() meanwhile. `before_retry` may throw.
void start_sequencer(Change& change, const std::string& id, const std::function<void()>& before_retry = [] {});
/// Returns the hash of the last block.
std::string stop_sequencer(Change& change, const std::string& id);
void plan_start_sequencer(Change& change, const std::string& id);
/// Stops the sequencer. If `successor` is not empty, waits until that member's node has the last block.
void plan_stop_sequencer(Change& change, const std::string& id, const std::string& successor = {});
/// Refuses unless the node of `id` has the newest block and no other sequencer is active, in the cluster or
/// outside it. With `coming_head`, an earlier step brings the node to that block. Replaces the reports.
void check_start(Change& change, const std::string& id,
                 const std::optional<cluster_view::Block>& coming_head = {});
/// Throws unless the tool can reach the member's op-node.
void require_node(const Change& change, const std::string& id);

// outside_sequencer.cpp

/// Refuses if the nodes get blocks from a sequencer that no report shows, or are still syncing. It may watch
/// them for some seconds, once for each plan. Replaces the reports.
void check_no_outside_sequencer(Change& change);

// unstored_blocks.cpp

/// Refuses if the chain could fork once the leader no longer waits for these members. `act` names the change,
/// as in "the waiver". Replaces the reports.
void check_leader_may_ignore(Change& change, const std::vector<std::string>& ids, const std::string& act);

// logged_blocks.cpp

/// The newest block of the member's log that may have been published, if the member's node is below it and its
/// conductor can post the missing ones.
std::optional<cluster_view::Block> block_to_restore(const Cluster& cluster, const Member& member);
/// Stops the sequencer, and posts the log's blocks up to `last`. The step ends early if a leader appears.
/// `check_again` follows, unless a forced command has given the blocks up.
void plan_restoration(Change& change, const std::string& id, std::uint64_t last,
                      std::function<void()> check_again);
/// Refuses if the node has other blocks than the entries which its conductor has not applied.
void check_node_follows_log(Change& change, const std::string& id);

// override_blocks.cpp

/// Which blocks of an override a start on `starter` would replace; empty if there are none.
std::string missing_override_blocks(const Cluster& cluster, const std::string& starter);
/// Waits while the node of `starter` regains such blocks. Without `starter`, the command lets any leader start,
/// so one node that has them is enough. Replaces the reports.
void await_override_blocks(Change& change, const std::string& starter);
/// The same, and refuses if they stay missing.
void check_override_blocks(Change& change, const std::string& starter = {});

// override_handover.cpp

/// A voter that can lead and whose node follows that of the overridden `id`; `preferred` if it is one. Refuses
/// if the end of the override would stop or fork a running chain. Empty if there is none. Replaces the reports.
std::string successor_on_the_chain(Change& change, const std::string& id, const std::string& preferred,
                                   bool producing);
/// Stops the sequencer of the overridden `id`. If no leader could go on from its last block, starts it again.
void plan_handover(Change& change, const std::string& id, const std::string& next);

// members.cpp

struct WantedMember {
    std::string id;
    std::string address;
    bool voter{true};
    bool resume{true};
    bool must_be_fit{false};  ///< before it is promoted
    bool shared{false};       ///< other operators may be making the same changes
    bool pause_first{false};  ///< it must not be able to lead
};
/// Adds the member, corrects its address or promotes it, as far as needed.
void plan_join(Change& change, const WantedMember& wanted);
/// `added_voters` counts the promotions of earlier steps.
void plan_leave(Change& change, const std::string& id, Change::Edit edit, std::size_t added_voters = 0);

}  // namespace conductor::conductorctl
