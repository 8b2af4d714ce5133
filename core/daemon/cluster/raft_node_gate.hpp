// Stands in for the Raft node until the store is open, so that RPC can respond meanwhile. Until then this
// member knows no leader and refuses commits like a follower. Any thread.
#pragma once

#include <atomic>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/interfaces.hpp"

namespace conductor::daemon {

class RaftNodeGate final : public control::Committer, public control::RaftView {
public:
    /// Commits go to `judge` from now on. Both arguments outlive every later call.
    void open(chain_log::ChainLog& raft_node, control::Committer& judge) {
        judge_.store(&judge);
        raft_node_.store(&raft_node);
    }
    /// The probe of op-node has succeeded. Until then not_ready() returns `starting`.
    void node_answered() { node_answered_.store(true); }
    /// The log has been read, or the directory is empty. Until then membership() is empty for every member.
    void membership_read() { membership_read_.store(true); }
    [[nodiscard]] bool knows_membership() const { return membership_read_.load(); }

    void commit(payload::Envelope envelope, std::string caller, control::CommitDone done) override;
    [[nodiscard]] bool holds_lease() const override;
    [[nodiscard]] control::LeaderView leader() const override;
    [[nodiscard]] control::MembershipView membership() const override;
    [[nodiscard]] std::string not_ready() const override;

private:
    std::atomic<chain_log::ChainLog*> raft_node_{nullptr};
    std::atomic<control::Committer*> judge_{nullptr};
    std::atomic<bool> node_answered_{false};
    std::atomic<bool> membership_read_{false};
};

}  // namespace conductor::daemon
