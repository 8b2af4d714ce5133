#include "core/raft/storage/log_store.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/storage/disk_log.hpp"
#include "core/raft/storage/trial_files.hpp"

namespace conductor::storage {

namespace {

// A member that has lost acknowledged entries must not vote. Two things reveal the loss. The vote file names
// the newest segment, and `segments/` is created before the first vote. The index gets a segment's table only
// after the next segment exists.
StoreError log_missing(const std::string& segments, const std::string& cause) {
    return data_lost(StoreErrc::log_lost, segments,
                     cause + ", so this member has lost entries that it acknowledged");
}

std::uint64_t newest_ordinal(const Inventory& inventory) {
    return inventory.segments.empty() ? 0 : ordinal_of(inventory.segments.back().name.id);
}

Result<void, StoreError> refuse_lost_log(FileSystem& files, const std::string& segments,
                                         const VoteFile::Contents& vote, const Inventory& inventory) {
    const auto found = files.list(segments);
    if (!found && found.error().code != ENOENT) return store_error(found.error());
    if (!found && vote.sequence > 1) return log_missing(segments, "missing beside a vote");
    if (vote.segment > newest_ordinal(inventory))
        return log_missing(segments,
                           "segment " + std::to_string(vote.segment) + ", which the vote names, is gone");
    return {};
}

// Deletes unfinished spares and spares of another size, and returns the rest.
Result<std::vector<SegmentId>, StoreError> select_spares(FileSystem& files, const std::string& directory,
                                                         const Inventory& inventory, std::uint64_t bytes) {
    std::vector<SegmentId> spares;
    auto surplus = inventory.unfinished;
    for (const auto id : inventory.spares) {
        const auto path = directory + "/" + spare_file_name(id);
        const auto file = files.open(path, OpenMode::read);
        if (!file) return store_error(file.error());
        const auto size = (*file)->size();
        if (!size) return store_error(size.error());
        if (*size == bytes)
            spares.push_back(id);
        else
            surplus.push_back(path);
    }
    for (const auto& path : surplus)
        if (const auto removed = files.unlink(path); !removed) return store_error(removed.error());
    return spares;
}

struct IndexedLog {
    std::unique_ptr<LeveldbIndex> index;
    Recovered log;
};

Result<IndexedLog, StoreError> recover_with_index(FileSystem& files, FileSystem& index_files,
                                                  const StoreOptions& options, const Inventory& inventory) {
    const auto segments = options.directory + "/segments";
    auto index = LeveldbIndex::open(index_files, options.directory + "/index");
    if (!index) return index.error();
    const auto newest_table = (*index)->newest();
    if (newest_table && ordinal_of(*newest_table) >= newest_ordinal(inventory))
        return log_missing(
            segments, "the segment after number " + std::to_string(ordinal_of(*newest_table)) + " is gone");
    auto log = recover(files, segments, inventory, **index, options.segment_bytes);
    if (!log) return log.error();
    std::vector<SegmentId> present;
    for (const auto& segment : log->segments) present.push_back(segment.name.id);
    if (const auto done = (*index)->keep_only(present); !done) return done.error();
    return IndexedLog{std::move(*index), std::move(*log)};
}

}  // namespace

Result<std::unique_ptr<LogStore>, StoreError> LogStore::open(FileSystem& files, StoreOptions options) {
    const auto& directory = options.directory;
    const auto segments = directory + "/segments";
    CONDUCTOR_CHECK(!directory.empty());
    CONDUCTOR_CHECK(options.segment_bytes % block_bytes == 0);
    CONDUCTOR_CHECK(options.segment_bytes >= 2 * block_bytes);

    // Check before writing: a foreign or newer directory must stay unchanged.
    if (const auto checked = refuse_foreign(files, directory); !checked) return checked.error();
    auto lock = lock_directory(files, directory);
    if (!lock) return lock.error();
    auto vote_found = VoteFile::read(files, directory);
    if (!vote_found) return vote_found.error();
    const auto inventory = list_segments(files, segments);
    if (!inventory) return inventory.error();
    if (!*vote_found && !inventory->segments.empty())
        return data_lost(StoreErrc::vote_lost, directory + "/vote",
                         "missing beside a log, so this member may have lost a vote that it gave");
    if (*vote_found)
        if (const auto found = refuse_lost_log(files, segments, **vote_found, *inventory); !found)
            return found.error();

    // The process id serves only an error message, so a full volume does without it.
    if (const auto written = write_pid(**lock, files.owner());
        !written && written.error().code != StoreErrc::no_space)
        return written.error();
    auto vote = VoteFile::open(files, directory, std::move(*vote_found));
    if (!vote) return vote.error();
    if (const auto created = files.make_directory(segments); !created) return store_error(created.error());
    // The previous process may have crashed between renaming a segment and flushing the directory.
    for (const auto& names : {directory, segments})
        if (const auto done = files.sync_directory(names); !done) return store_error(done.error());

    auto indexed = recover_with_index(files, files, options, *inventory);
    if (!indexed && indexed.error().code == StoreErrc::no_space) {
        // LevelDB cannot even be read without writing, so its changes stay in memory. The store then runs
        // without an index, as it does if the volume fills up later.
        TrialFiles unchanged{files};
        indexed = recover_with_index(files, unchanged, options, *inventory);
        if (indexed) indexed->index.reset();
    }
    if (!indexed) return indexed.error();
    auto& log = indexed->log;

    // The vote file may not name a segment yet: it has an earlier format, or a crash followed the first rename.
    if (const auto recorded = vote->record_segment(newest_ordinal(*inventory)); !recorded)
        return recorded.error();

    std::optional<SegmentFile> tail;
    if (log.tail) {
        const auto& name = log.segments.back().name;
        auto file = files.open(segments + "/" + to_file_name(name), OpenMode::update);
        if (!file) return store_error(file.error());
        tail.emplace(name, std::move(*file), *log.tail);
    }

    // A full volume looks small, and asks for smaller segments. But then the spares would be deleted, and the
    // program that has filled the volume could take their space.
    if (const auto free = files.free_bytes(directory); free && *free < options.segment_bytes && log.tail)
        options.segment_bytes = std::max(options.segment_bytes, std::bit_floor(log.segments.back().bytes));
    auto spares = select_spares(files, segments, *inventory, options.segment_bytes);
    if (!spares) return spares.error();
    std::uint64_t on_disk = spares->size() * options.segment_bytes;
    for (const auto& segment : log.segments) on_disk += segment.bytes;
    auto housekeeper = std::make_unique<Housekeeper>(files, options, std::move(indexed->index),
                                                     std::move(*spares), on_disk, inventory->next_ordinal);

    auto store = std::make_unique<DiskLog>(files, std::move(options), std::move(*lock), std::move(*vote),
                                           std::move(log), std::move(tail), std::move(housekeeper));
    if (const auto opened = store->finish_open(); !opened) return opened.error();
    return std::unique_ptr<LogStore>{std::move(store)};
}

}  // namespace conductor::storage
