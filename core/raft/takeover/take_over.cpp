// From op-conductor's files to conductord's store.
#include <algorithm>
#include <cerrno>

#include "core/raft/consensus/membership.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/takeover/go_store.hpp"
#include "core/raft/takeover/ownership.hpp"

namespace conductor::takeover {
namespace {

constexpr std::uint64_t batch_bytes = 16U << 20U;  // bounds the memory
constexpr std::uint64_t record_overhead = 256;     // in a segment and in the index

// op-conductor locks this file first, and keeps the lock until it exits. NFS grants the lock only to a
// descriptor that may write.
std::unique_ptr<File> lock_go_store(FileSystem& files, const std::string& directory) {
    auto log = must(files.open(path_in(directory, storage::go_log_file), OpenMode::update));
    const auto locked = log->bsd_lock();
    if (!locked && locked.error().code == EWOULDBLOCK)
        fail(StoreError{StoreErrc::locked, log->path(),
                        log->path() + ": op-conductor or another process still uses this file, and nothing was "
                                      "changed; stop it, and keep it from restarting"});
    must(locked);
    return log;
}

// No record spans two segments, and a segment takes its whole size at once.
std::uint64_t space_for(const GoStore& source, std::uint64_t segment_bytes) {
    constexpr std::uint64_t other_files = 1U << 20U, segment_overhead = 32U << 10U;
    std::uint64_t total = other_files, room = 0;
    const auto place = [&](std::uint64_t bytes) {
        bytes += record_overhead;
        if (bytes > room) {
            room = std::max(segment_bytes, bytes + segment_overhead) - segment_overhead;
            total += room + segment_overhead;
        }
        room -= bytes;
    };
    if (source.snapshot()) place(source.snapshot()->payload.size());
    for (const auto& record : source.records()) place(record.value.bytes);
    return total;
}

void copy_store(const GoStore& source, storage::LogStore& store, const ServerId& member,
                const Progress& progress) {
    std::uint64_t total = 0, copied = 0, batched = 0;
    for (const auto& record : source.records()) total += record.value.bytes;
    storage::StoreWrite write;
    consensus::Configuration members;
    if (const auto& snapshot = source.snapshot()) {
        write.snapshot = snapshot->mark;
        write.snapshot_payload = snapshot->payload;
        write.discard_log = true;
        members = snapshot->mark.configuration;
    }
    const auto flush = [&] {
        if (!progress(copied, total)) fail(StoreError{StoreErrc::io, {}, "the takeover was interrupted"});
        must(store.write({&write, 1}));
        store.trim_page_cache();
        write = {};
        batched = 0;
    };
    flush();
    source.read_entries([&](const consensus::Entry& entry) {
        if (entry.configuration) members = *entry.configuration;
        const auto bytes = write.entries.emplace_back(wire::encode_entry(entry)).size();
        copied += bytes;
        batched += bytes + record_overhead;
        if (batched >= batch_bytes) flush();
    });
    auto vote = source.vote();
    // A sole voter that was killed in its election campaigns only if it recognises its own vote, and its
    // address may have changed since.
    if (is_only_voter(members, member)) vote.vote_candidate = consensus::HardState::itself;
    if (vote != consensus::HardState{}) write.hard_state = vote;
    flush();
    must(store.idle());
}

}  // namespace

Result<void, StoreError> check_op_conductor_stopped(FileSystem& files, const std::string& directory) {
    return attempt([&] { (void)lock_go_store(files, directory); });
}

Result<std::uint64_t, StoreError> space_to_take_over(FileSystem& files, const storage::StoreOptions& options) {
    return attempt([&] { return space_for(GoStore{files, options.directory}, options.segment_bytes); });
}

Result<bool, StoreError> take_over(FileSystem& files, const storage::StoreOptions& options,
                                   const ServerId& member, const Progress& progress) {
    return attempt([&] {
        const auto& directory = options.directory;
        const auto is_due = [&] { return must(owner_of(files, directory)) == Owner::op_conductor; };
        must(finish_conversion(files, directory));
        if (!is_due()) return false;
        const auto go_lock = lock_go_store(files, directory);
        if (!is_due()) return false;  // another conductord was faster
        const GoStore source{files, directory};
        const auto lock = must(lock_directory(files, directory));
        tidy(files, directory);

        auto draft = options;
        draft.directory = path_in(directory, storage::conversion_folder);
        draft.background_spares = draft.makes_spares = false;
        convert(files, directory, space_for(source, options.segment_bytes), [&] {
            must(write_pid(*lock, files.owner()));
            copy_store(source, *must(storage::LogStore::open(files, draft)), member, progress);
            put_notice(files, directory, storage::go_log_file);
        });
        return true;
    });
}

}  // namespace conductor::takeover
