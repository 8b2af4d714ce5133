// The daemon connects the identity of this member to Raft and to what it tells about itself
// (docs/design/identity.md).
#include <random>
#include <utility>

#include "core/daemon/daemon.hpp"

namespace conductor::daemon {

RejoinCheck::Hooks Daemon::rejoin_hooks() {
    return {[this]() -> const consensus::Identity& { return identity_->identity(); },
            [this] { identity_->found(); },
            [this](std::string reason) { control_->readiness().object(std::move(reason)); }};
}

void Daemon::create_identity(const storage::LogStore& store, chain_log::Events& events) {
    std::random_device device;
    const auto random = std::uniform_int_distribution<std::uint64_t>{}(device);
    identity_.emplace(consensus::Admission{opener_->identity(), store.recovered(), random}, files_,
                      settings_.raft.data_directory(), [this](const consensus::ClusterId& id) {
                          control_->peer_watch().set_cluster(consensus::to_text(id));
                      });
    events.elected = [this, next = std::move(events.elected)](Term term) {
        identity_->elected();
        next(term);
    };
}

void Daemon::add_identity(peer_status::Status& status) const {
    status.founding = rejoin_check_->founding();
    if (identity_) status.cluster_id = consensus::to_text(identity_->mark());
}

void Daemon::add_identity(cluster_view::Report& report) const {
    if (!identity_ || !raft_node_) return;
    report.cluster_id = consensus::to_text(identity_->mark());
    report.refused_leader = identity_->refused_leader();
    report.awaited_peers = rejoin_check_->awaited();
    report.vote_held = raft_node_->vote_hold() == consensus::VoteHold::held;
}

}  // namespace conductor::daemon
