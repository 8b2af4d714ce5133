#include "node.hpp"

#include <algorithm>
#include <sstream>
#include <tuple>

#include "block.hpp"
#include "mutations/planted.hpp"
#include "tests/support/raft_text.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

Node::Node(Environment& env, MemberIndex member_index, std::unique_ptr<Disk> disk, NodeClock clock)
    : env_{env}, index_{member_index}, disk_{std::move(disk)}, clock_{clock} {
    sender_.id = ServerId{std::string(1, static_cast<char>('a' + member_index))};
    sender_.address = "10.0.0." + std::to_string(member_index + 1) + ":50050";
}

// ---- start and crash ----

void Node::boot() {
    auto found = disk_->open();
    ++incarnation_;
    frozen_until_ = {};
    armed_ = Instant::max();
    writes_.clear();
    flushing_ = 0;
    stalled_ = false;
    promises_.clear();
    memory_.clear();
    head_ = {};
    chain_ = chain_log::HeadState{};
    commit_ = applied_ = {};
    waiting_.clear();
    proposals_.clear();
    confirms_.clear();
    confirmed_later_.clear();
    transfers_.clear();
    reads_.clear();
    confirming_.reset();
    confirmed_.reset();
    producing_ = false;
    leading_until_ = Instant::min();
    staged_snapshot_ = {};
    sent_requests_.clear();
    contacts_.clear();
    members_ = {};
    members_index_ = {};
    staged_payload_ = found.snapshot_payload;

    env_.checker.boots(index_, found.state.hard_state);
    if (found.state.snapshot) {
        staged_snapshot_ = found.state.snapshot->last;
        commit_ = applied_ = staged_snapshot_.index;
        if (!found.snapshot_payload.empty() && !head_.restore(found.snapshot_payload))
            throw Violation{"durability: a stored snapshot does not decode"};
    }
    env_.checker.restores(index_, applied_, head_digest(), head_number());
    for (const auto& entry : found.entries) env_.checker.finds(entry);
    note_corruption(found.state);
    hide_damage(found.state);
    for (const auto& entry : found.entries) index_entry(entry);
    (void)chain_.restore(applied_, head_.snapshot());
    for (auto& entry : found.entries) memory_.emplace(entry.position.index, std::move(entry));
    find_former_heads();
    empty_at_boot = found.state.hard_state == consensus::HardState{} && found.state.entries.empty() &&
                    !found.state.snapshot;

    auto settings = env_.plan.raft;
    settings.self = sender_;
    settings.seed = env_.random.next();
    raft_ = std::make_unique<consensus::Raft>(std::move(settings), std::move(found.state), local());
    if ((env_.plan.fast_failover >> index_ & 1U) != 0) {
        std::set<ServerId> peers;
        for (MemberIndex other = 0; other < env_.plan.voters + env_.plan.spares; ++other)
            if (other != index_) peers.emplace(std::string(1, static_cast<char>('a' + other)));
        raft_->set_fast_failover_peers(std::move(peers));
    }
    env_.trace.line(env_.schedule.now(), sender_.id.text() + " starts");
    step(consensus::Tick{});
}

void Node::crash(bool power, bool silent, bool failing) {
    if (!running()) return;
    std::vector<DiskWrite> under_way(std::make_move_iterator(writes_.begin()),
                                     std::make_move_iterator(writes_.end()));
    // Writes queued behind the running flush have not reached the disk.
    under_way.resize(std::min(under_way.size(), flushing_));
    if (failing) {
        disk_->fail(under_way, power, env_.random);
    } else {
        disk_->crash(under_way, power, env_.random);
    }
    writes_.clear();
    flushing_ = 0;
    raft_.reset();
    ++incarnation_;
    on_death();
    leading_until_ = Instant::min();
    env_.network.died(index_, silent);
    env_.trace.line(env_.schedule.now(), sender_.id.text() + " ends");
}

void Node::deliver(std::uint64_t incarnation, const consensus::Input& input) {
    if (!running() || incarnation != incarnation_) return;
    if (!awake()) return when_awake([this, incarnation, input] { deliver(incarnation, input); });
    step(input);
}

