// The log's metadata: position, type and size of each retained entry, and the latest snapshot. Entry data is
// not kept here. Entries up to the snapshot may be missing; later entries have no gaps. An index outside the
// retained range fails a check, unless the function says otherwise. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/raft/consensus/types.hpp"

namespace conductor::consensus {

class Log {
public:
    Log() = default;
    /// If the entries end before the snapshot, they are dropped, because they would leave a gap.
    Log(std::optional<SnapshotMark> snapshot, std::vector<EntryFacts> entries);

    /// The position of the last entry. Without entries it is that of the snapshot, or 0:0.
    [[nodiscard]] Position last() const noexcept;
    /// The first retained index; `last().index + 1` if there are no entries.
    [[nodiscard]] LogIndex first() const noexcept;
    [[nodiscard]] bool empty() const noexcept { return last().index == LogIndex{}; }
    [[nodiscard]] bool holds(LogIndex index) const noexcept;
    [[nodiscard]] const EntryFacts& at(LogIndex index) const;
    /// The term of a retained entry or of the snapshot's last entry. 0 for index 0; empty for any other index.
    [[nodiscard]] std::optional<Term> term_at(LogIndex index) const noexcept;
    /// The first retained index whose entry has the term of the entry at `index`.
    [[nodiscard]] LogIndex first_of_term_at(LogIndex index) const;
    /// The data size of the retained entries in [first, last].
    [[nodiscard]] std::uint64_t bytes(LogIndex first, LogIndex last) const;
    /// The size of the newest retained command; 0 if there is none.
    [[nodiscard]] std::uint64_t newest_payload() const;

    [[nodiscard]] const std::optional<SnapshotMark>& snapshot() const noexcept { return snapshot_; }

    void append(EntryFacts facts);  ///< must follow last()
    /// Replaces the metadata of a retained entry that has the same index and term.
    void put_back(EntryFacts facts);
    void truncate(LogIndex from);  ///< drops `from` and all above
    /// Drops the entries before `mark.first_kept`. The log must contain the snapshot's last entry.
    void compact(const SnapshotMark& mark);
    /// Drops all entries, for a snapshot whose last entry is not in this log.
    void replace(const SnapshotMark& mark);

private:
    std::optional<SnapshotMark> snapshot_;
    std::deque<EntryFacts> entries_;
};

/// Limits on the log after a snapshot: at most `entries` and `bytes`, but at least `payloads` commands. Entries
/// that the snapshot does not cover are always kept.
struct Retention {
    std::uint64_t entries{0};
    std::uint64_t bytes{0};
    std::uint64_t payloads{0};
};
[[nodiscard]] LogIndex first_to_keep(const Log& log, LogIndex last, const Retention& retention);

}  // namespace conductor::consensus
