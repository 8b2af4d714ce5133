// The control loop as a state machine: step(now, event) → decision (docs/design/control-loop.md). It passes
// each event to the parts that own the state, asks the state table, and begins one action. The end of that page
// lists the parts. ControlLoop makes the calls and passes their results in. The policy uses no clock, network
// or entropy, and never waits, so a pause takes effect in the step that receives it. Pure; core thread. Copies
// are independent.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/conductor/control/failed_targets.hpp"
#include "core/conductor/control/feed.hpp"
#include "core/conductor/control/head_attempts.hpp"
#include "core/conductor/control/idle_leader.hpp"
#include "core/conductor/control/pending_calls.hpp"
#include "core/conductor/control/rate_limit.hpp"
#include "core/conductor/control/retries.hpp"
#include "core/conductor/control/running_action.hpp"
#include "core/conductor/control/transfer_plan.hpp"

namespace conductor::control {

/// Identifies an operator's request. The caller chooses it and never reuses it.
using OperatorRequestId = Ordinal<struct OperatorRequestIdTag>;

// ---- events ------------------------------------------------------------------------------------------------

struct Tick {};  ///< next_deadline() has come
struct RoleChanged {
    bool leads{false};
    Term term;
    bool leader_known{false};  ///< this member or another is known to lead now
    bool by_chance{false};     ///< it has won an election that no leader has asked for
    bool drained{false};       ///< an operator is about to stop it
    BlockNumber logged{};      ///< the newest block of its log, which it may not have applied yet
    ServerId leader{};         ///< the other member that leads, if one is known
};
/// The health status after a round of checks, changed or not. It also makes the policy ask whether the node
/// sequences.
struct HealthReported {
    HealthStatus health;
    bool again{false};  ///< already reported in this round, so it is not logged again
};
struct PeersSeen {
    peer_status::View view;
};
struct HeadMoved {
    Head head;
    std::uint64_t timestamp_s{0};
};  ///< the replicated head, as applied here
/// The node has confirmed that it uses a conductor, and the store is open. The policy may act from now on.
struct NodeReady {};
struct NodeLacksConductor {};  ///< it has restarted without one
struct SiblingRefused {};      ///< this leader refused a conflicting payload at the head
struct NodeJudged {
    Standing standing;
};
struct NodeDescribed {
    NodeTraits traits;
};
struct ChainJudged {
    NodeChain verdict{};
};
struct NodeCommanded {};  ///< this conductor has passed an operator's start or override on to the node
struct MembershipChanged {
    bool in_cluster{true};
};
struct StartedByHand {};  ///< the previous process left a sequencer running that it had not started
struct Founded {};        ///< this member has founded the cluster, and has been paused since
struct OverrideSet {
    bool on{false};
};
struct PauseRequest {
    OperatorRequestId request_id;
};
struct ResumeRequest {
    OperatorRequestId request_id;
};
struct WaivePeerCheckRequest {
    OperatorRequestId request_id;
};
/// An operator is about to transfer leadership. The reply says that the sequencer is ready for that.
struct TransferRequest {
    OperatorRequestId request_id;
};
struct StopRequest {};  ///< shut down; answered by Decision::finished
struct Answered {
    Call call;
    Answer answer;
};
using Event =
    std::variant<Tick, RoleChanged, HealthReported, PeersSeen, HeadMoved, NodeReady, NodeLacksConductor,
                 SiblingRefused, NodeJudged, NodeSeen, NodeDescribed, MembershipChanged, StartedByHand, Founded,
                 OverrideSet, PauseRequest, ResumeRequest, WaivePeerCheckRequest, TransferRequest, StopRequest,
                 Answered, ChainJudged, NodeCommanded>;

// ---- decisions ---------------------------------------------------------------------------------------------

struct Reply {
    OperatorRequestId request_id;
    std::string error;  ///< empty on success
};

/// The caller carries these out in the order of the members.
struct Decision {
    std::vector<Call> abandon;  ///< calls to cancel; their responses are ignored
    std::vector<Reply> replies;
    std::vector<Action> actions;  ///< at most one per CallTarget is in flight
    std::vector<Line> lines;
    std::vector<Count> counts;
    bool poll{false};      ///< new reports of the other members are needed
    bool look{false};      ///< a new look at this member's node is needed
    bool finished{false};  ///< the shutdown is complete, and the process may exit
};

class Policy {
public:
    Policy(PolicySettings settings, Instant now);

