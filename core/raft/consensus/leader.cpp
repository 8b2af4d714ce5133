// The leader: taking office, stepping down, the commit rule and the lease. See
// docs/design/raft.md#leader-lease.
#include <algorithm>

#include "core/raft/consensus/quorum.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr std::uint64_t slowest_bytes_per_second = 1'000'000;
// The transport then gives an append up and sends it again, which would look like progress for ever.
constexpr Duration longest_delivery = std::chrono::seconds{5};
// A dial with TLS, the probe, and the first packets of the entry.
constexpr int round_trips_of_a_reconnect = 6;

// The greatest value of `field` that a majority of the voters has reached. The leader counts with `own`. A
// voter that has lost its log counts with `none`.
template <class T>
T reached_by_quorum(const Raft::State& state, T Progress::* field, T own, T none) {
    const auto& peers = state.leader_state->peers;
    std::vector<T> values;
    values.reserve(peers.size() + 1);
    for (const auto& server : state.membership.latest().servers) {
        if (server.suffrage != Suffrage::voter) continue;
        const auto peer = std::ranges::find(peers, server.id, &Progress::id);
        if (server.id == state.settings.self.id)
            values.push_back(own);
        else
            values.push_back(peer != peers.end() && !peer->lost_log ? (*peer).*field : none);
    }
    return values.empty() ? none : reached_by_majority(std::move(values));
}

}  // namespace

void Raft::State::become_leader() {
    elected_by_transfer = campaign && campaign->transfer;
    campaign.reset();
    role = Role::leader;
    leader_state.emplace();
    leader_state->since = now;
    set_leader(settings.self);
    sync_peers();  // before the no-op, so that the first request checks the entry before it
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
        // After TimeoutNow, stepping down is the expected result.
        if (ended.transfer->phase == Transfer::Phase::catching_up) {
            refuse(ended.transfer->request_id, RejectReason::leadership_lost);
        } else {
            out.done.push_back({ended.transfer->request_id});
        }
    }
    contact = now;
    restart_timer();
}

// Ends leadership or candidacy after a fault of this node. A former leader lets other members win the next
// election. See docs/design/raft.md#hold-off-after-a-step-down.
void Raft::State::withdraw(const char* why) {
    if (leader_state) {
        step_down(why);
        hold_off_until = now + 3 * settings.election_timeout;
        hold_off_passed = false;
    }
    if (campaign) become_follower(hard.term, why);
}

// The send time of the newest request that a quorum has accepted; max() for a sole voter.
Instant Raft::State::quorum_contact() const {
    return reached_by_quorum(*this, &Progress::contact, Instant::max(), Instant::min());
}

// The id of the newest request that a quorum has accepted.
Exchange Raft::State::quorum_confirmed() const {
    return reached_by_quorum(*this, &Progress::confirmed, next_exchange, Exchange{});
}

Instant Raft::State::lease_end() const {
    const auto proven = std::max(leader_state->since, quorum_contact());
    return proven == Instant::max() ? proven : proven + settings.lease_timeout;
}

// Only the claim of leadership needs the lease: a commit is safe without it. TCP often needs longer than the
// lease to recover from a short outage or a lost packet, and a step-down would fail the pending commits. So the
// leader stays for another L. It cannot stay longer, because no client finds a leader that has no lease.
// ignore_leaders() relies on this bound.
Instant Raft::State::office_end() const {
    const auto lapse = std::min(leader_state->lapsed_at, lease_end());
    return lapse == Instant::max() ? lapse : lapse + settings.lease_timeout;
}

void Raft::State::note_lapse() {
    const auto end = lease_end();
    leader_state->lapsed_at = now < end ? Instant::max() : std::min(leader_state->lapsed_at, end);
}

// No response of a majority has arrived for L. Such a leader sends no request, takes no proposal and refuses no
// candidate, as if it had stepped down. Otherwise a leader that can send but not receive would delay its own
// replacement.
bool Raft::State::is_cut_off() const {
    const auto answered = reached_by_quorum(*this, &Progress::answered_at, now, Instant::min());
    return std::max(leader_state->since, answered) + settings.lease_timeout <= now;
}

// Votes give no lease, because voters reject other candidates only after they have heard the leader. There is
// no lease after TimeoutNow either: voters accept the target however late it campaigns, so it may win
// unnoticed. After a failed transfer the lease resumes once an entry that the target lacks is committed.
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

