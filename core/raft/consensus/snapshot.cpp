// Taking snapshots and installing those of a leader. See docs/design/raft.md#snapshots.
#include <algorithm>
#include <iterator>

#include "core/lib/base/check.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

// The node loop's state is at `index` during this step, so a snapshot can be taken now.
void Raft::State::applied_up_to(const Applied& done) {
    CONDUCTOR_CHECK(done.index <= commit);
    applied = std::max(applied, done.index);
    has_head = done.has_head;
    maybe_snapshot(std::min(done.compact_below, applied));
}

void Raft::State::maybe_snapshot(LogIndex compact_below) {
    const auto base = log.snapshot() ? log.snapshot()->last.index : LogIndex{};
    const bool by_time =
        now >= snapshot_at && log.last().index.value() - base.value() >= settings.snapshot_threshold;
    const bool by_size = bytes_since_snapshot > settings.retain_bytes / 4 || compact_below > log.first();
    const bool covers_damage = !corrupt.empty() && *corrupt.begin() <= applied;
    // A received snapshot of zero bytes is not sent on, so it is replaced as soon as there is a head.
    const bool unsendable = stored_snapshot && stored_snapshot->last.index == base &&
                            !stored_snapshot_has_payload && !settings.empty_snapshots;
    if (!by_time && !by_size && !covers_damage && !unsendable) return;
    if (applied <= base) return;
    if (!has_head && !settings.empty_snapshots) return;  // older op-conductors cannot restore it
    if (membership.committed_index() > applied) return;  // the membership at `applied` is not known
    if (leader_state && leader_state->transfer) return;
    if (leader_state && std::ranges::count(leader_state->peers, Mode::snapshot, &Progress::mode) > 0)
        return;  // a snapshot in flight must stay the newest one

    const bool latest = membership.latest_index() <= applied;
    SnapshotMark mark;
    mark.last = {*log.term_at(applied), applied};
    mark.configuration = latest ? membership.latest() : membership.committed();
    mark.configuration_index = latest ? membership.latest_index() : membership.committed_index();
    const auto keep =
        std::max(compact_below,
                 first_to_keep(log, applied,
                               {settings.trailing_logs, settings.retain_bytes, settings.trailing_payloads}));
    mark.first_kept = std::max({keep, log.first(), index_after_damage(applied)});

    readable_again({}, applied);
    log.compact(mark);
    write().snapshot = mark;
    bytes_since_snapshot = log.bytes(applied.next(), log.last().index);
    snapshot_at = now + random.once_or_twice(settings.snapshot_interval);
}

// The index after the last unreadable entry up to `index`, or 0. Entries that a snapshot covers may be dropped.
LogIndex Raft::State::index_after_damage(LogIndex index) const {
    const auto past = corrupt.upper_bound(index);
    return past == corrupt.begin() ? LogIndex{} : std::prev(past)->next();
}

void Raft::State::snapshot_requested(const Received& received, const SnapshotRequest& request) {
    if (request.term < hard.term) return reply(received, SnapshotReply{hard.term, false}, Needs::term);
    if (request.term > hard.term || role != Role::follower)
        become_follower(request.term, "a leader sent a snapshot");
    set_leader(received.from);

    const auto fault = fault_of(request.configuration);
    if (fault) return reply(received, ErrorReply{"unusable snapshot: " + *fault}, Needs::term);
    const bool sound = request.last.index != LogIndex{} && request.last.term <= request.term &&
                       request.configuration_index <= request.last.index;
    if (!sound)
        return reply(received, ErrorReply{"unusable snapshot: its indices are inconsistent"}, Needs::term);

    heard_leader();
    // A snapshot at or below the commit index would roll the state back. It is needed only if it covers an
    // unreadable entry that is not applied yet.
    const bool missed = request.last.index > applied && index_after_damage(request.last.index) != LogIndex{};
    if (request.last.index <= commit && !missed)
        return reply(received, SnapshotReply{hard.term, true}, Needs::everything);

    const bool held = log.holds(request.last.index);
    const bool known = held && guessed.count(request.last.index) == 0;
    const bool leads_up = known && log.at(request.last.index).position == request.last;
    if (missed && request.last.index <= commit && !leads_up)
        return out.close_connection.push_back(received.exchange);  // conflicts with a committed entry
    SnapshotMark mark{request.last, request.configuration, request.configuration_index, {}};
    mark.first_kept =
        leads_up ? std::max(log.first(), index_after_damage(request.last.index)) : request.last.index.next();

    auto& store = write();
    store.snapshot = mark;
    store.snapshot_payload = request.payload;
    store.discard_log = !leads_up;
    membership.restored(request.configuration, request.configuration_index);
    if (leads_up) {
        readable_again({}, request.last.index);
        log.compact(mark);
        for (auto index = request.last.index.next(); log.holds(index); index = index.next())
            if (const auto& configuration = log.at(index).configuration)
                membership.appended(*configuration, index);
        membership.committed_up_to(commit);
    } else {
        // With conflicting entries the leader would resend the snapshot forever (hashicorp/raft #697).
        if (held && !known) set_acked_end(std::max(hard.acked_end, log.last()));  // as in store_entries()
        log.replace(mark);
        corrupt.clear();
        guessed.clear();
        durable = {};
        for (auto& pending : unpersisted) pending.last = {};
    }
    advance_commit(request.last.index);
    applied = std::max(applied, request.last.index);
    has_head = !request.payload.empty();
    bytes_since_snapshot = log.bytes(applied.next(), log.last().index);
    acknowledged = std::max(acknowledged, request.last.index);
    reply(received, SnapshotReply{hard.term, true}, Needs::everything);
}

}  // namespace conductor::consensus
