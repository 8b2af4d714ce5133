// Runs the policy: passes events to it in order of arrival, makes the calls that it requests, and schedules the
// health checks. It makes no decisions and never blocks. An event may be reported from inside a Raft step, so
// it is only queued, and a posted turn processes the queue. An operator gets the response in the turn that
// decides the request. Responses to abandoned calls are dropped. Core thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/conductor/control/health_scheduler.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/control/loop_interfaces.hpp"
#include "core/conductor/control/policy.hpp"

namespace conductor::control {

class ControlLoop final : public ControlView, public ControlOperator {
public:
    struct Dependencies {
        CoreLoop& core;
        CallPort& node;
        CallPort& raft;
        ControlObserver& observer;
        std::vector<HealthCheck*> checks;  ///< as HealthSchedulerSettings::checks
        /// Called at the end of a turn that has changed the eligibility.
        std::function<void(const Eligibility&)> eligibility;
        std::function<void()>
            request_exit;  ///< an operator asks the process to stop; calls shut_down() in turn
        /// Optional. Returns the time of the last message from the leader that this member follows.
        std::function<std::optional<Instant>()> leader_contact{};
        /// Optional. Returns the members that answer this leader in Raft.
        std::function<std::vector<Contact>()> contacts{};
        /// Optional. Asks the other members for their reports now.
        std::function<void()> poll{};
        /// Optional. Looks at this member's node now.
        std::function<void()> look{};
    };
    /// All references in `deps` outlive this object. Posts the first turn, which asks the node whether it
    /// sequences.
    ControlLoop(PolicySettings policy, const HealthSchedulerSettings& checks, Dependencies deps);
    ~ControlLoop() override;
    ControlLoop(const ControlLoop&) = delete;
    ControlLoop& operator=(const ControlLoop&) = delete;

    // Events from Raft. Report them in Raft's order, so that a loss of leadership arrives before the result of
    // the transfer that caused it.
    void elected(Term term, bool by_chance = false, bool drained = false,
                 BlockNumber logged = {});  ///< as in RoleChanged
    void stepped_down(Term term);
    void leader_changed(bool known, Term term = {}, const ServerId& leader = {});
    void head_moved(Head head, std::uint64_t timestamp_s = 0);
    /// A conflicting payload at the head was refused. Not reported with `commit.on-sibling=go`.
    void sibling_refused() { enqueue(SiblingRefused{}); }
    /// Whether this member, as leader in `term`, may acknowledge a block that fits its log. Once the loop has
    /// started the sequencer or admitted a block, the answer is yes for the rest of the term. Until then
    /// Policy::uncontested() decides, and a refusal counts as a conflicting payload.
    [[nodiscard]] bool admits(Term term, const Head& offered, const std::optional<Head>& newest);

    // Other events.
    void peers_seen(peer_status::View view) { enqueue(PeersSeen{std::move(view)}); }
    void node_judged(const Standing& standing) { enqueue(NodeJudged{standing}); }
    void node_seen(const NodeSeen& seen) { enqueue(seen); }
    void node_described(const NodeTraits& traits) { enqueue(NodeDescribed{traits}); }
    void chain_judged(NodeChain verdict) { enqueue(ChainJudged{verdict}); }
    void node_commanded() { enqueue(NodeCommanded{}); }
    void commit_offered() { policy_.commit_offered(); }
    void public_commit_refused() { policy_.public_commit_refused(deps_.core.now()); }
    void membership_changed(bool in_cluster) { enqueue(MembershipChanged{in_cluster}); }
    void founded() { enqueue(Founded{}); }
    void started_by_hand() { enqueue(StartedByHand{}); }
    /// op-node has confirmed that it uses a conductor, and the store is open.
    void node_ready() { enqueue(NodeReady{}); }
    void node_lacks_conductor() { enqueue(NodeLacksConductor{}); }
    /// Stops the sequencer and transfers leadership if needed (docs/design/control-loop.md#shutdown).
    /// `finished` is called within `shutdown_limit`.
    void shut_down(std::function<void()> finished);

    /// As HealthScheduler::replace(). The loop calls no other checks from now on.
    void replace_checks(const std::vector<CheckPlan>& plans, std::vector<HealthCheck*> checks);
    void set_stall_limit(Duration limit) { policy_.set_stall_limit(limit); }

