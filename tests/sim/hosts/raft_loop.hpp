// Runs the real Raft, its admission rule and the replicated head over the simulated network and disk. It does
// the work of core/raft/node, and decides nothing.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "core/conductor/chain_log/head_state.hpp"
#include "core/conductor/member/ports.hpp"
#include "core/raft/consensus/admission.hpp"
#include "process.hpp"

namespace conductor::sim::hosts {

class RaftLoop final : public member::RaftPort, private control::CallPort {
public:
    /// Raised inside a step.
    struct Events {
        std::function<void(const consensus::Output&)> stepped;
        std::function<void(const payload::Envelope&)> head_moved;
        std::function<void()> members_changed;
        std::function<peer_status::View()> peers;  ///< for the transfer strategy
    };
    /// Gets the reason if the request has failed.
    using Done = std::function<void(const std::optional<consensus::Refused>&)>;
    struct Reply {
        consensus::Sender from;
        std::optional<consensus::Message> message;  ///< empty: the connection was closed
    };

    RaftLoop(Process& process, consensus::Settings settings, Events events);
    [[nodiscard]] static consensus::StoredState stored_state(const DataDirectory& data);

    void step(consensus::Input input);
    /// Steps with a request of Raft. An entry succeeds once it is applied, a read once its index is.
    template <class Request>
    void submit(Request request, Done done) {
        request.request_id = consensus::RequestId{++last_request_};
        requests_.emplace(request.request_id, std::move(done));
        step(std::move(request));
    }
    void start();
    void receive(const consensus::Sender& from, const consensus::Message& request,
                 const Respond<Reply>& respond);

    [[nodiscard]] const chain_log::HeadState& state() const { return state_; }
    [[nodiscard]] auto unapplied_block(BlockNumber number) const {
        return state_.unapplied_block(applied_, number);
    }

    [[nodiscard]] control::CallPort& raft_calls() override { return *this; }
    void set_eligibility(const control::Eligibility& is) override;
    [[nodiscard]] bool runs() const override { return runs_; }
    [[nodiscard]] const consensus::Raft& raft() const override { return raft_; }
    [[nodiscard]] std::optional<Instant> leader_contact() const override;
    [[nodiscard]] const consensus::Identity& identity() const override { return admission_.identity(); }
    [[nodiscard]] std::string cluster_id() const override { return to_text(admission_.mark(raft_)); }
    [[nodiscard]] std::string refused_leader() const override;
    [[nodiscard]] control::StoredChain applied_chain() const override { return state_.applied_chain(); }
    [[nodiscard]] control::StoredChain logged_chain() const override { return state_.logged_chain(applied_); }
    [[nodiscard]] std::optional<control::CommitError> refusal(const payload::Envelope& block) const override;
    void append(const payload::Envelope& block, control::CommitDone done) override;
    void reset_head(const payload::Envelope& head, control::CommitDone done) override {
        process_.world.judge_of(process_.host).log_reset(process_.host);
        propose(payload::reset_entry(head), done);
    }
    void bootstrap(const std::string& address,
                   std::function<void(std::optional<consensus::RejectReason>)> done) override;
    void found_cluster() override;
    void transfer(const ServerId& target, bool named, std::function<void(const TransferResult&)> done) override;
    void set_vote_hold(consensus::VoteHoldChanged change) override { step(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override { step(change); }
    void set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared) override {
        raft_.set_fast_failover_peers(std::move(peers), std::move(spared));
    }
    void set_proposal_interval(std::optional<Duration> interval) override {
        raft_.set_proposal_interval(interval);
    }

    [[nodiscard]] bool holds_lease() const override { return raft_.holds_lease(now()); }
    [[nodiscard]] control::LeaderView leader() const override;
    [[nodiscard]] control::MembershipView membership() const override;
    [[nodiscard]] std::string not_ready() const override;

    bool node_answered{false};      ///< until then the member is starting
    const Block* fetched{nullptr};  ///< the result of control::FetchPayload

private:
    using TakeAnswer = std::function<void(control::Answer)>;
    void make(const control::Action& action, TakeAnswer done) override;
    void abandon(control::Call /*call*/) override {}
    void confirm(const TakeAnswer& done);
    void propose(const Bytes& command, const control::CommitDone& done);
    [[nodiscard]] Instant now() const { return process_.world.schedule.now(); }
    [[nodiscard]] consensus::Sender self() const;
    void perform(consensus::Output out);
    void write(consensus::Write update);
    void send(consensus::OutgoingMessage outgoing);
    void answered(const ServerId& peer, consensus::Exchange exchange, const Result<Reply, Loss>& reply);
    void respond(consensus::Exchange exchange, std::optional<consensus::Message> message);
    void answer_requests(const consensus::Output& out);
    void apply();
    void save_identity();
    void arm();

    Process& process_;
    Events events_;
    std::vector<consensus::Entry> log_;  // with the entries that are not on disk yet
    consensus::Admission admission_;
    consensus::Raft raft_;
    chain_log::HeadState state_;
    LogIndex applied_;
    consensus::Configuration members_;
    std::map<ServerId, std::string> addresses_;  // also of removed members, which get a last message
    std::deque<consensus::Input> inputs_;
    bool stepping_{true};  // inputs wait for start()
    bool runs_{false};
    Instant armed_{Instant::max()};

    std::uint64_t last_request_{0};
    consensus::RequestId founding_;
    std::uint64_t last_exchange_{0};
    std::map<consensus::RequestId, Done> requests_;
    std::multimap<LogIndex, Done> entries_;
    std::multimap<LogIndex, Done> reads_;
    std::map<consensus::Exchange, Respond<Reply>> serving_;
    std::multimap<WriteTicket, consensus::OutgoingMessage> promises_;
    std::string refused_leader_;
    Instant refused_at_{};
};

}  // namespace conductor::sim::hosts
