#include "core/raft/storage/disk_log.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/snapshot_body.hpp"
#include "core/raft/storage/volume.hpp"

namespace conductor::storage {

namespace {

constexpr std::uint32_t max_command_prefix = 64;  // longest prefix of a command that is not part of the state

// Smaller records stay in the page cache.
constexpr std::uint32_t large_body_bytes = 256U << 10U;

StoreError unreadable(const std::string& directory, LogIndex index) {
    return {StoreErrc::corrupt_record, directory,
            directory + ": the entry at index " + std::to_string(index.value()) + " was lost to corruption"};
}

}  // namespace

DiskLog::DiskLog(FileSystem& files, StoreOptions options, std::unique_ptr<File> lock, VoteFile vote,
                 Recovered log, std::optional<SegmentFile> tail, std::unique_ptr<Housekeeper> housekeeper)
    : files_{files},
      options_{std::move(options)},
      lock_{std::move(lock)},
      vote_{std::move(vote)},
      view_{std::move(log.view)},
      segments_{std::move(log.segments)},
      tail_{std::move(tail)},
      tail_table_{std::move(log.tail_table)},
      data_prefixes_{std::move(log.data_prefixes)},
      reader_{files, segment_directory()},
      housekeeper_{std::move(housekeeper)} {}

Result<void, StoreError> DiskLog::finish_open() {
    recovered_.hard_state = vote_.state();
    if (const auto& snapshot = view_.snapshot()) {
        recovered_.snapshot = snapshot->mark;
        recovered_.snapshot_has_payload = snapshot->header.data_bytes > 0;
    }
    const auto is_covered = [&](const LogSlot& slot) {
        return recovered_.snapshot && slot.position.index <= recovered_.snapshot->last.index;
    };
    // Entries that the snapshot covers are never refetched. A guessed term among them could pass a leader's
    // log-matching check by mistake, so the log starts after the last such entry.
    auto first = view_.first();
    for (const auto& slot : view_.slots())
        if (slot.term_guessed && is_covered(slot)) first = slot.position.index.next();
    recovered_.entries.reserve(view_.slots().size());
    for (const auto& slot : view_.slots()) {
        if (slot.position.index < first) continue;
        consensus::EntryFacts facts{slot.position, slot.type, slot.data_bytes, nullptr};
        if (slot.body_bytes > slot.data_at + facts.bytes + wire::longest_plain_tail)
            facts.bytes = slot.body_bytes - slot.data_at;  // with its extensions
        auto readable = slot.readable;
        using enum consensus::EntryType;
        if (readable && (slot.type == configuration || slot.type == add_peer || slot.type == remove_peer)) {
            auto entry = read_slot(slot);
            if (!entry && entry.error().code != StoreErrc::corrupt_record) return entry.error();
            readable = entry.has_value();
            if (entry) facts.configuration = std::move(entry->configuration);
        }
        recovered_.entries.push_back(std::move(facts));
        if (readable || is_covered(slot)) continue;
        recovered_.corrupt.push_back(slot.position.index);
        if (slot.term_guessed) recovered_.guessed.push_back(slot.position.index);
    }
    for (const auto index : recovered_.corrupt) view_.mark_unreadable(index);
    retire_segments();
    housekeeper_->run_pending();
    check_space();
    return {};
}

std::optional<StoreError> DiskLog::fatal_error() const {
    return failure_ ? failure_ : housekeeper_->failure();
}

StoreError DiskLog::fail(StoreError error) {
    failure_ = error;
    return error;
}

Result<void, StoreError> DiskLog::write(std::span<const StoreWrite> batch) {
    if (const auto error = fatal_error()) return *error;
    data_prefixes_.clear();

    // Only the last hard state is written, before all entries. A crash can then leave a newer term or vote
    // without the entries of earlier writes, which Raft allows.
    const StoreWrite* voted = nullptr;
    std::vector<Bytes> heads;  // of snapshots; the drafts point into them
    std::vector<Draft> drafts;
    for (const auto& item : batch) {
        if (item.hard_state) voted = &item;
        if (item.snapshot) {
            heads.push_back(encode_snapshot_head(*item.snapshot, item.discard_log));
            drafts.push_back(draft_snapshot(*item.snapshot, item.discard_log, heads.back().span(),
                                            item.snapshot_payload.span()));
        }
        if (item.truncate) drafts.push_back(draft_truncation(*item.truncate));
        for (const auto& entry : item.entries) drafts.push_back(draft_entry(entry));
    }
    if (voted != nullptr) {
        if (const auto done = vote_.write(*voted->hard_state); !done) return fail(done.error());
        stats_.flushes += 2;
    }
    if (const auto done = write_drafts(drafts); !done) return done.error();
    retire_segments();
    return {};
}

Result<void, StoreError> DiskLog::write_drafts(const std::vector<Draft>& drafts) {
    std::optional<Batch> batch;
    for (const auto& draft : drafts) {
        if (draft.header.kind == RecordKind::truncation && draft.header.position.index > view_.last().index)
            continue;
        if (draft.header.kind == RecordKind::entry) {
            const auto index = draft.header.position.index;
            const auto& snapshot = view_.snapshot();
            const auto follows_snapshot = snapshot && index == snapshot->mark.last.index.next();
            CONDUCTOR_CHECK(follows_snapshot || index <= view_.last().index.next());
            CONDUCTOR_CHECK(index >= view_.first());
        }
        const auto needed = record_bytes(body_bytes(draft));
        const auto pending = batch ? batch->bytes() : 0;
        if (!tail_ || aligned(pending + needed, block_bytes) > tail_->room()) {
            // Flush first: recovery treats a segment as durable once a later one exists.
            if (batch)
                if (const auto done = flush(*batch, *tail_); !done) return done.error();
            batch.reset();
            if (!tail_ || aligned(needed, block_bytes) > tail_->room())
                if (const auto begun = begin_segment(needed); !begun) return fail(begun.error());
        }
        if (!batch) batch.emplace(tail_->name().id, tail_->end(), view_.last().index);
        apply_record(batch->add(draft, view_));
    }
    return batch ? flush(*batch, *tail_) : Result<void, StoreError>{};
}

Result<void, StoreError> DiskLog::flush(Batch& batch, SegmentFile& segment) {
    housekeeper_->set_log_writing(true);
    const auto written = segment.append(batch.take_pieces());
    housekeeper_->set_log_writing(false);
    if (!written) return fail(store_error(written.error()));
    stats_.bytes_written += *written;
    ++stats_.flushes;
    return {};
}

// The header and the prefix of each record stay cached, because a start with an old index reads all of them.
void DiskLog::trim_page_cache() {
    for (; tail_ && trimmed_ < tail_table_.size(); ++trimmed_) {
        const auto& record = tail_table_[trimmed_];
        if (record.header.body_bytes < large_body_bytes) continue;
        const auto from = record.offset + record_header_bytes + prefix_bytes;
        tail_->evict(from, record.offset + record_bytes(record.header.body_bytes) - from);
    }
}

// The view includes the record before it is flushed. That is safe: if the write fails, the store is not used
// again.
void DiskLog::apply_record(const LocatedRecord& record) {
    if (view_.apply(record))
        for (auto& segment : segments_) segment.max_index = LogIndex{};
    auto& tail = segments_.back();
    if (record.header.kind == RecordKind::entry)
        tail.max_index = std::max(tail.max_index, record.header.position.index);
    tail_table_.push_back(record);
}

// Returns the path of a spare. After a crash the file is still a spare.
Result<std::string, StoreError> DiskLog::take_file(SegmentId id, std::uint64_t capacity) {
    // Retired segments keep their space until they are recycled. On a volume that is almost full, new files
    // must not outrun that, because a full volume ends the member.
    if (const auto free = files_.free_bytes(options_.directory); free && *free < 3 * capacity)
        housekeeper_->await_recycling();
    if (capacity == options_.segment_bytes)
        if (auto spare = housekeeper_->take_spare()) return std::move(*spare);
    // A new file is slower to write than a prepared spare, but faster than waiting for one. The flush of the
    // first batch makes the allocation durable.
    auto path = segment_directory() + "/" + spare_file_name(id);
    const auto file = files_.open(path, OpenMode::create_new);
    if (!file) return store_error(file.error());
    if (const auto done = (*file)->allocate(0, capacity); !done) return store_error(done.error());
    housekeeper_->segment_created(capacity);
    return path;
}

// The order matters. A seal is written before the rename: if the process then crashes and the previous
// segment's last batch is corrupted, only the seal records how the log ended. The rename is flushed before any
// entry is written: otherwise a crash could leave entries in a spare that gets the same id again.
Result<void, StoreError> DiskLog::begin_segment(std::uint64_t bytes) {
    const auto front = tail_ ? 2 * block_bytes : block_bytes;
    const auto capacity = std::max(aligned(bytes, block_bytes) + front, options_.segment_bytes);
    const SegmentName name{housekeeper_->allocate_id(), view_.last().index.next()};
    const auto path = reader_.path_of(name);

    const auto spare = take_file(name.id, capacity);
    if (!spare) return spare.error();
    SegmentFile::Place place{block_bytes, capacity, true};
    std::optional<LocatedRecord> seal;
    if (tail_) {
        auto file = files_.open(*spare, OpenMode::update);
        if (!file) return store_error(file.error());
        SegmentFile unnamed{name, std::move(*file), place};
        Batch batch{name.id, unnamed.end(), view_.last().index};
        seal = batch.add(draft_seal(), view_);
        if (const auto done = flush(batch, unnamed); !done) return done.error();
        place = {unnamed.end(), capacity, false};
    }
    if (const auto moved = files_.rename(*spare, path); !moved) return store_error(moved.error());
    auto file = files_.open(path, OpenMode::update);
    if (!file) return store_error(file.error());
    if (const auto done = files_.sync_directory(segment_directory()); !done) return store_error(done.error());
    const auto recorded = vote_.record_segment(ordinal_of(name.id));
    if (!recorded) return recorded.error();
    if (*recorded) stats_.flushes += 2;
    trim_page_cache();
    if (tail_) housekeeper_->sealed(tail_->name().id, std::move(tail_table_));
    tail_table_.clear();
    trimmed_ = 0;
    segments_.push_back({name, capacity, LogIndex{}});
    tail_.emplace(name, std::move(*file), place);
    if (seal) apply_record(*seal);
    housekeeper_->run_pending();
    check_space();
    return {};
}

// Retires the oldest segments that hold neither a retained entry nor the newest snapshot.
void DiskLog::retire_segments() {
    const auto& snapshot = view_.snapshot();
    if (!snapshot) return;
    std::vector<Housekeeper::Retired> obsolete;
    while (segments_.size() > 1 && segments_.front().max_index < view_.first() &&
           segments_.front().name.id != snapshot->header.segment) {
        obsolete.push_back({segments_.front().name, segments_.front().bytes});
        reader_.forget(segments_.front().name.id);
        segments_.erase(segments_.begin());
    }
    if (!obsolete.empty()) housekeeper_->retire(std::move(obsolete));
}

Result<Bytes, StoreError> DiskLog::snapshot_payload() {
    const auto snapshot = view_.snapshot();  // a copy, because the snapshot may be rewritten below
    if (!snapshot || snapshot->header.data_bytes == 0) return Bytes{};
    const RecordPlace place{name_of(snapshot->header.segment), snapshot->offset, RecordKind::snapshot,
                            snapshot->header.position, snapshot->header.body_bytes};
    auto record = reader_.read(place);
    if (record) return record->body.slice(record->header.data_at, record->header.data_bytes);
    if (record.error().code != StoreErrc::corrupt_record) return record.error();

    const auto payload = payload_in_log(*snapshot, place);
    if (!payload) return record.error();
    if (fatal_error()) return *payload;
    const auto head = encode_snapshot_head(snapshot->mark, false);
    const auto repaired = draft_snapshot(snapshot->mark, false, head.span(), payload->span());
    if (const auto done = write_drafts({repaired}); !done) return done.error();
    return *payload;
}

// A snapshot's state is the end of one command's data, and that entry is usually still in the log. The
// snapshot's checksum identifies it.
std::optional<Bytes> DiskLog::payload_in_log(const SnapshotSlot& snapshot, const RecordPlace& place) {
    const auto& header = snapshot.header;
    const auto front = reader_.read_prefix(place);
    if (!front || front->body.size() < header.data_at) return std::nullopt;
    const auto before = crc32c(front->body.span().first(header.data_at));
    const auto& slots = view_.slots();
    for (auto slot = slots.rbegin(); slot != slots.rend(); ++slot) {
        const auto fits =
            slot->data_bytes >= header.data_bytes && slot->data_bytes - header.data_bytes <= max_command_prefix;
        if (!fits || !slot->readable || slot->position.index > snapshot.mark.last.index) continue;
        const auto entry = read_slot(*slot);
        if (!entry) continue;
        auto payload = entry->data.slice(slot->data_bytes - header.data_bytes, header.data_bytes);
        if (crc32c(payload.span(), before) == header.body_crc) return payload;
    }
    return std::nullopt;
}

const SegmentName& DiskLog::name_of(SegmentId segment) const {
    const auto found =
        std::ranges::find_if(segments_, [&](const SegmentState& state) { return state.name.id == segment; });
    CONDUCTOR_CHECK(found != segments_.end());
    return found->name;
}

RecordPlace DiskLog::place_of(const LogSlot& slot) const {
    return {name_of(slot.segment), slot.offset, RecordKind::entry, slot.position, slot.body_bytes};
}

Result<consensus::Entry, StoreError> DiskLog::read(LogIndex index) {
    const auto& slot = view_.slot(index);
    if (!slot.readable) return unreadable(segment_directory(), index);
    return read_slot(slot);
}

Result<consensus::Entry, StoreError> DiskLog::read_slot(const LogSlot& slot) {
    const auto record = reader_.read(place_of(slot));
    if (!record) return record.error();
    auto entry = wire::decode_entry(record->body);
    if (!entry || entry->position != slot.position) {
        const auto path = reader_.path_of(name_of(slot.segment));
        return StoreError{StoreErrc::corrupt_record, path,
                          path + ": the entry at index " + std::to_string(slot.position.index.value()) +
                              " cannot be decoded" + (entry ? std::string{} : ": " + entry.error().text)};
    }
    return std::move(*entry);
}

Result<Bytes, StoreError> DiskLog::read_data_prefix(LogIndex index, std::size_t bytes) {
    const auto& slot = view_.slot(index);
    if (!slot.readable) return unreadable(segment_directory(), index);
    const auto wanted = std::min<std::size_t>(bytes, slot.data_bytes);
    // The copy was verified when it was made. Later damage of the record is found by read().
    if (const auto known = data_prefixes_.find({slot.segment, slot.offset});
        known != data_prefixes_.end() && wanted <= known->second.size())
        return known->second.slice(0, wanted);
    const auto in_front = slot.data_at + wanted <= prefix_bytes;
    const auto record = in_front ? reader_.read_prefix(place_of(slot)) : reader_.read(place_of(slot));
    if (!record) return record.error();
    return record->body.slice(slot.data_at, wanted);
}

Result<void, StoreError> DiskLog::idle() {
    if (const auto error = fatal_error()) return *error;
    if (!tail_table_.empty() && tail_table_.back().header.kind != RecordKind::seal)
        if (const auto done = write_drafts({draft_seal()}); !done) return done.error();
    housekeeper_->run_pending();
    check_space();
    if (const auto error = fatal_error()) return *error;
    return {};
}

Result<void, StoreError> DiskLog::probe() {
    if (const auto error = fatal_error()) return *error;
    if (tail_) {
        if (const auto done = tail_->rewrite_header(); !done) return fail(store_error(done.error()));
        stats_.bytes_written += block_bytes;
        ++stats_.flushes;
        return {};
    }
    // There is no segment yet, so rewrite the vote file instead.
    if (const auto done = vote_.write(vote_.state()); !done) return fail(done.error());
    stats_.flushes += 2;
    return {};
}

// Counts files and not entries, so padding and other users of the volume are included. Once the limit is
// exceeded, a quarter of it is freed, so that snapshots stay rare.
void DiskLog::check_space() {
    compact_below_ = {};
    const auto free = files_.free_bytes(options_.directory);
    if (!free) return;
    housekeeper_->add_to(stats_);
    std::uint64_t used = 0;
    auto largest = options_.segment_bytes;
    for (const auto& segment : segments_) {
        used += segment.bytes;
        largest = std::max(largest, segment.bytes);
    }
    const auto limit = log_limit(*free + stats_.bytes_on_disk, largest);
    if (used <= limit) return;
    for (std::size_t i = 0; i + 1 < segments_.size() && used > limit / 4 * 3; ++i) {
        used -= segments_[i].bytes;
        compact_below_ = std::max(compact_below_, segments_[i].max_index.next());
    }
}

StoreStats DiskLog::stats() const {
    auto stats = stats_;
    housekeeper_->add_to(stats);
    if (const auto free = files_.free_bytes(options_.directory)) stats.free_bytes = *free;
    stats.segments = segments_.size();
    return stats;
}

}  // namespace conductor::storage
