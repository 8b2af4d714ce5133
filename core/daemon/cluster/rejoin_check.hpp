// A member that starts with an empty data directory may have lost a vote or an acknowledged block
// (docs/design/rejoin-after-disk-loss.md). It asks the other conductors for their membership and does not vote
// meanwhile. If one lists it, or a leader sends it entries, it does not vote until it has stored a leader's
// log. The same responses prevent the bootstrap of a second cluster. Silence of a conductor in `peers.rpc`
// never counts as "not listed". Core thread.
//
// If a member does not vote, look at its VoteHold:
// - `asking`: a conductor in `peers.rpc` is silent, or none is in a cluster. The query repeats.
// - `held` (log event `vote_held`): the member waits for a leader's log. Raft then releases the vote.
// `raft.join=new` releases the vote in both states, and acknowledged blocks can then be lost.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/config/settings.hpp"
#include "core/conductor/peer_status/membership_query.hpp"
#include "core/daemon/cluster/raft_port.hpp"

namespace conductor::daemon {

class RejoinCheck {
public:
    RejoinCheck(boost::asio::io_context& core, const config::Settings& settings, peer_status::AddressBook book);

    /// Call it before the Raft node is created.
    void listen_to(chain_log::Events& events);
    /// Call it before the Raft port opens. No leader can have added this member yet, so a conductor that lists
    /// it has known it before. `ready` is called when all have responded or timed out. Returns false, and calls
    /// `ready` at once, if no query is needed.
    bool query_before_listening(const consensus::StoredState& stored, std::function<void()> ready);
    /// Call it when the log has been read; `raft_node` outlives stop(). `bootstrap` is called, possibly before
    /// this returns, if `raft.bootstrap` is set and no conductor reports a cluster.
    void begin(chain_log::ChainLog& raft_node, RaftAddress own, std::function<void()> bootstrap);
    /// Decides whether `conductor_bootstrap` may create a cluster, and if so releases the vote. This member
    /// must have no Raft state, and every conductor in `peers.rpc` must report that it is in no cluster.
    void allow_bootstrap(const control::OperatorDone& done);
    /// Call it before destruction.
    boost::asio::awaitable<void> stop();

private:
    using Responses = std::vector<peer_status::PeerAnswer>;
    [[nodiscard]] bool asking() const;
    [[nodiscard]] bool is_new() const;
    void query_peers();
    void peers_responded(const Responses& responses);
    void vote_requested(const consensus::Sender& candidate);
    void refuse_for_now();
    void candidate_responded(const Responses& responses);
    void members_changed();
    void hold(std::string why);
    void release(const char* message, const Responses& responses);

    boost::asio::io_context& core_;
    config::RaftSettings raft_;
    Duration interval_;
    peer_status::AddressBook book_;
    peer_status::MembershipQuery query_;
    peer_status::MembershipQuery bootstrap_query_;
    bool bootstrapping_{false};
    boost::asio::steady_timer timer_;
    chain_log::ChainLog* raft_node_{nullptr};
    RaftAddress own_;
    std::function<void()> pending_bootstrap_;   ///< the bootstrap that waits for the responses
    std::optional<Responses> early_responses_;  ///< the responses to query_before_listening()
    std::string why_held_{"the vote was held before the restart"};
    bool held_{false};
    bool entries_received_{false};  ///< entries arrived before a conductor listed this member
    bool seen_unlisted_{false};     ///< conductors have responded without listing this member
    bool querying_{false};
    bool stopped_{false};
};

}  // namespace conductor::daemon
