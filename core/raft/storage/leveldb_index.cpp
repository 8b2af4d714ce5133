#include "core/raft/storage/leveldb_index.hpp"

#include <leveldb/write_batch.h>

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>

#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/little_endian.hpp"

namespace conductor::storage {

namespace {

constexpr std::size_t record_bytes_in_table = record_header_bytes + 9;  // offset, flags
constexpr std::size_t frame_bytes = 8;                                  // count, checksum
constexpr std::uint8_t good_body = 1;
constexpr char table_key = 't';
constexpr std::string_view prefixes_stem = "prefixes-";  // LevelDB ignores names that are not its own

// Big-endian, so that the order of keys is the order of segments.
std::string key_of(SegmentId segment) {
    std::string key(9, table_key);
    boost::endian::store_big_u64(reinterpret_cast<std::uint8_t*>(key.data()) + 1, segment.value());
    return key;
}

std::optional<SegmentId> segment_of(const leveldb::Slice& key) {
    if (key.size() != 9 || key[0] != table_key) return std::nullopt;
    return SegmentId{boost::endian::load_big_u64(reinterpret_cast<const std::uint8_t*>(key.data()) + 1)};
}

leveldb::ReadOptions verified_read() {
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    return options;
}

// Includes the checksums of the bodies, because an older version may have replaced the table but not its
// prefixes. Whole headers would not do: a CRC over bytes that end with their own CRC is a constant.
std::uint32_t checksum_of_prefixes(ByteSpan prefixes, const SegmentTable& table) {
    auto sum = crc32c(prefixes);
    for (const auto& record : table) {
        std::array<std::uint8_t, 4> body_crc{};
        put(body_crc.data(), record.header.body_crc);
        sum = crc32c(body_crc, sum);
    }
    return sum;
}

std::string encode_prefixes(const SegmentTable& table) {
    std::string out(4, '\0');
    for (const auto& record : table) out += as_text(record.data_prefix.span());
    put(reinterpret_cast<std::uint8_t*>(out.data()), checksum_of_prefixes(byte_view(out).subspan(4), table));
    return out;
}

// Leaves the table unchanged if the file is missing or damaged, or belongs to another table.
void read_prefixes(FileSystem& files, const std::string& path, SegmentTable& table) {
    const auto file = files.open(path, OpenMode::read);
    if (!file) return;
    std::size_t expected = 4;
    for (const auto& record : table) expected += data_prefix_bytes(record);
    std::vector<std::uint8_t> buffer(expected);
    if (const auto got = read_all(**file, 0, buffer); !got || *got != expected) return;
    const auto bytes = Bytes::adopt(std::move(buffer));
    if (get<std::uint32_t>(bytes.data()) != checksum_of_prefixes(bytes.span().subspan(4), table)) return;
    std::size_t at = 4;
    for (auto& record : table) {
        record.data_prefix = bytes.slice(at, data_prefix_bytes(record));
        at += record.data_prefix.size();
    }
}

// The directory is not flushed: if a crash loses the name, one start reads the prefixes from the segment.
FileResult<void> write_prefixes(FileSystem& files, const std::string& path, const SegmentTable& table) {
    const auto file = files.open(path, OpenMode::create_new);
    if (!file) return file.error();
    const auto bytes = encode_prefixes(table);
    if (const auto written = write_all(**file, 0, byte_view(bytes)); !written) return written.error();
    return (*file)->sync();
}

std::string prefixes_name(SegmentId segment) {
    return std::string{prefixes_stem} + std::to_string(segment.value());
}

}  // namespace

leveldb::Status LeveldbIndex::open_database() {
    leveldb::Options options;
    options.env = &env_;
    options.create_if_missing = true;
    options.compression = leveldb::kNoCompression;
    // Otherwise LevelDB trusts a corrupt block, and its assertions abort the process.
    options.paranoid_checks = true;
    options.write_buffer_size = 4UL << 20U;
    leveldb::DB* opened = nullptr;
    auto status = leveldb::DB::Open(options, directory_, &opened);
    db_.reset(opened);
    env_.run_background();
    return status;
}

StoreError LeveldbIndex::error_of(const leveldb::Status& status) {
    if (const auto cause = env_.take_failure()) return store_error(*cause);
    return {status.IsCorruption() ? StoreErrc::corrupt_record : StoreErrc::io, directory_,
            directory_ + ": the index failed: " + status.ToString()};
}

LeveldbIndex::LeveldbIndex(FileSystem& files, std::string directory)
    : files_{files}, directory_{std::move(directory)} {}

Result<std::unique_ptr<LeveldbIndex>, StoreError> LeveldbIndex::open(FileSystem& files, std::string directory) {
    std::unique_ptr<LeveldbIndex> index{new LeveldbIndex{files, std::move(directory)}};
    if (const auto created = files.make_directory(index->directory_); !created)
        return store_error(created.error());
    const auto status = index->open_database();
    if (status.ok()) return index;
    if (auto error = index->error_of(status); error.code == StoreErrc::no_space) return error;  // not damaged
    if (const auto begun = index->reset(); !begun) return begun.error();
    return index;
}

Result<void, StoreError> LeveldbIndex::reset() {
    env_.run_background();
    db_.reset();
    static_cast<void>(env_.take_failure());  // it belongs to the old database
    const auto names = files_.list(directory_);
    if (!names) return store_error(names.error());
    for (const auto& name : *names)
        if (const auto gone = files_.unlink(directory_ + "/" + name); !gone) return store_error(gone.error());
    if (const auto status = open_database(); !status.ok()) return error_of(status);
    return {};
}

std::optional<SegmentTable> LeveldbIndex::find(SegmentId segment) {
    std::string bytes;
    const auto status = db_->Get(verified_read(), key_of(segment), &bytes);
    env_.run_background();
    if (!status.ok()) return std::nullopt;
    auto table = decode_table(byte_view(bytes), segment);
    if (table) read_prefixes(files_, directory_ + "/" + prefixes_name(segment), *table);
    return table;
}

std::optional<SegmentId> LeveldbIndex::newest() const {
    const std::unique_ptr<leveldb::Iterator> at{db_->NewIterator(verified_read())};
    for (at->SeekToLast(); at->Valid(); at->Prev()) {
        const auto segment = segment_of(at->key());
        const auto bytes = at->value();
        if (segment && decode_table(byte_view(std::string_view{bytes.data(), bytes.size()}), *segment))
            return segment;
    }
    return std::nullopt;
}

Result<void, StoreError> LeveldbIndex::put(SegmentId segment, const SegmentTable& table) {
    if (const auto written = write_prefixes(files_, directory_ + "/" + prefixes_name(segment), table); !written)
        return store_error(written.error());
    leveldb::WriteOptions options;
    options.sync = true;
    return outcome(db_->Put(options, key_of(segment), encode_table(table)));
}

// After corruption LevelDB rejects all writes, even after a restart. The index is then recreated, because the
// segments hold the same information.
Result<void, StoreError> LeveldbIndex::outcome(const leveldb::Status& status) {
    env_.run_background();
    if (status.ok()) return {};
    const auto failure = error_of(status);
    return status.IsCorruption() && failure.code == StoreErrc::corrupt_record ? reset() : failure;
}

Result<void, StoreError> LeveldbIndex::forget(const std::vector<SegmentId>& segments) {
    if (segments.empty()) return {};
    leveldb::WriteBatch batch;
    for (const auto segment : segments) {
        batch.Delete(key_of(segment));
        // The file may not exist. If it stays, keep_only() removes it at the next start.
        (void)files_.unlink(directory_ + "/" + prefixes_name(segment));
    }
    return outcome(db_->Write({}, &batch));
}

Result<void, StoreError> LeveldbIndex::keep_only(const std::vector<SegmentId>& present) {
    if (const auto names = files_.list(directory_))
        for (const auto& name : *names)
            if (name.starts_with(prefixes_stem) && std::ranges::count(present, name, prefixes_name) == 0)
                (void)files_.unlink(directory_ + "/" + name);

    std::vector<SegmentId> gone;
    leveldb::Status read;
    {
        const std::unique_ptr<leveldb::Iterator> at{db_->NewIterator(verified_read())};
        for (at->SeekToFirst(); at->Valid(); at->Next())
            if (const auto segment = segment_of(at->key()); segment && !std::ranges::count(present, *segment))
                gone.push_back(*segment);
        read = at->status();
    }
    return read.ok() ? forget(gone) : outcome(read);
}

std::string encode_table(const SegmentTable& table) {
    std::string out(table.size() * record_bytes_in_table + frame_bytes, '\0');
    auto* at = reinterpret_cast<std::uint8_t*>(out.data());
    put(at, static_cast<std::uint32_t>(table.size()));
    at += 4;
    for (const auto& record : table) {
        std::ranges::copy(encode(record.header), at);
        put(at + record_header_bytes, record.offset);
        at[record_header_bytes + 8] = record.body_good ? good_body : std::uint8_t{0};
        at += record_bytes_in_table;
    }
    put(at, crc32c(byte_view(out).first(out.size() - 4)));
    return out;
}

std::optional<SegmentTable> decode_table(ByteSpan bytes, SegmentId segment) {
    if (bytes.size() < frame_bytes) return std::nullopt;
    const auto checked = bytes.first(bytes.size() - 4);
    if (get<std::uint32_t>(bytes.data() + checked.size()) != crc32c(checked)) return std::nullopt;
    const std::size_t count = get<std::uint32_t>(bytes.data());
    if (count * record_bytes_in_table + frame_bytes != bytes.size()) return std::nullopt;

    SegmentTable table;
    table.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
        const auto place = bytes.subspan(4 + i * record_bytes_in_table, record_bytes_in_table);
        const auto header = decode_header(place.first(record_header_bytes), segment);
        if (!header) return std::nullopt;
        const auto offset = get<std::uint64_t>(place.data() + record_header_bytes);
        table.push_back({*header, offset, place[record_header_bytes + 8] == good_body});
    }
    return table;
}

}  // namespace conductor::storage
