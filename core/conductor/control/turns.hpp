// The members that have led in vain since the last block (docs/design/control-loop.md#block-timeout). A member
// that restarts forgets its turn, and would get another before the member that is due. So each member keeps the
// turns of all, and reports them. Pure.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

class Turns {
public:
    void own_turn_ended(Term term) {
        own_ = term;
        recalled_ = {};
        has_own_record_ = true;
        offered_.clear();
    }
    void passed_on(Term term, const peer_status::PeerEntry& to) {
        passed_on_in_ = term;
        offered_[to.member.id] = of(to);
    }
    /// That leader may be this member.
    void leader_seen(const ServerId& id, Term term) { led_[id] = last_led_ = term; }
    void block_stored(BlockNumber number) {
        head_ = number.value();
        own_ = passed_on_in_ = {};
        // A member that has restarted applies its log's blocks again.
        if (head_ > recalled_after_) recalled_ = {};
        others_.clear();
        // A follower applies the last leader's last block only after it has heard the next leader.
        std::erase_if(led_, [this](const auto& reign) { return reign.second != last_led_; });
        offered_.clear();
    }
    void note(const peer_status::View& peers) {
        auto latest = own();
        for (const auto& row : peers.rows) {
            const auto& id = row.member.id;
            const auto told = told_turn(row.status, id);
            // A member that tells a turn has not restarted, so it knows whether its last start was one.
            const bool knows = told != Term{} && row.status.active == peer_status::Tristate::no;
            latest = std::max(latest, others_[id] = knows ? told : std::max(of(row), told));
        }
        // A turn that ends in a restart is never reported, so a start counts as the latest turn. A sequencer
        // that merely goes on running does not: it may have built the last block, or its stop may fail.
        for (const auto& row : peers.rows) {
            if (row.status.active == peer_status::Tristate::no) stopped_.insert(row.member.id);
            if (row.status.active == peer_status::Tristate::yes && stopped_.erase(row.member.id) > 0)
                others_[row.member.id] = latest.next();
        }
    }
    /// Learns this member's turn from the others. A leader must not call it, because they count its present
    /// turn.
    void recall(const ServerId& self, const peer_status::View& peers) {
        recalled_ = {};
        for (const auto& row : peers.rows) {
            if (has_own_record_ || told_turn(row.status, self) <= recalled_) continue;
            recalled_ = told_turn(row.status, self);
            recalled_after_ = row.status.turns_after;
        }
    }

    /// The term of this member's last turn, or zero.
    [[nodiscard]] Term own() const { return std::max(own_, recalled_); }
    /// The same for another member. Its own report may name a turn from before the last block.
    [[nodiscard]] Term of(const peer_status::PeerEntry& row) const {
        return std::max(row.status.gave_up_in, turn_in(others_, row.member.id));
    }
    /// The same, for any member. Of a member that reports no turns, only Raft shows that it has led.
    [[nodiscard]] Term place_of(const peer_status::PeerEntry& row) const {
        const bool reports = row.status.protocol == peer_status::Protocol::conductord;
        return reports ? of(row) : std::max(of(row), turn_in(led_, row.member.id));
    }
    /// The same, but only a turn since the last block counts.
    [[nodiscard]] Term in_this_halt(const peer_status::PeerEntry& row) const {
        const bool reports = row.status.protocol == peer_status::Protocol::conductord;
        return reports ? told_turn(row.status, row.member.id) : place_of(row);
    }
    /// This member has passed a turn on to that one, which has not taken it. Another try could go on for ever.
    [[nodiscard]] bool was_offered_in_vain(const peer_status::PeerEntry& row) const {
        return offered_.contains(row.member.id) && turn_in(offered_, row.member.id) == of(row);
    }
    /// A recalled turn is left out, because the others know it better.
    void fill(const ServerId& self, peer_status::Status& status) const {
        status.turns = others_;
        status.turns[self] = own_;
        std::erase_if(status.turns, [](const auto& turn) { return turn.second == Term{}; });
        status.turns_after = status.turns.empty() ? 0 : head_;
        status.passed_on_in = passed_on_in_;
    }

private:
    [[nodiscard]] static Term turn_in(const std::map<ServerId, Term>& turns, const ServerId& id) {
        const auto found = turns.find(id);
        return found == turns.end() ? Term{} : found->second;
    }
    /// A member whose log lags, as beyond a cut link, still tells the turns of a halt that is over.
    [[nodiscard]] Term told_turn(const peer_status::Status& status, const ServerId& id) const {
        return status.turns_after >= head_ ? turn_in(status.turns, id) : Term{};
    }

    std::uint64_t head_{0};
    Term own_;
    Term passed_on_in_;
    Term recalled_;
    Term last_led_;  ///< the newest term in `led_`
    std::uint64_t recalled_after_{0};
    bool has_own_record_{false};  ///< this process has had a turn, so the others know no better
    std::map<ServerId, Term> others_;
    std::map<ServerId, Term> led_;
    std::map<ServerId, Term> offered_;  ///< the turn that each had then
    std::set<ServerId> stopped_;        ///< by the last report that told
};

}  // namespace conductor::control