    /// Runs `then` when an operator's transfer may begin (docs/design/control-loop.md#transfer-of-leadership).
    /// `relays`: clients are getting flashblocks of the block in progress.
    void prepare_transfer(bool relays, std::function<void()> then);

    void pause(std::string by, OperatorDone done) override;
    void resume(OperatorDone done) override;
    void waive_peer_check(OperatorDone done) override;
    void override_leader(LeaderOverride request, OperatorDone done) override;
    void stop(OperatorDone done) override;

    /// Makes paused() true until the next pause or resume, and changes nothing else.
    void expect_pause(bool expects) { expects_pause_.store(expects); }
    [[nodiscard]] bool paused() const override { return expects_pause_.load() || paused_.load(); }
    [[nodiscard]] bool stopped() const override { return stopped_.load(); }
    [[nodiscard]] bool sequencer_healthy() const override { return healthy_.load(); }
    [[nodiscard]] bool leader_overridden() const override { return overridden_.load(); }
    [[nodiscard]] bool declines_traffic() const override { return declines_traffic_.load(); }

    /// While this holds, `conductor_leader` must answer `false`. Otherwise op-node's stop waits until its head
    /// is the block that it sealed last, which after a reorganisation never happens. Any thread.
    [[nodiscard]] bool stops_node() const { return stops_node_.load(); }

    /// The block that the node builds now will be discarded, so no client may see its flashblocks. Any thread.
    [[nodiscard]] bool leaves_office() const { return leaves_office_.load(); }

    /// Core thread.
    [[nodiscard]] const Policy& policy() const noexcept { return policy_; }
    [[nodiscard]] std::vector<CheckReport> health_report() const { return scheduler_.report(deps_.core.now()); }
    /// The time of the last change of the health status; empty before the first result. Core thread.
    [[nodiscard]] std::optional<Instant> health_since() const noexcept { return health_since_; }
    [[nodiscard]] std::optional<Instant> certificates_passed_at() const {
        return scheduler_.certificates_passed_at(deps_.core.now());
    }
    [[nodiscard]] bool has_unproven_gate() const { return scheduler_.unproven(deps_.core.now()); }

private:
    template <class Callback>
    [[nodiscard]] auto while_alive(Callback callback) const;
    template <class OperatorRequest>
    void submit(OperatorDone done);
    void enqueue(Event event);
    /// Without a `wait` it runs `then` at once.
    void after_next_commit(std::optional<Duration> wait, std::function<void()> then);
    void end_commit_wait(bool leaves);
    void later(std::function<void()> work);
    void request_turn();
    void turn();
    void carry_out(const Decision& decision);
    void perform(const Action& action);
    void carry_out(const SchedulerOutput& step);
    void note_health(const HealthStatus& health);
    [[nodiscard]] CallPort& port(CallTarget which);
    void set_alarm();
    void judge_traffic();
    [[nodiscard]] Eligibility eligibility() const;

    Dependencies deps_;
    const bool always_eligible_;  ///< `paused.yield-leadership` is off
    Eligibility reported_eligibility_;
    Policy policy_;
    HealthScheduler scheduler_;
    HealthStatus health_;
    std::optional<Instant> health_since_;

    std::deque<Event> inbox_;
    bool turn_requested_{false};
    std::optional<Instant> turn_ended_;  ///< end of the previous turn
    bool finished_{false};

    RoleChanged role_;  ///< as Raft reported it last
    std::optional<Term> admitted_in_;
    std::optional<Head> seen_head_;  ///< the replicated head
    Instant head_seen_at_{};

    std::uint64_t last_request_id_{0};
    std::map<OperatorRequestId, OperatorDone> operator_requests_;
    std::vector<std::function<void()>> on_finished_;
    std::vector<std::function<void()>> after_commit_;
    Instant commit_awaited_until_{};
    Instant alarm_at_{Instant::max()};
    std::map<Call, CallTarget> in_flight_;  ///< neither abandoned nor answered

    // Read by other threads.
    std::atomic<bool> paused_;
    std::atomic<bool> expects_pause_{false};
    std::atomic<bool> stopped_{false};
    std::atomic<bool> healthy_{true};
    std::atomic<bool> overridden_{false};
    std::atomic<bool> declines_traffic_{false};
    std::atomic<bool> stops_node_{false};
    std::atomic<bool> leaves_office_{false};

    std::shared_ptr<void> alive_{std::make_shared<bool>()};  // last member, so callbacks are disabled first
};

}  // namespace conductor::control
