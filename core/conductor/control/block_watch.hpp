// Notices that a leader's blocks do not come, or reach no other node (docs/design/control-loop.md#turns). It
// also measures how often blocks arrive. All times are of the steady clock. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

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

class BlockWatch {
public:
    /// `timeout` is `control.block-timeout`, or zero. `turn` is the length of every other short turn.
    BlockWatch(Duration timeout, Duration turn, Duration long_turn)
        : timeout_{timeout}, turn_{std::max(timeout, turn)}, long_turn_{std::max(turn_, long_turn)} {}

    /// Whether this member should be producing blocks. Its turn runs from the moment that this turns true.
    void expect(Instant now, bool blocks);
    /// A reign has ended or begun. `was_led`: a leader was known until now.
    void leader_changed(Instant now, bool was_led);
    /// So many other members would take a turn.
    void set_others(std::size_t count) { others_ = count; }
    /// The node has taken a posted block or offered a new one.
    void node_worked(Instant now) { worked_at_ = now; }
    /// The node has started, or this process did not run. That counts once for each block and each turn, or a
    /// node that keeps restarting would keep leadership.
    void begin_anew(Instant now);
    /// `own`: this member has produced it, and goes on leading.
    void block_stored(Instant now, BlockNumber number, bool own);
    /// Ends the turn. If this member goes on leading, its next one begins.
    void give_up(Instant now, Term term);

    /// Without a timeout, only a leader that is not `healthy` can be overdue.
    [[nodiscard]] Overdue overdue(Instant now, bool healthy, const peer_status::View& peers) const;
    /// When a commit will be overdue.
    [[nodiscard]] std::optional<Instant> deadline(bool healthy) const;
    /// The term in which this member has lately given up; zero if it has not.
    [[nodiscard]] Term gave_up_in(Instant now) const { return now < distrusted_until_ ? gave_up_in_ : Term{}; }
    /// The time that the present turn may last without a sign of work.
    [[nodiscard]] Duration limit() const;
    [[nodiscard]] Duration turn() const { return turn_; }
    /// Since when a block has been expected without a sign of work.
    [[nodiscard]] std::optional<Instant> idle_since() const {
        return expected_since_ ? std::optional{worked_at_} : std::nullopt;
    }
    /// The median of the latest times between two blocks; empty until there are five.
    [[nodiscard]] std::optional<Duration> block_time() const { return block_time_; }
    [[nodiscard]] std::optional<Instant> next_block_at() const {
        return stored_at_ && block_time_ ? std::optional{*stored_at_ + *block_time_} : std::nullopt;
    }
    /// See Policy::fingerprint().
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    [[nodiscard]] Overdue gossip_lost(Instant now, const peer_status::View& peers) const;

    [[nodiscard]] Duration shortest_turn() const { return timeout_ > Duration::zero() ? timeout_ : turn_; }

    Duration timeout_;
    Duration turn_;
    Duration long_turn_;
    std::optional<Instant> expected_since_;
    Instant worked_at_{};
    bool begun_anew_{false};
    BlockNumber stored_;
    std::optional<Instant> stored_at_;
    std::deque<Duration> gaps_;
    std::optional<Duration> block_time_;
    Term gave_up_in_;
    Instant distrusted_until_{};
    Instant block_begun_at_{};
    unsigned slow_for_{0};  ///< all turns are long until so many blocks have come in time
    std::size_t others_{0};
    std::size_t vain_turns_{0};  ///< of any leader, since the last block or from the last long turn on
};

}  // namespace conductor::control
