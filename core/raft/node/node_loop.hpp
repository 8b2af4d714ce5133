// Runs the Raft protocol on a real disk and network. The loop performs the outputs of each step() in order and
// never waits for the disk. It applies committed entries to a StateMachine, and answers a proposal once a
// quorum has the entry on disk and it is applied here.
//
// After a storage error the node never acknowledges, votes or campaigns again. The owner must end the process;
// the next start recovers the log. All methods run on the core thread unless marked otherwise.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/node/disk_worker.hpp"
#include "core/raft/node/entry_cache.hpp"
#include "core/raft/node/links.hpp"
#include "core/raft/node/outbox.hpp"
#include "core/raft/node/state_machine.hpp"
#include "core/raft/node/waiters.hpp"

namespace conductor::raft_node {

struct NodeOptions {
    consensus::Settings raft;
    std::chrono::milliseconds stall_timeout{2000};  ///< `storage.stall-timeout`
    std::uint64_t cache_bytes{16ULL << 20U};        ///< of applied entries kept in memory
    std::uint64_t pending_bytes{256ULL << 20U};     ///< of proposals not yet applied, or not yet on disk here
    std::size_t pending_commits{1024};
};

/// Callbacks run on the core thread, inside a step. They must return soon and must not submit requests.
struct NodeEvents {
    std::function<void(Term)> elected = [](Term) {};
    std::function<void(const consensus::SteppedDown&)> stepped_down = [](const auto&) {};
    std::function<void(const consensus::LeaderChanged&)> leader_changed = [](const auto&) {};
    std::function<void()> members_changed = [] {};
    std::function<void(bool)> stalled = [](bool) {};
    /// A member lost entries that it had acknowledged. The operator should check its disk.
    std::function<void(const ServerId&)> lost_log = [](const auto&) {};
    /// The leader sends heartbeats but no entries: its replication to this node is stuck.
    std::function<void(const ServerId&)> starved = [](const auto&) {};
    std::function<void(const consensus::VoteRefused&)> vote_refused = [](const auto&) {};
    std::function<void(consensus::VoteHold)> vote_hold_changed = [](auto) {};
    std::function<void(const consensus::Sender&)> vote_waits = [](const auto&) {};
    /// The first unreadable entry. This node cannot lead until the leader resends it or a snapshot covers it.
    std::function<void(LogIndex, const storage::StoreError&)> unreadable = [](auto, const auto&) {};
    std::function<void(const storage::StoreError&)> store_failed = [](const auto&) {};
    std::function<void(Duration)> applied = [](Duration) {};  ///< time to apply one command
    std::function<void(Duration)> stored = [](Duration) {};   ///< time to write and flush one batch of entries
    std::function<void(const storage::StoreStats&)> store_stats{};  ///< at the start and every 5 s, if set
};

/// The leader that this node follows, and the time of its last message.
struct Followed {
    ServerId leader;
    Term term;
    Instant heard;
};

/// The latest configuration, committed or not.
struct Members {
    std::vector<consensus::Server> servers;
    LogIndex index;  ///< 0 if there is no configuration yet
};

class NodeLoop {
public:
    /// `links` and `machine` must outlive the loop.
    NodeLoop(boost::asio::io_context& core, NodeOptions options, std::unique_ptr<storage::LogStore> store,
             Links& links, StateMachine& machine, NodeEvents events);

    /// Reads the log, then starts the protocol. Requests are rejected until `ready` is called.
    void start(std::function<void()> ready);
    /// Creates a new cluster with this configuration.
    void bootstrap(consensus::Configuration configuration,
                   std::function<void(std::optional<consensus::RejectReason>)> done);
    /// Fails all waiting requests, then flushes and closes the store. If the disk takes longer than `limit`,
    /// detaches the disk thread and returns false.
    bool stop(std::chrono::milliseconds limit);

    // Input from other members.

