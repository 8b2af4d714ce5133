// The leader's requests to other members: heartbeats, entries, commit indices and snapshots. See
// docs/design/raft.md#replication.
#include <algorithm>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr Duration first_back_off = std::chrono::milliseconds{10};
// Linux shrinks the congestion window of a connection that is idle for one retransmission timeout, which is at
// least 200 ms. Each block would then pay for TCP's slow start, which takes up to eight round trips.
constexpr Duration bulk_keepalive = std::chrono::milliseconds{100};

// 10 ms for the first `free` failures, then doubling up to `most`, so that a returning member is served soon.
Duration back_off(unsigned failures, unsigned free, Duration most) {
    auto wait = first_back_off;
    for (unsigned i = free; i < failures && wait < most; ++i) wait *= 2;
    return std::min(wait, most);
}

std::optional<InFlight> take(std::vector<InFlight>& in_flight, Exchange exchange) {
    const auto found = std::ranges::find(in_flight, exchange, &InFlight::exchange);
    if (found == in_flight.end()) return std::nullopt;
    const auto request = *found;
    in_flight.erase(found);
    return request;
}

}  // namespace

Progress* Raft::State::peer(const ServerId& id) {
    if (!leader_state) return nullptr;
    const auto found = std::ranges::find(leader_state->peers, id, &Progress::id);
    return found == leader_state->peers.end() ? nullptr : &*found;
}

void Raft::State::replicate_to_all() {
    for (auto& peer : leader_state->peers) {
        heartbeat(peer);
        replicate_to(peer);
    }
}

// Sends a heartbeat in the form that hashicorp/raft answers outside its main loop. It does not wait for the
// previous response: the lease counts from the send time, so waiting for slow responses would end it.
void Raft::State::heartbeat(Progress& peer) {
    if (peer.heartbeats.size() >= max_heartbeats_in_flight) return;
    const bool due = now >= peer.heartbeat_at;
    const bool reading =
        peer.voter && peer.heartbeat_failures == 0 &&
        std::ranges::any_of(leader_state->reads, [&](const PendingRead& read) {
            if (!read.index || peer.confirmed >= read.min_request) return false;
            return peer.heartbeats.empty() || peer.heartbeats.back().exchange < read.min_request;
        });
    if (!due && !reading) return;

    AppendRequest beat;
    beat.term = hard.term;
    beat.heartbeat = true;
    const auto exchange = request(peer.id, std::move(beat));
    peer.heartbeats.push_back({exchange, now, {}, {}, peer.match, false});
    const auto shortest = settings.heartbeat_timeout / 10;
    // While entries are on their way, no empty append fills the time between two rounds.
    const bool in_step = peer.round_trip && *peer.round_trip <= shortest && peer.match == log.last().index;
    peer.heartbeat_at = in_step ? next_heartbeat() : now + shortest;
}

// Heartbeats to all members are sent in common rounds, so an idle leader wakes once per round. Two rounds fit
// into a lease. The interval stays within that of hashicorp/raft, T/10 to 2T/10.
Instant Raft::State::next_heartbeat() {
    const auto shortest = settings.heartbeat_timeout / 10;
    if (leader_state->next_heartbeat < now + shortest)
        leader_state->next_heartbeat =
            now + std::clamp<Duration>(settings.lease_timeout * 2 / 5, shortest, 2 * shortest);
    return leader_state->next_heartbeat;
}

void Raft::State::replicate_to(Progress& peer) {
    while (now >= peer.bulk_at) {
        const std::size_t room = peer.mode == Mode::stream ? max_bulk_in_flight : 1;
        if (peer.bulk.size() >= room) return;

        const bool entries = peer.next <= sendable(peer);
        const bool commit_advanced =
            peer.mode == Mode::stream && peer.announced < std::min(commit, LogIndex{peer.next.value() - 1});
        const bool quiet = peer.bulk.empty() && now >= peer.quiet_at;
        if (!entries && !commit_advanced && !quiet && !peer.wants_contact) return;
        if (!send_append(peer) && !send_snapshot(peer)) return;
    }
}

