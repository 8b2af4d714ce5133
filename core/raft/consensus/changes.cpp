// Membership changes, one at a time. A new voter must catch up first. See
// docs/design/raft.md#membership-changes.
#include <algorithm>

#include "core/raft/consensus/quorum.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

void Raft::State::change_requested(const ConfChangeRequest& request) {
    if (!leader_state) return refuse(request.request_id, RejectReason::not_leader);
    if (leader_state->transfer) return refuse(request.request_id, RejectReason::transfer_in_progress);
    leader_state->changes.push_back({request.request_id, request.change, request.id, request.address,
                                     request.prev_index, now + settings.change_timeout});
}

void Raft::State::refuse_change(const PendingChange& change, RejectReason why, std::string detail) {
    if (auto* known = peer(change.id); !change.request_id && known != nullptr) known->change_queued = false;
    if (change.request_id) refuse(*change.request_id, why, std::move(detail));
}

void Raft::State::serve_changes() {
    expire_changes();
    if (leader_state->transfer) return;
    restore_votes();
    watch_promotion();
    while (leader_state && !leader_state->changes.empty() && !leader_state->promotion) {
        const bool settled = membership.latest_index() <= commit && commit >= leader_state->noop;
        if (!settled || removes_needed_voter(leader_state->changes.front())) return;
        auto change = std::move(leader_state->changes.front());
        leader_state->changes.pop_front();
        begin_change(std::move(change));
    }
}

// Whether the remaining voters lack a reachable majority to commit the change. This node would then step down
// with the entry in its log. It could neither win nor vote for a shorter log until a missing member returns.
bool Raft::State::removes_needed_voter(const PendingChange& change) const {
    const auto& members = membership.latest();
    const bool takes = change.change == Change::demote_voter || change.change == Change::remove_server;
    const auto voters = count_voters(members);
    if (!takes || voters < 2 || !is_voter(members, change.id)) return false;
    const auto reachable = std::ranges::count_if(leader_state->peers, [&](const Progress& peer) {
        return peer.id != change.id && is_voter(members, peer.id) && !peer.lost_log && is_reachable(peer);
    });
    const bool counts = change.id != settings.self.id && is_voter(members, settings.self.id);
    return static_cast<std::size_t>(reachable) + (counts ? 1 : 0) < majority(voters - 1);
}

void Raft::State::expire_changes() {
    auto& changes = leader_state->changes;
    const auto late = std::stable_partition(changes.begin(), changes.end(),
                                            [&](const PendingChange& change) { return change.until > now; });
    for (auto change = late; change != changes.end(); ++change) refuse_change(*change, RejectReason::timed_out);
    changes.erase(late, changes.end());
}

// If a round trip takes longer than the block time, even a healthy member never has the newest entry.
bool Raft::State::keeps_up(const Progress& peer) const {
    return peer.match >= commit || peer.caught_up_at > now - settings.lease_timeout;
}

bool Raft::State::has_recovered(const Progress& peer) const {
    return is_reachable(peer) && peer.match >= leader_state->noop && keeps_up(peer);
}

// Demotes a member that lost acknowledged entries, and promotes it when it has caught up.
void Raft::State::restore_votes() {
    for (auto& peer : leader_state->peers) {
        if (!peer.lost_log || peer.change_queued) continue;
        const auto* server = find_server(membership.latest(), peer.id);
        if (server == nullptr) continue;
        if (!peer.voter && !has_recovered(peer)) continue;
        const auto change = peer.voter ? Change::demote_voter : Change::add_voter;
        leader_state->changes.push_back({std::nullopt, change, peer.id, server->address, {}, Instant::max()});
        peer.change_queued = true;
    }
}

