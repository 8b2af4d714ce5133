// The current log, computed by applying records in the order in which they were written. The running store and
// recovery both use this class, so a restart finds the same log. Pure.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include "core/raft/consensus/types.hpp"
#include "core/raft/storage/segment_scan.hpp"

namespace conductor::storage {

/// An entry of the log and the location of its record.
struct LogSlot {
    consensus::Position position;
    consensus::EntryType type{};
    bool readable{true};       ///< false from corruption until the entry is refetched
    bool term_guessed{false};  ///< the record header is lost too; implies unreadable
    std::uint16_t data_at{0};
    std::uint32_t body_bytes{0};
    std::uint32_t data_bytes{0};
    SegmentId segment;
    std::uint64_t offset{0};
};

/// The newest snapshot and where it is.
struct SnapshotSlot {
    consensus::SnapshotMark mark;
    std::uint64_t offset{0};
    RecordHeader header;
};

/// The previous index; 0 for 0.
[[nodiscard]] inline LogIndex index_before(LogIndex index) noexcept {
    return index == LogIndex{} ? index : LogIndex{index.value() - 1};
}

class LogView {
public:
    [[nodiscard]] LogIndex first() const noexcept { return base_.index.next(); }
    [[nodiscard]] consensus::Position last() const noexcept {
        return slots_.empty() ? base_ : slots_.back().position;
    }
    /// last(), with term 0 if the term is a guess.
    [[nodiscard]] consensus::Position last_known() const noexcept;
    /// The entry before first(). Its term may be a guess if recovery started after it.
    [[nodiscard]] consensus::Position base() const noexcept { return base_; }
    [[nodiscard]] const std::deque<LogSlot>& slots() const noexcept { return slots_; }
    [[nodiscard]] const LogSlot& slot(LogIndex index) const { return slots_[offset_of(index)]; }
    [[nodiscard]] const std::optional<SnapshotSlot>& snapshot() const noexcept { return snapshot_; }
    [[nodiscard]] std::uint64_t next_sequence() const noexcept { return next_sequence_; }

    /// Starts the view after `before`, because older segments were retired.
    void begin_after(LogIndex before) { base_ = {Term{}, before}; }
    /// Applies a record, and marks the entries that it shows to be lost. Returns true if the record makes all
    /// earlier entries obsolete.
    bool apply(const LocatedRecord& record);
    /// The log is known to end at `last`: removes later entries and marks missing ones as lost.
    void reconcile(LogIndex last);
    void mark_unreadable(LogIndex index) { slots_[offset_of(index)].readable = false; }
    /// The highest index found lost since the previous call, or 0.
    [[nodiscard]] LogIndex take_highest_lost() noexcept { return std::exchange(highest_lost_, LogIndex{}); }

private:
    [[nodiscard]] std::size_t offset_of(LogIndex index) const;
    void reconcile(consensus::Position previous, std::uint64_t lost_records);
    /// Whether the entry of slots_[at] can have had this term.
    [[nodiscard]] bool term_fits(Term term, std::size_t at) const;
    void apply_entry(const LocatedRecord& record);
    bool apply_snapshot(const LocatedRecord& record);
    bool apply_truncation(LogIndex from);
    void cut(LogIndex from);
    void drop_below(LogIndex index);
    void restart_after(consensus::Position position);
    void add_lost_up_to(consensus::Position position);
    void learn_last_term(Term term);
    void resolve_earlier_view(consensus::Position end);

    /// The view before a record with an index below first() was applied.
    struct EarlierView {
        std::deque<LogSlot> slots;
        consensus::Position base;
    };

    std::deque<LogSlot> slots_;  // contiguous from base_.index + 1
    consensus::Position base_;
    std::optional<EarlierView> earlier_view_;
    std::optional<SnapshotSlot> snapshot_;
    std::uint64_t next_sequence_{1};
    LogIndex highest_lost_;
};

}  // namespace conductor::storage
