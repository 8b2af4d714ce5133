// One member of the cluster: its control loop, its orders, its table of the others, its judgement of its node
// and of commits, the rules for joining and founding a cluster, and what it reports. Every decision that can
// stop or fork the chain is made in here, so the simulator proves the code that the daemon runs. It reaches the
// world only through its ports. Pure; core thread, unless stated otherwise.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/control/control_loop.hpp"
#include "core/conductor/control/gossip_evidence.hpp"
#include "core/conductor/control/reminders.hpp"
#include "core/conductor/member/chain_watch.hpp"
#include "core/conductor/member/commit_judge.hpp"
#include "core/conductor/member/leadership_history.hpp"
#include "core/conductor/member/operator_moves.hpp"
#include "core/conductor/member/order_keeper.hpp"
#include "core/conductor/member/readiness.hpp"
#include "core/conductor/member/rejoin.hpp"
#include "core/conductor/member/reorganisation_follower.hpp"
#include "core/conductor/member/sole_voter_watch.hpp"

namespace conductor::member {

struct Settings {
    std::string version;
    control::PolicySettings policy;
    control::HealthSchedulerSettings health;
    control::OrderSettings orders;
    MembershipSettings membership;
    peer_status::Settings peers;
    Duration look_limit{};     ///< for the node's answers in a report
    bool refuse_rivals{true};  ///< `commit.on-sibling` is `refuse`
    bool fast_failover{true};  ///< `raft.fast-failover`
};

/// All references outlive the member.
struct Ports {
    Clock& clock;
    RaftPort& raft;
    NodeQueries& node;
    PeerPort& peers;
    SavedState& saved;
    control::ControlObserver& observer;
    std::vector<control::HealthCheck*> checks;  ///< as Settings::health names them
    std::function<void()> request_exit;         ///< an operator asks the process to stop
    std::function<bool()> relays;               ///< flashblocks are being relayed
};

class Member final : public control::Committer, private MembershipPorts, private control::ControlObserver {
public:
    /// Restores a saved override at once, so that no other member ever misses it.
    Member(Settings settings, Ports ports);
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    // ---- the start, in this order (member.cpp) ----
    /// This process has locked the data directory, and reads the rest of its saved state.
    void restore();
    /// Whether the other conductors must be asked about this member before its Raft port opens.
    [[nodiscard]] bool asks_before_listening(const consensus::StoredState& stored);
    /// The log is open, and Raft has not begun.
    void open();
    /// Raft runs, and has had no message yet. The arguments are as in Rejoin::begin().
    void begin(std::vector<std::string> own_addresses, const std::optional<PeerAnswers>& early);
    /// `raft.bootstrap` has neither founded a cluster nor been given up yet.
    [[nodiscard]] bool may_yet_found() const { return rejoin_.undecided(); }
    /// The start is complete, so orders may call the node.
    void started() { orders_.open(); }
    /// At any time: op-node has confirmed that it uses a conductor. The loop acts once the log is open too.
    void node_confirmed();

    // ---- the end ----
    /// Hands over if necessary. `finished` follows in bounded time.
    void shut_down(std::function<void()> finished);
    /// The member makes no further call to a port.
    void stop();

    // ---- events of Raft, in its order; they may come from inside a step ----
    void elected(Term term);
    void stepped_down(const consensus::SteppedDown& down);
    void leader_changed(const consensus::LeaderChanged& change);
    void head_moved(const payload::Envelope& block);
    void members_changed();
    void vote_requested(const consensus::Sender& candidate);
    /// A leader has called this member, although it is a sole voter.
    void leader_called(const consensus::Sender& leader);
    void vote_hold_changed(consensus::VoteHold hold) { rejoin_.vote_hold_changed(hold); }

    /// A round of polls has put its results into table().
    void peers_polled();

    // ---- what the owner finds out from time to time ----
    /// An operator's start or override has been passed on to the node.
    void node_commanded() { loop_.node_commanded(); }
    /// The ids of the members to whose Raft port this one cannot connect.
    void cannot_dial(std::vector<std::string> ids) { cannot_dial_ = std::move(ids); }

