#include "core/raft/node/entry_cache.hpp"

#include <algorithm>

namespace conductor::raft_node {

namespace {

constexpr std::uint64_t detach_ratio = 4;  // of message size to entry size

}  // namespace

void EntryCache::put(wire::EncodedEntry entry, std::uint64_t message) {
    const auto index = entry.facts.position.index;
    truncate(index);
    if (!entries_.empty() && entries_.back().entry.facts.position.index.next() != index)
        truncate(LogIndex{});  // a snapshot left a gap
    bytes_ += entry.size();
    entries_.push_back({std::move(entry), message});
}

void EntryCache::put_back(const wire::EncodedEntry& entry, std::uint64_t message) {
    const auto index = entry.facts.position.index;
    const auto place = offset_of(index);
    if (!place) return;
    bytes_ = bytes_ - entries_[*place].entry.size() + entry.size();
    entries_[*place] = {entry, message};
    detach(index);
}

void EntryCache::truncate(LogIndex from) {
    while (!entries_.empty() && entries_.back().entry.facts.position.index >= from) {
        bytes_ -= entries_.back().entry.size();
        entries_.pop_back();
    }
}

std::optional<std::size_t> EntryCache::offset_of(LogIndex index) const {
    if (entries_.empty()) return std::nullopt;
    const auto first = entries_.front().entry.facts.position.index;
    if (index < first) return std::nullopt;
    const auto offset = index.value() - first.value();
    return offset < entries_.size() ? std::optional{offset} : std::nullopt;
}

const wire::EncodedEntry* EntryCache::find(LogIndex index) const {
    const auto place = offset_of(index);
    return place ? &entries_[*place].entry : nullptr;
}

void EntryCache::trim(LogIndex applied) {
    while (bytes_ > limit_ && !entries_.empty() && entries_.front().entry.facts.position.index <= applied) {
        bytes_ -= entries_.front().entry.size();
        entries_.pop_front();
    }
    if (entries_.empty()) return;
    auto index = std::max(detached_.next(), entries_.front().entry.facts.position.index);
    for (; index <= applied; index = index.next()) detach(index);
    detached_ = std::max(detached_, applied);
}

void EntryCache::detach(LogIndex index) {
    const auto place = offset_of(index);
    if (!place) return;
    auto& [entry, message] = entries_[*place];
    if (message / detach_ratio > entry.data.size()) entry.data = Bytes::copy_of(entry.data.span());
    message = 0;
}

}  // namespace conductor::raft_node
