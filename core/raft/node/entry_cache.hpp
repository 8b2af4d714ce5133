// Encoded entries in memory: everything that is not yet committed and applied, and as much of the newest rest
// as the bound allows. What the disk, the followers and the state machine read without touching the disk.
// Core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "core/raft/wire/entry.hpp"

namespace conductor::raft_node {

class EntryCache {
public:
    explicit EntryCache(std::uint64_t bytes) : bound_{bytes} {}

    /// Entries come in index order; one that replaces an older entry cuts everything above it. `message`: the
    /// bytes of what it came in, which its data keeps in memory; 0: it came alone.
    void put(wire::EncodedEntry entry, std::uint64_t message = 0);
    /// The same entry as the one at its index, where that is held.
    void put_back(const wire::EncodedEntry& entry, std::uint64_t message = 0);
    void truncate(LogIndex from);
    void clear();
    /// Null where the entry is not (or no longer) held.
    [[nodiscard]] const wire::EncodedEntry* find(LogIndex index) const;
    /// Entries up to `applied` may go; the oldest do until the bound holds. What stays of them is detached.
    void trim(LogIndex applied);
    /// Gives an entry memory of its own if it keeps a far larger message alive.
    void detach(LogIndex index);
    [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
    struct Held {
        wire::EncodedEntry entry;
        std::uint64_t message;
    };
    [[nodiscard]] std::optional<std::size_t> place_of(LogIndex index) const;

    std::uint64_t bound_;
    std::uint64_t bytes_{0};
    LogIndex detached_;         // up to here
    std::deque<Held> entries_;  // contiguous
};

}  // namespace conductor::raft_node
