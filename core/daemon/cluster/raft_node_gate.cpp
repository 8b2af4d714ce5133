#include "core/daemon/cluster/raft_node_gate.hpp"

namespace conductor::daemon {

void RaftNodeGate::commit(payload::Envelope envelope, std::string caller, control::CommitDone done) {
    if (auto* judge = judge_.load())
        return judge->commit(std::move(envelope), std::move(caller), std::move(done));
    done(control::CommitError{"node is not the leader", false, false});
}

bool RaftNodeGate::holds_lease() const {
    const auto* raft_node = raft_node_.load();
    return raft_node != nullptr && raft_node->holds_lease();
}

control::LeaderView RaftNodeGate::leader() const {
    const auto* raft_node = raft_node_.load();
    return raft_node != nullptr ? raft_node->leader() : control::LeaderView{};
}

control::MembershipView RaftNodeGate::membership() const {
    const auto* raft_node = raft_node_.load();
    return raft_node != nullptr ? raft_node->membership() : control::MembershipView{};
}

std::string RaftNodeGate::not_ready() const {
    const auto* raft_node = raft_node_.load();
    return raft_node != nullptr && node_answered_.load() ? raft_node->not_ready() : "starting";
}

}  // namespace conductor::daemon
