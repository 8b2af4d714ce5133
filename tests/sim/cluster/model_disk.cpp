#include <algorithm>
#include <iterator>

#include "disk.hpp"
#include "mutations/planted.hpp"
#include "trace.hpp"

namespace conductor::sim {

Disk::Recovered ModelDisk::open() {
    Recovered found;
    found.state.hard_state = hard_state_;
    found.state.snapshot = snapshot_;
    found.state.snapshot_has_payload = snapshot_ && !payload_.empty();
    found.snapshot_payload = payload_;
    std::erase_if(corrupt_, [&](LogIndex index) {
        return log_.count(index) == 0 || (snapshot_ && index <= snapshot_->last.index);
    });
    for (const auto& [index, entry] : log_) {
        found.state.entries.push_back({entry.position, entry.type, entry.data.size(), entry.configuration});
        if (corrupt_.count(index) == 0) {
            found.entries.push_back(entry);
            continue;
        }
        found.state.corrupt.push_back(index);
        if (corrupt_.count(index.next()) == 0) continue;  // the next record names this entry's term
        found.state.guessed.push_back(index);
        const auto before = found.state.entries.size() - 1;
        found.state.entries.back().position.term =
            before > 0 ? found.state.entries[before - 1].position.term
                       : (snapshot_ && snapshot_->last.index.next() == index ? snapshot_->last.term : Term{});
        found.state.entries.back().configuration.reset();
    }
    return found;
}

void ModelDisk::write(std::span<const DiskWrite> batch) {
    unsynced_.reset();
    if (planted(Fault::skips_a_flush)) unsynced_ = std::make_shared<ModelDisk>(*this);
    for (const auto& one : batch) apply(one, one.update.entries.size());
}

// The hard state is flushed first. Of the rest of a write, the end may be lost.
void ModelDisk::crash(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) {
    if (power && unsynced_) {
        const auto before = std::move(unsynced_);
        *this = *before;
    }
    auto whole = draw.next() % (batch.size() + 1);
    for (const auto& one : batch) {
        if (whole == 0) {
            const auto kept = draw.next() % 3;
            if (kept == 0) return;
            if (one.update.hard_state) hard_state_ = *one.update.hard_state;
            const bool plain = !one.update.snapshot && !one.update.discard_log;
            if (kept == 2 && plain) apply(one, draw.next() % (one.update.entries.size() + 1));
            return;
        }
        --whole;
        apply(one, one.update.entries.size());
    }
}

void ModelDisk::apply(const DiskWrite& write, std::size_t entries) {
    const auto& update = write.update;
    if (update.hard_state) hard_state_ = *update.hard_state;
    if (update.snapshot) {
        snapshot_ = update.snapshot;
        payload_ = write.snapshot_payload;
    }
    if (update.discard_log) {
        log_.clear();
        corrupt_.clear();
    }
    for (const auto& entry : update.put_back) {
        if (!holds(entry.position)) throw Violation{"another entry is put back than the one that was there"};
        corrupt_.erase(entry.position.index);
    }
    if (update.snapshot) log_.erase(log_.begin(), log_.lower_bound(update.snapshot->first_kept));
    if (update.truncate) {
        corrupt_.erase(corrupt_.lower_bound(*update.truncate), corrupt_.end());
        log_.erase(log_.lower_bound(*update.truncate), log_.end());
    }
    for (std::size_t i = 0; i < entries; ++i) {
        const auto& entry = update.entries[i];
        if (!log_.empty() && log_.rbegin()->first.next() != entry.position.index)
            throw Violation{"a write leaves a gap in the log"};
        log_.emplace_hint(log_.end(), entry.position.index, entry);
    }
}

void ModelDisk::wipe() {
    *this = ModelDisk{};
}

bool ModelDisk::corrupt_entry(consensus::Random& draw) {
    if (!corrupt_.empty() || log_.empty()) return false;
    auto found = std::next(log_.begin(), static_cast<std::ptrdiff_t>(draw.next() % log_.size()));
    if (snapshot_ && found->first <= snapshot_->last.index) return false;
    // Damages one entry, or up to 80 consecutive ones.
    const auto run = draw.next() % 2 == 0 ? 1 : 1 + draw.next() % 80;
    for (std::uint64_t i = 0; i < run && found != log_.end(); ++i, ++found) corrupt_.insert(found->first);
    return true;
}

consensus::Position ModelDisk::last() const {
    if (!log_.empty()) return log_.rbegin()->second.position;
    return snapshot_ ? snapshot_->last : consensus::Position{};
}

bool ModelDisk::holds(consensus::Position position) const {
    if (snapshot_ && position.index <= snapshot_->last.index) return true;
    const auto found = log_.find(position.index);
    return found != log_.end() && found->second.position == position;
}

}  // namespace conductor::sim
