// Offline access to the data directory of a stopped member, for `recover` and `revert`. Opening takes the
// directory's lock and runs the same crash recovery as a start of the daemon. Every call blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/conductor/chain_log/head_state.hpp"
#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/storage/file.hpp"
#include "core/raft/storage/log_store.hpp"

namespace conductor::chain_log {

struct DirectoryContents {
    consensus::Configuration configuration;  ///< the newest one in the log; empty if the member never joined
    Term term;
    consensus::Position last;             ///< of the last log entry
    std::optional<PayloadPosition> head;  ///< the head once the whole log is committed
    /// Empty, or why the log may lack blocks that this member acknowledged.
    std::string damage;
    bool unreadable{false};  ///< the damage is a record with a wrong checksum
    /// Empty, or why this version cannot start from the snapshot, although its checksum is right.
    std::string unknown_layout;
    bool depends_on_reset{false};  ///< op-conductor skips reset entries, and would arrive at another head
};

class DataDirectory {
public:
    /// Opens `<raft.storage.dir>/<raft.server.id>`. Fails if the directory holds no store, or if a daemon is
    /// using it.
    [[nodiscard]] static Result<DataDirectory, ErrorText> open(storage::FileSystem& files,
                                                               const storage::StoreOptions& options);

    [[nodiscard]] const DirectoryContents& contents() const noexcept { return contents_; }
    [[nodiscard]] storage::LogStore& store() noexcept { return *store_; }

    /// Fails if the directory belongs to another member than `id`.
    [[nodiscard]] Result<consensus::Identity, ErrorText> identity_of(const ServerId& id) const;

    /// Creates a new cluster whose only member is the voter `id` at `address`. No entry is removed, so the next
    /// start commits the whole log. After a crash the call can be repeated. All other members must stay stopped
    /// until their directories are wiped. The caller decides whether `damage` is acceptable.
    [[nodiscard]] Result<void, ErrorText> make_sole_voter(const ServerId& id, const std::string& address);

private:
    DataDirectory(std::unique_ptr<storage::LogStore> store, storage::FileSystem& files, std::string path)
        : store_{std::move(store)}, files_{&files}, path_{std::move(path)} {}
    [[nodiscard]] Result<void, storage::StoreError> read_contents();

    std::unique_ptr<storage::LogStore> store_;
    storage::FileSystem* files_;
    std::string path_;
    DirectoryContents contents_;
};

}  // namespace conductor::chain_log
