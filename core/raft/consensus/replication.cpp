// Feeding the other members: heartbeats, entries, commit indices (§3.5, raft-wire 1.7, 1.8, 5.7).
#include <algorithm>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr Duration first_back_off = std::chrono::milliseconds{10};
constexpr Duration bulk_keepalive = std::chrono::seconds{1};

// 10 ms for the first `free` failures, then doubling, never beyond `most`: a member that comes back is fed
// soon.
Duration back_off(unsigned failures, unsigned free, Duration most) {
    auto wait = first_back_off;
    for (unsigned i = free; i < failures && wait < most; ++i) wait *= 2;
    return std::min(wait, most);
}

std::optional<Flight> take(std::vector<Flight>& flights, Exchange exchange) {
    const auto found = std::find_if(flights.begin(), flights.end(),
                                    [&](const Flight& flight) { return flight.exchange == exchange; });
    if (found == flights.end()) return std::nullopt;
    const auto flight = *found;
    flights.erase(found);
    return flight;
}

}  // namespace

Progress* Raft::State::peer(const ServerId& id) {
    if (!leader_state) return nullptr;
    const auto found = std::find_if(leader_state->peers.begin(), leader_state->peers.end(),
                                    [&](const Progress& peer) { return peer.id == id; });
    return found == leader_state->peers.end() ? nullptr : &*found;
}

void Raft::State::replicate_to_all() {
    for (auto& peer : leader_state->peers) {
        heartbeat(peer);
        replicate_to(peer);
    }
}

// In exactly the shape that a Go server answers beside its main loop (raft-wire 1.8). They leave on time
// whether the last was answered or not: a lease runs from when they left, so to wait for slow answers would end
// it.
void Raft::State::heartbeat(Progress& peer) {
    if (peer.heartbeats.size() >= max_heartbeats_in_flight) return;
    const bool due = now >= peer.heartbeat_at;
    const bool reading =
        peer.voter && peer.heartbeat_failures == 0 &&
        std::any_of(leader_state->reads.begin(), leader_state->reads.end(), [&](const PendingRead& read) {
            if (!read.index || peer.confirmed >= read.min_request) return false;
            return peer.heartbeats.empty() || peer.heartbeats.back().exchange < read.min_request;
        });
    if (!due && !reading) return;

    AppendRequest beat;
    beat.term = hard.term;
    beat.heartbeat = true;
    const auto exchange = request(peer.id, std::move(beat));
    peer.heartbeats.push_back({exchange, now, {}, {}, peer.match, false});
    peer.heartbeat_at = peer.slow_heartbeats ? now + settings.heartbeat_timeout / 10 : next_beat();
}

// All members' heartbeats leave in rounds, and who fell out of step joins the next: an idle leader then wakes
// once for all of them. Two of them fit into a lease; Go's are T/10 to 2T/10 apart.
Instant Raft::State::next_beat() {
    const auto shortest = settings.heartbeat_timeout / 10;
    if (leader_state->next_beat < now + shortest)
        leader_state->next_beat =
            now + std::clamp<Duration>(settings.lease_timeout * 2 / 5, shortest, 2 * shortest);
    return leader_state->next_beat;
}

void Raft::State::replicate_to(Progress& peer) {
    while (now >= peer.bulk_at) {
        const std::size_t room = peer.mode == Mode::stream ? max_bulk_in_flight : 1;
        if (peer.bulk.size() >= room) return;

        const bool entries = peer.next <= sendable(peer);
        const bool news =
            peer.mode == Mode::stream && peer.announced < std::min(commit, LogIndex{peer.next.value() - 1});
        const bool quiet = peer.bulk.empty() && now >= peer.quiet_at;
        if (!entries && !news && !quiet && !peer.wants_contact) return;
        if (!send_append(peer) && !send_snapshot(peer)) return;
    }
}

// Entries leave before they are on our disk, but members are changed on it first. And whom a change takes the
// vote from gets it when it is committed: if only that member kept it, its log would be in front of everybody's
// who may still win, and it would campaign no more.
LogIndex Raft::State::sendable(const Progress& peer) const {
    const auto members = membership.latest_index();
    const bool loses_vote = members > commit && is_voter(membership.committed(), peer.id) &&
                            !is_voter(membership.latest(), peer.id);
    return members > durable || loses_vote ? LogIndex{members.value() - 1} : log.last().index;
}

