// Loads the log at the start and applies committed entries. Entries that this process wrote come from the
// cache. Of a range that is only on disk, the loop reads the one entry that determines the state.
#include <algorithm>
#include <set>

#include "core/lib/base/check.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/raft/node/node_loop.hpp"

namespace conductor::raft_node {

struct NodeLoop::Loaded {
    consensus::StoredState state;
    Bytes snapshot;
    std::optional<storage::StoreError> damage;  ///< the error of one unreadable record
    std::optional<LogIndex> lost_snapshot;      ///< last index of a snapshot whose state is unreadable
};

namespace {

constexpr auto replay_pause = std::chrono::milliseconds{100};

storage::StoreError damage_of(storage::LogStore& store, LogIndex index) {
    const auto read = store.read(index);
    if (!read) return read.error();
    return {storage::StoreErrc::corrupt_record, {}, "an entry of the log could not be read"};
}

// Without its snapshot the log is useless, so the member starts empty and a leader sends both again. It
// remembers how far it had acknowledged and votes accordingly (docs/adr/0004-refetch-unreadable-entries.md).
consensus::StoredState without_log(const consensus::StoredState& stored) {
    auto last = stored.snapshot->last;
    if (!stored.entries.empty()) last = std::max(last, stored.entries.back().position);
    if (std::ranges::count(stored.guessed, last.index) != 0) last.term = stored.hard_state.term;
    consensus::StoredState bare;
    bare.hard_state = stored.hard_state;
    bare.hard_state.acked_end = std::max(bare.hard_state.acked_end, last);
    return bare;
}

}  // namespace

void NodeLoop::start(std::function<void()> ready) {
    CONDUCTOR_CHECK(phase_ == Phase::loading);
    disk_.run([this, ready = std::move(ready)](storage::LogStore& store) -> DiskWorker::Completion {
        auto loaded = std::make_shared<Loaded>();
        return [this, loaded, ready, result = load(store, *loaded)] {
            if (phase_ != Phase::loading) return;
            phase_ = Phase::running;
            if (!result) return fail_stop(result.error());
            begin(std::move(*loaded), ready);
        };
    });
}

// Runs on the disk thread.
Result<void, storage::StoreError> NodeLoop::load(storage::LogStore& store, Loaded& loaded) {
    auto& state = loaded.state;
    state = store.recovered();
    std::set<LogIndex> bad{state.corrupt.begin(), state.corrupt.end()};
    for (const auto& entry : state.entries) {
        const auto index = entry.position.index;
        if (entry.type != consensus::EntryType::command || bad.contains(index)) continue;
        const auto prefix = store.read_data_prefix(index, machine_.prefix_bytes());
        if (prefix) {
            machine_.entry_stored(index, prefix->span());
        } else if (prefix.error().code != storage::StoreErrc::corrupt_record) {
            return prefix.error();
        } else if (!state.snapshot || index > state.snapshot->last.index) {
            bad.insert(index);
            loaded.damage = prefix.error();
        }
    }
    if (!state.corrupt.empty() && !loaded.damage) loaded.damage = damage_of(store, state.corrupt.front());
    state.corrupt.assign(bad.begin(), bad.end());
    if (!state.snapshot || !state.snapshot_has_payload) return {};

    const auto snapshot = store.snapshot_payload();
    if (snapshot) {
        loaded.snapshot = *snapshot;
        return {};
    }
    if (snapshot.error().code != storage::StoreErrc::corrupt_record) return snapshot.error();
    loaded.damage = snapshot.error();
    const auto record = drop_lost_snapshot(loaded);
    return store.write({&record, 1});
}

// The result is written before the protocol starts, because the acknowledged position must outlive the log that
// the next leader replaces. With `give_up_unreadable` the snapshot becomes empty instead, and the log is kept.
storage::StoreWrite NodeLoop::drop_lost_snapshot(Loaded& loaded) {
    auto& state = loaded.state;
    storage::StoreWrite record;
    loaded.lost_snapshot = state.snapshot->last.index;
    if (options_.raft.give_up_unreadable) {
        record.snapshot = state.snapshot;
        state.snapshot_has_payload = false;
    } else {
        state = without_log(state);
        machine_.log_truncated(LogIndex{});
        record.hard_state = state.hard_state;
    }
    return record;
}

void NodeLoop::begin(Loaded loaded, const std::function<void()>& ready) {
    if (loaded.state.snapshot) {
        applied_ = commit_ = loaded.state.snapshot->last.index;
        if (const auto restored = machine_.restore(applied_, loaded.snapshot); !restored)
            return fail_stop({storage::StoreErrc::corrupt_record, "snapshot",
                              "the stored snapshot does not decode: " + restored.error().text});
        outbox_.snapshot_written(loaded.state.snapshot->last);
    }
    log_abandoned_ = loaded.lost_snapshot && !loaded.state.snapshot;
    auto corrupt = loaded.state.corrupt;
    if (loaded.lost_snapshot) corrupt.insert(corrupt.begin(), *loaded.lost_snapshot);
    raft_ = std::make_unique<consensus::Raft>(options_.raft, std::move(loaded.state), conductor::now());
    ready_.store(true);
    if (events_.store_stats) poll_store_stats();
    if (!corrupt.empty() && loaded.damage) events_.unreadable(corrupt.front(), *loaded.damage);
    if (barred_) step(consensus::CampaignBarChanged{true});
    if (eligibility_) step(*eligibility_);
    step(consensus::Tick{});
    if (is_running()) ready();
}

// The leader's snapshot takes effect when its write is prepared. A replay in progress is then obsolete.
void NodeLoop::install_snapshot(LogIndex last, const Bytes& state) {
    replaying_ = false;
    awaited_refetch_.reset();
    ++replay_;
    waiters_.fail_all(leadership_lost());
    commit_ = std::max(commit_, last);
    applied_ = last;
    const auto restored = machine_.restore(last, state);
    CONDUCTOR_CHECK(restored.has_value());  // receive() has checked it
}

void NodeLoop::apply_committed() {
    if (replaying_ || awaited_refetch_) return;
    const auto before = applied_;
    // The state machine keeps this entry's bytes, which must not keep a much larger message in memory.
    if (const auto kept = machine_.last_effective(applied_, commit_)) cache_.detach(*kept);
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
    if (applied_ != before) report_applied();
}

void NodeLoop::report_applied() {
    cache_.trim(applied_);
    step(consensus::Applied{applied_, !machine_.snapshot().empty(), disk_.compact_below()});
}

void NodeLoop::apply_cached(const wire::EncodedEntry& entry) {
    const auto position = entry.facts.position;
    if (entry.facts.type == consensus::EntryType::command) {
        pending_bytes_ -= std::min<std::uint64_t>(pending_bytes_, entry.facts.bytes);
        const auto began = conductor::now();
        const auto result = machine_.apply(position.index, entry.data);
        events_.applied(conductor::now() - began);
        if (!result) return waiters_.applied(position, RequestError{std::nullopt, result.error().text, true});
    }
    waiters_.applied(position, {});
}

// Reads only the entry of (applied, to] that determines the state. If the state machine rejects it, every other
// member has rejected it too, and the next best entry is read.
void NodeLoop::replay_from_disk(LogIndex to) {
    const auto effective = machine_.last_effective(applied_, to);
    if (!effective) {
        applied_ = to;
        return;
    }
    replaying_ = true;
    disk_.run(
        [this, to, index = *effective, replay = ++replay_](storage::LogStore& store) -> DiskWorker::Completion {
            return [this, replay, to, index, read = store.read(index)] {
                if (is_running() && replay == replay_) replayed(index, to, read);
            };
        });
}

void NodeLoop::replayed(LogIndex index, LogIndex to,
                        const Result<consensus::Entry, storage::StoreError>& read) {
    replaying_ = false;
    if (!read && read.error().code == storage::StoreErrc::corrupt_record) {
        if (options_.raft.give_up_unreadable) {
            machine_.ignore(index);
        } else {
            awaited_refetch_ = index;
        }
        report_unreadable(index, read.error());
        return apply_committed();
    }
    if (!read) return schedule(replay_timer_, replay_pause, [this] { apply_committed(); });
    if (machine_.apply(index, read->data)) {
        applied_ = to;
        report_applied();
    }
    apply_committed();
}

}  // namespace conductor::raft_node