    /// Handles a request or response. Unless the loop is running, it closes the connection of a request.
    void receive(consensus::Received received);
    /// A request of this node will get no response.
    void unanswered(const consensus::Unanswered& lost) { step(lost); }
    /// Empty if no leader is known or this node is the leader.
    [[nodiscard]] std::optional<Followed> followed() const;
    /// When the leader was last heard, as of the last completed step. During `leader_changed` it therefore
    /// refers to the previous leader. Empty if this member followed none.
    [[nodiscard]] std::optional<Instant> leader_contact() const { return leader_contact_; }
    /// The leader's host refuses connections (docs/design/raft.md#fast-failover).
    void leader_gone(const ServerId& leader);
    void sign_of_life(const ServerId& member) { step(consensus::SignOfLife{member}); }
    /// Empty while the log is being read.
    [[nodiscard]] std::optional<consensus::VoteHold> vote_hold() const;
    /// See docs/design/rejoin-after-disk-loss.md. Only after start().
    void set_vote_hold(consensus::VoteHoldChanged change) { step(change); }
    /// May be called before start().
    void set_campaign_bar(consensus::CampaignBarChanged change);
    /// Runs `work` on the disk thread. Raft's later writes wait for it.
    void run_before_later_writes(std::function<void()> work);

    // Requests. `done` is called once, possibly before the method returns. It must not submit another request.

    /// Appends a command without copying it. Done once it is committed and applied.
    void propose(Bytes command, RequestDone done, Bytes extensions = {});
    /// Why propose() would reject a command of this size now.
    [[nodiscard]] std::optional<RequestError> check_proposal(std::size_t bytes) const;
    /// If an identical command is in flight, calls `done` with its outcome and returns true.
    [[nodiscard]] bool join_proposal(const Bytes& command, const RequestDone& done);
    using ReadDone = std::function<void(Result<Term, RequestError>)>;
    /// Done once a quorum has confirmed the leadership and all earlier commits are applied.
    void read_index(ReadDone done);
    /// Transfers leadership to `target`, or to the best voter if it is empty. Done once this node steps down.
    void transfer(ServerId target, RequestDone done, bool named = true);
    /// Done once the change is committed. `version` is 0 or the index of the expected configuration.
    void change(consensus::Change change, ServerId id, std::string address, LogIndex version, RequestDone done);
    /// Sets whether this node is fit to lead. May be called before start().
    void set_eligibility(consensus::EligibilityChanged eligibility);
    /// See consensus::Raft::set_proposal_interval(). Ignored while the log is being read.
    void set_proposal_interval(std::optional<Duration> interval) {
        if (raft_) raft_->set_proposal_interval(interval);
    }
    /// See consensus::Raft::set_fast_failover_peers(). Ignored while the log is being read.
    void set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared) {
        if (raft_) raft_->set_fast_failover_peers(std::move(peers), std::move(spared));
    }

    [[nodiscard]] bool is_running() const noexcept { return phase_ == Phase::running; }
    /// Unlike holds_lease(), also true before the first commit of the term and during a leadership transfer.
    [[nodiscard]] bool is_raft_leader() const;
    [[nodiscard]] LogIndex applied_index() const noexcept { return applied_; }
    [[nodiscard]] const consensus::Raft& raft() const { return *raft_; }  ///< only after `ready`

    // Thread-safe.

    [[nodiscard]] bool holds_lease() const;
    [[nodiscard]] consensus::Sender leader() const;
    [[nodiscard]] Members members() const;
    /// The start has ended. The node may still be not ready for another reason.
    [[nodiscard]] bool started() const { return ready_.load(); }
    /// Empty if the node is ready, otherwise the reason.
    [[nodiscard]] std::string not_ready() const;

protected:
    void run_on_disk(DiskWorker::Job job) { disk_.run(std::move(job)); }
    /// Null unless the entry is in memory.
    [[nodiscard]] const wire::EncodedEntry* cached(LogIndex index) const { return cache_.find(index); }
    void report_unreadable(LogIndex index, const storage::StoreError& error);

private:
    enum class Phase : std::uint8_t { loading, running, failed, stopped };
    struct Loaded;
    struct PendingRequest {
        std::uint64_t bytes;  ///< of a proposed command
        RequestDone done;
    };
    struct ConfirmedRead {
        LogIndex index;
        Term term;
        ReadDone done;
    };

