#include "core/tools/conductorctl/change/local_directory.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include "core/config/remedies.hpp"
#include "core/plugin/process/account.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/storage/volume.hpp"
#include "core/raft/takeover/takeover.hpp"

namespace conductor::conductorctl {
namespace {

/// Empty if the directory holds no store.
std::filesystem::path file_of_store(const std::filesystem::path& directory) {
    std::error_code ignored;
    for (const auto* name : {"vote", storage::go_log_file, "segments"})
        if (std::filesystem::exists(directory / name, ignored)) return directory / name;
    return {};
}

std::filesystem::path given_folder(const Context& context, const config::LocalDaemon& local) {
    const auto folder =
        context.has("--data-dir") ? context.value("--data-dir") : local.settings.raft.storage_dir;
    const auto normal = std::filesystem::absolute(folder.empty() ? config::packaged_storage : folder);
    return (normal / "").lexically_normal().parent_path();
}

std::filesystem::path directory_in(const std::filesystem::path& folder, const Context& context,
                                   const config::LocalDaemon& local) {
    if (holds_store(folder)) return folder;
    const auto id = context.has("--id") ? context.value("--id") : local.settings.raft.server_id;
    if (id.empty())
        throw CommandError{
            "the member's id is unknown" + (local.problems.empty() ? "" : ": " + local.problems.front()),
            "Run this " + config::remedies().beside_daemon + ", or give --data-dir DIR and --id ID.",
            exit_usage};
    return folder / id;
}

// The daemon could not write to files that another user creates.
void become_owner_of(const std::filesystem::path& directory) {
    const auto file = file_of_store(directory);
    if (const auto owner = plugin::owner_unless_root(file))
        if (const auto changed = plugin::become(*owner); !changed)
            throw CommandError{directory.string() + ": " + changed.error().text};
}

void require_owner_of(const std::filesystem::path& directory) {
    struct stat file{};
    if (::stat(file_of_store(directory).c_str(), &file) == 0 && file.st_uid != ::geteuid())
        throw CommandError{directory.string() + " belongs to another user; run this command with: sudo -u '#" +
                           std::to_string(file.st_uid) + "', or in a container with that --user"};
}

}  // namespace

bool holds_store(const std::filesystem::path& directory) {
    return !file_of_store(directory).empty();
}

LocalDirectory::LocalDirectory(const Context& context, const config::LocalDaemon& local, bool writes,
                               std::string when_to_stop)
    : given{given_folder(context, local)},
      path{directory_in(given, context, local)},
      id{context.has("--id") ? context.value("--id") : path.filename().string()},
      writes_{writes},
      when_to_stop_{std::move(when_to_stop)},
      stop_command_{config::remedies(context.packaged_chain()).stop} {
    become_owner_of(path);
    if (!belongs_to_op_conductor()) require_owner_of(path);
    // Half a conversion looks like a store that has lost files, or beside which op-conductor has voted.
    require(takeover::finish_conversion(files(), path));
}

bool LocalDirectory::belongs_to_op_conductor() {
    const auto owner = takeover::owner_of(files(), path);
    if (!owner) require(owner.error());
    return *owner == takeover::Owner::op_conductor;
}

chain_log::DataDirectory LocalDirectory::open() {
    if (holds_store(path))
        if (const auto lock = storage::lock_directory(files(), path); !lock) require(lock.error());
    storage::StoreOptions options;
    options.directory = path;
    options.background_spares = options.makes_spares = false;
    auto directory = chain_log::DataDirectory::open(files(), storage::fit_to_volume(files(), options).options);
    if (!directory)
        throw CommandError{directory.error().text,
                           holds_store(path)
                               ? ""
                               : "Run this " + config::remedies().beside_daemon +
                                     ". Check --data-dir and --id, and that the volume is mounted."};
    if (const auto identity = directory->identity_of(ServerId{id}); !identity)
        throw CommandError{"refused: " + identity.error().text, "Check --data-dir and --id first."};
    return std::move(*directory);
}

void LocalDirectory::require(const Result<void, storage::StoreError>& result) const {
    if (result) return;
    throw CommandError{result.error().text, result.error().code == storage::StoreErrc::locked
                                                ? when_to_stop_ + ", stop conductord first: " + stop_command_
                                                : "Remove the cause, and repeat the command " +
                                                      config::remedies().beside_daemon + "."};
}

}  // namespace conductor::conductorctl
