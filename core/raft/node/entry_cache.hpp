// Encoded entries in memory, for replication and for the state machine. Holds all entries of this process that
// are not applied yet, and the newest applied ones up to a size limit. Core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "core/raft/wire/entry.hpp"

namespace conductor::raft_node {

class EntryCache {
public:
    explicit EntryCache(std::uint64_t bytes) : limit_{bytes} {}

    /// Appends an entry, after removing those at its index and above. `message` is the size of the received
    /// message that the entry's data keeps in memory, or 0.
    void put(wire::EncodedEntry entry, std::uint64_t message = 0);
    /// Replaces the cached copy of a refetched entry, if there is one.
    void put_back(const wire::EncodedEntry& entry, std::uint64_t message = 0);
    void truncate(LogIndex from);
    /// Null if the entry is not cached.
    [[nodiscard]] const wire::EncodedEntry* find(LogIndex index) const;
    /// Evicts the oldest applied entries until the limit holds, and detaches the other applied ones.
    void trim(LogIndex applied);
    /// Copies the entry's data if it keeps a message of more than four times its size in memory.
    void detach(LogIndex index);
    [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
    struct CachedEntry {
        wire::EncodedEntry entry;
        std::uint64_t message;
    };
    [[nodiscard]] std::optional<std::size_t> offset_of(LogIndex index) const;

    std::uint64_t limit_;
    std::uint64_t bytes_{0};
    LogIndex detached_;                // entries up to here are detached
    std::deque<CachedEntry> entries_;  // contiguous
};

}  // namespace conductor::raft_node
