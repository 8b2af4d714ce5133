// Being leader: how a reign begins and ends, what it may commit, how long its lease runs (§3.6.2, §6.4.1,
// raft-wire 5.7-5.9, 5.17).
#include <algorithm>

#include "core/raft/consensus/quorum.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr Duration stuck_grace = std::chrono::seconds{2};
constexpr std::uint64_t slowest_bytes_per_second = 1'000'000;

}  // namespace

void Raft::State::become_leader() {
    campaign.reset();
    role = Role::leader;
    leader_state.emplace();
    leader_state->since = now;
    set_leader(settings.self);
    sync_peers();  // before the Noop: the first request asks whether the logs agree so far
    leader_state->noop = append_own(EntryType::noop, {}, nullptr).index;
    leader_state->announce_after = leader_state->noop;
}

void Raft::State::step_down(const char* why) {
    auto ended = std::move(*leader_state);
    leader_state.reset();
    role = Role::follower;
    set_leader({});
    if (ended.announced) out.stepped_down = SteppedDown{hard.term, why};

    for (const auto& read : ended.reads) refuse(read.request_id, RejectReason::leadership_lost);
    for (const auto& change : ended.changes)  // never begun
        if (change.request_id) refuse(*change.request_id, RejectReason::not_leader);
    if (ended.promotion && ended.promotion->change.request_id)
        refuse(*ended.promotion->change.request_id, RejectReason::leadership_lost);
    if (ended.transfer && !ended.transfer->answered) {
        // Once the target was told, losing the lead is what was asked for.
        if (ended.transfer->phase == Transfer::Phase::catching_up) {
            refuse(ended.transfer->request_id, RejectReason::leadership_lost);
        } else {
            out.done.push_back({ended.transfer->request_id});
        }
    }
    contact = now;
    restart_timer();
}

// raft-wire 5.17.2: after a step-down that this node brought on itself others go first.
void Raft::State::hold_off() {
    hold_off_until = now + 3 * settings.election_timeout;
    hold_off_passed = false;
}

// The lease (§6.4.1): when the last request left that a quorum has answered. Alone: always.
Instant Raft::State::quorum_contact() const {
    std::vector<Instant> contacts;
    contacts.reserve(membership.latest().servers.size());  // asked several times a step
    for (const auto& server : membership.latest().servers) {
        if (server.suffrage != Suffrage::voter) continue;
        if (server.id == settings.self.id) {
            contacts.push_back(Instant::max());
            continue;
        }
        const auto known = std::find_if(leader_state->peers.begin(), leader_state->peers.end(),
                                        [&](const Progress& peer) { return peer.id == server.id; });
        const bool counts = known != leader_state->peers.end() && !known->lost_log;
        contacts.push_back(counts ? known->contact : Instant::min());
    }
    return contacts.empty() ? Instant::min() : reached_by_majority(std::move(contacts));
}

Instant Raft::State::lease_end() const {
    const auto proven = std::max(leader_state->since, quorum_contact());
    return proven == Instant::max() ? proven : proven + settings.lease_timeout;
}

// Votes are no proof: a voter is loyal to a leader that it has heard, not to one that it has chosen. And once
// the target of a transfer was told to take over, it may win without our hearing of it. Loyalty is lifted for
// who was told to take over, however late it obeys: what keeps it from winning is an entry that it lacks.
Instant Raft::State::leading_until() const {
    if (!leader_state || commit < leader_state->announce_after) return Instant::min();
    if (leader_state->transfer && leader_state->transfer->phase != Transfer::Phase::catching_up)
        return Instant::min();
    const auto proven = quorum_contact();
    if (proven == Instant::max() || proven == Instant::min()) return proven;
    return proven + settings.lease_timeout;
}

bool Raft::State::holds_lease(Instant at) const {
    return at < leading_until();
}

void Raft::State::announce_if_leading() {
    if (leader_state->announced || !holds_lease(now)) return;
    leader_state->announced = true;
    out.elected = Elected{hard.term};
}

// §3.6.2: only an entry of this term is committed by counting. Ours counts when it is on our disk.
void Raft::State::advance_leader_commit() {
    std::vector<LogIndex> matches;
    for (const auto& server : membership.latest().servers) {
        if (server.suffrage != Suffrage::voter) continue;
        if (server.id == settings.self.id) {
            matches.push_back(durable);
        } else {
            const auto* known = peer(server.id);
            matches.push_back(known != nullptr && !known->lost_log ? known->match : LogIndex{});
        }
    }
    const auto reached = reached_by_majority(std::move(matches));
    if (reached > commit && reached >= leader_state->noop) advance_commit(reached);
    leader_state->matched = reached;

    const bool settled = membership.latest_index() <= commit;
    if (settled && !is_voter(membership.latest(), settings.self.id)) {
        replicate_to_all();  // the others should know that it is committed
        step_down("no longer a voter");
    }
}

