// The state that Raft keeps between two steps, and its handlers, grouped by the file that defines them. Only
// this folder includes this header. Pure.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/raft/consensus/log.hpp"
#include "core/raft/consensus/membership.hpp"
#include "core/raft/consensus/progress.hpp"
#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/random.hpp"

namespace conductor::consensus {

/// One round of asking for votes or pre-votes.
inline constexpr Duration longest_stuck_grace = std::chrono::seconds{2};

struct Campaign {
    Ballot ballot{Ballot::pre_vote};
    bool transfer{false};
    Duration span{};       ///< timeout of the round, counted from the vote requests
    WriteTicket own_vote;  ///< votes are requested only after this write is on disk
    bool refused{false};   ///< by any voter
    bool asked{false};
    Instant began;
    std::set<ServerId> rivals_ahead;       ///< candidates of the same term with a lower id
    std::map<Exchange, ServerId> waiting;  ///< voters that were asked and have not answered
    std::set<ServerId> granted;
};

struct PendingRead {
    RequestId request_id;
    std::optional<LogIndex> index;  ///< nothing until an entry of this term is committed
    Exchange min_request;           ///< only responses to this and later requests confirm the read
};

struct PendingChange {
    std::optional<RequestId> request_id;  ///< empty: the leader itself queued the change
    Change change{};
    ServerId id;
    std::string address;
    LogIndex prev_index;
    Instant until;
};

/// A nonvoter that becomes a voter when it has caught up.
struct Promotion {
    PendingChange change;
    LogIndex version;        ///< of the configuration that must still be the latest
    bool added{false};       ///< this request added the member, so a failure removes it
    Instant until;           ///< the member must acknowledge more entries by then
    Instant final_deadline;  ///< overall deadline
    LogIndex proof{};        ///< the member must acknowledge this index
    LogIndex match{};        ///< its match index when `until` was set
    std::string refusal{};   ///< the last error that it answered
};

struct Transfer {
    enum class Phase : std::uint8_t { catching_up, asked, lost };
    RequestId request_id;
    bool chosen_by_leader{false};
    Instant final_deadline;  ///< writes resume at this time at the latest
    ServerId target;
    std::set<ServerId> declined;
    Phase phase{Phase::catching_up};
    bool repeated{false};
    Exchange exchange;
    Instant until;
    bool answered{false};  ///< the caller has its result; writes are refused until `until`
};

/// State that exists only while this node is leader.
struct LeaderState {
    Instant since;  ///< a majority has `lease_timeout` from then to respond; this gives no lease
    Instant lapsed_at{Instant::max()};  ///< the lease has not run since then; max() while it runs
    LogIndex noop;
    LogIndex announce_after;  ///< this node reports leadership only once this entry is committed
    bool announced{false};    ///< Elected has been reported
    std::vector<Progress> peers;
    LogIndex peers_config_index;  ///< `peers` has no member that this configuration lacks
    std::vector<PendingRead> reads;
    std::deque<PendingChange> changes;
    std::optional<Promotion> promotion;
    std::optional<Transfer> transfer;
    LogIndex matched;  ///< the highest index on a majority of disks, of any term
    /// For watch_progress(): the oldest entry that is flushed here but not committed, and the value of
    /// `matched` at the last progress.
    LogIndex stuck_index;
    LogIndex stuck_matched;
    Instant stuck_until{Instant::max()};
    Instant delivery_until;  ///< note_delivery() moves `stuck_until` no further
    bool reconnected{false};
    Instant next_heartbeat{Instant::min()};  ///< the next round of heartbeats
};

/// A write that is not on disk yet.
struct Unpersisted {
    WriteTicket ticket;
    LogIndex last;  ///< last log index at the time of the write, lowered by later truncations
    std::optional<SnapshotMark> snapshot;
    bool snapshot_has_payload{false};
};

/// An address that matches no member. It stands in for an unknown vote candidate or leader.
inline constexpr const char* no_address = "-";

struct HoldRelease {
    WriteTicket stored;
    Term term;
};

struct Raft::State {  // NOLINT(clang-analyzer-optin.performance.Padding): one exists, ordered by subject
    State(Settings settings, StoredState stored, Instant now);

    // ---- settings and the current step ----
    Settings settings;
    Random random;
    Instant now;
    Output out;

    // ---- persistent state, including pending writes ----
    Log log;
    Membership membership;
    HardState hard;
    std::set<LogIndex> corrupt;
    std::set<LogIndex> guessed;  ///< the corrupt entries whose term is unknown too
    /// If this node appended its own removal or demotion, it did so as leader of this term or an earlier one.
    std::optional<Term> self_removal_term;
    WriteTicket last_ticket;
    WriteTicket hard_ticket;  ///< of the last hard state
    WriteTicket term_ticket;  ///< of the first hard state with the current term
    Instant hard_written_at;  ///< when the last hard state went to the disk
    Duration hard_flush{};    ///< how long the last one took that has arrived there
    WriteTicket persisted;
    std::deque<Unpersisted> unpersisted;
    LogIndex durable;  ///< the last index that is flushed on this node
    std::optional<SnapshotMark> stored_snapshot;
    bool stored_snapshot_has_payload{false};

