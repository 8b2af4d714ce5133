#include "core/tools/conductorctl/change/local_directory.hpp"

#include "core/conductor/config/remedies.hpp"
#include "core/lib/raft/storage/directory.hpp"
#include "core/plugin/process/account.hpp"

namespace conductor::conductorctl {
namespace {

/// Empty if the directory holds no store.
std::filesystem::path file_of_store(const std::filesystem::path& directory) {
    std::error_code ignored;
    for (const auto* name : {"vote", storage::go_log_file})
        if (std::filesystem::is_regular_file(directory / name, ignored)) return directory / name;
    return {};
}

}  // namespace

bool holds_store(const std::filesystem::path& directory) {
    return !file_of_store(directory).empty();
}

std::filesystem::path local_directory(const Context& context, const config::LocalDaemon& local) {
    const auto& raft = local.settings.raft;
    std::filesystem::path base = context.has("--data-dir") ? context.value("--data-dir") : raft.storage_dir;
    if (base.empty()) base = config::packaged_storage;
    if (holds_store(base))
        return std::filesystem::absolute(file_of_store(base)).lexically_normal().parent_path();
    const auto id = context.has("--id") ? context.value("--id") : raft.server_id;
    if (id.empty())
        throw CommandError{
            "the member's id is unknown" + (local.problems.empty() ? "" : ": " + local.problems.front()),
            "Run this " + config::remedies().beside_daemon + ", or give --data-dir DIR and --id ID.",
            exit_usage};
    return base / id;
}

void become_owner_of(const std::filesystem::path& directory) {
    if (const auto owner = plugin::owner_unless_root(file_of_store(directory)))
        if (const auto changed = plugin::become(*owner); !changed)
            throw CommandError{directory.string() + ": " + changed.error().text};
}

}  // namespace conductor::conductorctl
