#include "core/raft/consensus/raft.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/lib/base/stall.hpp"
#include "core/raft/consensus/invariants.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

// Larger numbers are rejected. Accepting one near 2^64 would leave no room for further terms or entries.
constexpr Term greatest_term{std::uint64_t{1} << 62U};
constexpr LogIndex greatest_index{std::uint64_t{1} << 62U};
constexpr std::size_t max_name_bytes = 1024;  // a vote is kept with the candidate's address

struct Plausible {
    bool operator()(const AppendRequest& m) const {
        return in_range(m.term) && in_range(m.prev) && m.commit <= greatest_index &&
               m.entries.size() < greatest_index.value();
    }
    bool operator()(const VoteRequest& m) const { return in_range(m.term) && in_range(m.last); }
    bool operator()(const SnapshotRequest& m) const { return in_range(m.term) && in_range(m.last); }
    bool operator()(const AppendReply& m) const { return in_range(m.term) && m.last_log <= greatest_index; }
    bool operator()(const VoteReply& m) const { return in_range(m.term); }
    bool operator()(const SnapshotReply& m) const { return in_range(m.term); }
    bool operator()(const TimeoutNowRequest&) const { return true; }
    bool operator()(const TimeoutNowReply&) const { return true; }
    bool operator()(const ErrorReply&) const { return true; }

    static bool in_range(Term term) { return term <= greatest_term; }
    static bool in_range(const Position& at) { return in_range(at.term) && at.index <= greatest_index; }
};

bool is_request(const Message& message) {
    return std::holds_alternative<AppendRequest>(message) || std::holds_alternative<VoteRequest>(message) ||
           std::holds_alternative<SnapshotRequest>(message) ||
           std::holds_alternative<TimeoutNowRequest>(message);
}

EntryFacts facts_of(const Entry& entry) {
    return {entry.position, entry.type, entry.bytes(), entry.configuration};
}

// The store writes a term before the entries of the same batch. If a founder campaigned before entry 1 is on
// disk, a crash could leave term 2 beside an empty log, and the next bootstrap would be refused.
bool awaits_first_entry(const Raft::State& state) {
    return state.durable == LogIndex{} && state.is_sole_voter();
}

template <class... F>
struct Overloaded : F... {
    using F::operator()...;
};
template <class... F>
Overloaded(F...) -> Overloaded<F...>;

}  // namespace

// ---- public interface ----

Raft::Raft(Settings settings, StoredState stored, Instant now)
    : state_{std::make_unique<State>(std::move(settings), std::move(stored), now)} {}
Raft::~Raft() = default;
Raft::Raft(Raft&&) noexcept = default;
Raft& Raft::operator=(Raft&&) noexcept = default;

Output Raft::step(Instant now, const Input& input) {
    const Invariants before{*state_};
    state_->now = std::max(state_->now, now);
    state_->out = Output{};
    state_->handle(input);
    state_->seal_write();
    before.check(*state_);
    return std::move(state_->out);
}

void Raft::woke(Instant now, Instant due) {
    if (!shows_stall(now, due)) return;
    state_->now = std::max(state_->now, now);
    state_->excuse_stall();
}

void Raft::set_proposal_interval(std::optional<Duration> interval) {
    // Both waits together stay above the lease, because the operator has chosen it as the stall of the
    // followers that the leader must sit out.
    const auto shortest = std::clamp<Duration>(state_->settings.lease_timeout * 4 / 5,
                                               std::chrono::milliseconds{400}, longest_stuck_grace);
    state_->stuck_grace = std::clamp(2 * interval.value_or(longest_stuck_grace), shortest, longest_stuck_grace);
}

void Raft::note_delivery(Instant now, const ServerId& member) {
    state_->now = std::max(state_->now, now);
    state_->note_delivery(member);
}

bool Raft::elected_by_transfer() const {
    return state_->elected_by_transfer;
}

void Raft::set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared) {
    state_->fast_failover_peers = std::move(peers);
    state_->spared_leaders = std::move(spared);
}

std::optional<RejectReason> Raft::transfer_refusal(const ServerId& target) const {
    return state_->transfer_refusal(target);
}

