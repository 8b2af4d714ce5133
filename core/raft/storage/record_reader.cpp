#include "core/raft/storage/record_reader.hpp"

#include <algorithm>

#include "core/raft/storage/crc32c.hpp"

namespace conductor::storage {

namespace {

constexpr std::size_t max_open = 8;

StoreError corrupt(const std::string& path, const RecordPlace& place, const std::string& cause) {
    return {StoreErrc::corrupt_record, path,
            path + ": the record of index " + std::to_string(place.position.index.value()) + " at offset " +
                std::to_string(place.offset) + " is damaged: " + cause};
}

// Every permanent read error counts as corruption, so that the entry is refetched from another member.
StoreError read_error(const FileError& error, const std::string& path, const RecordPlace& place) {
    if (is_transient(error)) return {StoreErrc::not_now, path, to_string(error)};
    return corrupt(path, place, to_string(error));
}

}  // namespace

FileResult<File*> RecordReader::open(const SegmentName& segment) {
    const auto found =
        std::ranges::find_if(open_, [&](const OpenSegment& held) { return held.id == segment.id; });
    if (found != open_.end()) {
        std::rotate(found, found + 1, open_.end());
        return open_.back().file.get();
    }
    const auto path = path_of(segment);
    auto file = files_.open(path, OpenMode::read);
    if (!file && is_transient(file.error()) && !open_.empty()) {
        open_.clear();  // free this reader's descriptors and retry
        file = files_.open(path, OpenMode::read);
    }
    if (!file) return file.error();
    if (open_.size() >= max_open) open_.erase(open_.begin());
    open_.push_back({segment.id, std::move(*file)});
    return open_.back().file.get();
}

void RecordReader::forget(SegmentId segment) {
    std::erase_if(open_, [&](const OpenSegment& held) { return held.id == segment; });
}

Result<StoredRecord, StoreError> RecordReader::fetch(const RecordPlace& place, std::size_t body_bytes) {
    const auto file = open(place.segment);
    if (!file) return read_error(file.error(), path_of(place.segment), place);
    const auto& path = (*file)->path();

    // Not a vector: its bytes would be zeroed first, which at megabytes costs as much as a copy.
    const auto bytes = record_header_bytes + body_bytes;
    const std::shared_ptr<std::uint8_t[]> memory{new std::uint8_t[bytes]};
    const auto got = read_all(**file, place.offset, {memory.get(), bytes});
    if (!got) return read_error(got.error(), path, place);
    if (*got != bytes) return corrupt(path, place, "the file ends before it");

    const auto header = decode_header({memory.get(), record_header_bytes}, place.segment.id);
    if (!header) return corrupt(path, place, "its header is invalid");
    if (header->kind != place.kind || header->position != place.position ||
        header->body_bytes != place.body_bytes)
        return corrupt(path, place, "a different record is at that offset");
    const ByteSpan body{memory.get() + record_header_bytes, body_bytes};
    return StoredRecord{*header, Bytes{memory, body}};
}

Result<StoredRecord, StoreError> RecordReader::read(const RecordPlace& place) {
    auto record = fetch(place, place.body_bytes);
    if (!record) return record;
    if (crc32c(record->body.span()) != record->header.body_crc)
        return corrupt(path_of(place.segment), place, "checksum mismatch in its body");
    return record;
}

Result<StoredRecord, StoreError> RecordReader::read_prefix(const RecordPlace& place) {
    auto record = fetch(place, std::min<std::size_t>(place.body_bytes, prefix_bytes));
    if (!record) return record;
    if (crc32c(record->body.span()) != record->header.prefix_crc)
        return corrupt(path_of(place.segment), place, "checksum mismatch in the start of its body");
    return record;
}

}  // namespace conductor::storage
