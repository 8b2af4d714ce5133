// Gives the rules Rejoin and SoleVoterWatch their queries, timers, log and Raft node. It makes no decisions.
// Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/config/settings.hpp"
#include "core/conductor/peer_status/membership_query.hpp"
#include "core/daemon/cluster/raft_port.hpp"
#include "core/daemon/rules/rejoin.hpp"
#include "core/daemon/rules/sole_voter_watch.hpp"

namespace conductor::daemon {

class RejoinCheck final : private MembershipPorts {
public:
    struct Hooks {
        std::function<const consensus::Identity&()> identity;
        std::function<void()> found_cluster;
        std::function<void(std::string)> objection;  ///< gets SoleVoterWatch::objection() when it may be new
    };
    RejoinCheck(boost::asio::io_context& core, const config::Settings& settings, peer_status::AddressBook book,
                Hooks hooks);

    /// Call it before the Raft node is created.
    void listen_to(chain_log::Events& events);
    /// Call it before the Raft port opens. `ready` is called when all conductors have responded or timed out.
    /// Returns false, and calls `ready` at once, if no query is needed.
    bool query_before_listening(const consensus::StoredState& stored, std::function<void()> ready);
    /// Call it before the Raft node starts; `raft_node` outlives stop().
    void open(chain_log::ChainLog& raft_node);
    /// Call it when the log has been read. `bootstrap` is as in Rejoin::begin().
    void begin(RaftAddress own, std::function<void()> bootstrap);
    void allow_bootstrap(const control::OperatorDone& done) { rejoin_.allow_bootstrap(done); }
    [[nodiscard]] bool founding() const { return rejoin_.founding(); }
    /// See SoleVoterWatch::awaited() and waive().
    [[nodiscard]] std::vector<std::string> awaited() const { return sole_voter_.awaited(); }
    bool waive_awaited();
    /// Call it before destruction.
    boost::asio::awaitable<void> stop();

private:
    void ask(Purpose purpose, Answered done) override;
    void ask_host_of(const consensus::Sender& candidate, Answered done) override;
    void after(Duration delay, std::function<void()> action) override;
    [[nodiscard]] Instant now() const override;
    void log(const MembershipLine& line) override;
    [[nodiscard]] const consensus::Raft& raft() const override { return raft_node_->raft(); }
    [[nodiscard]] const consensus::Identity& identity() const override { return hooks_.identity(); }
    void set_vote_hold(consensus::VoteHoldChanged change) override { raft_node_->set_vote_hold(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override {
        raft_node_->set_campaign_bar(change);
    }
    void found_cluster() override { hooks_.found_cluster(); }

    boost::asio::io_context& core_;
    peer_status::AddressBook book_;
    Hooks hooks_;
    peer_status::MembershipQuery query_;
    peer_status::MembershipQuery bootstrap_query_;
    peer_status::MembershipQuery sole_voter_query_;
    TaskGroup timers_;
    chain_log::ChainLog* raft_node_{nullptr};
    RaftAddress own_;
    std::optional<PeerAnswers> early_responses_;  ///< the responses to query_before_listening()
    Rejoin rejoin_;
    SoleVoterWatch sole_voter_;
};

}  // namespace conductor::daemon
