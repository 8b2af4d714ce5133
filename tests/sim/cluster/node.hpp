// One simulated member: the real Raft state machine and head rule, with a simplified node loop over a simulated
// disk and network.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker.hpp"
#include "core/conductor/chain_log/head_state.hpp"
#include "core/conductor/control/action.hpp"
#include "core/conductor/payload/unsafe_head.hpp"
#include "core/raft/consensus/membership.hpp"
#include "disk.hpp"
#include "network.hpp"
#include "node_clock.hpp"
#include "plan.hpp"
#include "schedule.hpp"
#include "trace.hpp"

namespace conductor::sim {

[[nodiscard]] inline bool is_request(const consensus::Message& message) {
    return std::holds_alternative<consensus::AppendRequest>(message) ||
           std::holds_alternative<consensus::VoteRequest>(message) ||
           std::holds_alternative<consensus::SnapshotRequest>(message) ||
           std::holds_alternative<consensus::TimeoutNowRequest>(message);
}
/// Whether the message is an append or a snapshot.
[[nodiscard]] inline bool is_replication(const consensus::Message& message) {
    return std::holds_alternative<consensus::AppendRequest>(message) ||
           std::holds_alternative<consensus::SnapshotRequest>(message);
}

/// Members are called a, b, c …
[[nodiscard]] inline std::size_t index_of(const ServerId& id) {
    return static_cast<std::size_t>(id.text()[0] - 'a');
}

/// The parts of the simulation that all members share.
struct Environment {
    Plan& plan;
    Schedule& schedule;
    Network& network;
    Checker& checker;
    Trace& trace;
    consensus::Random& random;
};
/// The current faults of a disk.
struct DiskFaults {
    Duration flush{std::chrono::milliseconds{1}};  ///< at most
    std::optional<Duration> stall;                 ///< the next flush takes this long
    bool error{false};                             ///< the next flush fails
    bool full{false};                              ///< every write fails
    bool unreadable{false};                        ///< nothing can be opened
};

class Node {
public:
    using MemberIndex = std::size_t;
    Node(Environment& env, MemberIndex member_index, std::unique_ptr<Disk> disk, NodeClock clock);

    void boot();
    /// `power`: the machine dies too, and unflushed data is lost. `silent`: its connections are not reset.
    /// `failing`: a disk error causes the crash.
    void crash(bool power, bool silent, bool failing = false);
    void freeze(Duration span) { frozen_until_ = std::max(frozen_until_, env_.schedule.now() + span); }
    /// Replaces the disk with an empty one. The process must be down.
    void wipe();
    /// Ends the process and damages its disk. Returns false if nothing was damaged.
    [[nodiscard]] bool crash_and_corrupt(consensus::Random& draw);
    /// Whether the member runs, can read all its entries, and has all entries that it acknowledged.
    [[nodiscard]] bool is_intact() const;
    void thaw();
    /// Delivers an input to this run of the process. It is delayed while the process is frozen, and dropped if
    /// that run has ended.
    void deliver(std::uint64_t incarnation, const consensus::Input& input);
    void step(const consensus::Input& input);
    /// Like deliver(), for work outside Raft.
    void run(std::uint64_t incarnation, std::function<void()> work);
    void end_stall();

    consensus::RequestId next_request_id() { return consensus::RequestId{++last_request_id_}; }
    /// Proposes a block on top of the head, if this node may commit now.
    void produce(std::uint64_t salt);
    /// Proposes the head again, if this node is leader but has not confirmed that yet.
    void repeat();
    /// Requests a read-index. The result must not be below `committed`, the cluster's current commit index.
    void read(LogIndex committed);

    // Calls of the control loop. `done` runs once, inside a step, unless the process ends first.
    /// `compared`: the control loop commits its node's head, as with ChainLog::commit_compared().
    void commit(const Checker::Block& block, const Bytes& bytes, std::function<void(bool)> done,
                bool compared = false);
    void confirm(std::function<void(std::optional<control::Confirmed>)> done);
    void transfer(const ServerId& target, std::function<void(bool)> done);
    /// The block with this number, if the log still has it.
    [[nodiscard]] std::optional<std::pair<Checker::Block, Bytes>> payload(BlockNumber number) const;
    [[nodiscard]] control::StoredChain applied_chain() const { return chain_.applied_chain(); }
    [[nodiscard]] bool has_head() const { return head_.head().has_value(); }
    [[nodiscard]] std::size_t voters() const { return consensus::count_voters(raft_->latest_configuration()); }
    [[nodiscard]] Instant local_now() const { return local(); }
    [[nodiscard]] Instant world_time(Instant when) const { return clock_.world(when); }

