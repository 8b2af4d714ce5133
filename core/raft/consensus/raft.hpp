// Raft as a state machine: step(now, input) → output. It only decides; the node loop in raft/node performs the
// output. It reads no clock, socket, disk or entropy, so equal settings, state, times and inputs give equal
// outputs, and every failure can be replayed. It accepts every input: a request that it cannot serve is
// rejected with a reason. Pure; owned by the core thread.
//
// Each step gets the time instead of counting ticks. The lease runs from the send time of a request and must be
// checked at the moment of a query, and an idle node sleeps until next_deadline().
//
// docs/design/raft.md describes the behaviour. T, E and L in comments are the heartbeat, election and lease
// timeouts. "Dissertation" is D. Ongaro, Consensus: Bridging Theory and Practice, 2014.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/message.hpp"
#include "core/raft/consensus/types.hpp"
#include "core/raft/consensus/vote.hpp"

namespace conductor::consensus {

/// Identifies a caller's request until it is accepted or refused. The node loop never reuses one.
using RequestId = Ordinal<struct RequestIdTag>;

struct Settings {
    Sender self;  ///< own id, and the constant address of every request's header
    Duration heartbeat_timeout{std::chrono::seconds{1}};
    Duration election_timeout{std::chrono::seconds{1}};
    Duration lease_timeout{std::chrono::milliseconds{500}};
    Duration snapshot_interval{std::chrono::seconds{120}};
    std::uint64_t snapshot_threshold{8192};   ///< entries since the last snapshot
    std::uint64_t trailing_logs{10240};       ///< entries kept behind a snapshot
    std::uint64_t retain_bytes{1ULL << 30U};  ///< of entry data kept behind a snapshot
    std::uint64_t trailing_payloads{64};      ///< commands kept regardless of the two limits above
    std::uint64_t max_append_entries{64};
    std::uint64_t max_append_bytes{4ULL << 20U};         ///< a batch holds at most this, or one entry
    bool empty_snapshots{false};                         ///< every member understands a snapshot of size 0
    std::uint64_t seed{1};                               ///< of the random waits
    Duration change_timeout{std::chrono::seconds{5}};    ///< how long a change waits for its turn
    Duration catch_up_timeout{std::chrono::seconds{5}};  ///< a new voter must make progress within this
    Duration catch_up_limit{std::chrono::seconds{25}};   ///< a new voter must catch up within this
    bool give_up_unreadable{false};  ///< `storage.give-up-unreadable`: continue without such entries
    bool add_voter_at_once{false};   ///< a new voter need not catch up first, as in hashicorp/raft
};

// ---- inputs ---------------------------------------------------------------------------------------------

struct Tick {};  ///< next_deadline() has come
/// Identifies one inbound connection; never reused. 0 means unknown, and is not tracked.
using Connection = Ordinal<struct ConnectionTag>;
struct Received {
    Exchange exchange;  ///< chosen by the transport for a request; a response has that of its request
    Sender from;
    Message message;
    Connection connection{};  ///< of a request; a rejected append may have to close it
};
struct Unanswered {  ///< an outgoing request failed: refused, timed out, or its connection broke
    ServerId peer;
    Exchange exchange;
    std::string cause{};  ///< appears in the error of a failed transfer
    bool unsent{false};   ///< no byte of it can have reached the peer: it was certainly not obeyed
};
struct Bootstrap {
    RequestId request_id;
    Configuration configuration;
};
struct Proposed {
    RequestId request_id;
    Bytes command;
    Bytes extensions{};
};
struct ReadIndexRequest {  ///< answered once the current leadership is confirmed
    RequestId request_id;
};
enum class Change : std::uint8_t { add_voter, add_nonvoter, demote_voter, remove_server };
struct ConfChangeRequest {
    RequestId request_id;
    Change change{};
    ServerId id;
    std::string address;  ///< only for add_voter and add_nonvoter
    LogIndex prev_index;  ///< 0: unconditional; otherwise the index of the latest configuration
};
struct TransferLeadershipRequest {
    RequestId request_id;
    ServerId target;   ///< empty: the reachable voter with the longest log
    bool named{true};  ///< false: `target` is only the first choice, and is not asked twice
};
struct Persisted {  ///< the write with this ticket, and all before it, are on disk
    WriteTicket ticket;
};
struct Applied {  ///< all entries up to `index` are applied, so a snapshot may cover them
    LogIndex index;
    bool has_head{false};
    /// If the volume is nearly full: take a snapshot now and drop the entries below this index, regardless of
    /// the retention settings.
    LogIndex compact_below{};
};
enum class StoreCondition : std::uint8_t { working, stalled };
struct StoreChanged {  ///< a write hangs, or the probe after a stall succeeded
    StoreCondition condition{};
};

/// The store cannot read an entry that it had written. A leader sends it again, or a snapshot covers it.
struct Unreadable {
    LogIndex index;
};

/// The leader's host refused two connections, and no message has come from the leader since. Until one does,
/// this node uses a short election timeout, and rejects other candidates for `lease_timeout` after the last
/// contact instead of `heartbeat_timeout`. See docs/design/raft.md#fast-failover.
struct LeaderGone {};
/// A member has connected outside the protocol, as it does when it starts. A leader contacts it at once.
struct SignOfLife {
    ServerId member;
};
/// Whether this node should lead. An ineligible node waits longer before it starts an election. It also
/// declines TimeoutNow once if another member is known to be eligible.
struct EligibilityChanged {
    bool eligible{true};
    bool other_eligible{false};  ///< another member is known to be eligible
    std::string why;             ///< "paused" or "not ready"; part of the error that declines TimeoutNow
};
/// Whether a node that started empty may vote (docs/design/rejoin-after-disk-loss.md#states).
///
/// `asking` lasts until the next VoteHoldChanged; vote requests wait for that input. `held` applies if any
/// member lists this node, even as a nonvoter: a leader that noticed the loss may have demoted it in an
/// uncommitted entry. `held` ends when a leader's log is stored. Both states survive a restart; the daemon then
/// repeats its query if it finds `asking`.
enum class VoteHold : std::uint8_t { none, asking, held };
struct VoteHoldChanged {
    VoteHold hold{};
    /// Set if another member may list this node: it then ignores leaders for 2E + 2L. Otherwise it responds at
    /// once, as a member that is being added must.
    bool silent{true};
};
/// While barred, this node starts no election, and gives up a leadership that it has. It still votes.
struct CampaignBarChanged {
    bool barred{false};
};

using Input = std::variant<Tick, Received, Unanswered, Bootstrap, Proposed, ReadIndexRequest, ConfChangeRequest,
                           TransferLeadershipRequest, Persisted, Applied, StoreChanged, Unreadable, LeaderGone,
                           SignOfLife, EligibilityChanged, VoteHoldChanged, CampaignBarChanged>;

// ---- outputs --------------------------------------------------------------------------------------------

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

/// Why something was not done. Texts for clients are in describe.hpp.
enum class RejectReason : std::uint8_t {
    not_leader,
    leadership_lost,  ///< the entry may still be committed: outcome unknown
    transfer_in_progress,
    already_bootstrapped,
    not_a_voter,
    configuration_changed,  ///< prev_index is not the latest; `detail` has both
    invalid_configuration,  ///< `detail` has the reason
    no_peer,
    self_transfer,
    unknown_peer,
    replication_failed,
    timeout_now_failed,
    transfer_timeout,
    store_stalled,
    timed_out,
    did_not_catch_up,
};

struct Elected {
    Term term;
};
struct SteppedDown {
    Term term;  ///< in which this node was leader
    const char* why{""};
};
struct LeaderChanged {
    Sender leader;            ///< empty: none known
    bool handed_over{false};  ///< none is known, because the last leader has asked for an election
};

/// One write to the store. The hard state is flushed first, then the other fields are written in their order. A
/// crash in between leaves a higher term without its entries, which is legal. The node loop restores a received
/// snapshot before it handles Output::commit, which then covers it.
struct Write {
    WriteTicket ticket;
    std::optional<HardState> hard_state;
    /// For a local snapshot the node loop adds its state at `last`. A received one has `snapshot_payload`.
    std::optional<SnapshotMark> snapshot;
    std::optional<Bytes> snapshot_payload;
    std::vector<Entry> put_back{};     ///< each replaces an unreadable entry; later entries stay
    bool discard_log{false};           ///< with a received snapshot: drop the whole old log
    std::optional<LogIndex> truncate;  ///< drop this index and all above
    std::vector<Entry> entries;
};

/// A response that may be sent only after a write is on disk, such as a vote or an acknowledgement.
struct Promise {
    WriteTicket kept_by;
    OutgoingMessage reply;
};

struct Accepted {
    RequestId request_id;
    Position position;  ///< wait for index and term: another leader's entry may get the same index
};
struct Refused {
    RequestId request_id;
    RejectReason why{};
    std::string detail;
};
struct ReadReady {
    RequestId request_id;
    LogIndex index;  ///< answer once this is applied
};
struct Done {  ///< this node stepped down after it had sent TimeoutNow
    RequestId request_id;
};
struct VoteRefused {
    Sender candidate;
    Ballot ballot{};
    VoteDecision why{};
};

/// The actions of one step. The node loop performs them from top to bottom, without waiting for the disk.
struct Output {
    std::optional<SteppedDown> stepped_down;  ///< before any I/O: production stops now
    std::optional<LeaderChanged> leader;
    std::vector<OutgoingMessage> send_now;   ///< depend on no pending write
    std::optional<Write> write;              ///< comes back as Persisted
    std::vector<Promise> send_when_durable;  ///< each after its ticket, or never
    std::vector<Accepted> accepted;
    std::vector<Refused> refused;
    std::vector<ReadReady> reads;
    std::vector<Done> done;
    std::optional<LogIndex> commit;          ///< apply in index order up to here
    std::optional<Elected> elected;          ///< the program may act as leader from now on
    std::vector<Exchange> close_connection;  ///< of these requests, without a response
    std::vector<ServerId> reconnect;         ///< close the append connections to these; their requests are lost
    std::vector<VoteRefused> votes_refused;  ///< for the log
    std::vector<Sender> votes_waiting;       ///< candidates whose host can be asked whether it lists this node
    bool starved{false};                     ///< the leader has sent only heartbeats for 16 s
    std::vector<ServerId> lost_log;          ///< members that lost entries which they had acknowledged
};

// ---- the machine ----------------------------------------------------------------------------------------

/// The last contact with another member, for monitoring.
struct Contact {
    ServerId id;
    Instant at{Instant::min()};       ///< min(): none under the current leader
    std::optional<LogIndex> next;     ///< the next index to send; only on a leader
    std::optional<LogIndex> match{};  ///< its last entry that is known to be on disk; only on a leader
};

class Raft {
public:
    struct State;  ///< defined in state.hpp; private to this folder
    Raft(Settings settings, StoredState stored, Instant now);
    ~Raft();
    Raft(Raft&&) noexcept;
    Raft& operator=(Raft&&) noexcept;