// Events for a frozen process keep their order.
void Node::when_awake(std::function<void()> what) {
    deferred_.push_back(std::move(what));
    if (deferred_.size() == 1) env_.schedule.at(frozen_until_, [this] { wake(); });
}

void Node::wake() {
    if (running() && !awake()) return env_.schedule.at(frozen_until_, [this] { wake(); });
    for (const auto& one : std::exchange(deferred_, {})) one();
}

void Node::thaw() {
    frozen_until_ = {};
    wake();
}

// ---- the node loop ----

void Node::step(const consensus::Input& input) {
    if (!running()) return;
    ++steps_;
    if (raft_->latest_configuration_index() != members_index_) {
        members_ = raft_->latest_configuration();
        members_index_ = raft_->latest_configuration_index();
    }
    const VoterState before{raft_->last(), raft_->vote_hold() != consensus::VoteHold::none};
    const auto role = raft_->role();
    note_answer(input);
    if (frozen_until_ == env_.schedule.now()) raft_->woke(local(), raft_->next_deadline());
    auto out = raft_->step(local(), input);
    check_ballot(input, before, out);
    check_membership_change(input, role);
    check_reads(out);
    if (before.held && raft_->vote_hold() == consensus::VoteHold::none &&
        disk_->last().index < committed_at_wipe_)
        throw Violation{"held vote: the hold ends before the committed entries are stored"};
    if (raft_->latest_configuration_index() > raft_->last().index)
        throw Violation{"membership: a configuration counts that is not in the log"};
    auto& trace = env_.trace;
    trace.note(index_ * 31 + input.index());
    trace.note(raft_->term().value() << 32U ^ raft_->last().index.value());
    trace.note(static_cast<std::uint64_t>(env_.schedule.now().time_since_epoch().count()));
    if (trace.enabled()) {
        std::ostringstream text;
        text << sender_.id << " input " << input.index();
        if (const auto* received = std::get_if<consensus::Received>(&input))
            text << " from " << received->from.id << ": " << received->message;
        text << '\n' << out;
        trace.line(env_.schedule.now(), text.str());
    }
    const auto incarnation = incarnation_;
    perform(std::move(out));
    if (incarnation != incarnation_) return;
    const bool lost = raft_->role() != consensus::Role::leader && !waiting_.empty();
    if (lost && !planted(Fault::waits_by_index_alone))
        throw Violation{"answers: the leader stepped down without failing its proposals"};
    publish();
    on_step(index_);
    arm();
}

void Node::read(LogIndex committed) {
    if (!awake() || raft_->role() != consensus::Role::leader || reads_.size() > 100) return;
    const auto request_id = next_request_id();
    reads_.emplace(request_id, PendingRead{committed, local()});
    step(consensus::ReadIndexRequest{request_id});
}

void Node::perform(consensus::Output&& out) {
    if (out.stepped_down) {
        fail_waiters();
        on_stepped_down(out.stepped_down->term);
        confirming_.reset();
        confirmed_.reset();
        producing_ = false;
        leading_until_ = Instant::min();
        contacts_.clear();
    }
    if (out.leader) on_leader(!out.leader->leader.id.empty());
    std::optional<DiskWrite> staged;
    const bool repairs = out.write && !out.write->put_back.empty();
    if (out.write) {
        staged.emplace();
        stage(*out.write, *staged);
        staged->update = std::move(*out.write);
    }
    for (const auto& peer : out.reconnect) env_.network.reopen_bulk(index_, index_of(peer));
    for (auto& outgoing : out.send_now)
        is_request(outgoing.message) ? post(std::move(outgoing)) : reply(std::move(outgoing));
    for (const auto exchange : out.close_connection) env_.network.close_connection(exchange);
    answer(out);
    // `stepped_down` is not reported for an unannounced leadership, and the step that accepts an entry can
    // itself end leadership.
    const bool silent = planted(Fault::steps_down_without_an_answer);
    if (raft_->role() != consensus::Role::leader && !silent) fail_waiters();
    for (auto& promise : out.send_when_durable) {
        if (planted(Fault::answers_before_the_flush)) reply(consensus::OutgoingMessage{promise.reply});
        promises_.push_back(std::move(promise));
    }
    if (staged) {
        writes_.push_back(std::move(*staged));
        flush();
    }
    if (repairs) apply_up_to(commit_);
    if (out.commit) check_commit(*out.commit);
    if (out.commit) apply_up_to(*out.commit);
    serve_confirmed();
    if (out.elected) on_elected(out.elected->term);
    if (out.elected && !controlled) {
        confirming_ = next_request_id();
        step(consensus::ReadIndexRequest{*confirming_});
    }
}

