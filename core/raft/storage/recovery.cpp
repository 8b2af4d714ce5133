#include "core/raft/storage/recovery.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <new>

#include "core/lib/base/text.hpp"
#include "core/raft/storage/batch.hpp"
#include "core/raft/storage/record_reader.hpp"
#include "core/raft/storage/segment_scan.hpp"

namespace conductor::storage {

namespace {

struct FreeAligned {
    void operator()(std::uint8_t* memory) const noexcept {
        ::operator delete[](memory, std::align_val_t{direct_alignment});
    }
};

struct Contents {
    std::unique_ptr<std::uint8_t[], FreeAligned> memory;
    std::size_t size{0};
    std::vector<std::uint64_t> bad_blocks;  ///< offsets of unreadable disk blocks, which are filled with zeros
    FileError read_error;
    [[nodiscard]] ByteSpan span() const noexcept { return {memory.get(), size}; }
};

constexpr std::size_t direct_piece = 4UL << 20U;

// After an error, reads block by block, so that one bad block does not hide its neighbours.
FileResult<std::size_t> read_piece(File& file, std::uint64_t offset, ByteSpace into, Contents& contents) {
    const auto whole = file.read(offset, into);
    if (whole || whole.error().code == EINVAL || is_transient(whole.error())) return whole;
    for (std::size_t at = 0; at < into.size(); at += direct_alignment) {
        const auto block = into.subspan(at, std::min(direct_alignment, into.size() - at));
        const auto got = file.read(offset + at, block);
        if (got && *got < block.size()) return at + *got;
        if (got) continue;
        std::ranges::fill(block, std::uint8_t{0});
        contents.bad_blocks.push_back(offset + at);
        contents.read_error = got.error();
    }
    return into.size();
}

FileResult<Contents> read_with(FileSystem& files, const std::string& path, OpenMode mode) {
    const auto file = files.open(path, mode);
    if (!file) return file.error();
    const auto size = (*file)->size();
    if (!size) return size.error();
    const auto space = aligned(*size, direct_alignment);
    Contents contents;
    contents.memory.reset(new (std::align_val_t{direct_alignment})
                              std::uint8_t[std::max<std::size_t>(space, 1)]);
    // With small pages, the page faults for a segment of 64 MiB take longer than reading it.
    if (space >= direct_piece) ::madvise(contents.memory.get(), space, MADV_HUGEPAGE);
    while (contents.size < *size) {
        const ByteSpace into{contents.memory.get() + contents.size,
                             std::min<std::size_t>(direct_piece, space - contents.size)};
        const auto got = read_piece(**file, contents.size, into, contents);
        if (!got) return got.error();
        if (*got == 0) break;
        contents.size += *got;
        // After a short direct read the next offset would be unaligned.
        if (mode == OpenMode::read_direct && *got % direct_alignment != 0) break;
    }
    contents.size = std::min<std::size_t>(contents.size, *size);
    return contents;
}

// Bypasses the page cache if possible: it may hold data that never reached the disk.
FileResult<Contents> read_contents(FileSystem& files, const std::string& path) {
    auto contents = read_with(files, path, OpenMode::read_direct);
    if (!contents && contents.error().code == EINVAL) return read_with(files, path, OpenMode::read);
    return contents;
}

class Recovery {
public:
    Recovery(FileSystem& files, const std::string& directory, const Inventory& inventory, LeveldbIndex& index)
        : files_{files}, directory_{directory}, index_{index}, reader_{files, directory} {
        recovered_.segments = inventory.segments;
    }

    Result<Recovered, StoreError> run(std::uint64_t segment_bytes) {
        if (recovered_.segments.empty()) return std::move(recovered_);
        auto tables = load(Source::index);
        if (tables && from_index_ > 0 && !is_contiguous(*tables)) {
            // A gap in the sequence means a wrong table or a missing segment. Scan the segments instead.
            if (const auto begun = index_.reset(); !begun) return begun.error();
            tables = load(Source::segments);
        }
        if (!tables) return tables.error();
        if (auto replayed = replay(*tables); !replayed) return replayed.error();
        recovered_.tail_table = std::move(tables->back());
        if (auto prepared = prepare_tail(segment_bytes); !prepared) return prepared.error();
        return std::move(recovered_);
    }

private:
    enum class Source : std::uint8_t { index, segments };
    using Tables = std::vector<SegmentTable>;

    Result<Tables, StoreError> load(Source source) {
        Tables tables;
        from_index_ = 0;
        const auto& segments = recovered_.segments;
        for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
            const auto& name = segments[i].name;
            if (source == Source::index) {
                if (auto table = index_.find(name.id); table && table_matches(*table, name)) {
                    // A full disk is no error here: the next start reads the prefixes again.
                    if (add_missing_prefixes(*table, name))
                        if (const auto kept = index_.put(name.id, *table);
                            !kept && kept.error().code != StoreErrc::no_space)
                            return kept.error();
                    tables.push_back(std::move(*table));
                    ++from_index_;
                    continue;
                }
            }
            auto scan = scan_of(name, SegmentRole::sealed);
            if (!scan) return scan.error();
            if (const auto kept = index_.put(name.id, scan->records); !kept) return kept.error();
            tables.push_back(std::move(scan->records));
        }
        auto scan = scan_of(segments.back().name, SegmentRole::tail);
        if (!scan) return scan.error();
        tables.push_back(std::move(scan->records));
        tail_ = std::move(*scan);
        return tables;
    }

