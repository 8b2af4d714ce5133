// The follower's handling of appends and heartbeats. See docs/design/raft.md#replication.
#include <algorithm>
#include <utility>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr std::size_t connections_remembered = 16;
// After a member's absence, hashicorp/raft sends heartbeats at once. Entries follow only after a request has
// timed out, which takes op-conductor 5 s, and after a backoff of up to 10.24 s.
constexpr Duration starvation = std::chrono::seconds{16};
// During such a silence the member was away, so it does not count as a wait for entries.
constexpr Duration absence = std::chrono::seconds{2};

// A correct leader sends only well-formed requests. hashicorp/raft stores a gap; this node closes the
// connection.
bool well_formed(const AppendRequest& request) {
    auto before = request.prev;
    if (before.index == LogIndex{} && !request.entries.empty()) {
        const auto first = request.entries.front().position.index;
        if (first == LogIndex{}) return false;
        before.index = LogIndex{first.value() - 1};
    }
    for (const auto& entry : request.entries) {
        if (entry.position.index != before.index.next() || entry.position.term < before.term) return false;
        if (entry.position.term > request.term || entry.position.term == Term{}) return false;
        if (changes_configuration(entry.type) != (entry.configuration != nullptr)) return false;
        if (entry.configuration && !fits_a_snapshot(*entry.configuration)) return false;
        before = entry.position;
    }
    return request.prev.term <= request.term && before.index.value() < (std::uint64_t{1} << 62U);
}

}  // namespace

void Raft::State::append_requested(const Received& received, const AppendRequest& request) {
    const auto last_before = log.last().index;
    if (request.term < hard.term) {  // always answered, so that a deposed leader learns the term
        return reply(received, AppendReply{hard.term, last_before, false, false}, Needs::term);
    }
    if (request.term > hard.term || role != Role::follower)
        become_follower(request.term, "another member is leader");
    // A pause of the heartbeats makes this node forget its leader, but not the leader of the term.
    if (term_leader != received.from.id || !request.heartbeat) {
        last_entries_at = now;
    } else if (last_entries_at != Instant::max() && last_append_at + absence < now) {
        last_entries_at += now - last_append_at;
    }
    last_append_at = now;
    set_leader(received.from);

    if (request.heartbeat) {
        heard_leader();
        check_starvation();
        return reply(received, AppendReply{hard.term, last_before, true, false}, Needs::term);
    }
    if (!well_formed(request)) return out.close_connection.push_back(received.exchange);

    // Without a predecessor the logs cannot be compared, so the entries must directly follow the committed
    // ones.
    const auto& prev = request.prev;
    const bool seamless = prev.index != LogIndex{} || request.entries.empty() ||
                          request.entries.front().position.index <= commit.next();
    if (!seamless) return refuse_append(received, last_before, true);
    if (prev.index > last_before) return refuse_append(received, last_before, true);
    if (!corrupt.empty() && prev.index >= *corrupt.begin()) {
        return refuse_append(received, LogIndex{corrupt.begin()->value() - 1}, true);
    }
    const auto known = log.term_at(prev.index);  // unknown: covered by the snapshot, so it matches
    if (known && *known != prev.term) {
        // The first hint in a term is that of hashicorp/raft. Later hints skip the whole conflicting term.
        if (std::exchange(conflict_term, hard.term) != hard.term)
            return refuse_append(received, last_before, true);
        const auto conflict = log.holds(prev.index) ? log.first_of_term_at(prev.index) : prev.index;
        return refuse_append(received, std::max({LogIndex{conflict.value() - 1}, commit, acknowledged}), true);
    }

    if (!store_entries(request)) {
        out.close_connection.push_back(received.exchange);  // conflicts with a committed entry
        return;
    }
    const auto verified = request.entries.empty() ? prev.index : request.entries.back().position.index;
    acknowledged = std::max(acknowledged, verified);
    advance_commit(std::min(request.commit, verified));
    heard_leader();
    release_hold_after(request);

    if (received.connection != Connection{} &&
        std::ranges::find(accepted_connections, received.connection) == accepted_connections.end()) {
        accepted_connections.push_back(received.connection);
        if (accepted_connections.size() > connections_remembered) accepted_connections.pop_front();
    }
    reply(received, AppendReply{hard.term, last_before, true, false}, Needs::everything);
}

// A hashicorp/raft leader whose pipeline to this node has stopped keeps sending heartbeats forever.
void Raft::State::check_starvation() {
    if (last_entries_at == Instant::max() || now - last_entries_at < starvation) return;
    last_entries_at = Instant::max();
    out.starved = true;
}

// A rejection on a connection that has carried an accepted append of this term can stop a hashicorp/raft
// leader's pipeline forever. Closing the connection makes it retry on a new one, where a rejection is harmless.
void Raft::State::refuse_append(const Received& received, LogIndex hint, bool no_retry_backoff) {
    if (std::ranges::find(accepted_connections, received.connection) != accepted_connections.end()) {
        out.close_connection.push_back(received.exchange);
        return;
    }
    reply(received, AppendReply{hard.term, hint, false, no_retry_backoff}, Needs::term);
}

// Skips matching entries, replaces unreadable ones, truncates at the first conflict, and appends the rest.
// Returns false, and changes nothing, if the conflict is with a committed entry.
bool Raft::State::store_entries(const AppendRequest& request) {
    std::vector<const Entry*> missed;
    auto entry = request.entries.begin();
    for (; entry != request.entries.end(); ++entry) {
        const auto index = entry->position.index;
        if (index > log.last().index) break;
        const auto known = log.term_at(index);  // unknown: covered by the snapshot
        const bool same = !known || *known == entry->position.term;
        if (same && corrupt.count(index) == 0) continue;
        if (same && guessed.count(index) == 0) {
            missed.push_back(&*entry);
            continue;
        }
        if (index <= commit) return false;
        break;
    }
    if (entry != request.entries.end()) {
        const auto before = log.term_at(LogIndex{entry->position.index.value() - 1});
        if (before && *before > entry->position.term) return false;
    }
    for (const auto* replacement : missed) put_back(*replacement);
    if (entry == request.entries.end()) return true;

    const auto index = entry->position.index;
    if (index <= log.last().index) {
        // The unreadable entry may have been the same as the leader's. Then the entries that are cut after it
        // were acknowledged.
        if (corrupt.count(index) != 0) set_acked_end(std::max(hard.acked_end, log.last()));
        readable_again(index, log.last().index);
        truncate(index);
    }
    for (; entry != request.entries.end(); ++entry) append_entry(*entry);
    return true;
}

}  // namespace conductor::consensus
