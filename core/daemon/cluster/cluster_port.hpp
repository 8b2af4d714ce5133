// The control loop's calls to the cluster: confirm leadership, commit a payload that only the sequencer node
// has, rank transfer targets, and transfer leadership. A running call cannot be cancelled; the result of an
// abandoned one is dropped. Core thread.
#pragma once

#include <functional>
#include <optional>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/loop_interfaces.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/daemon/node/fetched_payload.hpp"
#include "core/plugin/kinds/leader_transfer.hpp"

namespace conductor::daemon {

class ClusterPort final : public control::CallPort {
public:
    ClusterPort(ServerId self, FetchedPayload& fetched_payload)
        : self_{std::move(self)}, fetched_payload_{fetched_payload} {}

    /// Call when the log is open; until then this node is not the leader. The argument must outlive this
    /// object.
    void open(chain_log::ChainLog& raft_node);
    /// Passed on to consensus.
    void set_eligibility(const control::Eligibility& eligibility);
    /// Sets the plugin that ranks transfer targets; without one consensus chooses. Both arguments must stay
    /// valid as long as this object.
    void set_strategy(plugin::LeaderTransfer& strategy, std::function<peer_status::View()> peers);

    void make(const control::Action& action, std::function<void(control::Answer)> done) override;
    void abandon(control::Call) override {}

private:
    using Done = std::function<void(control::Answer)>;
    void confirm(Done done);
    void commit(const peer_status::Head& block, Done done);
    void rank(const control::RankTargets& task, Duration limit, Done done);
    void transfer(const control::TransferLeadership& task, Done done);
    [[nodiscard]] plugin::TransferRequest request_of(const control::RankTargets& task) const;

    ServerId self_;
    FetchedPayload& fetched_payload_;
    chain_log::ChainLog* raft_node_{nullptr};
    std::optional<consensus::EligibilityChanged> eligibility_;
    plugin::LeaderTransfer* strategy_{nullptr};
    std::function<peer_status::View()> peers_;
};

}  // namespace conductor::daemon
