// Notices that a leader's blocks do not come, or reach no other node
// (docs/design/control-loop.md#block-timeout). All times are of the steady clock. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "core/conductor/control/block_time.hpp"
#include "core/conductor/control/gossip_round.hpp"
#include "core/conductor/control/turns.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

enum class Overdue : std::uint8_t {
    nothing,
    commit,
    gossip,        ///< no block of this leader has reached another node
    gossip_ended,  ///< its earlier blocks have
    slow,          ///< its blocks come, but fall ever further behind the clock
    slowed,        ///< the same, and another member may well be faster
};

enum class Fitness : std::uint8_t {
    healthy,
    aged,  ///< it was healthy until its head grew too old in the wait for this block
    unhealthy,
};

class BlockWatch {
public:
    /// `timeout` is `control.block-timeout`, or zero. `turn` is the length of every other short turn.
    BlockWatch(Duration timeout, Duration turn, Duration long_turn)
        : timeout_{timeout}, turn_{std::max(timeout, turn)}, long_turn_{std::max(turn_, long_turn)} {}

    /// Without a timeout, a healthy leader gets this long after the last block. Zero: as long as it is healthy.
    void set_stall_limit(Duration limit) { stall_limit_ = limit; }
    /// Whether this member should be producing blocks. Its turn runs from the moment that this turns true.
    void expect(Instant now, bool blocks);
    /// A reign has ended or begun. `was_led`: a member has led until now, even if this one has not heard it.
    void leader_changed(Instant now, bool was_led);
    /// So many other members would take a turn.
    void set_others(std::size_t count) { others_ = count; }
    void note_turns(const peer_status::View& peers) { turns_.note(peers); }
    void note_leader(const ServerId& id, Term term) { turns_.leader_seen(id, term); }
    void recall_turn(const ServerId& self, const peer_status::View& peers) { turns_.recall(self, peers); }
    void pass_turn_on(Term term, const peer_status::PeerEntry& to) { turns_.passed_on(term, to); }
    /// This member has stopped leading `term`. Call it before leader_changed().
    void term_ended(Instant now, Term term);
    /// The node has taken a posted block or offered a new one.
    void node_worked(Instant now) { worked_at_ = now; }
    /// Unless a block comes, the present turn lasts at least until then.
    void extend_turn(Instant until) { lasts_until_ = until; }
    /// The node has started. That counts once for each block and each turn, or a
    /// node that keeps restarting would keep leadership.
    void begin_anew(Instant now);
    /// This process has not run for `late`. Returns whether that has extended the wait for a late block.
    bool stalled(Instant now, Duration late);
    /// `own`: this member has produced it, and goes on leading.
    void block_stored(Instant now, BlockNumber number, std::uint64_t timestamp_s, bool own);
    /// Ends the turn. If this member goes on leading, its next one begins.
    void give_up(Instant now, Term term, Overdue why);
    /// After block_stored(). `deaf`: another member leads, and this member's node lacks gossip.
    void note_gossip(Instant now, bool deaf, const peer_status::View& peers);

    [[nodiscard]] Overdue overdue(Instant now, Fitness fitness, const peer_status::View& peers) const;
    /// For so long the other nodes must have lacked gossip.
    [[nodiscard]] Duration gossip_limit(const peer_status::View& peers) const;
    /// When a commit will be overdue. Without a timeout or a stall limit, that never happens to a healthy
    /// leader.
    [[nodiscard]] std::optional<Instant> deadline(Fitness fitness) const;
    /// The term in which this member has lately given up; zero if it has not.
    [[nodiscard]] Term gave_up_in(Instant now) const { return now < distrusted_until_ ? gave_up_in_ : Term{}; }
    /// The term in which this member first gave up in the present round of lost gossip, or zero.
    [[nodiscard]] Term gossip_lost_in() const { return round_.joined_in(); }
    [[nodiscard]] const std::set<ServerId>& had_turn() const { return round_.had_turn(); }
    [[nodiscard]] const Turns& turns() const { return turns_; }
    /// The time that the present turn may last without a sign of work.
    [[nodiscard]] Duration limit(Fitness fitness) const;
    /// Since when a block has been expected without a sign of work.
    [[nodiscard]] std::optional<Instant> idle_since() const {
        return expected_since_ ? std::optional{worked_at_} : std::nullopt;
    }
    [[nodiscard]] std::optional<Duration> block_time() const { return block_time_.median(); }
    [[nodiscard]] Instant next_block_at() const { return stored_at_ + block_time().value_or(Duration{}); }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    Duration timeout_;
    Duration turn_;
    Duration long_turn_;
    Duration stall_limit_{};
    std::optional<Instant> expected_since_;
    Instant worked_at_{};
    Instant lasts_until_{};
    bool begun_anew_{false};
    BlockNumber stored_;
    Instant stored_at_{};
    BlockTime block_time_;
    Term gave_up_in_;
    Instant distrusted_until_{};
    GossipRound round_;
    Turns turns_;
    Instant block_begun_at_{};
    Instant slow_until_{};  ///< all turns are long until then
    std::size_t others_{0};
    /// At the end of its last term since the last block. If a member's failure made this turn long at once, a
    /// repaired node could have to wait for two long turns.
    std::size_t others_before_{0};
    std::size_t vain_turns_{0};  ///< of any leader, since the last block or from the last long turn on
};

}  // namespace conductor::control