// The last index that may be sent to `peer`. Entries are sent before the local flush, except for a
// configuration. A member that loses its vote gets that entry only after the commit. If it alone kept the
// entry, no voter could win against its longer log, and it would not campaign itself.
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
    append.prev = peer.omit_prev ? Position{} : Position{*term, before};
    append.first = peer.next;
    std::uint64_t bytes = 0;
    auto last = before;
    // After a failure, probe without entries, so that none are read and sent to a dead member.
    const bool empty_probe = peer.failures > 0 && peer.mode == Mode::probe && !peer.omit_prev;
    const auto end = empty_probe ? before : sendable(peer);
    while (last < end && log.holds(last.next()) && append.count < settings.max_append_entries) {
        const auto size = log.at(last.next()).bytes;
        if (append.count > 0 && bytes + size > peer.append_bytes.value_or(settings.max_append_bytes)) break;
        bytes += size;
        last = last.next();
        ++append.count;
    }
    // The commit index is capped, because a hashicorp/raft follower applies its entries up to it without
    // verifying them. A probe announces none: an empty append with a commit index would end a vote hold.
    append.commit = empty_probe ? LogIndex{} : std::min(commit, last);
    peer.announced = append.commit;
    const auto exchange = request(peer.id, std::move(append));
    peer.bulk.push_back({exchange, now, before, last, peer.match, peer.omit_prev, last >= commit, bytes});
    peer.wants_contact = false;
    peer.quiet_at = now + bulk_keepalive;
    if (peer.mode == Mode::stream) peer.next = last.next();
    return true;
}

bool Raft::State::send_snapshot(Progress& peer) {
    const bool sendable = stored_snapshot && (stored_snapshot_has_payload || settings.empty_snapshots) &&
                          stored_snapshot->last.index.next() >= log.first();
    if (!sendable || peer.silent) {
        // The snapshot is not on disk yet, or is empty, which older op-conductors cannot restore, or the peer
        // is unreachable.
        peer.failures += 1;
        peer.bulk_at = now + back_off(peer.failures, 1, settings.heartbeat_timeout / 2);
        return false;
    }
    const auto& mark = *stored_snapshot;
    const auto last = mark.last.index;
    const auto exchange = request(
        peer.id, SnapshotRequest{hard.term, mark.last, mark.configuration, mark.configuration_index, {}});
    peer.mode = Mode::snapshot;
    peer.wants_contact = false;
    peer.bulk.push_back({exchange, now, last, last, peer.match, false});
    return true;
}

void Raft::State::heartbeat_failed(Progress& peer) {
    peer.heartbeat_failures += 1;
    peer.heartbeat_at = now + back_off(peer.heartbeat_failures, 3, settings.heartbeat_timeout / 2);
}

void Raft::State::bulk_failed(Progress& peer) {
    peer.bulk.clear();
    if (peer.match != LogIndex{}) peer.next = peer.match.next();
    peer.mode = Mode::probe;
    peer.omit_prev = false;
    peer.announced = {};
    peer.wants_contact = true;
    peer.failures += 1;
    peer.bulk_at = now + back_off(peer.failures, 2, settings.heartbeat_timeout / 2);
}

// A restarted member would otherwise wait for up to T/2, which is longer than its start takes. The failures
// still count, because only a response shows that requests reach the member.
void Raft::State::contact_now(const ServerId& member) {
    if (auto* const found = peer(member)) found->heartbeat_at = found->bulk_at = now;
}

// Responses to requests on the old connection are ignored from now on.
void Raft::State::reconnect(Progress& peer) {
    out.reconnect.push_back(peer.id);
    bulk_failed(peer);
    peer.bulk_at = now;
}

// Call only for successful responses. A member that rejects a request does not restart its election timer.
void Raft::State::record_contact(Progress& peer, const InFlight& request) {
    peer.contact = std::max(peer.contact, request.sent_at);
    peer.confirmed = std::max(peer.confirmed, request.exchange);
    peer.answered_at = now;
}

// Compares with the match index at the send time, so that a delayed response is not mistaken for a lost log.
void Raft::State::detect_log_loss(Progress& peer, const InFlight& request, LogIndex last_log) {
    if (last_log >= request.acknowledged) return;
    bulk_failed(peer);
    peer.match = {};
    peer.next = std::max(LogIndex{1}, last_log.next());
    peer.contact = peer.caught_up_at = peer.answered_at = Instant::min();
    peer.confirmed = {};
    if (!peer.voter || peer.lost_log) return;
    peer.lost_log = true;
    out.lost_log.push_back(peer.id);
}