bool Raft::State::send_append(Progress& peer) {
    if (peer.mode == Mode::snapshot || peer.next < log.first()) return false;
    const LogIndex before{peer.next.value() - 1};
    const auto term = log.term_at(before);
    if (!term) return false;

    AppendRequest append;
    append.term = hard.term;
    append.prev = peer.heal ? Position{} : Position{*term, before};
    append.first = peer.next;
    std::uint64_t bytes = 0;
    auto last = before;
    // Who has just failed is asked first whether it is there: entries would be read and sent for nothing.
    const bool only_asks = peer.failures > 0 && peer.mode == Mode::probe && !peer.heal;
    const auto end = only_asks ? before : sendable(peer);
    while (last < end && log.holds(last.next()) && append.count < settings.max_append_entries) {
        const auto size = log.at(last.next()).bytes;
        if (append.count > 0 && bytes + size > settings.max_append_bytes) break;
        bytes += size;
        last = last.next();
        ++append.count;
    }
    // Go applies up to it what it holds, verified or not (5.6/8). A bare question announces nothing: to a
    // member that holds its vote an append which carries a commit index and nothing else is the end of the log
    // (5.4.1).
    append.commit = only_asks ? LogIndex{} : std::min(commit, last);
    peer.announced = append.commit;
    const auto exchange = request(peer.id, std::move(append));
    peer.bulk.push_back({exchange, now, before, last, peer.match, peer.heal, last >= commit});
    peer.wants_contact = false;
    peer.quiet_at = now + bulk_keepalive;
    if (peer.mode == Mode::stream) peer.next = last.next();
    return true;
}

bool Raft::State::send_snapshot(Progress& peer) {
    const bool sendable = stored_snapshot && (stored_snapshot_has_payload || settings.empty_snapshots) &&
                          stored_snapshot->last.index.next() >= log.first();
    if (!sendable || peer.silent) {
        // Ours is still on its way to the disk, or stands for no head, which a Go peer cannot restore; or
        // nobody would take it.
        peer.failures += 1;
        peer.bulk_at = now + back_off(peer.failures, 1, settings.heartbeat_timeout / 2);
        return false;
    }
    SnapshotRequest snapshot;
    snapshot.term = hard.term;
    snapshot.last = stored_snapshot->last;
    snapshot.configuration = stored_snapshot->configuration;
    snapshot.configuration_index = stored_snapshot->configuration_index;
    const auto last = snapshot.last.index;
    const auto exchange = request(peer.id, std::move(snapshot));
    peer.mode = Mode::snapshot;
    peer.wants_contact = false;
    peer.bulk.push_back({exchange, now, last, last, peer.match, false});
    return true;
}

void Raft::State::bulk_failed(Progress& peer) {
    peer.bulk.clear();
    if (peer.match != LogIndex{}) peer.next = peer.match.next();
    peer.mode = Mode::probe;
    peer.heal = false;
    peer.announced = {};
    peer.wants_contact = true;
    peer.failures += 1;
    peer.bulk_at = now + back_off(peer.failures, 2, settings.heartbeat_timeout / 2);
}

// What was asked on the old connection counts no more.
void Raft::State::reconnect(Progress& peer) {
    out.reconnect.push_back(peer.id);
    bulk_failed(peer);
    peer.bulk_at = now;
}

// A refusal proves that the member lives, but it does not make it patient with us: only Success counts.
void Raft::State::saw(Progress& peer, const Flight& flight) {
    peer.contact = std::max(peer.contact, flight.sent_at);
    peer.confirmed = std::max(peer.confirmed, flight.exchange);
}

// raft-wire 5.8.1. An answer that was merely overtaken was asked for before the acknowledgement arrived.
void Raft::State::detect_log_loss(Progress& peer, const Flight& flight, LogIndex last_log) {
    if (last_log >= flight.acknowledged) return;
    bulk_failed(peer);
    peer.match = {};
    peer.next = std::max(LogIndex{1}, last_log.next());
    peer.contact = peer.caught_up_at = Instant::min();
    peer.confirmed = {};
    if (!peer.voter || peer.lost_log) return;
    peer.lost_log = true;
    out.lost_log.push_back(peer.id);
}

