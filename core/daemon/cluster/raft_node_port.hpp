// A member's port to Raft: it passes each call on to the Raft node. Threads as in member::RaftPort.
#pragma once

#include <utility>

#include "core/conductor/member/ports.hpp"
#include "core/daemon/cluster/cluster_port.hpp"
#include "core/raft/node/identity_guard.hpp"

namespace conductor::daemon {

class RaftNodePort final : public member::RaftPort {
public:
    /// The references outlive this object, and so do those of open().
    RaftNodePort(ServerId self, const control::RaftView& view, ClusterPort& calls)
        : self_{std::move(self)}, view_{view}, calls_{calls} {}
    void open(chain_log::ChainLog& node, raft_node::IdentityGuard* identity) {
        node_ = &node;
        identity_ = identity;
        calls_.open(node);
    }

    [[nodiscard]] bool holds_lease() const override { return view_.holds_lease(); }
    [[nodiscard]] control::LeaderView leader() const override { return view_.leader(); }
    [[nodiscard]] control::MembershipView membership() const override { return view_.membership(); }
    [[nodiscard]] std::string not_ready() const override { return view_.not_ready(); }

    [[nodiscard]] control::CallPort& raft_calls() override { return calls_; }
    void set_eligibility(const control::Eligibility& is) override { calls_.set_eligibility(is); }
    [[nodiscard]] bool runs() const override { return node_ != nullptr && node_->started(); }
    [[nodiscard]] const consensus::Raft& raft() const override { return node_->raft(); }
    [[nodiscard]] std::optional<Instant> leader_contact() const override { return node_->leader_contact(); }
    [[nodiscard]] const consensus::Identity& identity() const override { return identity_->identity(); }
    [[nodiscard]] std::string cluster_id() const override { return consensus::to_text(identity_->mark()); }
    [[nodiscard]] std::string refused_leader() const override { return identity_->refused_leader(); }

    [[nodiscard]] control::StoredChain applied_chain() const override { return node_->applied_chain(); }
    [[nodiscard]] control::StoredChain logged_chain() const override { return node_->logged_chain(); }
    [[nodiscard]] std::optional<control::CommitError> refusal(const payload::Envelope& block) const override {
        return node_->refusal(block);
    }
    void append(const payload::Envelope& block, control::CommitDone done) override {
        node_->append(block, std::move(done));
    }
    void reset_head(const payload::Envelope& head, control::CommitDone done) override {
        node_->reset_head(head, std::move(done));
    }

    void bootstrap(const std::string& address,
                   std::function<void(std::optional<consensus::RejectReason>)> done) override {
        node_->bootstrap({{{self_, address, consensus::Suffrage::voter}}}, std::move(done));
    }
    void found_cluster() override { identity_->found(); }
    void transfer(const ServerId& target, bool named,
                  std::function<void(const TransferResult&)> done) override {
        node_->transfer(
            target,
            [done = std::move(done)](const Result<void, raft_node::RequestError>& result) {
                done(result ? TransferResult{} : TransferResult{result.error().text, result.error().why});
            },
            named);
    }
    void set_vote_hold(consensus::VoteHoldChanged change) override { node_->set_vote_hold(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override { node_->set_campaign_bar(change); }
    void set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared) override {
        node_->set_fast_failover_peers(std::move(peers), std::move(spared));
    }
    void set_proposal_interval(std::optional<Duration> interval) override {
        node_->set_proposal_interval(interval);
    }

private:
    const ServerId self_;
    const control::RaftView& view_;
    ClusterPort& calls_;
    chain_log::ChainLog* node_{nullptr};
    raft_node::IdentityGuard* identity_{nullptr};
};

}  // namespace conductor::daemon
