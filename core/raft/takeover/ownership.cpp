#include "core/raft/takeover/ownership.hpp"

#include <algorithm>
#include <cerrno>

#include "core/lib/base/text.hpp"
#include "core/raft/storage/directory.hpp"

namespace conductor::takeover {
namespace {

// Later versions must recognise this line.
constexpr std::string_view notice_title = "conductord owns this directory.\n";
constexpr std::string_view notice_body =
    "This text stands in place of op-conductor's database, so that op-conductor does not start empty here.\n"
    "Do not delete it. To go back to op-conductor as the same member, stop conductord and run:\n\n"
    "    conductorctl revert --data-dir THIS_DIRECTORY\n";

bool is_notice(FileSystem& files, const std::string& path) {
    auto opened = files.open(path, OpenMode::read);
    // conductord can read what it has written, but op-conductor's files may belong to root.
    if (!opened && (opened.error().code == ENOENT || opened.error().code == EACCES)) return false;
    std::vector<std::uint8_t> start(notice_title.size());
    must(read_all(*must(std::move(opened)), 0, start));
    return as_text(start) == notice_title;
}

bool has_any(const std::vector<std::string>& names, std::span<const char* const> wanted) {
    return std::ranges::find_first_of(names, wanted) != names.end();
}

}  // namespace

std::string path_in(const std::string& directory, std::string_view name) {
    return text::concat(directory, "/", name);
}

std::vector<std::string> names_in(FileSystem& files, const std::string& directory) {
    auto names = files.list(directory);
    return !names && names.error().code == ENOENT ? std::vector<std::string>{} : must(std::move(names));
}

void write_flushed(FileSystem& files, const std::string& path, ByteSpan content) {
    const auto file = must(files.open(path, OpenMode::create_new));
    must(write_all(*file, 0, content));
    must(file->sync());
}

void move_all(FileSystem& files, const std::vector<std::string>& names, const std::string& from,
              const std::string& to) {
    must(files.make_directory(to));
    must(files.sync_directory(to.substr(0, to.rfind('/'))));
    for (const auto& name : names_in(files, from)) {
        if (std::ranges::count(names, name) == 0) continue;
        const auto source = path_in(from, name), target = path_in(to, name);
        if (const auto inner = files.list(source)) {
            move_all(files, *inner, source, target);
            must(files.remove_directory(source));
        } else {
            must(files.rename(source, target));
        }
    }
    must(files.sync_directory(to));
    must(files.sync_directory(from));
}

// The attempt to unlink comes first, so that no symbolic link is followed.
void remove_tree(FileSystem& files, const std::string& path) {
    const auto removed = files.unlink(path);
    if (removed || removed.error().code == ENOENT) return;
    if (removed.error().code != EISDIR) fail(removed.error());
    for (const auto& name : names_in(files, path)) remove_tree(files, path_in(path, name));
    must(files.sync_directory(path));
    must(files.remove_directory(path));
}

void commit_draft(FileSystem& files, const std::string& directory, const char* name) {
    must(files.sync_directory(directory));
    must(files.rename(path_in(directory, draft_file), path_in(directory, name)));
    must(files.sync_directory(directory));
}

void put_notice(FileSystem& files, const std::string& directory, const char* name) {
    if (is_notice(files, path_in(directory, name))) return;
    write_flushed(files, path_in(directory, draft_file), byte_view(text::concat(notice_title, notice_body)));
    commit_draft(files, directory, name);
}

Result<Owner, StoreError> owner_of(FileSystem& files, const std::string& directory) {
    return attempt([&] {
        const auto names = names_in(files, directory);
        const auto log = path_in(directory, storage::go_log_file);
        // The fate of that folder depends on the content of this file, so no guess will do.
        if (has_any(names, std::array{storage::conversion_folder})) (void)must(files.open(log, OpenMode::read));
        if (is_notice(files, log)) return Owner::conductord;
        const bool alone =
            !has_any(names, std::array{"vote", "segments"}) && !has_any(names, storage::other_go_stores);
        return alone && has_any(names, std::array{storage::go_log_file}) ? Owner::op_conductor
                                                                         : Owner::unmarked;
    });
}

void tidy(FileSystem& files, const std::string& directory) {
    const auto owner = must(owner_of(files, directory));
    if (owner == Owner::unmarked) return;
    must(files.sync_directory(directory));  // a killed process may not have flushed its deciding rename
    const auto folder = path_in(directory, storage::conversion_folder);
    remove_tree(files, path_in(directory, draft_file));
    if (owner == Owner::conductord) {
        remove_tree(files, path_in(directory, snapshots_folder));
        auto names = names_in(files, folder);
        std::erase(names, "lock");
        if (!names.empty()) move_all(files, names, folder, directory);
        // An op-conductor may have opened the old log and be waiting for its lock. It fails on this second
        // file.
        put_notice(files, directory, storage::go_vote_file);
    }
    remove_tree(files, folder);
    must(files.sync_directory(directory));
}

Result<void, StoreError> finish_conversion(FileSystem& files, const std::string& directory) {
    return attempt([&] {
        const auto owner = must(owner_of(files, directory));
        const bool begun = has_any(names_in(files, directory), std::array{storage::conversion_folder});
        if (owner != Owner::conductord && !(owner == Owner::op_conductor && begun)) return;
        const auto lock = must(lock_directory(files, directory));
        tidy(files, directory);
    });
}

// The log comes last, so that tidy() has nothing left to write on a volume that has filled up meanwhile.
Result<void, StoreError> keep_op_conductor_out(FileSystem& files, const std::string& directory) {
    return attempt([&] {
        put_notice(files, directory, storage::go_vote_file);
        put_notice(files, directory, storage::go_log_file);
    });
}

Result<void, StoreError> check_space(FileSystem& files, const std::string& directory, std::uint64_t bytes) {
    const auto free = files.free_bytes(directory);
    if (!free || *free >= bytes) return {};
    return StoreError{
        StoreErrc::no_space, directory,
        directory + ": the conversion needs " + std::to_string(bytes) +
            " bytes of free space, and the volume has " + std::to_string(*free) +
            "; the store was not changed, and the program that wrote it can still start. Enlarge the "
            "volume, or see migration.md#before-you-begin"};
}

void convert(FileSystem& files, const std::string& directory, std::uint64_t bytes,
             const std::function<void()>& work) {
    must(check_space(files, directory, bytes));
    const auto worked = attempt(work);
    const auto tidied = attempt([&] { tidy(files, directory); });
    if (worked) return must(tidied);
    auto error = worked.error();
    if (error.code == StoreErrc::no_space)
        error.text += "; the conversion needs " + std::to_string(bytes) +
                      " bytes of free space, so enlarge the volume or the quota";
    fail(error);
}

}  // namespace conductor::takeover