void Raft::State::begin_change(PendingChange change) {
    if (change.prev_index != LogIndex{} && change.prev_index != membership.latest_index()) {
        const auto detail = std::to_string(change.prev_index.value()) + " (latest is " +
                            std::to_string(membership.latest_index().value()) + ")";
        return refuse_change(change, RejectReason::configuration_changed, detail);
    }
    const auto* progress = peer(change.id);
    const bool automatic = !change.request_id && change.change != Change::remove_server;
    // While the change was queued, an operator may have changed the member, or it may have become unreachable.
    const bool due = progress != nullptr && progress->lost_log && (progress->voter || has_recovered(*progress));
    if (automatic && !due) return refuse_change(change, RejectReason::configuration_changed);
    const auto* server = find_server(membership.latest(), change.id);
    const bool votes_already = is_voter(membership.latest(), change.id);
    const bool two_steps = change.change == Change::add_voter && change.request_id && !votes_already &&
                           !settings.add_voter_at_once && change.id != settings.self.id;
    if (!two_steps) {
        const auto position = append_configuration(change, change.change);
        if (position && change.request_id) out.accepted.push_back({*change.request_id, *position});
        return;
    }

    // Validate the final configuration before the first of the two entries is appended.
    const auto fault = fault_of(changed(membership.latest(), Change::add_voter, change.id, change.address));
    if (fault) return refuse_change(change, RejectReason::invalid_configuration, *fault);
    Promotion promotion{change,
                        membership.latest_index(),
                        server == nullptr,
                        now + settings.catch_up_timeout,
                        now + settings.catch_up_limit,
                        leader_state->noop};
    const bool moves = server != nullptr && server->address != change.address;
    if (server == nullptr || moves) {
        const auto position = append_configuration(change, Change::add_nonvoter);
        if (!position) return;
        promotion.version = position->index;
    }
    if (moves) {
        // Acknowledgements from the old address, including late ones, prove nothing about the new address.
        promotion.proof = promotion.version;
        reconnect(*peer(change.id));
    }
    promotion.match = peer(change.id)->match;
    leader_state->promotion = std::move(promotion);
}

std::optional<Position> Raft::State::append_configuration(const PendingChange& change, Change as) {
    auto next = changed(membership.latest(), as, change.id, change.address);
    if (!change.request_id && as == Change::demote_voter) {
        for (auto& server : next.servers)
            if (server.id == change.id) server.suffrage = Suffrage::staging;
    }
    if (const auto fault = fault_of(next)) {
        refuse_change(change, RejectReason::invalid_configuration, *fault);
        return std::nullopt;
    }
    const auto contact_before = quorum_contact();
    const auto position =
        append_own(EntryType::configuration, {}, std::make_shared<Configuration>(std::move(next)));
    if (!is_voter(membership.latest(), settings.self.id)) self_removal_term = hard.term;
    sync_peers();
    // If the change itself sets back the contact with a quorum, the new voters get a whole L to respond, as in
    // hashicorp/raft. That keeps the leader in office, but gives it no lease.
    if (quorum_contact() < contact_before) leader_state->since = now;
    if (auto* known = peer(change.id); known != nullptr && !change.request_id) known->change_queued = false;
    return position;
}

// Whether the present voters can commit while one more voter is still catching up. If not, having the leader's
// no-op is not enough for a vote: the no-op may be old, and commits would stop until the rest is sent.
bool Raft::State::has_quorum_without_new_voter() const {
    const auto reachable = std::ranges::count_if(leader_state->peers, [&](const Progress& peer) {
        return peer.voter && !peer.lost_log && is_reachable(peer) && keeps_up(peer);
    });
    return static_cast<std::size_t>(reachable) + 1 >= majority(count_voters(membership.latest()) + 1);
}

void Raft::State::watch_promotion() {
    if (!leader_state->promotion) return;
    const auto* known = peer(leader_state->promotion->change.id);
    if (known != nullptr && known->match != leader_state->promotion->match) {
        leader_state->promotion->match = known->match;
        leader_state->promotion->until =
            std::min(now + settings.catch_up_timeout, leader_state->promotion->final_deadline);
    }
    const bool settled = membership.latest_index() <= commit && commit >= leader_state->noop;
    // A nonvoter may have stored the no-op long ago and be unreachable now.
    const bool reachable = known != nullptr && is_reachable(*known);
    // Committed entries may depend on the earlier acknowledgements of a member that lost its log.
    const bool needs_all = !has_quorum_without_new_voter() || (known != nullptr && known->lost_log);
    const bool caught_up =
        reachable && known->match >= leader_state->promotion->proof && (!needs_all || keeps_up(*known));
    const bool late = now >= leader_state->promotion->until;
    if (!(settled && caught_up) && !late) return;

    const auto promotion = std::move(*leader_state->promotion);
    leader_state->promotion.reset();
    if (settled && caught_up) {
        const auto position = append_configuration(promotion.change, Change::add_voter);
        if (position) out.accepted.push_back({*promotion.change.request_id, *position});
        return;
    }
    auto why = promotion.change.id.text() + " did not catch up";
    if (!promotion.refusal.empty()) why += ", it says: " + promotion.refusal;
    refuse_change(promotion.change, RejectReason::did_not_catch_up, why);
    if (!promotion.added) return;
    leader_state->changes.push_front(
        {std::nullopt, Change::remove_server, promotion.change.id, {}, promotion.version, Instant::max()});
}

}  // namespace conductor::consensus
