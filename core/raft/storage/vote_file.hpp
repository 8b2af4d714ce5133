// Stores term, vote and the number of the newest segment in two slots. The slots are written and flushed one
// after the other, so a crash leaves at least one intact (docs/formats/vote.md). Disk thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/raft/consensus/types.hpp"
#include "core/raft/storage/file.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

class VoteFile {
public:
    struct Contents {
        consensus::HardState state;
        std::uint64_t sequence{0};  ///< counts the writes; the slot with the higher value is current
        std::uint64_t segment{0};   ///< ordinal of the newest segment at the last write; 0 if none or unknown
        std::optional<int> stale_slot;  ///< damaged or older than the other; must be rewritten
    };
    /// Reads the file without changing it; empty if it does not exist. Fails with `vote_lost` if both slots are
    /// damaged.
    [[nodiscard]] static Result<std::optional<Contents>, StoreError> read(FileSystem& files,
                                                                          const std::string& directory);

    /// Repairs the stale slot of `found`, or creates the file atomically.
    [[nodiscard]] static Result<VoteFile, StoreError> open(FileSystem& files, const std::string& directory,
                                                           std::optional<Contents> found);

    [[nodiscard]] const consensus::HardState& state() const noexcept { return state_; }
    /// Writes durably, with two flushes. After an error the file has either the old or the new state.
    [[nodiscard]] Result<void, StoreError> write(const consensus::HardState& state);
    /// Call once a segment's name is durable, before it gets entries. The first segment is recorded at once, so
    /// that a lost log differs from an empty one. Later ones are recorded with the next hard state. Returns
    /// whether the file was written.
    [[nodiscard]] Result<bool, StoreError> record_segment(std::uint64_t ordinal);

private:
    VoteFile(std::unique_ptr<File> file, const Contents& found)
        : file_{std::move(file)}, state_{found.state}, sequence_{found.sequence}, segment_{found.segment} {}
    [[nodiscard]] FileResult<void> write_slot(int slot);

    std::unique_ptr<File> file_;
    consensus::HardState state_;
    std::uint64_t sequence_;
    std::uint64_t segment_;
};

}  // namespace conductor::storage