void Node::stage(const consensus::Write& write, DiskWrite& staged) {
    forget_replaced_entries(write);
    if (write.discard_log) memory_.clear();
    if (write.truncate) memory_.erase(memory_.lower_bound(*write.truncate), memory_.end());
    if (write.discard_log) chain_.log_truncated(LogIndex{});
    if (write.truncate) chain_.log_truncated(*write.truncate);
    if (write.snapshot) {
        if (write.snapshot_payload) {
            if (write.snapshot->last.index <= applied_)
                throw Violation{"monotonic head: a snapshot of applied entries is restored"};
            if (!head_.restore(*write.snapshot_payload)) throw Violation{"a snapshot does not decode"};
            commit_ = std::max(commit_, write.snapshot->last.index);
            applied_ = write.snapshot->last.index;
            former_heads_.clear();
            (void)chain_.restore(applied_, head_.snapshot());
            env_.checker.restores(index_, applied_, head_digest(), head_number());
        }
        staged.snapshot_payload = staged_payload_ = head_.snapshot();
        staged_snapshot_ = write.snapshot->last;
        const auto covered = corrupt_.upper_bound(staged_snapshot_.index);
        covered_.insert(corrupt_.begin(), covered);
        covered_.erase(covered_.begin(), covered_.lower_bound(write.snapshot->first_kept));
        corrupt_.erase(corrupt_.begin(), covered);
        hidden_.erase(hidden_.begin(), hidden_.upper_bound(staged_snapshot_.index));
        memory_.erase(memory_.begin(), memory_.lower_bound(write.snapshot->first_kept));
        chain_.log_compacted(write.snapshot->first_kept);
    }
    for (const auto& entry : write.put_back) {
        memory_.insert_or_assign(entry.position.index, entry);
        index_entry(entry);
        corrupt_.erase(entry.position.index);
    }
    if (write.truncate) corrupt_.erase(corrupt_.lower_bound(*write.truncate), corrupt_.end());
    if (write.discard_log) corrupt_.clear();
    if (write.entries.empty()) return;
    auto before = consensus::Position{Term{}, LogIndex{write.entries.front().position.index.value() - 1}};
    if (const auto known = memory_.find(before.index); known != memory_.end()) before = known->second.position;
    if (staged_snapshot_.index == before.index) before = staged_snapshot_;
    env_.checker.writes(index_, before, write.entries);
    for (const auto& entry : write.entries) {
        memory_.insert_or_assign(entry.position.index, entry);
        index_entry(entry);
    }
}

void Node::post(consensus::OutgoingMessage&& outgoing) {
    const auto to = index_of(outgoing.to);
    std::uint64_t bytes = 200;
    check_sent(outgoing.message);
    note_request(outgoing);
    if (auto* append = std::get_if<consensus::AppendRequest>(&outgoing.message)) {
        if (env_.plan.announces_as_go && !append->heartbeat) append->commit = raft_->commit_index();
        if (env_.plan.busy_as_go && append->count == 0) append->commit = {};
        for (auto index = append->first; append->entries.size() < append->count; index = index.next()) {
            const auto found = memory_.find(index);
            if (found == memory_.end() && damaged(index))
                return env_.network.lose(index_, to, outgoing.exchange);
            if (found == memory_.end()) throw Violation{"an append refers to a missing entry"};
            append->entries.push_back(found->second);
            bytes += found->second.data.size() * env_.plan.bytes_declared;
        }
    }
    if (auto* snapshot = std::get_if<consensus::SnapshotRequest>(&outgoing.message)) {
        if (snapshot->last != staged_snapshot_) return env_.network.lose(index_, to, outgoing.exchange);
        snapshot->payload = staged_payload_;
        bytes += staged_payload_.size() * env_.plan.bytes_declared;
        ++snapshots_sent_;
    }
    env_.network.ask(index_, to, std::move(outgoing), bytes);
}

