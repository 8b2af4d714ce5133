// Whether this node may have forgotten a vote, or a block that it acknowledged: one that comes up empty asks
// the other conductors whether they know it as a member (raft-wire 5.4.1, P-53). While it asks it gives no
// vote; who lists it, or feeds it, has settled the matter, and the vote is held until a leader's log is stored.
// The same answers keep it from founding a group beside one that is there (P-36). Silence of a listed conductor
// is no answer, however long it lasts. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/config/settings.hpp"
#include "core/daemon/cluster/raft_port.hpp"
#include "core/peer_status/membership_query.hpp"
#include "core/raft/node/raft_node.hpp"

namespace conductor::daemon {

class RejoinCheck {
public:
    RejoinCheck(boost::asio::io_context& core, const config::Settings& settings, peer_status::AddressBook book);

    /// Before the replica is made.
    void listen_to(raft_node::Events& events);
    /// Before the raft port opens, and a leader can add this node: whoever lists it by then has known it
    /// before. `ready` is called once the others have answered, or have had their time; from inside where none
    /// is asked, which is what false says.
    bool ask_first(const consensus::StoredState& stored, std::function<void()> ready);
    /// The log is read; `raft_node` outlives stop(). `found` is called, perhaps from inside, where
    /// `raft.bootstrap` is set and no conductor has said that there is a group.
    void begin(raft_node::RaftNode& raft_node, RaftAddress own, std::function<void()> found);
    /// Decides whether `conductor_bootstrap` may create a cluster, and if so releases the vote. This member
    /// must have no Raft state, and every conductor in `peers.rpc` must report that it is in no cluster.
    void allow_bootstrap(const control::OperatorDone& done);
    /// Before this object goes.
    boost::asio::awaitable<void> stop();

private:
    using PeerAnswer = std::vector<peer_status::PeerAnswer>;
    [[nodiscard]] bool asking() const;
    [[nodiscard]] bool is_new() const;
    void ask_listed();
    void heard_listed(const PeerAnswer& heard);
    void candidate_came(const consensus::Sender& candidate);
    void refuse_for_now();
    void heard_candidate(const PeerAnswer& heard);
    void members_changed();
    void hold(std::string why);
    void release(const char* message, const PeerAnswer& unheard);

    boost::asio::io_context& core_;
    config::RaftSettings raft_;
    Duration interval_;
    peer_status::AddressBook book_;
    peer_status::MembershipQuery call_;
    peer_status::MembershipQuery bootstrap_query_;
    bool bootstrapping_{false};
    boost::asio::steady_timer timer_;
    raft_node::RaftNode* raft_node_{nullptr};
    RaftAddress own_;
    std::function<void()> found_;      ///< waits for the answers
    std::optional<PeerAnswer> first_;  ///< what was answered before the port opened
    std::string why_held_{"it was held when this node was last at work"};
    bool held_{false};
    bool fed_{false};      ///< before anybody has answered
    bool unknown_{false};  ///< nobody who was asked first lists this node
    bool calling_{false};
    bool stopped_{false};
};

}  // namespace conductor::daemon
