// The rules for granting a vote or pre-vote (docs/design/raft.md#votes), as functions without side effects.
// Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/raft/consensus/message.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::consensus {

enum class VoteDecision : std::uint8_t {
    granted,
    held,            ///< this node may have forgotten a vote
    unknown_member,  ///< not in the latest configuration
    leader_alive,    ///< a leader is known, and it is not the candidate
    stale_term,      ///< the candidate's term is below the voter's
    not_a_voter,     ///< a member, but without a vote
    already_voted,   ///< for another candidate in this term
    log_behind,      ///< the voter has, or has acknowledged, a newer entry than the candidate
};

/// The voter's state at the time of the request.
struct Voter {
    const HardState& hard_state;
    const Configuration& configuration;  ///< the latest
    Position last;                       ///< of the log; hard_state.acked_end counts instead if it is higher
    std::string leader_address{};        ///< empty: none known, or it no longer counts
    bool held{false};                    ///< must not vote at all
    bool retried{false};   ///< the candidate was rejected as a non-member or nonvoter, and asks again
    ServerId voted_for{};  ///< id of hard_state.vote_candidate; unknown after a restart
};

/// Whether the stored vote is for this candidate. The store keeps only an address, as hashicorp/raft does. The
/// id is compared too, because two members with copied settings can advertise the same address.
[[nodiscard]] bool has_vote(const Voter& voter, const Sender& candidate);

/// Whether the candidate's log goes beyond all that this voter has or has acknowledged.
[[nodiscard]] bool has_newer_log(const Voter& voter, const VoteRequest& request);

/// Decides a request with a higher term as if the voter had adopted that term. adopts_term() says whether it
/// does.
[[nodiscard]] VoteDecision decide_vote(const Voter& voter, const Sender& candidate, const VoteRequest& request);

/// Whether the voter adopts the candidate's higher term. It never does for a pre-vote, for an unknown
/// candidate, or while it hears a leader.
[[nodiscard]] bool adopts_term(const Voter& voter, const VoteRequest& request, VoteDecision decision);

}  // namespace conductor::consensus
