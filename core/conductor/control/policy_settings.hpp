// The settings of the control loop, and what `compat=go` changes in them. Pure.
#pragma once

#include <cstdint>

#include "core/conductor/control/backoff.hpp"
#include "core/conductor/control/protections.hpp"
#include "core/conductor/control/sequencer_start.hpp"
#include "core/conductor/control/state_table.hpp"
#include "core/conductor/control/succession.hpp"

namespace conductor::control {

/// The rules that op-conductor lacks, and that no option controls. Only apply_go_compat() turns them off.
struct AddedRules {
    bool judges_ancestry{true};          ///< the member compares its node with its log by hash
    bool follows_reorganisations{true};  ///< a leader gives way to members whose nodes have followed L1
    bool guards_first_block{true};       ///< no block is stored while a peer holds back a start
    bool guards_overrides{true};         ///< a node that publishes without commits is stopped
    bool repairs_active_node{true};      ///< a sequencer that has lost blocks is stopped and repaired
    bool feeds_standby{true};            ///< a standby posts the blocks that gossip has not delivered
    bool reports_rank{true};             ///< the report has the priority and the state of the node
    bool polls_for_gossip{true};         ///< a leader with a block timeout asks for reports more often
    bool replaces_slow_leader{true};     ///< a leader gives up if its blocks fall behind the clock
    bool chooses_target{true};           ///< off: Raft chooses for an operator, and if no member reports
    bool awaits_commit{true};            ///< a planned transfer waits for the next commit
    bool unblocks_stop{true};            ///< a stopping node hears that it does not lead
    bool tells_raft_block_time{true};    ///< Raft learns when the next commit is due
};

struct PolicySettings {
    ServerId self;
    bool paused{false};   ///< at start
    bool ready{true};     ///< at start; if false, NodeReady follows
    bool witness{false};  ///< it has no node, so NodeReady never comes
    Active active{Active::unknown};
    LoopRules rules;
    AddedRules added;
    StartSettings start;
    BackoffSettings backoff;
    SuccessionRules succession;
    ProtectionChoices protection;
    std::uint64_t priority{0};
    bool builder{false};         ///< a gate checks its builder
    bool strategy_binds{false};  ///< the operator has chosen the transfer strategy, so it may leave members out
    bool yield_when_idle{true};  ///< `paused.yield-leadership`
    bool transfer_at_shutdown{true};   ///< `shutdown.transfer-leadership`
    bool warn_active_sequencer{true};  ///< warn about another active sequencer
    /// `unsafe-repair-depth`: a leader that lacks more blocks gives way to a ready member. 1: no standby is
    /// fed.
    std::uint64_t depth{32};
    bool depth_by_block_time{false};         ///< `depth` is for blocks of 2 s, and grows with faster ones
    Duration block_timeout{};                ///< `control.block-timeout`; zero: off
    Duration turn{std::chrono::seconds{5}};  ///< the short block timeout
    /// The long block timeout. op-node allows itself 10 s to begin a block, and 10 s to seal it.
    Duration long_turn{std::chrono::seconds{23}};
    Duration election_refill{std::chrono::seconds{10}};  ///< of the rate limit on transfers
    Duration catchup_timeout{std::chrono::seconds{9}};   ///< `control.catchup-timeout`
    Duration recovery_grace{std::chrono::seconds{30}};   ///< `control.recovery-grace`
    Duration node_limit{std::chrono::seconds{10}};       ///< `node.rpc-timeout`: one call to the node
    Duration confirm_limit{std::chrono::seconds{5}};     ///< `raft.apply-timeout`
    Duration transfer_limit{std::chrono::seconds{5}};    ///< `raft.transfer-timeout`
    Duration rank_limit{std::chrono::milliseconds{500}};
    Duration settle_limit{std::chrono::seconds{1}};  ///< for stepping down after a successful transfer
    Duration shutdown_limit{std::chrono::seconds{5}};
    Duration wedged_after{std::chrono::seconds{10}};   ///< failing starts raise `start_wedged` after this
    Duration target_memory{std::chrono::seconds{30}};  ///< a failed transfer target is avoided this long
};

/// Applies `compat=go`: turns off the rules that op-conductor lacks, except those that protect data. An option
/// that the operator sets wins over it. docs/design/differences.md also lists its effects outside the loop.
void apply_go_compat(PolicySettings& settings);

/// The time limit that the settings give a call.
[[nodiscard]] Duration time_limit(const PolicySettings& settings, const Task& task);

}  // namespace conductor::control