    [[nodiscard]] bool running() const noexcept { return raft_ != nullptr; }
    [[nodiscard]] Instant frozen_until() const noexcept { return frozen_until_; }
    [[nodiscard]] bool awake() const { return running() && frozen_until_ <= env_.schedule.now(); }
    [[nodiscard]] std::uint64_t incarnation() const noexcept { return incarnation_; }
    [[nodiscard]] const consensus::Sender& sender() const noexcept { return sender_; }
    [[nodiscard]] const consensus::Raft& raft() const { return *raft_; }
    [[nodiscard]] Disk& disk() noexcept { return *disk_; }
    [[nodiscard]] const Disk& disk() const noexcept { return *disk_; }
    [[nodiscard]] LogIndex applied() const noexcept { return applied_; }
    [[nodiscard]] const std::optional<payload::Envelope>& head() const noexcept { return head_.head(); }
    /// Empty if a snapshot covers the index.
    [[nodiscard]] std::optional<consensus::Position> log_at(LogIndex index) const;
    [[nodiscard]] std::uint64_t steps() const noexcept { return steps_; }
    [[nodiscard]] std::uint64_t snapshots_sent() const noexcept { return snapshots_sent_; }
    /// The end of its lease, in global time.
    [[nodiscard]] Instant leading_until() const noexcept { return leading_until_; }
    /// The current result of `conductor_leader`.
    [[nodiscard]] bool claims_leadership() const;
    /// Whether it leads as the sole voter.
    [[nodiscard]] bool leads_alone() const;
    [[nodiscard]] std::string text() const;
    DiskFaults disk_faults;
    bool empty_at_boot{false};

    // Events for the control loop, raised inside a step.
    std::function<void()> on_death = [] {};
    bool controlled{false};  ///< a control loop decides when this member produces blocks
    std::function<void(Term)> on_elected = [](Term) {};
    std::function<void(Term)> on_stepped_down = [](Term) {};
    std::function<void(bool)> on_leader = [](bool) {};
    std::function<void(peer_status::Head)> on_head = [](peer_status::Head) {};
    // The commit rule's questions and reports, as in chain_log::Events.
    std::function<void(bool rival)> on_offered = [](bool) {};
    std::function<bool(Term, const control::Head&, const std::optional<control::Head>&)> admits =
        [](Term, const auto&, const auto&) { return true; };
    std::function<bool(const control::Head& newest)> check_skip = [](const auto&) { return true; };
    /// Called after every step.
    std::function<void(MemberIndex)> on_step = [](MemberIndex) {};
    /// How many of the voters' disks hold an entry, and how many voters there are.
    std::function<std::pair<std::size_t, std::size_t>(const consensus::Configuration&, consensus::Position)>
        copies;
    std::function<void(MemberIndex, Duration)> on_failed_disk = [](MemberIndex, Duration) {};

private:
    struct Commit {
        Checker::Block block;
        std::function<void(bool)> done;
    };
    using Confirmed = std::function<void(std::optional<control::Confirmed>)>;

    void perform(consensus::Output&& out);
    void stage(const consensus::Write& write, DiskWrite& staged);
    void post(consensus::OutgoingMessage&& outgoing);
    void reply(consensus::OutgoingMessage&& outgoing);

    // ---- node_rules.cpp ----
    /// The voter's state before a vote request.
    struct VoterState {
        consensus::Position last;
        bool held;
    };
    struct PendingRead {
        LogIndex committed;  ///< the cluster's commit index before the request
        Instant at;
    };
    struct SentRequest {
        MemberIndex peer;
        Instant at;
    };
    void check_ballot(const consensus::Input& input, const VoterState& before, const consensus::Output& out);
    void check_membership_change(const consensus::Input& input, consensus::Role before);
    void check_sent(const consensus::Message& message);
    void check_commit(LogIndex index) const;
    void forget_replaced_entries(const consensus::Write& write);
    [[nodiscard]] bool had(consensus::Position position) const;
    void record_flushed_entries();
    void note_corruption(const consensus::StoredState& found);
    void note_request(const consensus::OutgoingMessage& outgoing);
    void note_answer(const consensus::Input& input);
    [[nodiscard]] Instant quorum_heard(const consensus::Configuration& members) const;
    void check_lease(Instant until) const;
    void check_reads(const consensus::Output& out);