    // node_loop.cpp
    void step(const consensus::Input& input);
    void perform(consensus::Output out);
    void fail_uncommitted(const consensus::Output& out);
    void halt(Phase phase);
    void fail_stop(const storage::StoreError& error);
    /// Calls `action` after `delay`, unless the timer was reset or the loop no longer runs.
    void schedule(boost::asio::steady_timer& timer, Duration delay, std::function<void()> action);
    void arm_timer();
    void publish();

    // operations.cpp
    [[nodiscard]] std::optional<RequestError> check_operation() const;
    [[nodiscard]] consensus::RequestId track(RequestDone done, std::uint64_t bytes = 0);
    void answer_requests(const consensus::Output& out);
    void answer_reads();
    void fail_requests();
    void fail_confirmed(const RequestError& why);

    // apply.cpp
    [[nodiscard]] Result<void, storage::StoreError> load(storage::LogStore& store, Loaded& loaded);
    [[nodiscard]] storage::StoreWrite drop_lost_snapshot(Loaded& loaded);
    void begin(Loaded loaded, const std::function<void()>& ready);
    void install_snapshot(LogIndex last, const Bytes& state);
    void apply_committed();
    void report_applied();
    void apply_cached(const wire::EncodedEntry& entry);
    void replay_from_disk(LogIndex to);
    void replayed(LogIndex index, LogIndex to, const Result<consensus::Entry, storage::StoreError>& read);

    // writes.cpp
    [[nodiscard]] storage::StoreWrite prepare_write(consensus::Write update);
    void write(storage::StoreWrite update, WriteTicket ticket);
    void written(WriteTicket ticket, const Result<void, storage::StoreError>& result);
    void watch_disk();
    void probe_disk();
    void poll_store_stats();
    void seal_when_quiet();

    NodeOptions options_;
    Links& links_;
    StateMachine& machine_;
    NodeEvents events_;
    Phase phase_{Phase::loading};

    EntryCache cache_;
    Waiters waiters_;
    std::map<consensus::RequestId, PendingRequest> requests_;  ///< not yet accepted or rejected
    std::map<consensus::RequestId, std::function<void(std::optional<consensus::RejectReason>)>> bootstraps_;
    std::map<consensus::RequestId, ReadDone> reads_;
    std::deque<ConfirmedRead> confirmed_reads_;  ///< wait until their index is applied
    std::optional<consensus::EligibilityChanged> eligibility_;
    bool barred_{false};
    std::deque<consensus::Promise> promises_;
    Outbox outbox_;

    std::unique_ptr<consensus::Raft> raft_;
    std::uint64_t last_request_{0};
    LogIndex commit_;
    LogIndex applied_;
    std::optional<LogIndex>
        awaited_refetch_;        ///< an unreadable entry that must be refetched before it can be applied
    bool log_abandoned_{false};  ///< the snapshot is lost; the old log stays until a leader replaces it
    bool replaying_{false};
    std::uint64_t replay_{0};  ///< identifies the read in progress; installing a snapshot invalidates it
    consensus::Configuration members_;
    std::uint64_t pending_bytes_{0};
    std::uint64_t message_bytes_{0};    ///< entry data in the message that is being handled
    std::uint64_t unwritten_bytes_{0};  ///< entries that are not flushed yet
    bool stalled_{false};
    bool disk_watched_{false};

    boost::asio::steady_timer protocol_timer_;
    std::optional<Instant> leader_contact_;
    std::optional<Instant> armed_for_;  ///< when protocol_timer_ fires
    boost::asio::steady_timer disk_timer_;
    boost::asio::steady_timer seal_timer_;
    boost::asio::steady_timer stats_timer_;
    boost::asio::steady_timer replay_timer_;  ///< retries a read after a transient error

    std::atomic<std::int64_t> leading_until_ns_{INT64_MIN};  // on the boot clock
    std::atomic<bool> ready_{false};
    std::atomic<bool> store_unavailable_{false};
    std::atomic<bool> damaged_{false};
    std::atomic<consensus::VoteHold> vote_hold_{consensus::VoteHold::none};
    mutable std::mutex published_mutex_;  // guards the next two members
    consensus::Sender published_leader_;
    Members published_members_;

    DiskWorker disk_;  // last, so that its thread ends before the other members are destroyed
};

}  // namespace conductor::raft_node