    // ---- calls of the node; any thread ----
    /// Only after open().
    void commit(payload::Envelope envelope, std::string caller, control::CommitDone done) override;
    /// The RPC server has refused a commit for the address of its caller, or else for its credential.
    void caller_refused(std::string error, bool for_address);
    /// `conductor_leader` must answer `false` although this member leads.
    [[nodiscard]] bool denies_leadership() const { return ports_.node.probing() || loop_.stops_node(); }

    // ---- calls of operators ----
    [[nodiscard]] OrderKeeper& orders() { return orders_; }
    [[nodiscard]] OperatorMoves& moves() { return moves_; }
    void replace_checks(const std::vector<control::CheckPlan>& plans,
                        std::vector<control::HealthCheck*> checks) {
        loop_.replace_checks(plans, std::move(checks));
    }
    void set_stall_limit(Duration limit) { loop_.set_stall_limit(limit); }
    void bootstrap(const control::OperatorDone& done);

    // ---- reports (member_report.cpp); the first two ask the node for its head ----
    void own_status(std::function<void(peer_status::Status)> done);
    void report(std::function<void(report::Report)> done);
    /// This member leads, the chain stands, and no node is known to have the replicated head.
    [[nodiscard]] bool stranded() const;
    [[nodiscard]] control::OrderFacts order_facts() const;
    [[nodiscard]] peer_status::View peers() const;
    [[nodiscard]] const control::ControlLoop& loop() const { return loop_; }
    [[nodiscard]] const NodeStanding& node() const { return watch_.standing(); }
    [[nodiscard]] const std::optional<control::NodeTraits>& node_traits() const { return traits_; }
    [[nodiscard]] bool publishes_unstored() const;
    [[nodiscard]] bool has_foreign_node() const { return node_chain_ == control::NodeChain::foreign; }
    /// The node is foreign, and its sequencer is not one that this conductor must stop.
    [[nodiscard]] bool keeps_off_node() const;
    [[nodiscard]] peer_status::Table& table() { return table_; }
    [[nodiscard]] Readiness& readiness() { return readiness_; }
    [[nodiscard]] LeadershipHistory& history() { return history_; }

private:
    [[nodiscard]] control::ControlLoop::Dependencies loop_dependencies();
    [[nodiscard]] OrderKeeper::Dependencies order_dependencies();
    [[nodiscard]] ReorganisationFollower::Dependencies follower_dependencies();
    [[nodiscard]] bool raft_runs() const { return open_ && ports_.raft.runs(); }
    [[nodiscard]] control::StoredChain applied_chain() const;
    [[nodiscard]] std::vector<control::Contact> contacts_within(Duration time) const;
    [[nodiscard]] OperatorMoves::Dependencies move_dependencies();
    void choose_successor(const OperatorMoves::Chosen& done);
    void read_own_head(BlockHash hash, const NodeQueries::PayloadDone& done);
    void hand_over(const ServerId& target);
    void await_end_of_hold(Instant until, const std::function<void()>& finished);
    void poll_sooner();
    void watch_import(const control::Head& block, Duration delay);
    void create_cluster(const control::OperatorDone& done);
    void give_way_to(const consensus::Sender& leader);
    void enable_loop_if_ready();
    void stop_node(const NodeQueries::StopConfirmed& done);
    void judge_chain();
    void tick();
    void check_reminders();
    void check_catch_up();
    [[nodiscard]] std::string missing_in_log() const;
    [[nodiscard]] std::string missing_at_node() const;
    void save_history();
    void update_fast_failover(const peer_status::View& view);

    // member_commits.cpp
    [[nodiscard]] CommitJudge::Dependencies judge_dependencies();
    [[nodiscard]] std::string stray_caller() const;

    // member_waits.cpp
    void note_wait();
    void note_refusal(report::RefusedCommit refused);

    // member_questions.cpp
    void watch_traits();
    void watch_chain();
    [[nodiscard]] peer_status::Tristate node_has_peers() const;
    void watch_conductor_flag();
    void node_uses_conductor(bool uses);