    [[nodiscard]] Decision step(Instant now, const Event& event);
    /// The latest time for the next Tick, which may be in the past. Empty if there is no deadline.
    [[nodiscard]] std::optional<Instant> next_deadline() const;
    /// Reports the time of the last message from the leader, for the following steps.
    void set_leader_contact(Instant at) { s_.leader_contact = at; }
    /// Reports the members that answer this leader in Raft, for the following steps.
    void set_contacts(std::vector<Contact> members) { s_.contacts = std::move(members); }
    /// Reports a commit that has arrived. Its time on the way to a quorum is not the node's fault.
    void block_offered(Instant at, BlockNumber number);
    /// Reports any commit, also one that is refused at once.
    void commit_offered() { s_.sequencer.commit_offered(); }
    /// Reports a commit that the RPC server has refused for its address.
    void public_commit_refused(Instant now);
    /// This process has not run for `late`. Returns whether that has extended the wait for a late block.
    bool conductor_stalled(Instant now, Duration late) { return watch_.stalled(now, late); }
    /// Without a block timeout, a healthy leader gets this long after the last block. Zero: no limit.
    void set_stall_limit(Duration limit) { watch_.set_stall_limit(limit); }

    [[nodiscard]] const Protections& protections() const { return s_.protections; }
    [[nodiscard]] const BlockWatch& block_watch() const { return watch_; }
    /// Adds what this member's rank consists of, apart from its health.
    void fill(Instant now, peer_status::Status& status) const;
    /// See transfer_plan.hpp for both.
    [[nodiscard]] std::optional<Duration> commit_wait() const {
        return control::commit_wait(settings_, s_, watch_);
    }
    [[nodiscard]] std::optional<Duration> seal_wait(Instant now) const {
        return commit_wait() ? control::seal_wait(now, watch_) : std::nullopt;
    }
    [[nodiscard]] bool witness() const { return settings_.witness; }
    [[nodiscard]] const Situation& situation() const { return s_; }
    /// Why this member does not act, or does not start its sequencer although it leads.
    [[nodiscard]] std::optional<WaitReason> wait_reason(Instant now) const;
    /// The failure of the last start; empty if it succeeded or there was none in this term.
    [[nodiscard]] std::optional<StartFailure> start_refusal() const {
        return term_ ? term_->starts.failure() : std::nullopt;
    }
    /// Why the node has failed to continue the replicated head in this or an earlier term; empty if it has not.
    [[nodiscard]] std::optional<StartFailure> head_refusal() const {
        return s_.head ? at_head_.refusal(feed_.node_head() < s_.head->number) : std::nullopt;
    }
    /// Starts have been failing for `wedged_after`, or the failure needs an operator.
    [[nodiscard]] bool start_wedged(Instant now) const {
        return term_ && term_->starts.wedged(now, settings_.wedged_after);
    }
    /// Whether the node may have `offered` acknowledged although this policy has not started it. It may not if
    /// another member holds back a start. `newest` is the newest block in the log.
    [[nodiscard]] bool uncontested(const Head& offered, const std::optional<Head>& newest) const;
    /// As leader, this member would not start its sequencer, because another member is overridden.
    [[nodiscard]] bool awaits_end_of_override() const {
        return override_obstacle(settings_.start, s_.peers).has_value();
    }
    [[nodiscard]] bool awaits_certificate() const {
        return s_.acts_as_leader() && !s_.has_successor && term_->choice.verdict().awaits_certificate;
    }
    [[nodiscard]] bool spares_only_copy() const {
        return s_.acts_as_leader() && !s_.has_successor && term_->choice.spares_only_copy(leader_inputs());
    }
    [[nodiscard]] bool starts_sequencer() const { return std::holds_alternative<Starting>(action_); }
    [[nodiscard]] bool stop_in_flight() const { return calls_.has<StopSequencer>(); }
    /// While this holds, the node must hear that it does not lead, or its stop could wait for ever.
    [[nodiscard]] bool stops_node() const { return settings_.added.unblocks_stop && stop_in_flight(); }
    [[nodiscard]] const AddedRules& added_rules() const { return settings_.added; }
    /// The state relative to `now`: policies with equal texts behave equally. Defined in
    /// tests/model/fingerprint.cpp.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    /// It exists only while this member leads, so nothing of a term outlasts it.
    struct TermAsLeader {
        LeaderChoice choice;
        IdleLeader idle;
        SequencerStart start;
        BlockNumber inherited{};  ///< up to this block, the head moves by the work of earlier leaders
        StartRecord starts{};
        std::optional<Instant> settle_until{};  ///< no action begins until then, because a transfer may succeed
        bool warned_two_active{false};
        bool refused_public_commit{false};
    };
    /// The state table's last choice. It outlasts the action, whose failure or success refers to it.
    struct LastChoice {
        LoopAction action{LoopAction::follow};
        LoopState began_in{};
    };
    /// Operators' requests that have no reply yet.
    struct Requests {
        std::vector<OperatorRequestId> resumes;    ///< they wait for a query
        std::vector<OperatorRequestId> transfers;  ///< they wait for a stop
    };
    struct Shutdown {
        std::optional<Instant> deadline;
        bool finished{false};
    };

