// The data directory of this host's stopped member, for `recover` and `revert`.
#pragma once

#include <filesystem>

#include "core/conductor/chain_log/data_directory.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "core/raft/storage/trial_files.hpp"
#include "core/tools/conductorctl/context.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

/// Whether the directory itself holds a store of either program.
[[nodiscard]] bool holds_store(const std::filesystem::path& directory);

class LocalDirectory {
public:
    /// Finds the directory, becomes its owner, and finishes an interrupted conversion. Unless `writes`, that
    /// and all later changes happen only in memory. `when_to_stop` is the condition under which the operator
    /// may stop a daemon that uses the directory, as `If ...`.
    LocalDirectory(const Context& context, const config::LocalDaemon& local, bool writes,
                   std::string when_to_stop);

    [[nodiscard]] storage::FileSystem& files() {
        return writes_ ? static_cast<storage::FileSystem&>(real_) : trial_;
    }
    [[nodiscard]] bool belongs_to_op_conductor();
    /// Throws unless the directory holds conductord's store of the member `id`. The result must not outlive
    /// this object.
    [[nodiscard]] chain_log::DataDirectory open();
    /// Throws the error with its advice.
    void require(const Result<void, storage::StoreError>& result) const;

    const std::filesystem::path given;  ///< `--data-dir` or `raft.storage.dir`, which may also be `path` itself
    const std::filesystem::path path;   ///< `<raft.storage.dir>/<id>`
    const std::string id;

private:
    bool writes_;
    std::string when_to_stop_;
    std::string stop_command_;
    storage::PosixFiles real_;
    storage::TrialFiles trial_{real_};
};

}  // namespace conductor::conductorctl