    [[nodiscard]] Output step(Instant now, const Input& input);
    /// Call it before each step with the time for which the timer was set. A process that is much too late has
    /// stalled itself, and does not blame the silence on others (docs/design/raft.md#stalls).
    void woke(Instant now, Instant due);
    /// A timer that is set no further ahead shows every stall that could end a lease.
    static constexpr Duration longest_sleep = std::chrono::milliseconds{250};
    /// Names the other members that run conductord with this node's `lease_timeout`. If they include the leader
    /// and all other voters, a silent leader is replaced soon after its lease has expired. See
    /// docs/design/raft.md#unresponsive-leader. A leader among `spared` gets the full election timeout, even if
    /// its process has ended. This is a setting and causes no output.
    void set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared = {});
    /// The usual time between two proposals; empty if there is none. A leader whose entries are frequent waits
    /// less for a commit that is stuck (docs/design/raft.md#leader-that-cannot-commit).
    void set_proposal_interval(std::optional<Duration> interval);
    /// The member's host is receiving an append that it has not answered yet. A leader then waits longer for a
    /// commit, because the link is slow but works. Causes no output.
    void note_delivery(Instant now, const ServerId& member);
    /// The last leadership of this node began with TimeoutNow.
    [[nodiscard]] bool elected_by_transfer() const;
    /// The latest time for the next Tick. If it is in the past, a Tick is due now.
    [[nodiscard]] Instant next_deadline() const;