    // Events.
    void on(const Tick&) {}
    void on(const RoleChanged& event);
    void on(const HealthReported& event);
    void on(const PeersSeen& event);
    void on(const HeadMoved& event);
    void on(const NodeReady& event);
    void on(const NodeLacksConductor& event);
    void on(const SiblingRefused&);
    void on(const NodeJudged& event);
    void on(const NodeSeen& event);
    void on(const NodeDescribed& event);
    void on(const ChainJudged& event);
    void on(const NodeCommanded&) { s_.sequencer.start_sent(); }
    void on(const MembershipChanged& event);
    void on(const StartedByHand&) { s_.sequencer.set_started_by(StartedBy::other); }
    void on(const Founded&) { s_.founder = true; }
    void on(const OverrideSet& event) { s_.overridden = event.on; }
    void on(const PauseRequest& event);
    void on(const ResumeRequest& event);
    void on(const WaivePeerCheckRequest& event);
    void on(const TransferRequest& event);
    void on(const StopRequest&);
    void on(const Answered& event);
    void end_term(Term ended);
    void deliver(const Task& task, const Answer& answer);
    void query_answered(const Answer& answer);
    void expire();

    // The choice of the next action.
    void advance();
    void while_idle();
    void review_leadership();
    void cancel_outdated_action(LoopAction chosen);
    void begin(LoopAction chosen);

    // The actions.
    void follow();
    void begin_stop(LoopAction action);
    /// Returns the error, if any.
    std::string note_stop(const Answer& answer);
    void carry_out(StartStep step);
    void start_refused(const StartFailure& refusal);
    void transfer_by_verdict();
    void begin_transfer(HandOverRequest request, Duration wait, bool idle = false);
    void carry_out(HandOverStep step);
    void end_transfer();
    void abort_action();
    void action_succeeded();
    void action_failed(const std::string& error, const char* action, const char* reason);

    // Output.
    void issue(Task task);
    void query_if_due();
    void reply(OperatorRequestId request, const std::string& error = {}) {
        out_.replies.push_back({request, error});
    }
    void answer_resumes(const std::string& error);
    void log(Line line) { out_.lines.push_back(std::move(line)); }
    void count(Count count) { out_.counts.push_back(count); }

    template <class Kind>
    [[nodiscard]] bool runs() const {
        return std::holds_alternative<Kind>(action_);
    }
    [[nodiscard]] bool settles() const { return term_ && term_->settle_until; }
    [[nodiscard]] StartInputs start_inputs() const;
    /// These two need a term.
    [[nodiscard]] LeaderInputs leader_inputs() const;
    [[nodiscard]] Instant transfer_allowed_at() const;

    PolicySettings settings_;
    Instant now_;
    Situation s_;
    Decision out_;  ///< of the present step
    std::optional<TermAsLeader> term_;
    RunningAction action_;
    LastChoice chosen_;
    std::optional<Instant> recheck_at_;  ///< when the choice may change without an event
    PendingCalls calls_;
    Retries retries_{settings_.backoff};
    BlockWatch watch_{settings_.block_timeout, settings_.turn, settings_.long_turn};
    Feed feed_{Feed::grace_for(settings_.block_timeout)};
    HeadAttempts at_head_{{}, settings_.target_memory};
    RateLimit rate_limit_{settings_.election_refill};
    FailedTargets failed_targets_{settings_.target_memory};
    Requests waiting_;
    Shutdown shutdown_;
};

}  // namespace conductor::control
