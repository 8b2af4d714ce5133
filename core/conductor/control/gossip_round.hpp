// A member's place in a round of leaders that give up for lost gossip
// (docs/design/control-loop.md#a-round-without-success). Pure.
#pragma once

#include <set>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

class GossipRound {
public:
    /// A member that leads again in the same round keeps its place.
    void give_up(Instant now, Term term) {
        if (joined_in_ == Term{}) joined_in_ = term;
        missing_at_ = now;
    }
    /// `missing`: some node lacks gossip. The round is over once none has lacked it for `limit`.
    void block_stored(Instant now, bool missing, Duration limit, const peer_status::View& peers) {
        if (missing) missing_at_ = now;
        if (now >= missing_at_ + limit) *this = {};
        if (joined_in_ == Term{}) return;
        // A round passes over a member that has failed shortly before. Its turn later would be a second round.
        for (const auto& row : peers.rows)
            if (row.status.gossip_lost_in != Term{} || (row.status.gave_up_in != Term{} && !had_turn_.empty()))
                had_turn_.insert(row.member.id);
    }
    /// The other members that have led in this round. One that restarts forgets its own turn.
    [[nodiscard]] const std::set<ServerId>& had_turn() const { return had_turn_; }
    /// The term in which this member first gave up in the present round. Zero outside of a round.
    [[nodiscard]] Term joined_in() const { return joined_in_; }

private:
    Term joined_in_;
    Instant missing_at_{};
    std::set<ServerId> had_turn_;
};

}  // namespace conductor::control