// Only an entry of this term is committed by counting copies. The leader's copy counts once it is on disk.
void Raft::State::advance_leader_commit() {
    const auto reached = reached_by_quorum(*this, &Progress::match, durable, LogIndex{});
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
        // `staging` tells a later leader which members wait for their vote. A change by the operator ends that
        // state.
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
    std::erase_if(peers, [&](const Progress& peer) { return find_server(members, peer.id) == nullptr; });
    leader_state->peers_config_index = membership.latest_index();
}

bool Raft::State::is_reachable(const Progress& peer) const {
    return peer.contact > now - settings.lease_timeout;
}

// The largest next message for a reachable voter that is behind: a batch, or a snapshot of one payload.
std::uint64_t Raft::State::bytes_due() const {
    std::uint64_t most = 0;
    for (const auto& peer : leader_state->peers) {
        if (!peer.voter || !is_reachable(peer) || peer.match > commit) continue;
        const LogIndex full{peer.next.value() + settings.max_append_entries};
        const auto batch = std::max(log.bytes(peer.next, peer.next),
                                    std::min(log.bytes(peer.next, full), settings.max_append_bytes));
        most = std::max(most, peer.next < log.first() ? log.newest_payload() : batch);
    }
    return most;
}

// Detects that heartbeats arrive but appends do not (docs/design/raft.md#leader-that-cannot-commit). Progress
// of a majority counts like a commit, because a needed member may have a long way to catch up. A leader that
// is cut off is not at fault, so office_end() deposes it, without a hold-off.
void Raft::State::watch_progress() {
    if (durable <= commit || is_cut_off()) {
        leader_state->stuck_index = {};
        leader_state->stuck_until = Instant::max();
        return;
    }
    const auto oldest = commit.next();
    if (leader_state->stuck_index != oldest || leader_state->matched > leader_state->stuck_matched) {
        const auto bytes = std::max(log.bytes(oldest, oldest), bytes_due());
        leader_state->stuck_index = oldest;
        leader_state->stuck_matched = leader_state->matched;
        const std::chrono::milliseconds transmission{bytes * 1000 / slowest_bytes_per_second};
        leader_state->stuck_until = now + stuck_grace + transmission;
        leader_state->delivery_until = now + longest_delivery + transmission;
        leader_state->reconnected = false;
        return;
    }
    if (now < leader_state->stuck_until) return;
    if (leader_state->reconnected) return withdraw("heartbeats arrive, but entries cannot be committed");
    auto grace = stuck_grace;
    for (auto& peer : leader_state->peers) {
        if (peer.match >= oldest) continue;
        if (peer.voter && is_reachable(peer))
            grace = std::max(grace, round_trips_of_a_reconnect * peer.round_trip.value_or(Duration{}));
        reconnect(peer);
    }
    leader_state->reconnected = true;
    leader_state->stuck_until = now + std::min(grace, longest_stuck_grace);
}

// Slow start, or loss on a long link, can hold a block back for longer than the grace period. A new connection
// would only begin again, and another leader would have the same links.
void Raft::State::note_delivery(const ServerId& member) {
    const auto* const receiver = peer(member);
    if (receiver == nullptr || !receiver->voter || receiver->match >= leader_state->stuck_index) return;
    leader_state->stuck_until =
        std::max(leader_state->stuck_until, std::min(now + stuck_grace, leader_state->delivery_until));
}

Instant Raft::State::leader_deadline() const {
    auto next = std::min(office_end(), leader_state->stuck_until);
    const bool cut_off = is_cut_off();
    for (const auto& peer : leader_state->peers) {
        if (cut_off) break;
        if (peer.heartbeats.size() < max_heartbeats_in_flight) next = std::min(next, peer.heartbeat_at);
        const std::size_t room = peer.mode == Mode::stream ? max_bulk_in_flight : 1;
        if (peer.bulk.size() >= room) continue;
        // Must match replicate_to(): a deadline at which nothing can be sent would cause a busy loop.
        const bool due = peer.wants_contact || peer.next <= sendable(peer);
        if (due) next = std::min(next, peer.bulk_at);
        if (peer.bulk.empty()) next = std::min(next, std::max(peer.bulk_at, peer.quiet_at));
    }
    for (const auto& change : leader_state->changes) next = std::min(next, change.until);
    // A promotion is not checked during a transfer, so its deadline would cause a busy loop.
    if (leader_state->promotion && !leader_state->transfer)
        next = std::min(next, leader_state->promotion->until);
    if (leader_state->transfer) next = std::min(next, leader_state->transfer->until);
    return next;
}

}  // namespace conductor::consensus