    [[nodiscard]] Role role() const;
    [[nodiscard]] Term term() const;
    /// Whether this node is leader, has committed an entry of its term, and holds its lease at `now`.
    [[nodiscard]] bool holds_lease(Instant now) const;
    /// The end of holds_lease() if no further response arrives; in the past if this node does not lead. Other
    /// threads cannot use this object, so they compare their clock with this time.
    [[nodiscard]] Instant leading_until() const;
    [[nodiscard]] const Sender& leader() const;  ///< empty: none known
    [[nodiscard]] Position last() const;
    [[nodiscard]] LogIndex first_index() const;
    [[nodiscard]] LogIndex commit_index() const;
    [[nodiscard]] const Configuration& latest_configuration() const;
    [[nodiscard]] LogIndex latest_configuration_index() const;
    [[nodiscard]] std::optional<SnapshotMark> snapshot() const;
    /// The first entry that cannot be read and has not been put back; until then this node does not campaign.
    [[nodiscard]] std::optional<LogIndex> unreadable() const;
    /// Whether this node withholds its vote because it may have forgotten one. Affects readiness.
    [[nodiscard]] VoteHold vote_hold() const;
    /// Whether this node can elect itself without any other member, once it is not barred.
    [[nodiscard]] bool is_sole_voter() const;
    /// Why a TransferLeadershipRequest with this target would be refused at once.
    [[nodiscard]] std::optional<RejectReason> transfer_refusal(const ServerId& target) const;
    /// On a leader: its contact with each other member. On a follower: its contact with the leader.
    [[nodiscard]] std::vector<Contact> contacts() const;

private:
    std::unique_ptr<State> state_;
};

}  // namespace conductor::consensus
