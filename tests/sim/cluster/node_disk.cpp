// A member's writes. Writes during a flush form the next batch. A hanging flush ends leadership; a failed one
// ends the process.
#include <algorithm>

#include "node.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration stall_timeout = 2s;
constexpr Duration probe_limit = 100ms;
constexpr Duration probe_pause = 500ms;

}  // namespace

void Node::flush() {
    if (at_work_ != 0 || writes_.empty()) return;
    at_work_ = writes_.size();
    work_began_ = world_.schedule.now();
    auto takes = world_.random.between(50us, std::max<Duration>(disk_faults.flush, 51us));
    if (disk_faults.stall) takes = *disk_faults.stall;
    disk_faults.stall.reset();
    const auto name = ++flush_;
    world_.schedule.after(takes, [this, life = life_, name] {
        if (name == flush_) flushed(life, at_work_);
    });
    if (takes > stall_timeout)
        world_.schedule.after(stall_timeout, [this, life = life_, name] {
            if (name == flush_ && at_work_ != 0) watch_disk(life);
        });
}

void Node::flushed(std::uint64_t life, std::size_t batch) {
    if (life != life_ || batch == 0) return;
    if (!awake()) {
        return when_awake([this, life, name = flush_] {
            if (name == flush_) flushed(life, at_work_);
        });
    }
    if (disk_faults.error || disk_faults.full) {  // the data may be on disk; the member sends nothing more
        disk_faults.error = false;
        crash(world_.random.next() % 4 == 0, false, true);
        return on_failed_disk(index_, world_.random.between(100ms, 5s));
    }
    std::vector<DiskWrite> done(std::make_move_iterator(writes_.begin()),
                                std::make_move_iterator(writes_.begin() + static_cast<std::ptrdiff_t>(batch)));
    writes_.erase(writes_.begin(), writes_.begin() + static_cast<std::ptrdiff_t>(batch));
    at_work_ = 0;
    disk_->write(done);
    record_flushed_entries();
    for (const auto& one : done) {
        const auto ticket = one.what.ticket;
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
        if (life != life_) return;
    }
    flush();
}

void Node::watch_disk(std::uint64_t life) {
    if (life != life_ || stalled_) return;
    if (!awake()) {
        return when_awake([this, life] {
            if (at_work_ != 0 && world_.schedule.now() - work_began_ >= stall_timeout) watch_disk(life);
        });
    }
    stalled_ = true;
    step(consensus::StoreChanged{consensus::StoreCondition::stalled});
    probe_disk(life);
}

void Node::probe_disk(std::uint64_t life) {
    if (life != life_ || !stalled_) return;
    const bool well = at_work_ == 0 && disk_faults.flush <= probe_limit;
    if (!well || !awake()) {
        world_.schedule.after(probe_pause, [this, life] { probe_disk(life); });
        return;
    }
    stalled_ = false;
    step(consensus::StoreChanged{consensus::StoreCondition::working});
}

void Node::wipe() {
    disk_->wipe();
    committed_at_wipe_ = world_.checker.committed();
    kept_ = {};
    rotten_.clear();
}

// Only between flushes: damage in data that no later record marks as durable looks like a torn write.
bool Node::crash_and_corrupt(consensus::Random& draw) {
    if (!running() || at_work_ != 0 || !writes_.empty()) return false;
    disk_->settle();
    crash(false, false);
    return disk_->corrupt_entry(draw);
}

void Node::end_stall() {
    disk_faults = {};
    if (at_work_ != 0) flushed(life_, at_work_);
}

}  // namespace conductor::sim