void Raft::State::sync_peers() {
    auto& peers = leader_state->peers;
    for (const auto& server : membership.latest().servers) {
        if (server.id == settings.self.id) continue;
        auto* known = peer(server.id);
        if (known == nullptr) {
            known = &peers.emplace_back();
            known->id = server.id;
            known->next = log.last().index.next();
            known->heartbeat_at = now;
        }
        // Whoever leads next must know who waits for its vote; an operator's word ends the waiting.
        const bool votes = server.suffrage == Suffrage::voter;
        if (!votes || !known->voter) known->lost_log = server.suffrage == Suffrage::staging;
        known->voter = votes;
    }
}

void Raft::State::drop_removed_peers() {
    const auto& members = membership.latest();
    if (leader_state->peers_config_index == membership.latest_index() || commit < membership.latest_index())
        return;
    auto& peers = leader_state->peers;
    for (auto& peer : peers) {
        if (find_server(members, peer.id) != nullptr || peer.mode != Mode::stream) continue;
        if (peer.next <= log.last().index) send_append(peer);  // so that it learns of its removal
    }
    peers.erase(std::remove_if(peers.begin(), peers.end(),
                               [&](const Progress& peer) { return find_server(members, peer.id) == nullptr; }),
                peers.end());
    leader_state->peers_config_index = membership.latest_index();
}

bool Raft::State::is_there(const Progress& peer) const {
    return peer.contact > now - settings.lease_timeout;
}

// What the slowest member that is there needs next: a batch, or the snapshot, which holds one payload.
std::uint64_t Raft::State::bytes_due() const {
    std::uint64_t most = 0;
    for (const auto& peer : leader_state->peers) {
        if (!peer.voter || !is_there(peer) || peer.match > commit) continue;
        const LogIndex full{peer.next.value() + settings.max_append_entries};
        const auto batch = std::max(log.bytes(peer.next, peer.next),
                                    std::min(log.bytes(peer.next, full), settings.max_append_bytes));
        most = std::max(most, peer.next < log.first() ? log.newest_payload() : batch);
    }
    return most;
}

// raft-wire 5.17.1: heartbeats pass and appends do not. A leader must commit to stay, or feed a majority: after
// a long absence the member that is needed has much to catch up with.
void Raft::State::watch_progress() {
    if (durable <= commit) {
        leader_state->stuck_index = {};
        leader_state->stuck_until = Instant::max();
        return;
    }
    const auto oldest = commit.next();
    if (leader_state->stuck_index != oldest || leader_state->matched > leader_state->stuck_matched) {
        const auto bytes = std::max(log.bytes(oldest, oldest), bytes_due());
        leader_state->stuck_index = oldest;
        leader_state->stuck_matched = leader_state->matched;
        leader_state->stuck_until =
            now + stuck_grace + std::chrono::milliseconds{bytes * 1000 / slowest_bytes_per_second};
        leader_state->reconnected = false;
        return;
    }
    if (now < leader_state->stuck_until) return;
    if (leader_state->reconnected) {
        step_down("heartbeats pass, entries do not");
        return hold_off();
    }
    for (auto& peer : leader_state->peers) {
        if (peer.match >= oldest) continue;
        reconnect(peer);
    }
    leader_state->reconnected = true;
    leader_state->stuck_until = now + stuck_grace;
}

Instant Raft::State::leader_deadline() const {
    auto next = std::min(lease_end(), leader_state->stuck_until);
    for (const auto& peer : leader_state->peers) {
        if (peer.heartbeats.size() < max_heartbeats_in_flight) next = std::min(next, peer.heartbeat_at);
        const std::size_t room = peer.mode == Mode::stream ? max_bulk_in_flight : 1;
        if (peer.bulk.size() >= room) continue;
        // As in replicate_to(): a moment named here at which nothing could be sent would keep the shell awake
        // for nothing.
        const bool due = peer.wants_contact || peer.next <= sendable(peer);
        if (due) next = std::min(next, peer.bulk_at);
        if (peer.bulk.empty()) next = std::min(next, std::max(peer.bulk_at, peer.quiet_at));
    }
    for (const auto& change : leader_state->changes) next = std::min(next, change.until);
    // A transfer goes before it: a moment at which nothing would be done keeps the shell awake for nothing.
    if (leader_state->promotion && !leader_state->transfer)
        next = std::min(next, leader_state->promotion->until);
    if (leader_state->transfer) next = std::min(next, leader_state->transfer->until);
    return next;
}

}  // namespace conductor::consensus
