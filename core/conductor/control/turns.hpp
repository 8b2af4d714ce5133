// Who has led in vain since the last block (docs/design/control-loop.md#block-timeout). Each member keeps this
// for all, because one that restarts forgets its turn, and would get another before the member that is due.
// Pure.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

class Turns {
public:
    void give_up(Term term) { own_ = term; }
    void block_stored() {
        own_ = {};
        others_.clear();
    }
    void note(const peer_status::View& peers) {
        auto latest = own_;
        for (const auto& row : peers.rows) latest = std::max(latest, others_[row.member.id] = of(row));
        // A turn that ends in a restart is never reported, so a start counts as the latest turn. A sequencer
        // that merely goes on running does not: it may have built the last block, or its stop may fail.
        for (const auto& row : peers.rows) {
            if (row.status.active == peer_status::Tristate::no) stopped_.insert(row.member.id);
            if (row.status.active == peer_status::Tristate::yes && stopped_.erase(row.member.id) > 0)
                others_[row.member.id] = latest.next();
        }
    }

    /// The term of this member's last turn, or zero.
    [[nodiscard]] Term own() const { return own_; }
    /// The same for another member. Its own report may name a turn from before the last block.
    [[nodiscard]] Term of(const peer_status::PeerEntry& row) const {
        const auto found = others_.find(row.member.id);
        return std::max(row.status.gave_up_in, found == others_.end() ? Term{} : found->second);
    }

private:
    Term own_;
    std::map<ServerId, Term> others_;
    std::set<ServerId> stopped_;  ///< by the last report that told
};

}  // namespace conductor::control
