// The vote hold. A node that starts empty may have lost a vote and acknowledged entries, so it does not vote
// until it has stored a leader's log. See docs/design/rejoin-after-disk-loss.md#states.
#include <utility>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

// raft-wire 5.4.1. The mark is kept where the vote is, so that a restart in the middle does not lift it: by
// then a leader may have told this node its term, and it does not look empty any more.
void Raft::State::vote_hold_changed(VoteHoldChanged change) {
    const auto next = change.hold;
    if (next == VoteHold::asking && hold == VoteHold::held)
        return;  // a later question does not undo the answer
    const bool marked = hard.vote_term == HardState::held || hard.vote_term == HardState::asking;
    if (next == VoteHold::none || (next == VoteHold::asking && !change.silent))
        ignore_leaders_until = Instant::min();
    if (next != VoteHold::none && change.silent && ignore_leaders_until == Instant::min()) ignore_leaders();
    hold = next;
    if (next == VoteHold::held) set_hard_state({hard.term, HardState::held, {}});
    if (next == VoteHold::asking) set_hard_state({hard.term, HardState::asking, {}});
    if (next == VoteHold::none && marked) set_hard_state({hard.term, Term{}, {}});
    if (next != VoteHold::held) hold_release.reset();
    if (next == VoteHold::none) election_at = is_sole_voter() ? now : now + random_election_timeout();
    if (next != VoteHold::none && (campaign || leader_state)) become_follower(hard.term, "the vote is held");
    for (const auto& one : std::exchange(votes_waiting, {}))
        vote_requested(one, std::get<VoteRequest>(one.message));
}

// The question is answered within a fraction of a second, and a candidate that asks once should have its vote
// where nobody knows this node (raft-wire 5.4.1).
bool Raft::State::waits(const Received& received, const VoteRequest& ask) {
    constexpr std::size_t most_waiting = 8;
    if (hold != VoteHold::asking || votes_waiting.size() >= most_waiting) return false;
    if (judge(voter(), received.from, ask) != VoteDecision::held) return false;
    votes_waiting.push_back(received);
    out.votes_waiting.push_back(received.from);
    return true;
}

// A leader that was deposed with a vote or an acknowledgement which this node forgot must not live on by what
// it hears from it now. Every candidacy ends within 2E and a lease within L, so whoever still leads after both
// has had a majority without this node, and that since it began to be mute. What this node forgot would take a
// majority of the same members at a higher term: so there is none, and such a leader has all that was
// committed.
//
// Silence alone does it. An acknowledgement could commit an entry that the leader which our forgotten vote made
// does not have. A refusal, too, is contact to a leader of Go's (raft-wire 5.7): it would lead on through this
// wait without a majority, and of it nothing of the above is true. And a member that never ran looks the same
// as one that was wiped; what it is fed could tell them apart, but nobody is fed who gives no answer.
void Raft::State::ignore_leaders() {
    ignore_leaders_until = now + 2 * settings.election_timeout + settings.lease_timeout;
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

// The vote of that leader's term may have been given before it was forgotten, so nobody gets it, in this life
// or the next: not that leader either, which has won without it.
void Raft::State::release_hold() {
    if (!hold_release || hold_release->stored > persisted) return;
    hold = VoteHold::none;
    set_hard_state({hard.term, hold_release->term, no_address});
    hold_release.reset();
    restart_timer();
}

}  // namespace conductor::consensus
