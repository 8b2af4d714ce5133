// A member's writes. Writes during a flush form the next batch. A hanging flush ends leadership; a failed one
// ends the process.
#include <algorithm>

#include "core/raft/consensus/disk_stall.hpp"
#include "node.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration stall_timeout = 2s;

// As in the real store: two for the vote file, and one for the log.
int flushes_for(const std::deque<DiskWrite>& batch) {
    const bool vote =
        std::ranges::any_of(batch, [](const auto& one) { return one.update.hard_state.has_value(); });
    const bool log = std::ranges::any_of(batch, [](const auto& one) {
        return !one.update.hard_state || !one.update.entries.empty() || one.update.snapshot.has_value();
    });
    return (vote ? 2 : 0) + (log ? 1 : 0);
}

}  // namespace

void Node::flush() {
    if (flushing_ != 0 || writes_.empty()) return;
    flushing_ = writes_.size();
    flush_began_ = env_.schedule.now();
    auto takes = env_.random.between(50us, std::max<Duration>(disk_faults.flush, 51us));
    takes += flushes_for(writes_) * env_.plan.least_flush;
    if (disk_faults.stall) takes = *disk_faults.stall;
    disk_faults.stall.reset();
    const auto name = ++flush_;
    env_.schedule.after(takes, [this, incarnation = incarnation_, name] {
        if (name == flush_) flushed(incarnation, flushing_);
    });
    if (takes > stall_timeout)
        env_.schedule.after(stall_timeout, [this, incarnation = incarnation_, name] {
            if (name == flush_ && flushing_ != 0) watch_disk(incarnation);
        });
}

void Node::flushed(std::uint64_t incarnation, std::size_t batch) {
    if (incarnation != incarnation_ || batch == 0) return;
    if (!awake()) {
        return when_awake([this, incarnation, name = flush_] {
            if (name == flush_) flushed(incarnation, flushing_);
        });
    }
    if (disk_faults.error || disk_faults.full) {  // the data may be on disk; the member sends nothing more
        disk_faults.error = false;
        crash(env_.random.next() % 4 == 0, false, true);
        return on_failed_disk(index_, env_.random.between(100ms, 5s));
    }
    std::vector<DiskWrite> done(std::make_move_iterator(writes_.begin()),
                                std::make_move_iterator(writes_.begin() + static_cast<std::ptrdiff_t>(batch)));
    writes_.erase(writes_.begin(), writes_.begin() + static_cast<std::ptrdiff_t>(batch));
    flushing_ = 0;
    disk_->write(done);
    record_flushed_entries();
    for (const auto& one : done) {
        const auto ticket = one.update.ticket;
        std::deque<consensus::Promise> kept;
        for (auto& promise : promises_) {
            if (promise.kept_by <= ticket) {
                reply(std::move(promise.reply));
            } else {
                kept.push_back(std::move(promise));
            }
        }
        promises_ = std::move(kept);
        step(consensus::Persisted{ticket});
        if (incarnation != incarnation_) return;
    }
    flush();
}

void Node::watch_disk(std::uint64_t incarnation) {
    if (incarnation != incarnation_ || stalled_) return;
    if (!awake()) {
        return when_awake([this, incarnation] {
            if (flushing_ != 0 && env_.schedule.now() - flush_began_ >= stall_timeout) watch_disk(incarnation);
        });
    }
    stalled_ = true;
    step(consensus::StoreChanged{consensus::StoreCondition::stalled});
    probe_disk(incarnation);
}

void Node::probe_disk(std::uint64_t incarnation) {
    if (incarnation != incarnation_ || !stalled_) return;
    // A probe waits for the present flush, and gets its turn even if further writes are queued.
    const bool hangs = flushing_ != 0 && env_.schedule.now() - flush_began_ >= stall_timeout;
    const bool healthy =
        !hangs && consensus::ends_stall(disk_faults.flush + env_.plan.least_flush, stall_timeout);
    if (!healthy || !awake()) {
        env_.schedule.after(consensus::stall_probe_pause, [this, incarnation] { probe_disk(incarnation); });
        return;
    }
    stalled_ = false;
    step(consensus::StoreChanged{consensus::StoreCondition::working});
}

void Node::wipe() {
    disk_->wipe();
    committed_at_wipe_ = env_.checker.committed();
    acknowledged_end_ = {};
    corrupt_.clear();
}

// Only between flushes: damage in data that no later record marks as durable looks like a torn write.
bool Node::crash_and_corrupt(consensus::Random& draw) {
    if (!running() || flushing_ != 0 || !writes_.empty()) return false;
    disk_->settle();
    crash(false, false);
    return disk_->corrupt_entry(draw);
}

void Node::end_stall() {
    disk_faults = {};
    if (flushing_ != 0) flushed(incarnation_, flushing_);
}

}  // namespace conductor::sim
