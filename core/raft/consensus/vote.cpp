// The rules for granting a vote. The voter logs each refusal at level debug as `vote refused`, with the
// VoteDecision as `why`. For a member that is not made a voter, see changes.cpp; for one that withholds its own
// vote, see vote_hold.cpp.
#include "core/raft/consensus/vote.hpp"

#include <algorithm>

#include "core/raft/consensus/membership.hpp"

namespace conductor::consensus {

bool has_newer_log(const Voter& voter, const VoteRequest& request) {
    return request.last > std::max(voter.last, voter.hard_state.acked_end);
}

bool has_vote(const Voter& voter, const Sender& candidate) {
    const bool another = !voter.voted_for.empty() && !candidate.id.empty() && voter.voted_for != candidate.id;
    return voter.hard_state.vote_candidate == candidate.address && !another;
}

// A pre-vote compares logs exactly as a vote does. Otherwise a candidate that cannot win would raise the term
// and depose the leader. The order of the rules is that of hashicorp/raft, because it decides whether the voter
// adopts the term.
VoteDecision decide_vote(const Voter& voter, const Sender& candidate, const VoteRequest& request) {
    const auto& members = voter.configuration;
    // A candidate with a newer log may be a voter through an entry that this node lacks, and may need this
    // vote. It is rejected at first, as in hashicorp/raft, but not when it retries.
    const bool skip_membership =
        candidate.id.empty() || members.servers.empty() || (voter.retried && has_newer_log(voter, request));

    if (candidate.address.empty()) return VoteDecision::unknown_member;  // the vote could not be stored
    if (!skip_membership && find_server(members, candidate.id) == nullptr) return VoteDecision::unknown_member;
    if (!voter.leader_address.empty() && voter.leader_address != candidate.address && !request.transfer)
        return VoteDecision::leader_alive;
    if (request.term < voter.hard_state.term) return VoteDecision::stale_term;
    if (!skip_membership && !is_voter(members, candidate.id)) return VoteDecision::not_a_voter;
    if (voter.held) return VoteDecision::held;

    const bool voted = request.ballot == Ballot::vote && voter.hard_state.vote_term == request.term &&
                       !voter.hard_state.vote_candidate.empty();
    if (voted) {
        // A repeated request gets the same response, even if the logs have changed.
        return has_vote(voter, candidate) ? VoteDecision::granted : VoteDecision::already_voted;
    }
    if (request.last < std::max(voter.last, voter.hard_state.acked_end)) return VoteDecision::log_behind;
    return VoteDecision::granted;
}

bool adopts_term(const Voter& voter, const VoteRequest& request, VoteDecision decision) {
    if (request.ballot == Ballot::pre_vote || request.term <= voter.hard_state.term) return false;
    // With a sole voter, a nonvoter's candidacy cannot produce a leader.
    if (decision == VoteDecision::not_a_voter && count_voters(voter.configuration) == 1) return false;
    return decision != VoteDecision::unknown_member && decision != VoteDecision::leader_alive;
}

}  // namespace conductor::consensus
