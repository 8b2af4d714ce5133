// conductord on a simulated host. Every decision is made by the product's own pure code. This class only
// connects those parts, as core/daemon does, with simulated calls in place of sockets, plugins and files.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/conductor/control/control_loop.hpp"
#include "core/conductor/control/orders.hpp"
#include "core/conductor/control/reminders.hpp"
#include "core/daemon/cluster/readiness.hpp"
#include "core/daemon/operator/leadership_history.hpp"
#include "core/daemon/rules/member_report.hpp"
#include "core/daemon/rules/rejoin.hpp"
#include "core/daemon/rules/reorganisation_follower.hpp"
#include "core/daemon/rules/sole_voter_watch.hpp"
#include "core/lib/base/json_view.hpp"
#include "raft_loop.hpp"
#include "settings.hpp"

namespace conductor::sim::hosts {

struct RpcRequest {
    std::string method;
    std::string params;  ///< JSON
    std::string query;   ///< of the URL
    std::string caller;
};
struct RpcAnswer {
    std::string text{"null"};  ///< the result as JSON, or the error message
    std::int64_t code{0};      ///< 0: success; negative: of JSON-RPC; positive: an HTTP status
    std::string data{};
};

class Conductor final : public Process,
                        control::CoreLoop,
                        control::CallPort,
                        control::ControlObserver,
                        control::HealthCheck,
                        daemon::MembershipPorts,
                        daemon::Clock,
                        daemon::NodeQueries {
public:
    /// Stamps the host's data directory. Returns why the daemon does not start on it, or an empty text.
    [[nodiscard]] static std::string open_directory(Host& its_host);
    explicit Conductor(Host& its_host);
    void begin();

    // Calls of its node.
    [[nodiscard]] bool claims_leadership() const {
        return (raft_.holds_lease() && node_probes_ == 0 && !loop_.stops_node()) || loop_.leader_overridden();
    }
    void commit(const payload::Envelope& block, const Respond<bool>& respond,
                const std::optional<control::Head>& checked = {});
    /// `conductor_overrideLeader` without arguments.
    void node_calls_back();

    // Calls of other conductors.
    void receive(const consensus::Sender& from, const consensus::Message& request,
                 const Respond<RaftLoop::Reply>& respond);
    /// The process of that member has ended, and its host refuses connections.
    void connection_closed(const std::string& member);

    // Calls of conductorctl.
    void report(const Respond<cluster_view::Report>& respond);
    void serve(const RpcRequest& request, const Respond<RpcAnswer>& respond);

private:
    using TakeAnswer = std::function<void(control::Answer)>;
    using Done = control::OperatorDone;

    // ---- conductor.cpp: Raft, the control loop and the node ----
    void start_raft(const std::optional<daemon::PeerAnswers>& early);
    void stepped(const consensus::Output& out);
    void head_moved(const control::Head& head);
    void members_changed();
    void every_second();
    void check_reminders();
    [[nodiscard]] const daemon::NodeStanding& standing() const { return watch_.standing(); }
    void read_head(Duration limit, std::function<void(std::optional<control::Link>)> done) override;
    void read_block(BlockNumber number, TakeAnswer done) override;
    void read_evidence(const control::Link& newest,
                       std::function<void(std::optional<daemon::Evidence>)> done) override;
    void read_payload(const control::Head& block, PayloadDone done) override;
    void propose(const Bytes& command, const Done& done);
    void ask_node(const control::Task& task, Duration limit, const TakeAnswer& done);
    [[nodiscard]] control::Answer node_answer(const control::Task& task);
    void ask_raft(const control::Task& task, const TakeAnswer& done);
    [[nodiscard]] control::Ranked rank() const;

    [[nodiscard]] Instant now() const override { return world.schedule.now(); }
    [[nodiscard]] std::chrono::nanoseconds wall() const override;
    void post(std::function<void()> work) override { later({}, std::move(work)); }
    void wake_at(Instant when, std::function<void()> work) override;
    void cancel_alarm() override { ++alarm_; }
    void make(const control::Action& action, TakeAnswer done) override;
    void abandon(control::Call /*call*/) override {}
    void write_log(const control::Line& line) override;
    void count(const control::Count& /*count*/) override {}
    void round_ended(const control::HealthStatus& /*health*/) override {}
    void judge(Duration limit, std::function<void(std::optional<control::Finding>)> done) override;

    // ---- conductor_peers.cpp: what members tell each other ----
    [[nodiscard]] daemon::MemberParts parts() const;
    void own_status(const Respond<peer_status::Status>& respond);
    [[nodiscard]] cluster_view::Report current_report();
    [[nodiscard]] const Host* peer_host(const ServerId& id) const;
    [[nodiscard]] std::string rpc_host(const ServerId& id) const;
    void poll();
    void publish_view();
    [[nodiscard]] peer_status::PeerAnswer answer_membership(const Host& asking);

    void ask(Purpose purpose, Answered done) override;
    void ask_host_of(const consensus::Sender& /*candidate*/, Answered done) override { done({}); }
    void after(Duration delay, std::function<void()> action) override { later(delay, std::move(action)); }
    void log(const daemon::MembershipLine& line) override;
    [[nodiscard]] const consensus::Raft& raft() const override { return raft_.raft(); }
    [[nodiscard]] const consensus::Identity& identity() const override { return raft_.admission().identity(); }
    void set_vote_hold(consensus::VoteHoldChanged change) override { raft_.step(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override { raft_.step(change); }
    void found_cluster() override { raft_.found_cluster(); }

    // ---- conductor_orders.cpp: pause and override ----
    [[nodiscard]] control::OrderFacts order_facts() const;
    void pause(const control::PauseOrder& order, Done done);
    void resume(Done done);
    void override_leader(const control::LeaderOverride& order, Done done);
    [[nodiscard]] control::OperatorRequestId track(Done done);
    void carry_out(const control::Orders::Effects& effects);
    void perform(const control::order::Save& save);
    void perform(const control::LeaderOverride& order);
    void perform(const control::order::PauseLoop& effect);
    void perform(const control::order::ResumeLoop& effect);
    void perform(const control::order::StopNode& effect);
    void perform(const control::order::ProbeNode& effect);
    void probe_node(const std::function<void(bool overridden)>& done);
    void perform(const control::order::Transfer& effect);
    void perform(const control::Reply& reply);
    void perform(const control::Line& line) { write_log(line); }

    // ---- conductor_rpc.cpp: the methods that conductorctl calls ----
    void bootstrap(const Done& done);
    void change_members(consensus::Change change, const std::vector<json::View>& params, const Done& done);
    void transfer(const ServerId& target, const Done& done);
    void await_successor(const ServerId& target, LogIndex last, Instant until, const Done& done);
    void reset_head(const std::string& hash, const Done& done);
    void call_node(const std::string& method, const std::string& argument, const Respond<RpcAnswer>& respond);

    const ServerId self_;
    const std::string version_{"simulated"};
    const HostSettings& settings_;
    RaftLoop raft_;
    daemon::Readiness readiness_;
    control::ControlLoop loop_;
    peer_status::Table table_;
    control::Orders orders_;
    control::Reminders reminders_;
    daemon::NodeWatch watch_;
    daemon::ReorganisationFollower follower_;
    daemon::Rejoin rejoin_;
    daemon::SoleVoterWatch sole_voter_;

    daemon::LeadershipHistory history_{[this] {
        return cluster_view::Event{
            .unix_ms = world.unix_ms(), .term = raft().term().value(), .member = host.id};
    }};
    bool raft_runs_{false};
    consensus::VoteHold vote_hold_{consensus::VoteHold::none};
    std::set<ServerId> fast_failover_peers_;
    const Block* fetched_{nullptr};
    std::uint64_t alarm_{0};
    std::uint64_t poll_{0};
    std::uint64_t order_tick_{0};
    int node_probes_{0};
    std::uint64_t last_order_{0};
    std::map<control::OperatorRequestId, Done> open_orders_;
};

}  // namespace conductor::sim::hosts