    [[nodiscard]] report::Event event_stamp() const;
    [[nodiscard]] peer_status::Health checked_health() const;
    [[nodiscard]] bool reaches_majority() const;
    void with_facts(std::function<void(const report::Facts&)> done);
    [[nodiscard]] report::Facts current_facts() const;
    [[nodiscard]] report::Report full_report(const report::Facts& facts) const;
    void add_log_end(report::Report& report) const;
    void add_cluster(report::Report& report) const;
    void add_orders(report::Report& report) const;

    // The surroundings of `rejoin_` and `sole_voter_`.
    void ask(Purpose purpose, Answered done) override;
    void ask_host_of(const consensus::Sender& candidate, Answered done) override;
    void after(Duration delay, std::function<void()> action) override;
    [[nodiscard]] Instant now() const override { return ports_.clock.now(); }
    [[nodiscard]] const consensus::Raft& raft() const override { return ports_.raft.raft(); }
    [[nodiscard]] const consensus::Identity& identity() const override { return ports_.raft.identity(); }
    void set_vote_hold(consensus::VoteHoldChanged change) override { ports_.raft.set_vote_hold(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override {
        ports_.raft.set_campaign_bar(change);
    }
    void pause_founder(std::function<void()> saved) override;
    void found_cluster() override { ports_.raft.found_cluster(); }

    // The history is built from the log lines, so they pass through here.
    void write_log(const control::Line& line) override;
    void count(const control::Count& counted) override { ports_.observer.count(counted); }
    void round_ended(const control::HealthStatus& health) override { ports_.observer.round_ended(health); }
    void check_ended(const control::CheckSettings& check, Duration took,
                     const control::Finding& found) override {
        ports_.observer.check_ended(check, took, found);
    }
    void turn_ended(Duration took) override { ports_.observer.turn_ended(took); }

    const Settings settings_;
    const ServerId self_{settings_.policy.self};
    Ports ports_;
    Readiness readiness_{ports_.raft, self_};
    LeadershipHistory history_{[this] { return event_stamp(); }};
    peer_status::Table table_{settings_.peers};
    control::ControlLoop loop_;
    control::Reminders reminders_;
    NodeWatch watch_;
    ReorganisationFollower follower_{follower_dependencies()};
    CommitJudge judge_{judge_dependencies()};
    Rejoin rejoin_{settings_.membership, *this};
    SoleVoterWatch sole_voter_{settings_.membership, *this};
    OrderKeeper orders_{order_dependencies(), settings_.orders};
    OperatorMoves moves_{self_, settings_.policy.transfer_limit, move_dependencies()};

    ChainWatch chain_;
    control::NodeChain node_chain_{control::NodeChain::accepted};
    bool judges_chain_soon_{false};
    std::optional<control::WaitReason> last_wait_, logged_wait_;
    report::RefusedCommit refused_commit_;
    Instant refusal_counts_until_{};
    /// The offers whose parent the node has denied, without a long gap between them.
    struct Denied {
        std::string caller;  ///< of the last one
        Instant first, last;
    };
    std::optional<Denied> denied_;
    std::atomic<bool> posts_refusal_{false};
    std::optional<control::NodeTraits> traits_;
    control::GossipEvidence gossip_;
    std::set<std::string> failing_at_listing_;  ///< the gates that failed when the node last listed its peers
    std::string peer_id_;                       ///< of its node
    std::vector<std::string> cannot_dial_;
    std::set<ServerId> fast_failover_peers_;
    std::set<ServerId> guarding_peers_;                       ///< they have reported `guards_commits`
    std::vector<peer_status::SeenOverride> saved_overrides_;  ///< of other members, as last saved
    std::optional<Instant> reported_override_at_;             ///< its own, to another member
    std::optional<control::Head> stored_at_last_tick_;
    LogIndex committed_at_last_tick_;
    LogIndex committed_before_;  ///< at the tick before that
    Term led_in_;                ///< the last term in which this process was elected
    std::uint64_t polls_{0};
    bool caught_up_{false};  ///< once since the start
    bool asks_caller_{false};
    bool asks_for_flag_{false};
    bool node_was_away_{false};  ///< since it last said whether it uses a conductor
    bool saved_by_hand_{false};
    bool node_confirmed_{false};
    bool open_{false};
    bool stopped_{false};
};

}  // namespace conductor::member