Instant Raft::next_deadline() const {
    return state_->deadline();
}
Role Raft::role() const {
    return state_->role;
}
Term Raft::term() const {
    return state_->hard.term;
}
bool Raft::holds_lease(Instant now) const {
    return state_->holds_lease(now);
}
Instant Raft::leading_until() const {
    return state_->leading_until();
}
const Sender& Raft::leader() const {
    return state_->leader;
}
Position Raft::last() const {
    return state_->log.last();
}
LogIndex Raft::first_index() const {
    return state_->log.first();
}
LogIndex Raft::commit_index() const {
    return state_->commit;
}
const Configuration& Raft::latest_configuration() const {
    return state_->membership.latest();
}
LogIndex Raft::latest_configuration_index() const {
    return state_->membership.latest_index();
}
std::optional<LogIndex> Raft::unreadable() const {
    if (state_->corrupt.empty()) return std::nullopt;
    return *state_->corrupt.begin();
}
std::optional<SnapshotMark> Raft::snapshot() const {
    return state_->log.snapshot();
}
VoteHold Raft::vote_hold() const {
    return state_->hold;
}
bool Raft::is_sole_voter() const {
    return state_->is_sole_voter();
}
std::vector<Contact> Raft::contacts() const {
    std::vector<Contact> out;
    if (state_->leader_state) {
        for (const auto& peer : state_->leader_state->peers)
            out.push_back({peer.id, peer.contact, peer.next, peer.match});
    } else if (!state_->leader.id.text().empty()) {
        out.push_back({state_->leader.id, state_->contact, std::nullopt});
    }
    return out;
}

// ---- one step ----

Raft::State::State(Settings set, StoredState stored, Instant start)
    : settings{std::move(set)}, random{settings.seed}, now{start}, hard{std::move(stored.hard_state)} {
    corrupt.insert(stored.corrupt.begin(), stored.corrupt.end());
    guessed.insert(stored.guessed.begin(), stored.guessed.end());
    stored_snapshot = stored.snapshot;
    stored_snapshot_has_payload = stored.snapshot_has_payload;
    has_head = stored.snapshot_has_payload;
    if (stored.snapshot) {
        commit = applied = stored.snapshot->last.index;
        membership.restored(stored.snapshot->configuration, stored.snapshot->configuration_index);
    }
    // Configurations after the snapshot may turn out to be uncommitted.
    for (const auto& entry : stored.entries) {
        if (entry.configuration && entry.position.index > commit)
            membership.appended(*entry.configuration, entry.position.index);
    }
    log = Log{std::move(stored.snapshot), std::move(stored.entries)};
    durable = log.last().index;
    // The term of the last entry is unknown, so assume the highest one that it can have.
    if (guessed.count(log.last().index) != 0)
        hard.acked_end = std::max(hard.acked_end, {hard.term, log.last().index});
    if (settings.give_up_unreadable) hard.acked_end = {};  // no member has these entries any more
    if (voted_for_itself()) self_removal_term = hard.vote_term;
    bytes_since_snapshot = log.bytes(commit.next(), log.last().index);
    snapshot_at = now + random.once_or_twice(settings.snapshot_interval);
    if (hard.vote_term == HardState::held) hold = VoteHold::held;
    if (hard.vote_term == HardState::asking) hold = VoteHold::asking;
    if (hold != VoteHold::none) ignore_leaders();

    if (hard.term != Term{}) old_lease_until = now + settings.lease_timeout;

    start_timer();
}

void Raft::State::handle(const Input& input) {
    if (leader_state) note_lapse();
    if (leader_state && office_end() <= now) {
        step_down("no contact with a quorum");
        election_at -= settings.lease_timeout;  // the wait without a lease must not delay an election
    }
    const auto term_before = hard.term;
    const bool abandoned = leads_after_abandoned_transfer();

    std::visit(Overloaded{[&](const Tick&) { tick(); }, [&](const Received& m) { received(m); },
                          [&](const Unanswered& lost) {
                              vote_lost(lost.exchange);
                              leader_unanswered(lost);
                          },
                          [&](const Bootstrap& request) { bootstrap(request); },
                          [&](const Proposed& request) { propose(request); },
                          [&](const ReadIndexRequest& request) { read_requested(request); },
                          [&](const ConfChangeRequest& request) { change_requested(request); },
                          [&](const TransferLeadershipRequest& request) { transfer_requested(request); },
                          [&](const Persisted& done) { persisted_up_to(done.ticket); },
                          [&](const Applied& done) { applied_up_to(done); },
                          [&](const StoreChanged& change) { store_changed(change.condition); },
                          [&](const Unreadable& entry) { unreadable(entry.index); },
                          [&](const LeaderGone&) { leader_is_gone(); },
                          [&](const SignOfLife& sign) { contact_now(sign.member); },
                          [&](const EligibilityChanged& change) { eligibility_changed(change); },
                          [&](const VoteHoldChanged& change) { vote_hold_changed(change); },
                          [&](const CampaignBarChanged& change) { campaign_bar_changed(change.barred); }},
               input);
    if (abandoned && hard.term == term_before.next()) reclaim_leadership();
    run_leader_work();
}

