// A member's place in a round of leaders that give up for lost gossip
// (docs/design/control-loop.md#a-round-without-success). Pure.
#pragma once

#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::control {

class GossipRound {
public:
    /// A member that leads again in the same round keeps its place.
    void give_up(Instant now, Term term) {
        if (joined_in_ == Term{}) joined_in_ = term;
        missing_at_ = now;
    }
    /// `missing`: some node lacks gossip. The round is over once none has lacked it for `limit`.
    void block_stored(Instant now, bool missing, Duration limit, bool another_has_joined) {
        if (missing) missing_at_ = now;
        if (now >= missing_at_ + limit) joined_in_ = {};
        shared_ = joined_in_ != Term{} && (shared_ || another_has_joined);
    }
    /// This member and another one have both had their turn, even if that one has restarted and forgotten it.
    [[nodiscard]] bool is_shared() const { return shared_; }
    /// The term in which this member first gave up in the present round. Zero outside of a round.
    [[nodiscard]] Term joined_in() const { return joined_in_; }

private:
    Term joined_in_;
    Instant missing_at_{};
    bool shared_{false};
};

}  // namespace conductor::control
