// Who has led in vain since the last block (docs/design/control-loop.md#block-timeout). A member that restarts
// forgets its turn, and would get another before the member that is due. So each member keeps the turns of all,
// and reports them. Pure.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

class Turns {
public:
    /// A reign of less than this is no turn, because a sound node may not have had the time for its block.
    static constexpr Duration shortest = std::chrono::seconds{3};

    void own_turn_ended(Term term) {
        own_ = term;
        recalled_ = {};
        has_own_record_ = true;
        offered_.clear();
    }
    /// Of any leader.
    void reign_ended(Duration length) { last_reign_was_turn_ = length >= shortest; }
    void passed_on_to(const peer_status::PeerEntry& row) { offered_[row.member.id] = of(row); }
    /// A member that has restarted applies its log's blocks again, so only one that it has `produced` ends a
    /// recalled turn. Otherwise the next reports do.
    void block_stored(bool produced) {
        own_ = {};
        if (produced) recalled_ = {};
        others_.clear();
        offered_.clear();
    }
    void note(const peer_status::View& peers) {
        auto latest = own();
        for (const auto& row : peers.rows) latest = std::max(latest, others_[row.member.id] = of(row));
        // A turn that ends in a restart is never reported, so a start counts as the latest turn. A sequencer
        // that merely goes on running does not: it may have built the last block, or its stop may fail.
        for (const auto& row : peers.rows) {
            if (row.status.active == peer_status::Tristate::no) {
                stopped_.insert(row.member.id);
                // It has not restarted, so it knows whether its last start was a turn.
                if (const auto told = turn_in(row.status.turns, row.member.id); told != Term{})
                    others_[row.member.id] = told;
            }
            if (row.status.active == peer_status::Tristate::yes && stopped_.erase(row.member.id) > 0)
                others_[row.member.id] = latest.next();
        }
    }
    /// Learns this member's turn from the others. A leader must not call it, because they count its present
    /// turn.
    void recall(const ServerId& self, const peer_status::View& peers) {
        recalled_ = {};
        if (has_own_record_) return;
        for (const auto& row : peers.rows) recalled_ = std::max(recalled_, turn_in(row.status.turns, self));
    }

    /// The term of this member's last turn, or zero.
    [[nodiscard]] Term own() const { return std::max(own_, recalled_); }
    /// The same for another member. Its own report may name a turn from before the last block.
    [[nodiscard]] Term of(const peer_status::PeerEntry& row) const {
        const auto& id = row.member.id;
        return std::max({row.status.gave_up_in, turn_in(row.status.turns, id), turn_in(others_, id)});
    }
    /// This member has passed a turn on to that one, which has not taken it. Another try could go on for ever.
    [[nodiscard]] bool was_offered_in_vain(const peer_status::PeerEntry& row) const {
        return offered_.contains(row.member.id) && turn_in(offered_, row.member.id) == of(row);
    }
    [[nodiscard]] bool last_reign_was_turn() const { return last_reign_was_turn_; }
    /// For peer_status::Status::turns. A recalled turn is left out, or two members could tell it to each other
    /// beyond the next block.
    [[nodiscard]] std::map<ServerId, Term> report(const ServerId& self) const {
        auto all = others_;
        all[self] = own_;
        std::erase_if(all, [](const auto& turn) { return turn.second == Term{}; });
        return all;
    }

private:
    [[nodiscard]] static Term turn_in(const std::map<ServerId, Term>& turns, const ServerId& id) {
        const auto found = turns.find(id);
        return found == turns.end() ? Term{} : found->second;
    }

    Term own_;
    Term recalled_;
    std::map<ServerId, Term> others_;
    std::map<ServerId, Term> offered_;  ///< the turn that each had then
    std::set<ServerId> stopped_;        ///< by the last report that told
    bool last_reign_was_turn_{true};
    bool has_own_record_{false};  ///< this process has had a turn, so the others know no better
};

}  // namespace conductor::control
