// The interfaces through which RPC methods reach Raft and the control loop. Callers depend on neither the Raft
// implementation nor the store. Each interface states its thread and its time limit.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/payload/envelope.hpp"
#include "core/lib/base/bytes.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::control {

/// The reason for a failed commit. As in op-conductor, `text` follows `failed to apply payload envelope: `, or
/// `… to FSM: ` if `from_state_machine` is set.
struct CommitError {
    std::string text;
    bool from_state_machine{false};
    bool outcome_unknown{false};  ///< the entry may still be committed (leadership lost, shutting down)
    bool of_other_chain{false};   ///< the member's node lacks the block's parent
};
using CommitDone = std::function<void(Result<void, CommitError>)>;

/// Stores payloads on a quorum.
class Committer {
public:
    virtual ~Committer() = default;
    /// Any thread. `done` runs exactly once on the core thread: with success after a quorum has the payload on
    /// disk and this member has applied it, or with an error. A loss of leadership ends the wait. `caller` is
    /// the client's `host:port`.
    virtual void commit(payload::Envelope envelope, std::string caller, CommitDone done) = 0;
};

struct LeaderView {
    ServerId id;
    std::string address;
};
struct MembershipView {
    std::vector<consensus::Server> servers;
    LogIndex version;
    bool known{false};  ///< false: no configuration exists yet
};

/// This member's view of the cluster. Any thread; never blocks.
class RaftView {
public:
    virtual ~RaftView() = default;
    /// This member leads, and its lease is valid at the time of the call.
    virtual bool holds_lease() const = 0;
    virtual LeaderView leader() const = 0;
    virtual MembershipView membership() const = 0;
    /// The reason that `/readyz` gives; empty if this member is ready.
    virtual std::string not_ready() const = 0;
};

/// The state of the control loop. Any thread; never blocks.
class ControlView {
public:
    virtual ~ControlView() = default;
    virtual bool paused() const = 0;
    virtual bool stopped() const = 0;
    /// The loop's current health status; true before the first check.
    virtual bool sequencer_healthy() const = 0;
    virtual bool leader_overridden() const = 0;
    /// Another member produces the blocks, or may do so, even if this one leads or is overridden.
    virtual bool declines_traffic() const = 0;
};

/// Receives the result of an operator's request. An empty error means success.
using OperatorDone = std::function<void(std::string error)>;
/// The error of a follower, in the words of hashicorp/raft, which clients match.
inline constexpr const char* not_leader_error = "node is not the leader";

/// Sets or clears the override, which makes this member report leadership regardless of Raft.
struct LeaderOverride {
    bool on{false};
    std::optional<std::chrono::seconds> lasts{};  ///< empty: it does not expire
    std::string by{};                             ///< the caller, as `host:port` or `name@host:port`
    bool from_node{false};     ///< the call had no arguments, as that of kona-node and Base's node
    bool only_repeats{false};  ///< the caller may not begin an override
};

/// Which restarts a pause survives without `paused.persist`. A later value includes the earlier ones.
enum class PauseLasts : std::uint8_t {
    until_restart,      ///< as in op-conductor, whose users rely on that
    until_first_block,  ///< every restart while the Raft log has no block
    until_resume,
};

struct PauseOrder {
    std::string by{};       ///< the caller
    bool described{false};  ///< the caller has given the two values below
    std::string reason{};
    bool drain{false};  ///< the member is about to be stopped
    PauseLasts lasts{PauseLasts::until_restart};
    bool hold{false};  ///< the drain of the whole host, which is kept apart from the member's own pause
};

/// What a resume ends. The member acts again when neither a hold nor its own pause is left.
enum class Ends : std::uint8_t { both, hold, own_pause };

/// Operators' requests to the control loop. Any thread. Each `done` runs exactly once on the core thread,
/// unless the loop has been destroyed.
class ControlOperator {
public:
    virtual ~ControlOperator() = default;
    /// No start or stop is issued after `done`. Does not wait for calls in flight. `by` is the caller.
    virtual void pause(std::string by, OperatorDone done) = 0;
    /// As pause(). An operator that keeps records stores the reason too.
    virtual void pause_for(PauseOrder order, OperatorDone done) { pause(std::move(order.by), std::move(done)); }
    /// First asks the node whether it sequences, within the timeout of that call.
    virtual void resume(OperatorDone done) = 0;
    /// As resume(). Only an operator that keeps records has holds.
    virtual void resume_from(Ends, OperatorDone done) { resume(std::move(done)); }
    /// Lets the leader start without the reports of other members, until the next successful start
    /// (docs/design/control-loop.md#empty-log). Leader only.
    virtual void waive_peer_check(OperatorDone done) = 0;
    /// Changes RPC responses, never the actions of the loop.
    virtual void override_leader(LeaderOverride request, OperatorDone done) = 0;
    /// Begins the shutdown of the process. `done` runs before the process ends.
    virtual void stop(OperatorDone done) = 0;
};

enum class MemberChange : std::uint8_t { add_voter, add_nonvoter, demote_voter, remove };
struct ChangeRequest {
    MemberChange change{};
    ServerId id;
    std::string address;  ///< for add_voter and add_nonvoter
    LogIndex version;     ///< the expected version of the membership; 0: any
    /// Optional. Called at most once, before a successful `done`, with advice for the operator.
    std::function<void(std::string)> warn{};
};

/// Operators' requests to the cluster. Any thread. Each `done` runs exactly once on the core thread, unless
/// Raft has been stopped. Errors have op-conductor's texts.
class ClusterOperator {
public:
    virtual ~ClusterOperator() = default;
    /// A new member must accept a test connection first. Succeeds once the change is committed.
    virtual void change(ChangeRequest request, OperatorDone done) = 0;
    /// Without a `target` the best member; an empty id matches no member. Limited by `raft.transfer-timeout`.
    virtual void transfer(std::optional<ServerId> target, std::string address, std::string by,
                          OperatorDone done) = 0;
    /// Makes the newest block of this member's execution client the replicated head, even if its number is
    /// lower. The block must have `hash`. Leader only, and only if every member is known to run conductord.
    virtual void reset_head(BlockHash hash, OperatorDone done) = 0;
};

}  // namespace conductor::control