    // A table is accepted if the segment has its last record at the stated offset.
    [[nodiscard]] bool table_matches(const SegmentTable& table, const SegmentName& name) {
        if (table.empty()) return true;
        const auto& last = table.back().header;
        const auto found =
            reader_.fetch({name, table.back().offset, last.kind, last.position, last.body_bytes}, 0);
        return found && found->header == last;
    }

    // Returns whether that has completed the table. If a record is unreadable, the reader of its prefix gets
    // the error later. A scan would be simpler, but would read the whole log at the first start after an
    // upgrade.
    [[nodiscard]] bool add_missing_prefixes(SegmentTable& table, const SegmentName& name) {
        bool added = false;
        for (auto& record : table) {
            const auto bytes = data_prefix_bytes(record);
            if (record.data_prefix.size() == bytes) continue;
            const auto& header = record.header;
            const RecordPlace place{name, record.offset, header.kind, header.position, header.body_bytes};
            const auto stored = reader_.read_prefix(place);
            if (!stored || stored->body.size() < header.data_at + bytes) return false;
            record.data_prefix = Bytes::copy_of(stored->body.span().subspan(header.data_at, bytes));
            added = true;
        }
        return added;
    }

    [[nodiscard]] static bool is_contiguous(const Tables& tables) {
        std::optional<std::uint64_t> next;
        for (const auto& table : tables)
            for (const auto& record : table) {
                if (next && record.header.sequence != *next) return false;
                next = record.header.sequence + 1;
            }
        return true;
    }

    Result<SegmentScan, StoreError> scan_of(const SegmentName& name, SegmentRole role) {
        const auto contents = read_contents(files_, reader_.path_of(name));
        if (!contents) return store_error(contents.error());
        auto scan = scan_segment(contents->span(), name, role);
        if (role == SegmentRole::tail && hides_end(scan, contents->bad_blocks))
            return store_error(contents->read_error);
        return scan;
    }

    // An unreadable block after the last known flush may hold an acknowledged batch, so it must not be
    // discarded as a torn write.
    [[nodiscard]] static bool hides_end(const SegmentScan& scan, const std::vector<std::uint64_t>& bad_blocks) {
        return std::ranges::any_of(bad_blocks, [&](std::uint64_t block) {
            return block == scan.end || (block > scan.end && !scan.leftovers.empty());
        });
    }

    Result<void, StoreError> replay(Tables& tables) {
        auto& view = recovered_.view;
        view.begin_after(index_before(recovered_.segments.front().name.first));
        for (std::size_t i = 0; i < tables.size(); ++i) {
            auto& segment = recovered_.segments[i];
            // The name records the end of the log when the segment was created.
            if (tables[i].empty()) view.reconcile(index_before(segment.name.first));
            retain_for_lost(i);
            for (auto& record : tables[i]) {
                if (record.header.kind == RecordKind::snapshot && !record.snapshot)
                    if (const auto loaded = load_snapshot_head(record, segment); !loaded) return loaded.error();
                if (record.header.kind == RecordKind::entry)
                    segment.max_index = std::max(segment.max_index, record.header.position.index);
                if (!record.data_prefix.empty())
                    recovered_.data_prefixes.emplace(std::pair{segment.name.id, record.offset},
                                                     record.data_prefix);
                const bool replaces_log = view.apply(record);
                retain_for_lost(i);
                if (replaces_log)
                    for (std::size_t j = 0; j <= i; ++j) recovered_.segments[j].max_index = LogIndex{};
            }
        }
        if (tail_.lost_up_to) view.reconcile(*tail_.lost_up_to);
        retain_for_lost(tables.size() - 1);

        const auto& snapshot = view.snapshot();
        const auto reach = snapshot ? snapshot->mark.last.index : LogIndex{0};
        if (view.base().index > reach)
            return data_lost(
                StoreErrc::corrupt_record, directory_,
                "the entries from " + std::to_string(reach.value() + 1) + " to " +
                    std::to_string(view.base().index.value()) +
                    ", or the snapshot that covers them cannot be read, so the log has no beginning");
        return {};
    }

    // A lost entry was in one of the segments up to `newest`, so all of them are kept as long as its index is.
    // Otherwise the next start would take the refetched copy for a replacement of all later entries.
    void retain_for_lost(std::size_t newest) {
        const auto highest_lost = recovered_.view.take_highest_lost();
        if (highest_lost == LogIndex{}) return;
        for (std::size_t i = 0; i <= newest; ++i)
            recovered_.segments[i].max_index = std::max(recovered_.segments[i].max_index, highest_lost);
    }