    void hide_damage(consensus::StoredState& found);
    /// Whether the entry exists but is unreadable. If so, consensus is notified.
    [[nodiscard]] bool damaged(LogIndex index);
    void apply_up_to(LogIndex commit);
    void fail_waiters();
    void serve_confirmed();
    [[nodiscard]] control::Confirmed confirmed_state() const;
    void find_former_heads();
    [[nodiscard]] bool may_commit(const Checker::Block& block, bool compared);
    void index_entry(const consensus::Entry& entry);
    void publish();
    void answer(const consensus::Output& out);
    void flush();
    void flushed(std::uint64_t incarnation, std::size_t batch);
    void watch_disk(std::uint64_t incarnation);
    void probe_disk(std::uint64_t incarnation);
    void arm();
    void tick(std::uint64_t incarnation);
    [[nodiscard]] Instant local() const { return clock_.local(env_.schedule.now()); }
    [[nodiscard]] std::uint64_t head_digest() const;
    [[nodiscard]] BlockNumber head_number() const;

    Environment& env_;
    MemberIndex index_;
    consensus::Sender sender_;
    std::unique_ptr<Disk> disk_;
    NodeClock clock_;
    std::unique_ptr<consensus::Raft> raft_;
    std::uint64_t incarnation_{0};
    Instant frozen_until_{};
    std::deque<std::function<void()>> deferred_;  ///< events that arrived while frozen, in order
    void when_awake(std::function<void()> what);
    void wake();
    Instant armed_{Instant::max()};

    std::deque<DiskWrite> writes_;
    std::size_t flushing_{0};  ///< how many of `writes_` are being flushed
    Instant flush_began_{};
    std::uint64_t flush_{0};  ///< id of the running flush
    bool stalled_{false};
    std::deque<consensus::Promise> promises_;
    std::map<LogIndex, consensus::Entry> memory_;
    consensus::Position staged_snapshot_;
    Bytes staged_payload_;

    payload::UnsafeHead head_;
    chain_log::HeadState chain_;  ///< for the commit rule
    LogIndex commit_;
    LogIndex applied_;
    std::map<BlockNumber, LogIndex> former_heads_;  ///< log index of each former head
    bool applying_{false};
    std::map<std::pair<LogIndex, Term>, Commit> waiting_;
    std::map<consensus::RequestId, Commit> proposals_;
    std::map<consensus::RequestId, PendingRead> reads_;
    std::map<consensus::RequestId, Confirmed> confirms_;
    std::deque<std::pair<LogIndex, Confirmed>> confirmed_later_;
    std::map<consensus::RequestId, std::function<void(bool)>> transfers_;
    std::optional<consensus::RequestId> confirming_;
    std::optional<LogIndex> confirmed_;  ///< once this is applied, blocks may be made
    bool producing_{false};
    Instant leading_until_{Instant::min()};
    consensus::Configuration members_;  ///< as they were before this step
    LogIndex members_index_;
    consensus::Position acknowledged_end_;  ///< the last flushed position that no leader has replaced
    LogIndex committed_at_wipe_;            ///< the cluster's commit index when this member lost its disk
    Term granted_in_;                       ///< term of the last granted vote
    Instant changed_at_{};                  ///< its last membership change as leader
    std::set<LogIndex> corrupt_;            ///< unreadable, and not put back yet
    std::set<LogIndex> covered_;            ///< unreadable, but covered by a snapshot
    std::map<LogIndex, consensus::Position> hidden_;  ///< unreadable, and not yet noticed
    std::map<consensus::Exchange, SentRequest> sent_requests_;
    std::vector<Instant> contacts_;  ///< per member: send time of the last accepted request of this term
    std::uint64_t last_request_id_{0};
    std::uint64_t steps_{0};
    std::uint64_t snapshots_sent_{0};
};

}  // namespace conductor::sim
