#include "core/raft/storage/directory.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

namespace conductor::storage {

namespace {

constexpr std::size_t max_pid_bytes = 32;

// The files in which op-conductor keeps term and vote. The fork's other backends are not inspected.
constexpr std::array<const char*, 2> go_vote_files{go_vote_file, "raft-wal/wal-meta.db"};

// hashicorp/raft writes this key at every start, before it handles a message. If the key is missing, the
// process exited earlier, for example because its port was in use.
constexpr std::string_view go_term_key{"CurrentTerm"};
constexpr std::size_t go_vote_file_limit = 1 << 20;  // the file holds only three keys

// The process id in the lock file, or empty if it has none yet.
std::string read_pid(File& lock) {
    std::array<std::uint8_t, max_pid_bytes> bytes{};
    const auto got = read_all(lock, 0, bytes);
    if (!got) return {};
    const auto text = as_text(ByteSpan{bytes}.first(*got));
    const auto digits = text.substr(0, std::min(text.find_first_not_of("0123456789"), text.size()));
    return std::string{digits};
}

// A finished conversion leaves only one program's store. If both exist, op-conductor ran later, and may
// have voted and acknowledged entries that conductord's store does not record.
Result<void, StoreError> refuse_outdated(FileSystem& files, const std::string& path) {
    const auto stable = files.open(path, OpenMode::read);
    if (!stable) {
        if (stable.error().code == ENOENT) return {};
        return store_error(stable.error());
    }
    std::vector<std::uint8_t> bytes(go_vote_file_limit);
    const auto got = read_all(**stable, 0, bytes);
    if (!got) return store_error(got.error());
    if (as_text(ByteSpan{bytes}.first(*got)).find(go_term_key) == std::string_view::npos) return {};
    return data_lost(
        StoreErrc::foreign, path,
        "op-conductor (Go) has run here after conductord, so conductord's log lacks later votes and "
        "entries; nothing was changed");
}

StoreError unreadable_store(const std::string& path, const char* cause) {
    return data_lost(
        StoreErrc::foreign, path,
        std::string{"this is op-conductor's (Go) Raft log, or the notice in its place, and there is "
                    "no conductord store beside it; nothing was changed. "} +
            cause);
}

}  // namespace

Result<void, StoreError> refuse_foreign(FileSystem& files, const std::string& directory) {
    const auto names = files.list(directory);
    if (!names) {
        if (names.error().code == ENOENT) return {};
        return store_error(names.error());
    }
    const auto has = [&](const char* name) { return std::ranges::binary_search(*names, std::string{name}); };
    if (has(conversion_folder))
        return StoreError{StoreErrc::foreign, directory,
                          directory +
                              ": a conversion from or to op-conductor's files is unfinished; start conductord, "
                              "or run conductorctl revert"};
    const bool has_store = has("vote") || has("segments");
    if (has_store) {
        for (const auto* const vote_file : go_vote_files)
            if (auto current = refuse_outdated(files, directory + "/" + vote_file); !current) return current;
        return {};
    }
    for (const auto* const name : other_go_stores)
        if (has(name))
            return unreadable_store(directory + "/" + name,
                                    "conductord does not read this format, only BoltDB");
    for (const auto* const name : {go_log_file, go_vote_file})
        if (has(name)) return unreadable_store(directory + "/" + name, "Files are missing");
    return {};
}

Result<std::unique_ptr<File>, StoreError> lock_directory(FileSystem& files, const std::string& directory) {
    if (const auto created = files.make_directory(directory); !created) return store_error(created.error());
    const auto path = directory + "/lock";
    auto lock = files.open(path, OpenMode::create);
    if (!lock) return store_error(lock.error());
    if (const auto taken = (*lock)->lock(); !taken) {
        if (taken.error().code != EWOULDBLOCK) return store_error(taken.error());
        const auto holder = read_pid(**lock);
        return StoreError{StoreErrc::locked, path,
                          path + ": another process uses this directory" +
                              (holder.empty() ? std::string{} : " (pid " + holder + ")")};
    }
    return std::move(*lock);
}

bool lock_names_this_process(FileSystem& files, const std::string& directory) {
    const auto lock = files.open(directory + "/lock", OpenMode::read);
    return lock && read_pid(**lock) == std::to_string(files.owner());
}

Result<void, StoreError> write_pid(File& lock, std::uint64_t owner) {
    const auto text = std::to_string(owner) + "\n";
    if (const auto done = lock.truncate(0); !done) return store_error(done.error());
    if (const auto done = write_all(lock, 0, byte_view(text)); !done) return store_error(done.error());
    return {};
}

}  // namespace conductor::storage
