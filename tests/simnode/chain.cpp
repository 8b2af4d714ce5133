#include "tests/simnode/chain.hpp"

#include <iterator>
#include <vector>

#include "core/lib/base/check.hpp"

namespace conductor::simnode {

Chain::Chain(const Envelope& genesis, ChainLimits limits) : limits_{limits} {
    append(genesis);
}

const Envelope* Chain::at(std::uint64_t number) const {
    const auto found = canonical_.find(number);
    return found == canonical_.end() ? nullptr : &found->second;
}

const Envelope* Chain::find(const BlockHash& hash) const {
    const auto found = all_.find(hash);
    return found == all_.end() ? nullptr : &found->second;
}

const Envelope& Chain::at_or_genesis(std::uint64_t number) const {
    const auto* const block = at(number);
    return block != nullptr ? *block : genesis();
}

bool Chain::builds_on(const Envelope& block) const {
    const auto* const own = at(block.number.value());
    return own != nullptr && own->hash == block.hash && block.number <= own_head().number;
}

Imported Chain::import(const Envelope& block) {
    if (builds_on(block)) return Imported::known;
    if (block.number <= own_head().number) return Imported::old;
    if (!is_valid(block)) return Imported::invalid;
    if (block.parent != own_head().hash) {
        const auto [first, last] = waiting_.equal_range(block.parent);
        for (auto it = first; it != last; ++it)
            if (it->second.hash == block.hash) return Imported::known;
        if (waiting_.size() >= max_queued) return Imported::full;
        waiting_.emplace(block.parent, block);
        return Imported::queued;
    }
    extend(block);
    for (auto next = waiting_.find(block.hash); next != waiting_.end(); next = waiting_.find(own_head().hash)) {
        extend(next->second);
        waiting_.erase(next);
    }
    std::erase_if(waiting_, [&](const auto& entry) { return entry.second.number <= own_head().number; });
    return Imported::new_head;
}

void Chain::sync_engine(const Envelope& block) {
    if (block.parent != head().hash) return;
    own_ = own_head().number.value();
    append(block);
}

// A block that the engine's chain has already moves only the own head.
void Chain::extend(const Envelope& block) {
    const auto* const kept = at(block.number.value());
    if (kept != nullptr && kept->hash == block.hash && block.hash != head().hash) {
        own_ = block.number.value();
    } else {
        cut_above(block.number.value() - 1);
        append(block);
    }
}

// If the parent is on an abandoned branch, that whole branch becomes canonical again.
void Chain::adopt(const Envelope& block) {
    std::vector<Envelope> branch{block};
    while (true) {
        const auto& last = branch.back();
        const auto* const below = last.number.value() == 0 ? nullptr : at(last.number.value() - 1);
        if (below != nullptr && below->hash == last.parent) break;
        const auto* const parent = find(last.parent);
        CONDUCTOR_CHECK(parent != nullptr);
        branch.push_back(*parent);
    }
    cut_above(branch.back().number.value() - 1);
    for (auto it = branch.rbegin(); it != branch.rend(); ++it) append(*it);
}

void Chain::rewind(std::uint64_t depth) {
    waiting_.clear();
    for (; depth > 0 && canonical_.size() > 1; --depth) canonical_.erase(std::prev(canonical_.end()));
    cut_above(head().number.value());
}

void Chain::fall_back(std::uint64_t number) {
    waiting_.clear();
    if (number < own_head().number.value()) own_ = number;
    set_safe(safe_);
}

void Chain::cut_above(std::uint64_t number) {
    canonical_.erase(canonical_.upper_bound(number), canonical_.end());
    own_.reset();
    set_safe(safe_);
}

void Chain::append(const Envelope& block) {
    canonical_.insert_or_assign(block.number.value(), block);
    if (!all_.emplace(block.hash, block).second || block.number.value() == 0) return;
    numbers_.emplace(block.number.value(), block.hash);
    bytes_ += block.ssz.size();
    prune();
}

void Chain::prune() {
    while (canonical_.size() > limits_.blocks &&
           (bytes_ > limits_.bytes || canonical_.size() > limits_.most_blocks)) {
        const auto oldest = std::next(canonical_.begin())->first;
        canonical_.erase(oldest);
        for (; !numbers_.empty() && numbers_.begin()->first <= oldest; numbers_.erase(numbers_.begin()))
            bytes_ -= all_.extract(numbers_.begin()->second).mapped().ssz.size();
    }
}

}  // namespace conductor::simnode
