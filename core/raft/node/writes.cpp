// The write path of the node loop. A write is prepared in memory and passed to the disk thread. When it is
// durable, the responses that depend on it are sent. This file also detects a stalled disk.
#include <algorithm>

#include "core/lib/runtime/clock.hpp"
#include "core/raft/consensus/disk_stall.hpp"
#include "core/raft/node/node_loop.hpp"

namespace conductor::raft_node {
namespace {

using namespace std::chrono_literals;

constexpr auto disk_watch_period = 50ms;
constexpr auto quiet_before_seal = 1s;
constexpr auto stats_period = 5s;

ByteSpan command_of(const consensus::Entry& entry) {
    return entry.type == consensus::EntryType::command ? entry.data.span() : ByteSpan{};
}

}  // namespace

storage::StoreWrite NodeLoop::prepare_write(consensus::Write update) {
    storage::StoreWrite stored;
    stored.hard_state = std::move(update.hard_state);
    stored.discard_log = update.discard_log;
    stored.truncate = update.truncate;
    if (const auto from = update.discard_log ? LogIndex{} : update.truncate) {
        cache_.truncate(*from);
        machine_.log_truncated(*from);
    }
    if (update.snapshot) {
        machine_.log_compacted(update.snapshot->first_kept);
        if (update.snapshot_payload) install_snapshot(update.snapshot->last.index, *update.snapshot_payload);
        // A local snapshot covers exactly the applied entries, so it also holds the current state.
        stored.snapshot_payload = machine_.snapshot();
        stored.snapshot = std::move(update.snapshot);
    }
    for (const auto& entry : update.put_back) {
        auto encoded = wire::encode_entry(entry);
        machine_.entry_stored(entry.position.index, command_of(entry));
        cache_.put_back(encoded, message_bytes_);
        stored.entries.push_back(std::move(encoded));
        if (awaited_refetch_ == entry.position.index) awaited_refetch_.reset();
    }
    if (log_abandoned_ && (stored.snapshot || !update.entries.empty())) {
        if (!stored.snapshot) stored.truncate = LogIndex{1};
        log_abandoned_ = false;
    }
    const auto stamp = wire::stamp_of(std::chrono::system_clock::now());
    for (auto& entry : update.entries) {
        if (entry.appended_at == consensus::Stamp{} && entry.position.term == raft_->term() &&
            entry.position.index > LogIndex{1} && raft_->role() == consensus::Role::leader)
            entry.appended_at = stamp;
        auto encoded = wire::encode_entry(entry);
        machine_.log_truncated(entry.position.index);
        machine_.entry_stored(entry.position.index, command_of(entry));
        cache_.put(encoded, message_bytes_);
        stored.entries.push_back(std::move(encoded));
    }
    return stored;
}

void NodeLoop::write(storage::StoreWrite update, WriteTicket ticket) {
    seal_timer_.cancel();
    if (update.snapshot) outbox_.snapshot_written(update.snapshot->last);
    std::uint64_t bytes = 0;
    for (const auto& entry : update.entries) bytes += entry.size();
    unwritten_bytes_ += bytes;
    disk_.write(std::move(update), [this, ticket, bytes](const auto& result) {
        unwritten_bytes_ -= bytes;
        written(ticket, result);
    });
    watch_disk();
}

// A failed write may still have reached the disk, so the node stops instead of retrying.
void NodeLoop::written(WriteTicket ticket, const Result<void, storage::StoreError>& result) {
    if (!is_running()) return;
    if (!result) return fail_stop(result.error());

    // The queue is not sorted by ticket: a response that needs only the term can follow one that needs more.
    std::erase_if(promises_, [&](consensus::Promise& promise) {
        if (promise.kept_by > ticket) return false;
        links_.post(std::move(promise.reply), {});
        return true;
    });
    step(consensus::Persisted{ticket});
    seal_when_quiet();
}

// Polls the disk thread while it is busy. If a call hangs for `stall_timeout`, the node gives up leadership
// until a probe ends the stall.
void NodeLoop::watch_disk() {
    if (stalled_ || std::exchange(disk_watched_, true)) return;  // later writes must not postpone the timer
    schedule(disk_timer_, disk_watch_period, [this] {
        disk_watched_ = false;
        if (disk_.idle()) return;
        if (disk_.busy_for() < options_.stall_timeout) return watch_disk();
        stalled_ = true;
        store_unavailable_.store(true);
        events_.stalled(true);
        step(consensus::StoreChanged{consensus::StoreCondition::stalled});
        probe_disk();
    });
}

void NodeLoop::probe_disk() {
    disk_.run([this](storage::LogStore& store) -> DiskWorker::Completion {
        const auto began = conductor::now();
        const auto probed = store.probe();
        const auto took = conductor::now() - began;
        return [this, probed, took] {
            if (!is_running()) return;
            if (!probed) return fail_stop(probed.error());
            if (!consensus::ends_stall(took, options_.stall_timeout))
                return schedule(disk_timer_, consensus::stall_probe_pause, [this] { probe_disk(); });
            stalled_ = false;
            store_unavailable_.store(false);
            events_.stalled(false);
            watch_disk();  // a follower's slow disk is rarely idle, so a write may have begun behind the probe
            step(consensus::StoreChanged{consensus::StoreCondition::working});
        };
    });
}

void NodeLoop::poll_store_stats() {
    disk_.run([this](storage::LogStore& store) -> DiskWorker::Completion {
        return [this, stats = store.stats()] {
            if (!is_running()) return;
            events_.store_stats(stats);
            schedule(stats_timer_, stats_period, [this] { poll_store_stats(); });
        };
    });
}

void NodeLoop::seal_when_quiet() {
    schedule(seal_timer_, quiet_before_seal, [this] {
        disk_.run([this](storage::LogStore& store) -> DiskWorker::Completion {
            const auto sealed = store.idle();
            if (sealed) return {};
            return [this, sealed] { fail_stop(sealed.error()); };
        });
    });
}

}  // namespace conductor::raft_node
