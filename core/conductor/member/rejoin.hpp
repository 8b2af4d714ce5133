// A member that starts with an empty data directory may have lost a vote or an acknowledged block
// (docs/design/rejoin-after-disk-loss.md). It asks the other conductors for their membership and does not vote
// meanwhile. If one lists it, or a leader sends it entries, it does not vote until it has stored a leader's
// log. The same responses prevent the bootstrap of a second cluster. Silence of a conductor in `peers.rpc`
// never counts as "not listed". Pure.
//
// If a member does not vote, look at its VoteHold:
// - `asking`: a conductor in `peers.rpc` is silent, or none is in a cluster. The query repeats.
// - `held` (log event `vote_held`): the member waits for a leader's log. Raft then releases the vote.
// `raft.join=new` releases the vote in both states, and acknowledged blocks can then be lost.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/member/membership_ports.hpp"

namespace conductor::member {

class Rejoin {
public:
    /// Gets the reason for a refusal, or an empty text.
    using Allowed = std::function<void(const std::string&)>;
    Rejoin(MembershipSettings settings, MembershipPorts& ports)
        : settings_{std::move(settings)}, ports_{ports} {}

    /// Call it before the Raft port opens. If it returns true, ask the conductors then, and pass the answers to
    /// begin(). No leader can have added this member yet, so a conductor that lists it has known it before.
    [[nodiscard]] bool asks_before_listening(const consensus::StoredState& stored);
    /// Call it when Raft runs, before it gets a message. `bootstrap` is called, possibly before this returns,
    /// if `raft.bootstrap` is set, no conductor reports a cluster, and no cluster calls. It is not called while
    /// every conductor in `peers.rpc` is out of reach.
    void begin(std::vector<std::string> own_addresses, const std::optional<PeerAnswers>& early,
               std::function<void()> bootstrap);
    /// Decides whether `conductor_bootstrap` may create a cluster, and if so releases the vote. This member
    /// must have no Raft state, and every conductor in `peers.rpc` must report that it is in no cluster.
    void allow_bootstrap(const Allowed& done);
    /// This member is about to create a cluster, or has done so. `conductor_peerStatus` reports it.
    [[nodiscard]] bool founding() const noexcept { return wants_to_found_ || bootstrapping_ || founded_; }
    /// `raft.bootstrap` has neither founded a cluster nor been given up yet.
    [[nodiscard]] bool undecided() const noexcept { return wants_to_found_; }
    /// The conductors of `peers.rpc`, if `raft.bootstrap` waits because all of them are out of reach.
    [[nodiscard]] std::vector<std::string> awaited() const {
        return wants_to_found_ ? out_of_reach_ : std::vector<std::string>{};
    }
    /// At the last query every conductor in `peers.rpc` responded, and none was in a cluster.
    [[nodiscard]] bool finds_no_cluster() const noexcept { return finds_no_cluster_ || !settings_.has_peers; }

    /// For each of Output::votes_waiting.
    void vote_requested(const consensus::Sender& candidate);
    /// The latest configuration has changed.
    void members_changed();
    /// Raft::vote_hold() has changed. It only logs, so it may be called from inside a step.
    void vote_hold_changed(consensus::VoteHold hold);
    void stop() { stopped_ = true; }

private:
    [[nodiscard]] bool asking() const;
    [[nodiscard]] bool is_blank() const;
    [[nodiscard]] bool is_new() const;
    [[nodiscard]] bool is_called() const;
    void query_peers();
    void peers_responded(const PeerAnswers& responses);
    [[nodiscard]] bool bootstrap_at_start(const PeerAnswers& responses);
    void await_peers(const PeerAnswers& responses);
    void listen(const PeerAnswers& responses, unsigned steps);
    void give_up_founding(const char* message, const std::string& peers);
    void ask_before_bootstrap(const Allowed& done, Instant until);
    [[nodiscard]] std::string reason_not_to_found(const PeerAnswers& responses) const;
    void found();
    void refuse_for_now();
    void candidate_responded(const PeerAnswers& responses);
    void hold(std::string why);
    void release(const char* message, const PeerAnswers& responses);

    MembershipSettings settings_;
    MembershipPorts& ports_;
    std::vector<std::string> own_addresses_;
    std::function<void()> bootstrap_;
    std::string why_held_{"the vote was held before the restart"};
    std::set<ServerId> candidates_;  ///< that have called while `raft.bootstrap` waits
    std::vector<std::string> out_of_reach_;
    bool finds_no_cluster_{false};
    bool begun_{false};
    bool wants_to_found_{false};  ///< `raft.bootstrap` waits for responses or calls
    bool bootstrapping_{false};   ///< `conductor_bootstrap` waits for the responses
    bool founded_{false};
    bool held_{false};
    bool entries_received_{false};  ///< entries arrived before a conductor listed this member
    bool seen_unlisted_{false};     ///< conductors have responded without listing this member
    bool querying_{false};
    bool stopped_{false};
};

}  // namespace conductor::member