void Node::reply(consensus::OutgoingMessage&& outgoing) {
    check_sent(outgoing.message);
    env_.network.answer(index_, std::move(outgoing));
}

void Node::publish() {
    const auto lease = raft_->leading_until();
    const auto until = stalled_ ? Instant::min() : lease;
    const bool extreme = until == Instant::min() || until == Instant::max();
    leading_until_ = extreme ? until : clock_.world(until) - 4ms;
    check_lease(lease);
}

// ---- the state ----

void Node::apply_up_to(LogIndex commit) {
    commit_ = std::max(commit_, commit);
    if (applying_) return;
    const auto before = applied_;
    while (applied_ < commit_) {
        const auto found = memory_.find(applied_.next());
        if (found == memory_.end() && damaged(applied_.next())) break;
        if (found == memory_.end()) throw Violation{"durability: a committed entry is not in the log"};
        const auto& entry = found->second;
        const auto number_before = head_number();
        if (entry.type == consensus::EntryType::command && !head_.apply(entry.data).accepted())
            throw Violation{"no invention: a committed command is not a payload"};
        applied_ = applied_.next();
        if (entry.type == consensus::EntryType::command) (void)chain_.apply(applied_, entry.data);
        if (head_.head() && head_number() != number_before) {
            former_heads_[head_number()] = applied_;
            on_head({head_number(), head_.head()->hash});
        }
        env_.checker.applies(index_, raft_->term(), entry, head_digest(), head_number());
        while (!waiting_.empty() && waiting_.begin()->first.first <= applied_) {
            const auto [place, commit_of] = std::move(*waiting_.begin());
            waiting_.erase(waiting_.begin());
            const bool same_index = planted(Fault::waits_by_index_alone) && place.first == applied_;
            if (place != std::pair{applied_, entry.position.term} && !same_index) {
                commit_of.done(false);
                continue;
            }
            // A membership change in this step applies only to later entries.
            auto [held, voters] = copies(members_, entry.position);
            if (2 * held <= voters)
                std::tie(held, voters) = copies(raft_->latest_configuration(), entry.position);
            const auto& head = *head_.head();
            env_.checker.acknowledges(index_, raft_->term(), entry.position, commit_of.block,
                                      {head.number, head.hash, head.parent}, held, voters);
            commit_of.done(true);
        }
    }
    if (confirmed_ && *confirmed_ <= applied_) {
        confirmed_.reset();
        producing_ = true;
    }
    serve_confirmed();
    if (applied_ == before) return;
    applying_ = true;
    step(consensus::Applied{applied_, head_.head().has_value()});
    applying_ = false;
    apply_up_to(commit_);
}

// The real store notices damage in a closed segment at the first read, not when it opens.
void Node::hide_damage(consensus::StoredState& found) {
    hidden_.clear();
    const bool plain = found.guessed.empty() && !found.corrupt.empty();
    if (!plain || env_.random.next() % 2 == 0) return;
    for (const auto& entry : found.entries) {
        const bool bad = corrupt_.count(entry.position.index) != 0;
        if (bad && entry.type == consensus::EntryType::command)
            hidden_.emplace(entry.position.index, entry.position);
    }
    std::erase_if(found.corrupt, [&](LogIndex index) { return hidden_.count(index) != 0; });
}

bool Node::damaged(LogIndex index) {
    if (corrupt_.count(index) == 0 && covered_.count(index) == 0) return false;
    hidden_.erase(index);
    env_.schedule.after(
        0ns, [this, incarnation = incarnation_, index] { deliver(incarnation, consensus::Unreadable{index}); });
    return true;
}

