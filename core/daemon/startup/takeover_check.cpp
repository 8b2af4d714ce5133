#include "core/daemon/startup/takeover_check.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "core/config/remedies.hpp"
#include "core/daemon/startup/storage_remedy.hpp"
#include "core/plugin/process/account.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "core/raft/storage/volume.hpp"
#include "core/raft/takeover/ownership.hpp"

namespace conductor::daemon {

namespace {

// A running op-conductor reuses pages while they are read, so a failure proves no damage.
void note_takeover_space(storage::FileSystem& files, const storage::StoreOptions& options) {
    auto needed = takeover::space_to_take_over(files, options);
    for (int tries = 0; !needed && tries < 3; ++tries) needed = takeover::space_to_take_over(files, options);
    std::error_code unknown;
    const auto log_bytes =
        std::filesystem::file_size(takeover::path_in(options.directory, storage::go_log_file), unknown);
    if (!needed)
        std::fprintf(stderr, "note: unless op-conductor was just writing, a start would fail: %s\n",
                     needed.error().text.c_str());
    // The entries after the snapshot grow until the next one, and the file shows how far they have grown
    // before.
    const auto most = std::max(needed ? *needed : 0, (unknown ? 0 : log_bytes) + options.segment_bytes);
    if (const auto free = files.free_bytes(options.directory); free && *free < most)
        std::fprintf(stderr,
                     "note: the free space of %s bytes may not suffice: the takeover needs %s bytes now, and "
                     "up to %s before op-conductor's next snapshot\n",
                     std::to_string(*free).c_str(), std::to_string(needed ? *needed : most).c_str(),
                     std::to_string(most).c_str());
}

}  // namespace

std::string takeover_permission_problem(const std::string& directory, bool sees_read_only) {
    namespace fs = std::filesystem;
    const fs::path top{directory};
    std::vector<fs::path> paths{top, top / storage::go_log_file, top / storage::go_vote_file,
                                top / takeover::snapshots_folder};
    std::error_code error;
    for (fs::recursive_directory_iterator at{paths.back(), error}, end; !error && at != end;
         at.increment(error))
        paths.push_back(at->path());
    for (const auto& path : paths) {
        const int of_file = path == top / storage::go_log_file ? R_OK | W_OK : R_OK;  // for its lock
        const int needed = fs::is_directory(path, error) ? R_OK | W_OK | X_OK : of_file;
        if (::faccessat(AT_FDCWD, path.c_str(), needed, AT_EACCESS) == 0 || errno == ENOENT) continue;
        if (errno == EROFS && sees_read_only) continue;
        const std::string cause = std::strerror(errno);
        return path.string() + ": " + cause + ", so " + plugin::own_account().shown() +
               " cannot take over op-conductor's files, and nothing was changed; " +
               read_only_volume_advice(top).value_or(
                   config::storage_advice(top.parent_path().string()) +
                   (config::in_container() ? "" : ". Use chown -R, so that it covers these files"));
    }
    return {};
}

std::vector<std::string> foresee_takeover(const storage::StoreOptions& options, bool as_service) {
    storage::PosixFiles files;
    const auto& directory = options.directory;
    const auto owner = takeover::owner_of(files, directory);
    if (!owner && as_service) return {owner.error().text};
    // Any user may check a configuration, also one to whom the daemon's directory is closed.
    if (!owner) std::fprintf(stderr, "note: a start as this user would fail: %s\n", owner.error().text.c_str());
    if (!owner || *owner == takeover::Owner::conductord) return {};
    if (*owner == takeover::Owner::unmarked) {
        const auto accepted = storage::refuse_foreign(files, directory);
        if (accepted || accepted.error().code != storage::StoreErrc::foreign) return {};
        return {accepted.error().text};
    }
    if (auto problem = takeover_permission_problem(directory, as_service); !problem.empty())
        return {std::move(problem)};
    std::fprintf(stderr,
                 "note: a start as %s would take over op-conductor's data in %s; for another user, change the "
                 "owner of that directory first\n",
                 plugin::own_account().shown().c_str(), directory.c_str());
    note_takeover_space(files, storage::fit_to_volume(files, options).options);
    return {};
}

}  // namespace conductor::daemon