    // ---- volatile ----
    Role role{Role::follower};
    Sender leader;
    /// The leader of the current term. An empty id: none seen yet. No value: unknown, because the term dates
    /// from before the restart.
    std::optional<ServerId> term_leader;
    ServerId silent_leader;          ///< the leader whose silence caused the election, until a leader is heard
    bool silent_leader_runs{false};  ///< it has answered a pre-vote since, for which it needs no disk
    LogIndex commit;
    LogIndex applied;
    bool has_head{false};
    Exchange next_exchange{1};

    Instant contact{Instant::min()};
    Instant election_at;                      ///< end of the election timeout
    Instant old_lease_until{Instant::min()};  ///< a former leader's lease may run until then
    bool leader_gone{false};
    Term head_start_in;         ///< the term of the last head start since a leader was heard
    bool stall_excused{false};  ///< since the last message of a leader
    std::set<ServerId> fast_failover_peers;
    std::set<ServerId> spared_leaders;
    Duration stuck_grace{longest_stuck_grace};  ///< see watch_progress()
    bool elected_by_transfer{false};
    bool stalled{false};
    bool barred{false};
    bool hold_off_passed{false};
    VoteHold hold{VoteHold::none};
    Instant hold_off_until{Instant::min()};
    ServerId voted_for;                            ///< the last vote since the process started
    Instant ignore_leaders_until{Instant::min()};  ///< applies only while the vote is held
    std::vector<Received> votes_waiting;           ///< vote requests received while `asking`
    /// The hold ends when this write is on disk. No vote is then given up to and including that term.
    std::optional<HoldRelease> hold_release;
    Term true_commit_in;  ///< the leader of this term does not cap the commit index at the end of each append
    EligibilityChanged eligibility;
    /// Candidates with a newer log that are not voters in the latest configuration, and the time of their first
    /// request. Cleared when a leader is heard.
    std::map<ServerId, Instant> rejected_candidates;
    ServerId declined_to;
    Instant declined_until{Instant::min()};
    LogIndex acknowledged;                        ///< to the leader of this term
    std::deque<Connection> accepted_connections;  ///< connections on which an append of this term succeeded
    Term conflict_term;  ///< the last term in which an append had a conflicting predecessor
    Instant last_entries_at{Instant::max()};  ///< last append other than a heartbeat; max() once reported
    Instant last_append_at{Instant::min()};   ///< heartbeats included
    Instant snapshot_at;
    std::uint64_t bytes_since_snapshot{0};

    std::optional<Campaign> campaign;
    std::optional<LeaderState> leader_state;

    // ---- raft.cpp ----
    void handle(const Input& input);
    void run_leader_work();  ///< runs the leader's pending work after each input
    void tick();
    [[nodiscard]] Instant deadline() const;
    Write& write();
    void set_hard_state(HardState next);  ///< leaves acked_end unchanged
    void set_acked_end(Position acked_end);
    void store_hard_state(HardState next);
    void seal_write();
    /// The writes that a response waits for: the term, the last hard state, or all writes so far.
    enum class Needs : std::uint8_t { term, vote, everything };
    void reply(const Received& request, Message message, Needs needs);
    Exchange request(const ServerId& to, Message message);
    void refuse(RequestId request_id, RejectReason why, std::string detail = {});
    void set_leader(Sender next);
    Position append_own(EntryType type, Bytes data, std::shared_ptr<const Configuration> configuration,
                        Bytes extensions = {});
    void append_entry(const Entry& entry);
    void truncate(LogIndex from);
    void rebuild_membership();
    void put_back(const Entry& entry);
    void readable_again(LogIndex from, LogIndex to);
    void unreadable(LogIndex index);
    void advance_commit(LogIndex to);
    void bootstrap(const Bootstrap& request);
    void propose(const Proposed& request);
    void persisted_up_to(WriteTicket ticket);
    void store_changed(StoreCondition condition);
    void received(const Received& message);
    void answered(const Received& reply);

    // ---- election.cpp ----
    [[nodiscard]] bool may_campaign() const;
    [[nodiscard]] bool is_removing_itself() const;
    [[nodiscard]] bool voted_for_itself() const;
    [[nodiscard]] bool is_sole_voter() const;
    [[nodiscard]] bool fails_over_on_silence() const;
    [[nodiscard]] Duration random_election_timeout();
    [[nodiscard]] Voter voter() const;
    void restart_timer();
    void start_timer();
    void heard_leader();
    void excuse_stall();
    void election_timeout();
    void start_campaign(Ballot ballot, bool transfer);
    void ask_for_votes();
    void count_votes();
    void become_follower(Term term, const char* why);
    void vote_requested(const Received& received, const VoteRequest& request);
    void give_head_start(const ServerId& candidate, Position last);
    void reject_candidate(const ServerId& candidate);
    void vote_answered(const Received& received, const Message& reply);
    void vote_lost(Exchange exchange);
    void split_vote();
    void leader_is_gone();
    void campaign_bar_changed(bool now_barred);
    void eligibility_changed(const EligibilityChanged& change);