void Node::answer(const consensus::Output& out) {
    for (const auto& accepted : out.accepted) {
        const auto asked = proposals_.find(accepted.request_id);
        if (asked == proposals_.end()) continue;
        waiting_.emplace(std::pair{accepted.position.index, accepted.position.term}, asked->second);
        proposals_.erase(asked);
    }
    for (const auto& refused : out.refused) {
        if (const auto asked = proposals_.extract(refused.request_id)) asked.mapped().done(false);
        if (const auto asked = transfers_.extract(refused.request_id)) asked.mapped()(false);
        if (const auto asked = confirms_.extract(refused.request_id)) asked.mapped()(std::nullopt);
        reads_.erase(refused.request_id);
    }
    for (const auto& done : out.done)
        if (const auto asked = transfers_.extract(done.request_id)) asked.mapped()(true);
    for (const auto& read : out.reads) {
        if (auto asked = confirms_.extract(read.request_id))
            confirmed_later_.emplace_back(read.index, std::move(asked.mapped()));
        if (read.request_id != confirming_) continue;
        confirming_.reset();
        confirmed_ = read.index;
        if (*confirmed_ > applied_) continue;
        confirmed_.reset();
        producing_ = true;
    }
}

// A sequencer commits its next block only after it has the result for the last one.
void Node::produce(std::uint64_t salt) {
    if (controlled || !awake() || stalled_ || !producing_ || !waiting_.empty() || !raft_->holds_lease(local()))
        return;
    const auto& head = head_.head();
    Checker::Block block;
    block.number = head ? head->number.next() : BlockNumber{1};
    block.parent = head ? head->hash : BlockHash{};
    const auto bytes = make_block(block.number, block.parent, salt);
    block.hash = payload::envelope_from_ssz(bytes)->hash;
    env_.checker.proposes(digest(bytes));
    const auto request_id = next_request_id();
    proposals_.emplace(request_id, Commit{block, [](bool) {}});
    step(consensus::Proposed{request_id, bytes});
}

void Node::repeat() {
    const bool leads = awake() && raft_->role() == consensus::Role::leader;
    if (controlled || !leads || stalled_ || producing_ || !waiting_.empty() || !head_.head()) return;
    const auto head = *head_.head();
    const auto request_id = next_request_id();
    proposals_.emplace(request_id, Commit{{head.number, head.hash, head.parent}, [](bool) {}});
    step(consensus::Proposed{request_id, head.ssz});
}

std::uint64_t Node::head_digest() const {
    return head_.head() ? digest(head_.head()->ssz) : 0;
}
BlockNumber Node::head_number() const {
    return head_.head() ? head_.head()->number : BlockNumber{};
}

std::optional<consensus::Position> Node::log_at(LogIndex index) const {
    if (const auto found = memory_.find(index); found != memory_.end()) return found->second.position;
    if (const auto found = hidden_.find(index); found != hidden_.end()) return found->second;
    if (index <= staged_snapshot_.index) return std::nullopt;
    return consensus::Position{};
}

// ---- time ----

void Node::arm() {
    const auto deadline = raft_->next_deadline();
    if (deadline == Instant::max()) return;
    const auto when = std::max(clock_.world(deadline), env_.schedule.now());
    if (when >= armed_) return;
    armed_ = when;
    env_.schedule.at(when, [this, incarnation = incarnation_, when] {
        if (incarnation == incarnation_ && armed_ == when) tick(incarnation);
    });
}

void Node::tick(std::uint64_t incarnation) {
    armed_ = Instant::max();
    if (raft_->next_deadline() > local()) return arm();
    deliver(incarnation, consensus::Tick{});
}

std::string Node::text() const {
    std::ostringstream out;
    out << "\n  " << sender_.id;
    if (!running()) {
        out << " down";
        return out.str();
    }
    out << ' ' << raft_->role() << " term " << raft_->term() << " last " << raft_->last() << " commit "
        << raft_->commit_index() << " first " << raft_->first_index() << " applied " << applied_ << " leader "
        << raft_->leader().id << " hold " << static_cast<int>(raft_->vote_hold())
        << (stalled_ ? " stalled" : "") << (producing_ ? " producing" : "") << ' '
        << raft_->latest_configuration();
    return out.str();
}

}  // namespace conductor::sim
