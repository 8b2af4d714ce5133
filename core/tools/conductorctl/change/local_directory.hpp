// The data directory of this host's stopped member, for `recover` and `revert`.
#pragma once

#include <filesystem>

#include "core/tools/conductorctl/context.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

/// Whether the directory itself holds a store of either program.
[[nodiscard]] bool holds_store(const std::filesystem::path& directory);
/// `<raft.storage.dir>/<id>`. `--data-dir` may name either level.
[[nodiscard]] std::filesystem::path local_directory(const Context& context, const config::LocalDaemon& local);
/// Root becomes the owner of the store, because the daemon could not write to files that root creates.
void become_owner_of(const std::filesystem::path& directory);

}  // namespace conductor::conductorctl
