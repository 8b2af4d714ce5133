// Assembles the records of one write: headers with checksums, and bodies by reference. Pure.
#pragma once

#include <deque>
#include <vector>

#include "core/raft/storage/log_view.hpp"
#include "core/raft/storage/record.hpp"
#include "core/raft/wire/entry.hpp"

namespace conductor::storage {

/// A record that has no place in a segment yet. `body` points into the StoreWrite.
struct Draft {
    RecordHeader header;  ///< Batch::add() sets the location, the sequence and the checksums
    std::vector<ByteSpan> body;
    std::optional<SnapshotBody> snapshot{};
    ByteSpan data{};  ///< of an entry; one of the pieces of `body`
};

[[nodiscard]] Draft draft_entry(const wire::EncodedEntry& entry);
/// `head` must outlive the draft.
[[nodiscard]] Draft draft_snapshot(const consensus::SnapshotMark& mark, bool discard_log, ByteSpan head,
                                   ByteSpan payload);
[[nodiscard]] Draft draft_truncation(LogIndex from);
[[nodiscard]] Draft draft_seal();
[[nodiscard]] std::uint64_t body_bytes(const Draft& draft);

class Batch {
public:
    /// The segment is flushed up to `durable_bytes`, and the log up to `durable`.
    Batch(SegmentId segment, std::uint64_t durable_bytes, LogIndex durable)
        : segment_{segment}, start_{durable_bytes}, durable_{durable} {}

    /// Appends a record. `log` must already include the earlier records of this batch.
    LocatedRecord add(const Draft& draft, const LogView& log);
    [[nodiscard]] bool empty() const noexcept { return pieces_.empty(); }
    [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }
    [[nodiscard]] std::vector<ByteSpan> take_pieces() { return std::move(pieces_); }

private:
    SegmentId segment_;
    std::uint64_t start_;
    LogIndex durable_;
    std::uint64_t bytes_{0};
    std::deque<RecordHeaderBytes> headers_;  // a deque: the pieces point into it
    std::vector<ByteSpan> pieces_;
};

}  // namespace conductor::storage