    // Reads a snapshot's metadata, which the index does not store. A transient error fails the start, because
    // the log would look lost without its snapshot.
    Result<void, StoreError> load_snapshot_head(LocatedRecord& record, const SegmentState& segment) {
        const RecordPlace place{segment.name, record.offset, RecordKind::snapshot, record.header.position,
                                record.header.body_bytes};
        auto stored = reader_.read_prefix(place);
        if (stored && record.header.data_at <= stored->body.size()) {
            record.snapshot =
                decode_snapshot_head(stored->body.span().first(record.header.data_at), record.header.position);
            return {};
        }
        if (stored || stored.error().code != StoreErrc::not_now) stored = reader_.read(place);
        if (stored) record.snapshot = snapshot_of(stored->header, stored->body.span());
        if (!stored && stored.error().code == StoreErrc::not_now) return stored.error();
        return {};
    }

    // Prepares the last segment for appends: erases the headers of a torn batch and flushes the rest.
    Result<void, StoreError> prepare_tail(std::uint64_t segment_bytes) {
        auto& state = recovered_.segments.back();
        auto file = files_.open(reader_.path_of(state.name), OpenMode::update);
        if (!file) return store_error(file.error());
        if (tail_.lost_up_to)
            if (const auto recorded = seal_lost_entries(**file); !recorded)
                return store_error(recorded.error());
        static constexpr RecordHeaderBytes zeros{};
        for (const auto offset : tail_.leftovers)
            if (const auto put = write_all(**file, offset, ByteSpan{zeros}); !put)
                return store_error(put.error());
        if (const auto done = (*file)->sync(); !done) return store_error(done.error());

        SegmentFile::Place place{tail_.end, std::max(state.bytes, segment_bytes), !tail_.header_good};
        if (place.header_due && place.end != block_bytes) {
            // Rewrite a damaged segment header. Only the check of the format version depends on it.
            SegmentFile damaged{state.name, std::move(*file), place};
            if (const auto done = damaged.rewrite_header(); !done) return store_error(done.error());
            place.header_due = false;
        }
        recovered_.tail = place;
        return {};
    }

    // Only the torn batch shows that entries before it were lost, and it is about to be erased. A seal replaces
    // it first. A seal is a single header, which a crash cannot tear.
    FileResult<void> seal_lost_entries(File& file) {
        Batch batch{recovered_.segments.back().name.id, tail_.end, *tail_.lost_up_to};
        const auto seal = batch.add(draft_seal(), recovered_.view);
        if (const auto put = write_all(file, tail_.end, batch.take_pieces()); !put) return put.error();
        if (const auto done = file.sync(); !done) return done.error();
        recovered_.view.apply(seal);
        recovered_.tail_table.push_back(seal);
        tail_.end += block_bytes;

        static constexpr std::array<std::uint8_t, block_bytes - record_header_bytes> padding{};
        std::erase_if(tail_.leftovers, [&](std::uint64_t offset) { return offset < tail_.end; });
        return write_all(file, seal.offset + record_header_bytes, ByteSpan{padding});
    }

    FileSystem& files_;
    const std::string& directory_;
    LeveldbIndex& index_;
    RecordReader reader_;
    Recovered recovered_;
    SegmentScan tail_;
    std::size_t from_index_{0};
};

}  // namespace

Result<Inventory, StoreError> list_segments(FileSystem& files, const std::string& directory) {
    Inventory inventory;
    const auto names = files.list(directory);
    if (!names) {
        if (names.error().code == ENOENT) return inventory;
        return store_error(names.error());
    }
    const auto reserve_ordinal = [&](SegmentId id) {
        inventory.next_ordinal = std::max(inventory.next_ordinal, ordinal_of(id) + 1);
    };
    for (const auto& name : *names) {
        const auto path = text::concat(directory, "/", name);
        if (const auto spare = parse_spare_name(name)) {
            reserve_ordinal(*spare);
            inventory.spares.push_back(*spare);
        } else if (is_unfinished_name(name)) {
            inventory.unfinished.push_back(path);
        } else if (const auto segment = parse_segment_name(name)) {
            reserve_ordinal(segment->id);
            const auto file = files.open(path, OpenMode::read);
            if (!file) return store_error(file.error());
            std::array<std::uint8_t, preamble_bytes> bytes{};
            const auto got = read_all(**file, 0, bytes);  // an unreadable header is harmless
            if (!got && is_transient(got.error())) return store_error(got.error());
            if (got && check_preamble(ByteSpan{bytes}.first(*got), segment_magic) == Preamble::newer)
                return newer_format(path);
            const auto size = (*file)->size();
            if (!size) return store_error(size.error());
            inventory.segments.push_back({*segment, *size, LogIndex{}});
        }
    }
    std::ranges::sort(inventory.segments, {}, &SegmentState::name);
    return inventory;
}

Result<Recovered, StoreError> recover(FileSystem& files, const std::string& directory,
                                      const Inventory& inventory, LeveldbIndex& index,
                                      std::uint64_t segment_bytes) {
    return Recovery{files, directory, inventory, index}.run(segment_bytes);
}

}  // namespace conductor::storage
