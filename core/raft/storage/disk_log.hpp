// The implementation of LogStore: appends to segment files, reads records back, and retires old segments. Disk
// thread.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/raft/storage/batch.hpp"
#include "core/raft/storage/housekeeper.hpp"
#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/log_view.hpp"
#include "core/raft/storage/record_reader.hpp"
#include "core/raft/storage/recovery.hpp"
#include "core/raft/storage/segment_file.hpp"
#include "core/raft/storage/vote_file.hpp"

namespace conductor::storage {

class DiskLog final : public LogStore {
public:
    DiskLog(FileSystem& files, StoreOptions options, std::unique_ptr<File> lock, VoteFile vote, Recovered log,
            std::optional<SegmentFile> tail, std::unique_ptr<Housekeeper> housekeeper);

    /// The last step of opening: reads the configuration entries and retires obsolete segments.
    [[nodiscard]] Result<void, StoreError> finish_open();

    [[nodiscard]] const consensus::StoredState& recovered() const override { return recovered_; }
    [[nodiscard]] Result<Bytes, StoreError> snapshot_payload() override;
    [[nodiscard]] Result<void, StoreError> write(std::span<const StoreWrite> batch) override;
    void trim_page_cache() override;
    [[nodiscard]] Result<consensus::Entry, StoreError> read(LogIndex index) override;
    [[nodiscard]] Result<Bytes, StoreError> read_data_prefix(LogIndex index, std::size_t bytes) override;
    [[nodiscard]] Result<void, StoreError> idle() override;
    [[nodiscard]] Result<void, StoreError> probe() override;
    [[nodiscard]] StoreStats stats() const override;
    [[nodiscard]] LogIndex compact_below() const override { return compact_below_; }

private:
    [[nodiscard]] std::optional<StoreError> fatal_error() const;
    StoreError fail(StoreError error);
    [[nodiscard]] Result<void, StoreError> write_drafts(const std::vector<Draft>& drafts);
    [[nodiscard]] Result<void, StoreError> flush(Batch& batch, SegmentFile& segment);
    [[nodiscard]] Result<std::string, StoreError> take_file(SegmentId id, std::uint64_t capacity);
    [[nodiscard]] Result<void, StoreError> begin_segment(std::uint64_t bytes);
    void apply_record(const LocatedRecord& record);
    void retire_segments();
    void check_space();
    [[nodiscard]] std::optional<Bytes> payload_in_log(const SnapshotSlot& snapshot, const RecordPlace& place);
    [[nodiscard]] const SegmentName& name_of(SegmentId segment) const;
    [[nodiscard]] RecordPlace place_of(const LogSlot& slot) const;
    [[nodiscard]] Result<consensus::Entry, StoreError> read_slot(const LogSlot& slot);
    [[nodiscard]] std::string segment_directory() const { return options_.directory + "/segments"; }

    FileSystem& files_;
    const StoreOptions options_;
    std::unique_ptr<File> lock_;  // declared first, so that it outlives all writers
    VoteFile vote_;
    LogView view_;
    std::vector<SegmentState> segments_;
    std::optional<SegmentFile> tail_;
    SegmentTable tail_table_;
    std::size_t trimmed_{0};      // records of tail_table_ that trim_page_cache() has handled
    DataPrefixes data_prefixes_;  // from recovery; released by the first write
    RecordReader reader_;
    consensus::StoredState recovered_;
    StoreStats stats_;
    LogIndex compact_below_;
    std::optional<StoreError> failure_;
    std::unique_ptr<Housekeeper> housekeeper_;  // its thread ends first
};

}  // namespace conductor::storage
