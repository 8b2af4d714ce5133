// Calls to the group: confirm leadership, commit what the node alone has, rank the members, hand leadership
// over. None of them can be called back once it is under way, so one that is given up simply finds nobody.
// Core thread.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "core/control/loop_interfaces.hpp"
#include "core/daemon/node/fetched_payload.hpp"
#include "core/peer_status/table.hpp"
#include "core/plugin/leader_transfer.hpp"
#include "core/raft/node/raft_node.hpp"

namespace conductor::daemon {

class GroupPort final : public control::CallPort {
public:
    GroupPort(ServerId self, FetchedPayload& fetched_payload)
        : self_{std::move(self)}, fetched_payload_{fetched_payload} {}

    /// From now on there is a replica; it outlives this object. Before, this node leads nobody.
    void open(raft_node::RaftNode& raft_node);
    /// Passed on to consensus.
    void set_eligibility(const control::Eligibility& eligibility);
    /// Whom to ask for an order; without one consensus chooses. Outlives this object, as does what it asks.
    void rank_by(plugin::LeaderTransfer& strategy, std::function<peer_status::View()> peers);

    /// Tells consensus which members run conductord with this lease timeout (`raft.fast-failover`).
    void peers_seen(const peer_status::View& view, Duration lease_timeout);

    void make(const control::Action& action, std::function<void(control::Answer)> done) override;
    void abandon(control::Call) override {}

private:
    using Done = std::function<void(control::Answer)>;
    void confirm(Done done);
    void commit(const peer_status::Head& block, Done done);
    void rank(const control::RankTargets& ask, Duration limit, Done done);
    void transfer(const control::TransferLead& ask, Done done);
    [[nodiscard]] plugin::TransferRequest request_of(const control::RankTargets& ask) const;

    ServerId self_;
    FetchedPayload& fetched_payload_;
    raft_node::RaftNode* raft_node_{nullptr};
    std::optional<consensus::EligibilityChanged> eligibility_;
    plugin::LeaderTransfer* strategy_{nullptr};
    std::function<peer_status::View()> peers_;
    std::set<ServerId> fast_failover_peers_;
};

}  // namespace conductor::daemon