void Raft::State::tick() {
    if (!leader_state && now >= election_at && !awaits_first_entry(*this)) election_timeout();
}

void Raft::State::run_leader_work() {
    if (leader_state) advance_leader_commit();
    if (!leader_state) return;
    note_lapse();
    announce_if_leading();
    note_reads();
    serve_reads();
    drop_removed_peers();
    serve_changes();
    push_transfer();
    watch_progress();
    if (leader_state && !is_cut_off()) replicate_to_all();
}

Instant Raft::State::deadline() const {
    if (leader_state) return leader_deadline();
    const bool timing = may_campaign() || !leader.id.empty() || !leader.address.empty();
    return timing && !awaits_first_entry(*this) ? election_at : Instant::max();
}

void Raft::State::received(const Received& message) {
    const bool asks = is_request(message.message);
    const bool named =
        message.from.id.text().size() <= max_name_bytes && message.from.address.size() <= max_name_bytes;
    if (!named || !std::visit(Plausible{}, message.message)) {
        if (asks) out.close_connection.push_back(message.exchange);
        return;
    }
    if (!asks) return answered(message);
    const bool from_leader = std::holds_alternative<AppendRequest>(message.message) ||
                             std::holds_alternative<SnapshotRequest>(message.message);
    if (from_leader && ignores_leaders()) return out.close_connection.push_back(message.exchange);
    // A leader that contacts a sole voter belongs to another cluster. Its log may have other entries at the
    // same indices and terms. An error response carries no term, so neither cluster deposes the other's leader.
    if (is_sole_voter() && !std::holds_alternative<VoteRequest>(message.message))
        return reply(message, ErrorReply{only_voter_elsewhere}, Needs::term);

    if (const auto* append = std::get_if<AppendRequest>(&message.message))
        return append_requested(message, *append);
    if (const auto* vote = std::get_if<VoteRequest>(&message.message)) {
        if (!defer_vote(message, *vote)) vote_requested(message, *vote);
        return;
    }
    if (const auto* snap = std::get_if<SnapshotRequest>(&message.message))
        return snapshot_requested(message, *snap);
    timeout_now(message);
}

void Raft::State::answered(const Received& reply) {
    if (reply.from.id == silent_leader) {
        const auto* ballot = std::get_if<VoteReply>(&reply.message);
        silent_leader_runs = ballot != nullptr && ballot->ballot == Ballot::pre_vote;
        if (!silent_leader_runs) silent_leader = {};  // it is back, and its vote may be needed
    }
    // A higher term in any response makes this node a follower. A pre-vote response that only echoes the
    // requested term does not.
    auto seen = Term{};
    if (const auto* append = std::get_if<AppendReply>(&reply.message)) seen = append->term;
    if (const auto* snap = std::get_if<SnapshotReply>(&reply.message)) seen = snap->term;
    if (const auto* vote = std::get_if<VoteReply>(&reply.message)) {
        const bool echo = vote->ballot == Ballot::pre_vote && vote->term == hard.term.next();
        if (!echo) seen = vote->term;
    }
    if (seen > hard.term) return become_follower(seen, "a response has a higher term");
    if (campaign) vote_answered(reply, reply.message);
    if (leader_state) leader_answered(reply);
}

// ---- helpers of the handlers ----

Write& Raft::State::write() {
    if (!out.write) {
        out.write.emplace();
        last_ticket = last_ticket.next();
        out.write->ticket = last_ticket;
    }
    return *out.write;
}

void Raft::State::set_hard_state(HardState next) {
    next.acked_end = hard.acked_end;
    store_hard_state(std::move(next));
}

