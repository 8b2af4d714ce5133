#include "tests/support/ledger.hpp"

#include <utility>

namespace conductor::test {

std::optional<Risk> read_risk(std::string_view word) {
    if (word == "force") return Risk::force;
    if (word == "reset-head-hash") return Risk::reset_head_hash;
    if (word == "i-fenced-the-others") return Risk::fenced_the_others;
    if (word == "override-unseen") return Risk::override_unseen;
    return std::nullopt;
}

void Ledger::published(Block block) {
    const auto place = blocks_.size();
    if (!by_hash_.emplace(block.hash, place).second) return;  // the same block again
    const auto compare = [&](std::uint64_t number, const auto& agrees) {
        const auto [first, last] = by_number_.equal_range(number);
        for (auto other = first; other != last; ++other)
            if (!agrees(blocks_[other->second])) conflicts_.push_back({other->second, place, risk_open_});
    };
    compare(block.number, [](const Block&) { return false; });
    if (block.number > 0)
        compare(block.number - 1, [&](const Block& below) { return below.hash == block.parent; });
    compare(block.number + 1, [&](const Block& above) { return above.parent == block.hash; });
    by_number_.emplace(block.number, place);
    blocks_.push_back(std::move(block));
}

void Ledger::risk_over() {
    if (!std::exchange(risk_open_, false) || blocks_.empty()) return;
    by_number_.clear();
    for (auto kept = by_hash_.find(blocks_.back().hash); kept != by_hash_.end();) {
        const auto& block = blocks_[kept->second];
        if (by_number_.contains(block.number)) break;  // parents that form a circle
        by_number_.emplace(block.number, kept->second);
        kept = by_hash_.find(block.parent);
    }
}

// Null if the parent was never published: it can be stored only, or derived from L1.
const Ledger::Block* Ledger::parent_of(const Block& block) const {
    const auto parent = by_hash_.find(block.parent);
    if (parent == by_hash_.end() || blocks_[parent->second].number >= block.number) return nullptr;
    return &blocks_[parent->second];
}

// The oldest dropped block in the known ancestry, or nothing.
std::string Ledger::oldest_dropped(const Block& block) const {
    std::string oldest;
    for (const Block* at = &block; at != nullptr && !dropped_.empty(); at = parent_of(*at)) {
        if (dropped_.contains(at->hash)) oldest = at->hash;
        if (dropped_.contains(at->parent)) oldest = at->parent;
    }
    return oldest;
}

// Only a failed commit or a dropped block at the point where the two branches part explains them. One that both
// contain does not, and neither does one that follows when they have parted already.
bool Ledger::parted_with_reason(const Block& one, const Block& other) const {
    const Block* high = &one;
    const Block* low = &other;
    const auto either_in = [&](const std::set<std::string>& hashes) {
        return hashes.contains(high->hash) || hashes.contains(low->hash);
    };
    while (high->number != low->number || high->parent != low->parent) {
        if (high->number < low->number) std::swap(high, low);
        const auto* const parent = parent_of(*high);
        // The branches part here or further down, where they cannot be followed.
        if (parent == nullptr) return either_in(failed_) || oldest_dropped(*high) != oldest_dropped(*low);
        high = parent;
    }
    return either_in(failed_) || either_in(dropped_);
}

Ledger::Verdict Ledger::verdict() const {
    Verdict out;
    out.blocks = blocks_.size();
    const auto text = [](const Block& block) {
        return "block " + std::to_string(block.number) + " " + block.hash + " of " + block.node;
    };
    for (const auto& conflict : conflicts_) {
        const auto& earlier = blocks_[conflict.earlier];
        const auto& later = blocks_[conflict.later];
        if (conflict.risked || parted_with_reason(earlier, later)) {
            ++out.excused;
        } else {
            out.violations.push_back(text(later) +
                                     (earlier.number == later.number ? " rivals " : " does not link to ") +
                                     text(earlier));
        }
    }
    return out;
}

}  // namespace conductor::test
