// The replicated state: what becomes of an entry once it is committed. Entries that this process has written
// are in memory; after a restart a leader commits a log that only the disk holds, and then facts decide which
// one entry must be read at all, so that a log of a gigabyte costs one payload.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <set>

#include "core/base/check.hpp"
#include "core/raft/node/raft_node.hpp"
#include "core/runtime/clock.hpp"

namespace conductor::raft_node {

struct RaftNode::Loaded {
    consensus::StoredState state;
    std::deque<PayloadFacts> facts;
    std::optional<Bytes> snapshot;
    std::optional<storage::StoreError> error;
    std::optional<storage::StoreError> damage;  ///< what one of the unreadable entries says
    std::optional<LogIndex> lost_head;          ///< of the snapshot whose payload is nowhere on this disk
};

namespace {

constexpr auto replay_pause = std::chrono::milliseconds{100};

storage::StoreError damage_of(storage::LogStore& store, LogIndex index) {
    const auto read = store.read(index);
    if (!read) return read.error();
    return {storage::StoreErrc::corrupt_record, {}, "an entry of the log could not be read"};
}

// The state behind which the log goes on is lost. A leader gives it again, and the log with it: until then this
// member owes all that it had, as where a log was cut (docs/adr/0004).
consensus::StoredState owing_all(const consensus::StoredState& stored) {
    auto last = stored.snapshot->last;
    if (!stored.entries.empty()) last = std::max(last, stored.entries.back().position);
    if (std::ranges::count(stored.guessed, last.index) != 0) last.term = stored.hard_state.term;
    consensus::StoredState bare;
    bare.hard_state = stored.hard_state;
    bare.hard_state.acked_end = std::max(bare.hard_state.acked_end, last);
    return bare;
}

}  // namespace

void RaftNode::start(std::function<void()> ready) {
    CONDUCTOR_CHECK(life_ == Life::loading);
    disk_.run([this, ready = std::move(ready)](storage::LogStore& store) -> DiskWorker::Answer {
        auto loaded = std::make_shared<Loaded>();
        loaded->state = store.recovered();
        auto& corrupt = loaded->state.corrupt;
        std::set<LogIndex> bad{corrupt.begin(), corrupt.end()};
        for (const auto& entry : loaded->state.entries) {
            Bytes prefix;
            const bool readable = bad.count(entry.position.index) == 0;
            if (entry.type == consensus::EntryType::command && readable) {
                auto read = store.read_data_prefix(entry.position.index, facts_prefix);
                if (!read && read.error().code != storage::StoreErrc::corrupt_record) {
                    loaded->error = read.error();
                    break;
                }
                if (read) {
                    prefix = *read;
                } else if (!loaded->state.snapshot ||
                           entry.position.index > loaded->state.snapshot->last.index) {
                    bad.insert(entry.position.index);
                    loaded->damage = read.error();
                }
            }
            loaded->facts.push_back(facts_of(entry.position, entry.type, prefix.span()));
        }
        if (!corrupt.empty() && !loaded->damage) loaded->damage = damage_of(store, corrupt.front());
        corrupt.assign(bad.begin(), bad.end());
        if (loaded->state.snapshot && loaded->state.snapshot_has_payload) {
            auto payload = store.snapshot_payload();
            if (payload) {
                loaded->snapshot = *payload;
            } else if (payload.error().code == storage::StoreErrc::corrupt_record) {
                loaded->damage = payload.error();
                do_without_head(store, *loaded);
            } else {
                loaded->error = payload.error();
            }
        }
        return [this, loaded, ready] {
            if (life_ == Life::loading) begin(std::move(*loaded), ready);
        };
    });
}

// Written before the protocol begins: what is owed must outlive the log that the next leader replaces. On the
// operator's word the snapshot stands for no head from now on, and the log goes on behind it.
void RaftNode::do_without_head(storage::LogStore& store, Loaded& loaded) const {
    auto& state = loaded.state;
    storage::StoreWrite write;
    loaded.lost_head = state.snapshot->last.index;
    if (options_.raft.give_up_unreadable) {
        write.snapshot = state.snapshot;
        state.snapshot_has_payload = false;
    } else {
        state = owing_all(state);
        loaded.facts.clear();
        write.hard_state = state.hard_state;
    }
    if (const auto done = store.write({&write, 1}); !done) loaded.error = done.error();
}

void RaftNode::begin(Loaded loaded, const std::function<void()>& ready) {
    life_ = Life::running;
    if (loaded.error) return fail_stop(*loaded.error);

    for (auto& facts : loaded.facts) payload_index_.put(facts);
    if (loaded.state.snapshot) {
        applied_ = commit_ = loaded.state.snapshot->last.index;
        if (loaded.snapshot) {
            const auto restored = head_.restore(*loaded.snapshot);
            if (!restored) {
                const storage::StoreError unusable{
                    storage::StoreErrc::corrupt_record, "snapshot",
                    "the stored snapshot does not decode: " + restored.error().precise};
                return fail_stop(unusable);
            }
            remember_path({}, LogIndex{}, applied_.next());
            if (const auto newest = ring_.newest(); !newest || newest->hash != head_.head()->hash)
                ring_.restart(payload::position_of(*head_.head(), applied_));
            events_.head_moved(*head_.head());
        }
    }
    if (loaded.state.snapshot) outbox_.snapshot_written(loaded.state.snapshot->last);
    begins_anew_ = loaded.lost_head && !loaded.state.snapshot;
    auto corrupt = loaded.state.corrupt;
    if (loaded.lost_head) corrupt.insert(corrupt.begin(), *loaded.lost_head);
    raft_ = std::make_unique<consensus::Raft>(options_.raft, std::move(loaded.state), conductor::now());
    ready_.store(true);
    if (!corrupt.empty() && loaded.damage) events_.unreadable(corrupt.front(), *loaded.damage);
    if (eligibility_) step(*eligibility_);
    step(consensus::Tick{});
    if (life_ == Life::running) ready();
}

// A leader's snapshot, as it goes to the disk: the state is the one at its end from now on, and whatever is
// being read for an earlier one comes too late.
void RaftNode::take_over(const consensus::SnapshotMark& mark, const Bytes& payload) {
    const auto restored = head_.restore(payload);
    CONDUCTOR_CHECK(restored.has_value());  // receive() has tried
    replaying_ = false;
    missed_.reset();
    ++replay_;
    waiters_.fail_all({"leadership lost while committing log", false, true});
    commit_ = std::max(commit_, mark.last.index);
    applied_ = mark.last.index;
    if (!head_.head()) return ring_.restart(std::nullopt);
    ring_.restart(payload::position_of(*head_.head(), applied_));
    events_.head_moved(*head_.head());
}

void RaftNode::apply_committed() {
    if (replaying_ || missed_) return;
    const auto before = applied_;
    // What becomes head stays for long, and would keep the whole message that it came in.
    if (const auto* winner = payload_index_.winner(head_number(), applied_, commit_))
        cache_.detach(winner->position.index);
    while (applied_ < commit_) {
        const auto next = applied_.next();
        const auto* cached = cache_.find(next);
        if (cached == nullptr) {
            auto to = next;
            while (to < commit_ && cache_.find(to.next()) == nullptr) to = to.next();
            replay_from_disk(to);
            if (replaying_) break;
            continue;
        }
        apply_cached(*cached);
        applied_ = next;
    }
    if (applied_ == before) return;
    report_applied();
}

void RaftNode::report_applied() {
    cache_.trim(applied_);
    step(consensus::Applied{applied_, head_.head().has_value()});
}

std::optional<BlockNumber> RaftNode::head_number() const {
    return head_.head() ? std::optional{head_.head()->number} : std::nullopt;
}

void RaftNode::apply_cached(const wire::EncodedEntry& entry) {
    const auto position = entry.facts.position;
    if (entry.facts.type == consensus::EntryType::command) {
        pending_bytes_ -= std::min<std::uint64_t>(pending_bytes_, entry.facts.bytes);
        const auto began = conductor::now();
        const auto verdict = head_.apply(entry.data);
        events_.applied(conductor::now() - began);
        if (!verdict.accepted()) {
            payload_index_.mark_undecodable(position.index);
            waiters_.applied(position, control::CommitError{verdict.error, true, false});
            return;
        }
        if (verdict.effect == payload::Effect::not_newer) {
            ++stats_.not_newer;
        } else {
            took(*head_.head(), position.index);
        }
        if (verdict.parent_mismatch) ++stats_.parent_mismatches;
        ++stats_.commits;
    }
    waiters_.applied(position, {});
}

// Which entry of (applied, to] is head in the end follows from numbers alone; only that one is read and
// checked whole. One that does not decode was skipped by every state machine: it is marked, and the question
// asked again.
void RaftNode::replay_from_disk(LogIndex to) {
    const auto* winner = payload_index_.winner(head_number(), applied_, to);
    if (winner == nullptr) {
        applied_ = to;
        return;
    }
    replaying_ = true;
    disk_.run([this, to, facts = *winner, replay = ++replay_](storage::LogStore& store) -> DiskWorker::Answer {
        auto read = store.read(facts.position.index);
        return [this, replay, to, facts, read = std::move(read)] { replayed(replay, facts, to, read); };
    });
}

void RaftNode::replayed(std::uint64_t replay, const PayloadFacts& facts, LogIndex to,
                        const Result<consensus::Entry, storage::StoreError>& read) {
    if (life_ != Life::running || replay != replay_) return;
    replaying_ = false;
    if (!read && read.error().code == storage::StoreErrc::corrupt_record) {
        const auto index = facts.position.index;
        if (options_.raft.give_up_unreadable) {
            payload_index_.mark_undecodable(index);
        } else {
            missed_ = index;
        }
        report_unreadable(index, read.error());
        return apply_committed();
    }
    if (!read) {
        replay_timer_.expires_after(replay_pause);
        return replay_timer_.async_wait([this](const auto& failed) {
            if (!failed && life_ == Life::running) apply_committed();
        });
    }

    const auto previous = head_number();
    if (!head_.apply(read->data).accepted()) {
        payload_index_.mark_undecodable(facts.position.index);
        return apply_committed();
    }
    remember_path(previous, applied_, facts.position.index);
    took(*head_.head(), facts.position.index);
    applied_ = to;
    report_applied();
    apply_committed();
}

// The ring remembers what led to the head too: those payloads can be posted to a sequencer that lags.
void RaftNode::remember_path(std::optional<BlockNumber> head, LogIndex from, LogIndex before) {
    for (auto index = from.next(); index < before; index = index.next()) {
        const auto* facts = payload_index_.find(index);
        if (facts == nullptr || !moves_head(*facts, head)) continue;
        head = facts->number;
        ring_.push({facts->number, facts->hash, facts->parent, index});
    }
}

void RaftNode::took(const payload::Envelope& envelope, LogIndex index) {
    ring_.push(payload::position_of(envelope, index));
    events_.head_moved(envelope);
}

// ---- commits --------------------------------------------------------------------------------------------

void RaftNode::commit(payload::Envelope envelope, control::CommitDone done) {
    boost::asio::post(core_, [this, envelope = std::move(envelope), done = std::move(done)]() mutable {
        begin_commit(std::move(envelope), std::move(done));
    });
}

void RaftNode::begin_commit(payload::Envelope envelope, control::CommitDone done) {
    if (auto reason = reason_to_refuse(envelope)) {
        ++stats_.commits_refused;
        return done(control::CommitError{std::move(*reason), false, false});
    }
    if (const auto position = in_flight(envelope)) return waiters_.add(*position, std::move(done));
    propose(std::move(envelope.ssz), std::move(done));
}

// op-node sends a payload again whose commit took too long for it (8.2.1). A second copy in the log would be
// right too, but it is the slow disk that would have to take it. The hash is what the payload claims, so the
// bytes decide.
std::optional<consensus::Position> RaftNode::in_flight(const payload::Envelope& envelope) const {
    for (auto index = applied_.next(); index <= payload_index_.last(); index = index.next()) {
        const auto* facts = payload_index_.find(index);
        if (facts == nullptr || facts->kind != RecordKind::payload || facts->number != envelope.number ||
            facts->hash != envelope.hash || !waiters_.waits_for(facts->position))
            continue;
        const auto* entry = cache_.find(index);
        if (entry != nullptr && std::ranges::equal(entry->data.span(), envelope.ssz.span()))
            return facts->position;
    }
    return std::nullopt;
}

void RaftNode::reset_head(const payload::Envelope& envelope, control::CommitDone done) {
    auto data = payload::reset_entry(envelope);
    if (auto reason = reason_to_refuse(data.size()))
        return done(control::CommitError{std::move(*reason), false, false});
    propose(std::move(data), std::move(done));
}

void RaftNode::propose(Bytes data, control::CommitDone done) {
    pending_bytes_ += data.size();
    const consensus::RequestId ask{++last_ask_};
    pending_commits_.emplace(ask, PendingCommit{data.size(), std::move(done)});
    step(consensus::Proposed{ask, std::move(data)});
}

std::optional<std::string> RaftNode::reason_to_refuse(std::size_t bytes) const {
    if (life_ == Life::dead || life_ == Life::stopped) return "raft is already shutdown";
    if (!is_raft_leader()) return "node is not the leader";  // a leader that hands over says so itself
    const auto waiting = std::max(pending_bytes_, unwritten_bytes_);
    if (waiting + bytes > options_.pending_bytes || waiters_.size() >= options_.pending_commits)
        return "timed out enqueuing operation";
    return std::nullopt;
}

std::optional<std::string> RaftNode::reason_to_refuse(const payload::Envelope& envelope) {
    if (auto reason = reason_to_refuse(envelope.ssz.size())) return reason;
    if (options_.refuse_siblings && contradicts_log(envelope)) {
        ++stats_.siblings_refused;
        events_.sibling_refused();
        return "conflicting payload at head";
    }
    return std::nullopt;
}

// P-51: a payload with the number and the parent of the newest one in our log, applied or in flight, but
// another hash. Acknowledging it would let two blocks of one height be published.
bool RaftNode::contradicts_log(const payload::Envelope& envelope) const {
    const auto sibling = [&](const auto& other) {
        return other.number == envelope.number && other.parent == envelope.parent &&
               other.hash != envelope.hash;
    };
    if (const auto* in_flight = payload_index_.winner(head_number(), applied_, payload_index_.last()))
        return sibling(*in_flight);
    return head_.head() && sibling(*head_.head());
}

}  // namespace conductor::raft_node