void Raft::State::set_acked_end(Position acked_end) {
    auto next = hard;
    next.acked_end = acked_end;
    store_hard_state(std::move(next));
}

void Raft::State::store_hard_state(HardState next) {
    if (next == hard) return;
    const bool new_term = next.term != hard.term;
    hard = std::move(next);
    write().hard_state = hard;
    hard_ticket = last_ticket;
    hard_written_at = now;
    if (new_term) term_ticket = last_ticket;
}

void Raft::State::seal_write() {
    if (!out.write) return;
    unpersisted.push_back(
        {last_ticket, log.last().index, out.write->snapshot,
         out.write->snapshot && (!out.write->snapshot_payload || !out.write->snapshot_payload->empty())});
}

// Every response carries a term, so it waits until that term is on disk. An acknowledgement waits for all
// writes, because its entries may be part of an earlier one. A heartbeat must not wait for a vote: that takes
// two flushes, which on a slow disk would cost the leader its lease.
void Raft::State::reply(const Received& request, Message message, Needs needs) {
    OutgoingMessage outgoing{request.from.id, request.exchange, std::move(message)};
    const auto state_ticket = needs == Needs::term ? term_ticket : hard_ticket;
    const auto ticket = needs == Needs::everything ? last_ticket : state_ticket;
    if (ticket <= persisted) {
        out.send_now.push_back(std::move(outgoing));
    } else {
        out.send_when_durable.push_back({ticket, std::move(outgoing)});
    }
}

Exchange Raft::State::request(const ServerId& to, Message message) {
    const auto exchange = next_exchange;
    next_exchange = next_exchange.next();
    out.send_now.push_back({to, exchange, std::move(message)});
    return exchange;
}

void Raft::State::refuse(RequestId request_id, RejectReason why, std::string detail) {
    out.refused.push_back({request_id, why, std::move(detail)});
}

void Raft::State::set_leader(Sender next) {
    if (!next.address.empty()) rejected_candidates.clear();
    if (next.id == leader.id && next.address == leader.address) return;
    // A delayed response or TimeoutNow can make this node forget its leader. That leader's lease still runs.
    if (!leader.address.empty()) old_lease_until = std::max(old_lease_until, contact + settings.lease_timeout);
    leader = std::move(next);
    if (!leader.id.empty()) term_leader = leader.id;
    out.leader = LeaderChanged{leader};
}

Position Raft::State::append_own(EntryType type, Bytes data, std::shared_ptr<const Configuration> configuration,
                                 Bytes extensions) {
    Entry entry;
    entry.position = {hard.term, log.last().index.next()};
    entry.type = type;
    entry.data = std::move(data);
    entry.configuration = std::move(configuration);
    entry.extensions = std::move(extensions);
    append_entry(entry);
    return entry.position;
}

void Raft::State::append_entry(const Entry& entry) {
    log.append(facts_of(entry));
    bytes_since_snapshot += entry.bytes();
    if (entry.configuration) membership.appended(*entry.configuration, entry.position.index);
    write().entries.push_back(entry);
}

void Raft::State::truncate(LogIndex from) {
    CONDUCTOR_CHECK(from > commit);
    const LogIndex kept{from.value() - 1};
    log.truncate(from);
    membership.truncated(from);
    if (membership.latest_index() >= from) rebuild_membership();
    durable = std::min(durable, kept);
    for (auto& pending : unpersisted) pending.last = std::min(pending.last, kept);
    write().truncate = from;
}

// Rebuilds the membership from snapshot and log. A cut at an unreadable entry can remove several committed
// changes, so going back by one is not enough.
void Raft::State::rebuild_membership() {
    const auto& mark = log.snapshot();
    membership = Membership{};
    if (mark) membership.restored(mark->configuration, mark->configuration_index);
    for (auto index = log.first(); log.holds(index); index = index.next())
        if (const auto& configuration = log.at(index).configuration) membership.appended(*configuration, index);
    membership.committed_up_to(commit);
}

// Index and term identify an entry, so the later entries stay valid and no acknowledged entry leaves the log.
// The entry does not count as durable here until it is on disk again.
void Raft::State::put_back(const Entry& entry) {
    const auto index = entry.position.index;
    const LogIndex below{index.value() - 1};
    log.put_back(facts_of(entry));
    corrupt.erase(index);
    if (entry.configuration) rebuild_membership();
    durable = std::min(durable, below);
    for (auto& pending : unpersisted) pending.last = std::min(pending.last, below);
    write().put_back.push_back(entry);
}