    // ---- vote_hold.cpp ----
    [[nodiscard]] bool defer_vote(const Received& received, const VoteRequest& request);
    void vote_hold_changed(VoteHoldChanged change);
    void ignore_leaders();
    [[nodiscard]] bool ignores_leaders() const { return hold != VoteHold::none && now < ignore_leaders_until; }
    void release_hold_after(const AppendRequest& request);
    void release_hold();

    // ---- leader.cpp ----
    void become_leader();
    void step_down(const char* why);
    void withdraw(const char* why);
    [[nodiscard]] Instant lease_end() const;
    [[nodiscard]] Instant office_end() const;
    void note_lapse();
    [[nodiscard]] bool is_cut_off() const;
    [[nodiscard]] Instant leader_deadline() const;
    [[nodiscard]] Instant quorum_contact() const;
    [[nodiscard]] Exchange quorum_confirmed() const;
    [[nodiscard]] Instant leading_until() const;
    [[nodiscard]] bool holds_lease(Instant at) const;
    void announce_if_leading();
    void advance_leader_commit();
    void sync_peers();
    void drop_removed_peers();
    void watch_progress();
    void note_delivery(const ServerId& member);
    [[nodiscard]] bool is_reachable(const Progress& peer) const;  ///< answered within the lease
    [[nodiscard]] std::uint64_t bytes_due() const;

    // ---- replication.cpp ----
    [[nodiscard]] Progress* peer(const ServerId& id);
    void heartbeat(Progress& peer);
    [[nodiscard]] Instant next_heartbeat();
    void replicate_to(Progress& peer);
    void replicate_to_all();
    [[nodiscard]] LogIndex sendable(const Progress& peer) const;
    bool send_append(Progress& peer);
    bool send_snapshot(Progress& peer);
    void heartbeat_failed(Progress& peer);
    void bulk_failed(Progress& peer);
    void reconnect(Progress& peer);
    void append_answered(Progress& peer, const InFlight& request, const AppendReply& reply, bool bulk);
    void snapshot_answered(Progress& peer, const InFlight& request, const SnapshotReply& reply);
    void leader_answered(const Received& reply);
    void leader_unanswered(const Unanswered& lost);
    void contact_now(const ServerId& member);
    void record_contact(Progress& peer, const InFlight& request);
    void detect_log_loss(Progress& peer, const InFlight& request, LogIndex last_log);

    // ---- follower.cpp ----
    void append_requested(const Received& received, const AppendRequest& request);
    void check_starvation();
    void refuse_append(const Received& received, LogIndex hint, bool no_retry_backoff);
    bool store_entries(const AppendRequest& request);

    // ---- reads.cpp ----
    void read_requested(const ReadIndexRequest& request);
    void note_reads();
    void serve_reads();

    // ---- changes.cpp ----
    void change_requested(const ConfChangeRequest& request);
    void serve_changes();
    [[nodiscard]] bool removes_needed_voter(const PendingChange& change) const;
    void expire_changes();
    [[nodiscard]] bool keeps_up(const Progress& peer) const;  ///< had all committed entries within L
    [[nodiscard]] bool has_recovered(const Progress& peer) const;
    void restore_votes();
    void begin_change(PendingChange change);
    std::optional<Position> append_configuration(const PendingChange& change, Change as);
    void refuse_change(const PendingChange& change, RejectReason why, std::string detail = {});
    [[nodiscard]] bool has_quorum_without_new_voter() const;
    void watch_promotion();

    // ---- transfer.cpp ----
    void transfer_requested(const TransferLeadershipRequest& request);
    void push_transfer();
    void transfer_failed(RejectReason why, std::string detail);
    void abandon_transfer();
    [[nodiscard]] bool leads_after_abandoned_transfer() const;
    void reclaim_leadership();
    void next_target(const std::string& why);
    bool transfer_answered(const Received& reply);
    bool transfer_unanswered(const Unanswered& lost);
    [[nodiscard]] std::optional<RejectReason> transfer_refusal(const ServerId& target) const;
    [[nodiscard]] ServerId transfer_target(const std::set<ServerId>& declined) const;
    void send_timeout_now();
    void await_target(Duration limit);
    void timeout_now(const Received& received);

    // ---- snapshot.cpp ----
    void applied_up_to(const Applied& applied);
    void maybe_snapshot(LogIndex compact_below = {});
    [[nodiscard]] LogIndex index_after_damage(LogIndex index) const;
    void snapshot_requested(const Received& received, const SnapshotRequest& request);
};

}  // namespace conductor::consensus