void Raft::State::append_answered(Progress& peer, const Flight& flight, const AppendReply& reply, bool bulk) {
    const bool forgot = reply.last_log < flight.acknowledged;
    detect_log_loss(peer, flight, reply.last_log);
    if (forgot) return;
    if (reply.success && reply.term == hard.term) saw(peer, flight);
    if (!bulk) return;

    if (reply.success) {
        peer.bulk_at = now;
        peer.heal = false;
        if (flight.last > flight.prev) peer.restored = {};
        if (flight.whole) peer.caught_up_at = std::max(peer.caught_up_at, flight.sent_at);
        peer.match = std::max(peer.match, flight.last);
        if (peer.mode == Mode::probe) peer.next = peer.match.next();
        peer.mode = Mode::stream;
        peer.next = std::max(peer.next, peer.match.next());
        if (flight.last > flight.prev || peer.match == log.last().index) peer.failures = 0;
        return;
    }

    const auto tried = flight.prev.next();  // what is in the stream is further on
    bulk_failed(peer);
    peer.failures = reply.no_retry_backoff ? 0 : peer.failures;
    if (peer.restored != LogIndex{} && flight.prev == peer.restored && !flight.heals) {
        // It took the snapshot and kept what contradicts it (#697): without a predecessor it finds out itself.
        peer.heal = peer.restored < log.last().index;
        peer.next = peer.restored.next();
    } else {
        const auto hint = std::min(flight.prev, reply.last_log.next());
        peer.next = std::max({LogIndex{1}, peer.match.next(), hint});
    }
    const bool moved = peer.next < tried || peer.heal;
    if (moved) leader_state->stuck_index = {};  // the search goes on, and what it finds takes its time
    if (reply.no_retry_backoff && moved) peer.bulk_at = now;
}

void Raft::State::snapshot_answered(Progress& peer, const Flight& flight, const SnapshotReply& reply) {
    if (!reply.success) return bulk_failed(peer);
    saw(peer, flight);
    peer.failures = 0;
    peer.bulk_at = now;
    peer.match = std::max(peer.match, flight.last);
    peer.next = peer.match.next();
    peer.restored = flight.last;
    peer.mode = Mode::probe;
    peer.wants_contact = true;
}

void Raft::State::leader_answered(const Received& reply) {
    if (transfer_answered(reply)) return;
    const auto* error = std::get_if<ErrorReply>(&reply.message);
    if (error != nullptr && leader_state->promotion && leader_state->promotion->change.id == reply.from.id)
        leader_state->promotion->refusal = error->text;
    for (auto& peer : leader_state->peers) {
        if (const auto flight = take(peer.heartbeats, reply.exchange)) {
            peer.silent = false;
            const auto* answer = std::get_if<AppendReply>(&reply.message);
            if (answer == nullptr) {
                peer.heartbeat_failures += 1;
                peer.heartbeat_at = now + back_off(peer.heartbeat_failures, 3, settings.heartbeat_timeout / 2);
                return;
            }
            peer.heartbeat_failures = 0;
            peer.slow_heartbeats = now - flight->sent_at > settings.heartbeat_timeout / 10;
            return append_answered(peer, *flight, *answer, false);
        }
        if (const auto flight = take(peer.bulk, reply.exchange)) {
            peer.silent = false;
            const auto* append = std::get_if<AppendReply>(&reply.message);
            const auto* snapshot = std::get_if<SnapshotReply>(&reply.message);
            if (append != nullptr && peer.mode != Mode::snapshot)
                return append_answered(peer, *flight, *append, true);
            if (snapshot != nullptr && peer.mode == Mode::snapshot)
                return snapshot_answered(peer, *flight, *snapshot);
            return bulk_failed(peer);
        }
    }
}

void Raft::State::leader_unanswered(const Unanswered& lost) {
    if (!leader_state || transfer_unanswered(lost)) return;
    for (auto& peer : leader_state->peers) {
        if (take(peer.heartbeats, lost.exchange)) {
            peer.silent = true;
            peer.heartbeat_failures += 1;
            peer.heartbeat_at = now + back_off(peer.heartbeat_failures, 3, settings.heartbeat_timeout / 2);
            return;
        }
        if (take(peer.bulk, lost.exchange)) {
            peer.silent = true;
            return bulk_failed(peer);
        }
    }
}

}  // namespace conductor::consensus
