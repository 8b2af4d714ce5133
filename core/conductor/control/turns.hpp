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
    void note(const peer_status::View& peers) {
        for (const auto& row : peers.rows)
            if (row.status.gave_up_in != Term{}) others_[row.member.id] = row.status.gave_up_in;
        // A turn that ends in a restart is never reported, so a start counts as the latest turn. The sequencer
        // that has built the last block has had none. It counts once, or a member whose stop fails would
        // never be due.
        auto latest = own_;
        for (const auto& [id, turn] : others_) latest = std::max(latest, turn);
        for (const auto& row : peers.rows) {
            if (row.status.active == peer_status::Tristate::no) seen_stopped_.insert(row.member.id);
            if (row.status.active == peer_status::Tristate::yes && seen_stopped_.contains(row.member.id))
                others_.try_emplace(row.member.id, latest.next());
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
    std::set<ServerId> seen_stopped_;
};

}  // namespace conductor::control