void Raft::State::append_answered(Progress& peer, const InFlight& request, const AppendReply& reply,
                                  bool bulk) {
    const bool forgot = reply.last_log < request.acknowledged;
    detect_log_loss(peer, request, reply.last_log);
    if (forgot) return;
    if (reply.success && reply.term == hard.term) record_contact(peer, request);
    if (!bulk) return;

    if (reply.success) {
        peer.bulk_at = now;
        peer.omit_prev = false;
        if (request.last > request.prev) peer.restored = {};
        if (peer.append_bytes && now - request.sent_at < quick_append)
            peer.append_bytes =
                std::clamp(2 * request.bytes, std::min(*peer.append_bytes, settings.max_append_bytes),
                           settings.max_append_bytes);
        if (request.reaches_commit) peer.caught_up_at = std::max(peer.caught_up_at, request.sent_at);
        peer.match = std::max(peer.match, request.last);
        if (peer.mode == Mode::probe) peer.next = peer.match.next();
        peer.mode = Mode::stream;
        peer.next = std::max(peer.next, peer.match.next());
        if (request.last > request.prev || peer.match == log.last().index) peer.failures = 0;
        return;
    }

    const auto tried = request.prev.next();  // peer.next is further ahead while pipelining
    bulk_failed(peer);
    peer.failures = reply.no_retry_backoff ? 0 : peer.failures;
    if (peer.restored != LogIndex{} && request.prev == peer.restored && !request.without_prev) {
        // The peer installed the snapshot but kept conflicting entries (hashicorp/raft #697). An append without
        // a predecessor makes it find the conflict.
        peer.omit_prev = peer.restored < log.last().index;
        peer.next = peer.restored.next();
    } else {
        const auto hint = std::min(request.prev, reply.last_log.next());
        peer.next = std::max({LogIndex{1}, peer.match.next(), hint});
    }
    const bool moved = peer.next < tried || peer.omit_prev;
    if (moved) leader_state->stuck_index = {};  // the search for the match counts as progress
    if (reply.no_retry_backoff && moved) peer.bulk_at = now;
}

void Raft::State::snapshot_answered(Progress& peer, const InFlight& request, const SnapshotReply& reply) {
    if (!reply.success) return bulk_failed(peer);
    record_contact(peer, request);
    peer.failures = 0;
    peer.bulk_at = now;
    peer.match = std::max(peer.match, request.last);
    peer.next = peer.match.next();
    peer.restored = request.last;
    peer.mode = Mode::probe;
    peer.wants_contact = true;
}

void Raft::State::leader_answered(const Received& reply) {
    if (transfer_answered(reply)) return;
    const auto* error = std::get_if<ErrorReply>(&reply.message);
    if (error != nullptr && leader_state->promotion && leader_state->promotion->change.id == reply.from.id)
        leader_state->promotion->refusal = error->text;
    for (auto& peer : leader_state->peers) {
        if (const auto request = take(peer.heartbeats, reply.exchange)) {
            peer.silent = false;
            const auto* answer = std::get_if<AppendReply>(&reply.message);
            if (answer == nullptr) return heartbeat_failed(peer);
            peer.heartbeat_failures = 0;
            peer.round_trip = now - request->sent_at;
            return append_answered(peer, *request, *answer, false);
        }
        if (const auto request = take(peer.bulk, reply.exchange)) {
            peer.silent = false;
            const auto* append = std::get_if<AppendReply>(&reply.message);
            const auto* snapshot = std::get_if<SnapshotReply>(&reply.message);
            if (append != nullptr && peer.mode != Mode::snapshot)
                return append_answered(peer, *request, *append, true);
            if (snapshot != nullptr && peer.mode == Mode::snapshot)
                return snapshot_answered(peer, *request, *snapshot);
            return bulk_failed(peer);
        }
    }
}

void Raft::State::leader_unanswered(const Unanswered& lost) {
    if (!leader_state || transfer_unanswered(lost)) return;
    for (auto& peer : leader_state->peers) {
        if (take(peer.heartbeats, lost.exchange)) {
            peer.silent = true;
            return heartbeat_failed(peer);
        }
        if (const auto request = take(peer.bulk, lost.exchange)) {
            peer.silent = true;
            // It may have been too large for the link, and would then time out for ever.
            if (request->last > request->prev.next()) peer.append_bytes = request->bytes / 2;
            return bulk_failed(peer);
        }
    }
}

}  // namespace conductor::consensus
