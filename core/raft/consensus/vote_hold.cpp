// The vote hold. A node that starts empty may have lost a vote and acknowledged entries, so it does not vote
// until it has stored a leader's log. See docs/design/rejoin-after-disk-loss.md#states.
#include <utility>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

// The hold is stored in place of the vote, so that it survives a restart. By then the node may have adopted a
// leader's term, and no longer looks empty.
void Raft::State::vote_hold_changed(VoteHoldChanged change) {
    const auto next = change.hold;
    if (next == VoteHold::asking && hold == VoteHold::held) return;  // a later query does not end the hold
    const bool marked = hard.vote_term == HardState::held || hard.vote_term == HardState::asking;
    if (next == VoteHold::none || (next == VoteHold::asking && !change.silent))
        ignore_leaders_until = Instant::min();
    if (next != VoteHold::none && change.silent && ignore_leaders_until == Instant::min()) ignore_leaders();
    hold = next;
    if (next == VoteHold::held) set_hard_state({hard.term, HardState::held, {}});
    if (next == VoteHold::asking) set_hard_state({hard.term, HardState::asking, {}});
    if (next == VoteHold::none && marked) set_hard_state({hard.term, Term{}, {}});
    if (next != VoteHold::held) hold_release.reset();
    if (next == VoteHold::none) start_timer();
    if (next != VoteHold::none && (campaign || leader_state)) become_follower(hard.term, "the vote is held");
    for (const auto& deferred : std::exchange(votes_waiting, {}))
        vote_requested(deferred, std::get<VoteRequest>(deferred.message));
}

// Defers a vote request while the other members are queried, which takes a fraction of a second. If none lists
// this node, the candidate gets the vote without asking again.
bool Raft::State::defer_vote(const Received& received, const VoteRequest& request) {
    constexpr std::size_t max_waiting = 8;
    if (hold != VoteHold::asking || votes_waiting.size() >= max_waiting) return false;
    if (decide_vote(voter(), received.from, request) != VoteDecision::held) return false;
    votes_waiting.push_back(received);
    out.votes_waiting.push_back(received.from);
    return true;
}

// Before it lost its disk, this node may have voted for a newer leader or acknowledged its entries. Its
// responses must not keep an older leader in office, so it ignores all leaders for 2E + 2L.
//
// A candidacy ends within 2E, and a leader without a majority steps down within 2L. A leader that survives both
// has had a majority without this node. A newer leader would have needed a majority of the same members, so
// none exists, and the surviving leader has all committed entries.
//
// The node sends no response at all. An acknowledgement could commit an entry that the newer leader lacks, and
// hashicorp/raft counts even a rejection as contact. A new member that is already listed waits too: only the
// log could tell it from a wiped one, and a silent member receives no log.
void Raft::State::ignore_leaders() {
    ignore_leaders_until = now + 2 * (settings.election_timeout + settings.lease_timeout);
}

// Ends the hold if this accepted append proves that the log contains every entry for which the leader still
// counts a forgotten acknowledgement. See
// docs/design/rejoin-after-disk-loss.md#when-the-leaders-log-is-complete.
//
// An empty append proves it, but a busy hashicorp/raft leader sends none. That leader fills each batch, so a
// short batch ends where its log ends.
//
// A conductord leader also cuts batches by size. It discards the acknowledgements of a member that lost its
// log, so the committed entries suffice. But it caps the announced commit index at the end of the batch: an
// index equal to that end proves nothing, unless this leader was seen to announce a higher one.
//
// The committed entry must have the leader's term. Otherwise earlier leaders may have committed more.
void Raft::State::release_hold_after(const AppendRequest& request) {
    const auto end = request.entries.empty() ? request.prev.index : request.entries.back().position.index;
    if (request.commit > end) true_commit_in = hard.term;
    const bool true_commit = request.commit < end || true_commit_in == hard.term;
    const bool last_batch = true_commit && request.entries.size() < settings.max_append_entries;
    const bool whole = request.commit <= end && (request.entries.empty() || last_batch);
    const bool own = request.commit != LogIndex{} && log.term_at(request.commit) == hard.term;
    if (hold != VoteHold::held || !whole || !own || hold_release) return;
    hold_release = HoldRelease{last_ticket, hard.term};
    release_hold();
}

// This node may have voted in the leader's term before it lost its disk. It therefore stores a vote that
// matches no candidate, not even that leader.
void Raft::State::release_hold() {
    if (!hold_release || hold_release->stored > persisted) return;
    hold = VoteHold::none;
    set_hard_state({hard.term, hold_release->term, no_address});
    hold_release.reset();
    restart_timer();
}

}  // namespace conductor::consensus
