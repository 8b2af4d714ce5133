#include "core/lib/http/memory_budget.hpp"

#include <algorithm>
#include <utility>

namespace conductor::http {

// A block is small beside the bodies that can fill a total, so it gets its memory at once, also on a new
// connection.
bool MemoryBudget::evict(std::size_t bytes, const MemoryClaim& asking, Instant now) {
    const auto stalled = [now](const MemoryClaim* holder) { return now - holder->since_ >= patience; };
    std::vector<MemoryClaim*> victims;
    std::size_t available = 0;
    for (auto* holder : holders_) {
        if (holder == &asking || holder->pinned_ || !holder->give_way_) continue;
        if (!stalled(holder) && holder->wanted_ <= asking.wanted_) continue;
        victims.push_back(holder);
        available += holder->held_;
    }
    if (available < bytes) return false;
    std::ranges::sort(victims, std::greater{},
                      [&](const MemoryClaim* holder) { return std::pair{stalled(holder), holder->held_}; });
    for (std::size_t freed = 0; auto* victim : victims) {
        if (freed >= bytes) break;
        freed += victim->held_;
        used_ -= victim->held_;
        victim->evicted_ = true;
        victim->give_way_();
    }
    std::erase_if(holders_, [](const MemoryClaim* holder) { return holder->evicted_; });
    return true;
}

MemoryClaim::MemoryClaim(std::shared_ptr<MemoryBudget> budget, std::function<void()> give_way)
    : budget_{std::move(budget)}, give_way_{std::move(give_way)} {}

bool MemoryClaim::resize(std::size_t bytes, std::size_t wanted, Instant now) {
    auto& budget = *budget_;
    if (held_ == 0 && bytes <= budget.free_) return true;
    bytes = std::max<std::size_t>(bytes, 1);  // only release() ends a claim
    const std::lock_guard lock{budget.mutex_};
    if (evicted_) return false;
    wanted_ = wanted;
    const auto needed = budget.used_ - held_ + bytes;
    if (needed > budget.total_ && !budget.evict(needed - budget.total_, *this, now)) return false;
    if (held_ == 0) {
        budget.holders_.push_back(this);
        since_ = now;
    }
    budget.used_ = budget.used_ - held_ + bytes;
    held_ = bytes;
    return true;
}

void MemoryClaim::release() {
    if (held_ != 0) {
        const std::lock_guard lock{budget_->mutex_};
        if (!evicted_) budget_->used_ -= held_;
        std::erase(budget_->holders_, this);
    }
    held_ = 0;
    pinned_ = evicted_ = false;
}

bool MemoryClaim::pin() {
    std::unique_lock lock{budget_->mutex_, std::defer_lock};
    if (held_ != 0) lock.lock();
    pinned_ = true;
    return !evicted_;
}

void MemoryClaim::unpin(Instant now) {
    std::unique_lock lock{budget_->mutex_, std::defer_lock};
    if (held_ != 0) lock.lock();
    pinned_ = false;
    since_ = now;
}

}  // namespace conductor::http