void Raft::State::readable_again(LogIndex from, LogIndex to) {
    for (auto* set : {&corrupt, &guessed}) set->erase(set->lower_bound(from), set->upper_bound(to));
}

// An applied entry need not be fetched again: a snapshot covers it, and members that lack it get that snapshot.
// Any other entry must come from another leader.
void Raft::State::unreadable(LogIndex index) {
    if (!log.holds(index)) return;
    if (const auto& mark = log.snapshot(); mark && index <= mark->last.index) {
        auto shorter = *mark;
        shorter.first_kept = index.next();
        return log.compact(shorter);
    }
    corrupt.insert(index);
    maybe_snapshot();
    if (!corrupt.empty() && !settings.give_up_unreadable) withdraw("an entry of the log cannot be read");
}

void Raft::State::advance_commit(LogIndex to) {
    if (to <= commit) return;
    commit = to;
    out.commit = commit;
    membership.committed_up_to(commit);
}

// ---- inputs from the node loop and from callers ----

void Raft::State::persisted_up_to(WriteTicket ticket) {
    CONDUCTOR_CHECK(ticket <= last_ticket);
    if (persisted < hard_ticket && hard_ticket <= ticket) {
        hard_flush = now - hard_written_at;
        // A vote leaves only now. On slow disks the voter would otherwise depose the candidate that it elects.
        if (role == Role::follower && leader.id.empty() && hard.vote_term == hard.term && !is_sole_voter())
            election_at = std::max(election_at, now + settings.heartbeat_timeout);
    }
    persisted = std::max(persisted, ticket);
    while (!unpersisted.empty() && unpersisted.front().ticket <= persisted) {
        auto& done = unpersisted.front();
        durable = std::max(durable, done.last);
        if (done.snapshot) {
            stored_snapshot = std::move(done.snapshot);
            stored_snapshot_has_payload = done.snapshot_has_payload;
        }
        unpersisted.pop_front();
    }
    const bool whole = corrupt.empty() && durable == log.last().index && log.last() >= hard.acked_end;
    if (whole && hard.acked_end != Position{}) set_acked_end({});
    release_hold();
    if (campaign && !campaign->asked && campaign->own_vote <= persisted) ask_for_votes();
}

// Requires an untouched store, because it would overwrite the term and vote of another cluster. Term 1 without
// a vote is allowed: a crash during an earlier bootstrap leaves that state.
void Raft::State::bootstrap(const Bootstrap& request) {
    const auto fault = fault_of(request.configuration);
    const bool untouched = log.empty() && hard.term <= Term{1} && hard.vote_candidate.empty() &&
                           hold != VoteHold::held && role == Role::follower;

    if (fault) return refuse(request.request_id, RejectReason::invalid_configuration, *fault);
    if (!is_voter(request.configuration, settings.self.id))
        return refuse(request.request_id, RejectReason::not_a_voter);
    if (!untouched) return refuse(request.request_id, RejectReason::already_bootstrapped);
    if (stalled) return refuse(request.request_id, RejectReason::store_stalled);

    set_hard_state({Term{1}, Term{}, {}});
    const auto position =
        append_own(EntryType::configuration, {}, std::make_shared<Configuration>(request.configuration));
    out.accepted.push_back({request.request_id, position});
    start_timer();
}

void Raft::State::propose(const Proposed& request) {
    if (!leader_state || is_cut_off()) return refuse(request.request_id, RejectReason::not_leader);
    if (leader_state->transfer) return refuse(request.request_id, RejectReason::transfer_in_progress);

    const auto position = append_own(EntryType::command, request.command, nullptr, request.extensions);
    out.accepted.push_back({request.request_id, position});
}

// A leader whose disk hangs would stay leader for ever: its heartbeats need no disk.
void Raft::State::store_changed(StoreCondition condition) {
    const bool now_stalled = condition == StoreCondition::stalled;
    if (now_stalled == stalled) return;
    stalled = now_stalled;
    if (stalled) return withdraw("the store has stalled");
    start_timer();
}

}  // namespace conductor::consensus
