// Recovery from flipped bits and torn writes.
#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/little_endian.hpp"
#include "core/raft/storage/record.hpp"
#include "tests/support/faulty_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;
using storage::StoreErrc;

namespace {

const LogIndex third{3};

// Five entries in separate batches, followed by a seal.
CrashFiles five_entries() {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 5, 700);
        REQUIRE(store->idle().has_value());
    }
    return files;
}

std::vector<std::uint8_t>& tail(CrashFiles& files) {
    return *files.disk().find(files.disk().paths(".segment").back());
}

// The place of the header of the batch that holds entry `index`.
std::size_t header_of(CrashFiles& files, std::uint64_t index) {
    const auto data = filled(700, index);
    return place_of(tail(files), data.span()) / 4096 * 4096;
}

}  // namespace

TEST_CASE("a flipped bit in a body is reported if a later record marks it as durable",
          "[storage][corruption]") {
    auto files = five_entries();
    tail(files)[header_of(files, 3) + 300] ^= 8;
    auto store = must_open(files);
    CHECK(store->recovered().corrupt == std::vector{third});
    CHECK(store->recovered().entries.size() == 5);
    CHECK(store->read(third).error().code == StoreErrc::corrupt_record);
    CHECK(store->read_data_prefix(third, 10).error().code == StoreErrc::corrupt_record);
    CHECK(*store->read(LogIndex{4}) == commands(1, 4, 4, 700).front());
}

TEST_CASE("a flipped bit in a record header makes the entry unreadable but keeps its index",
          "[storage][corruption]") {
    auto files = five_entries();
    const auto index = GENERATE(1ULL, 3ULL, 5ULL);
    tail(files)[header_of(files, index) + 20] ^= 8;
    auto store = must_open(files);
    CHECK(store->recovered().corrupt == std::vector{LogIndex{index}});
    REQUIRE(store->recovered().entries.size() == 5);
    CHECK(store->recovered().entries[index - 1].position == consensus::Position{Term{1}, LogIndex{index}});
}

TEST_CASE("a refetched entry is readable, and later entries are kept", "[storage][corruption]") {
    auto files = five_entries();
    tail(files)[header_of(files, 3) + GENERATE(20U, 300U)] ^= 8;
    auto store = must_open(files);
    must_write(*store, write_of(commands(1, 3, 3, 700)));
    CHECK(*store->read(third) == commands(1, 3, 3, 700).front());
    store.reset();
    store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    CHECK(store->recovered().entries.size() == 5);
    CHECK(*store->read(LogIndex{5}) == commands(1, 5, 5, 700).front());
}

// Unwritten and unreadable blocks read as zeros, like the padding of a batch.
TEST_CASE("zeroed records at the end of a batch are reported as lost", "[storage][corruption]") {
    CrashFiles files;
    FaultyFiles faulty{files};
    auto batch = commands(1, 1, 2, 3000);
    batch.push_back(command(1, 3, filled(300, 3)));
    {
        auto store = must_open(files);
        must_write(*store, write_of(batch));  // the third, and the end of the second, are in block 2
        REQUIRE(store->idle().has_value());
    }
    if (GENERATE(false, true)) {
        faulty.make_unreadable(".segment", 2);
    } else {
        std::fill_n(tail(files).begin() + 2 * 4096, 4096, std::uint8_t{0});
    }
    for (int start = 0; start < 2; ++start) {
        const auto store = must_open(faulty);
        CHECK(store->recovered().entries.size() == 3);
        CHECK(store->recovered().corrupt == std::vector{LogIndex{2}, third});
    }
}

TEST_CASE("a bad record at the very end is a torn write, and is cut", "[storage][corruption]") {
    CrashFiles files;
    must_append(*must_open(files), 1, 1, 5, 700);  // no record marks the fifth entry as durable
    tail(files)[header_of(files, 5) + GENERATE(0U, 20U, 300U)] ^= 8;
    auto store = must_open(files);
    CHECK(store->recovered().entries.size() == 4);
    CHECK(store->recovered().corrupt.empty());
    must_append(*store, 2, 5, 6, 90);
    store.reset();
    CHECK(must_open(files)->recovered().entries.size() == 6);
}

TEST_CASE("a discarded torn batch does not reappear after later writes", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_write(*store, write_of(commands(1, 1, 3, 700)));  // one batch
    }
    auto bytes = tail(files);
    const auto second = place_of(bytes, filled(700, 2).span());
    tail(files)[second] ^= 1;  // torn in its middle: the third record is whole
    {
        auto store = must_open(files);
        REQUIRE(store->recovered().entries.size() == 1);
        must_append(*store, 1, 2, 2, 700);
    }
    const auto store = must_open(files);
    CHECK(store->recovered().entries.size() == 2);
    CHECK(store->recovered().corrupt.empty());
}

TEST_CASE("corruption at or below the snapshot is ignored", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 5, 700);
        must_write(*store, snapshot_at(1, 4, 2, filled(30, 1)));
        REQUIRE(store->idle().has_value());
    }
    tail(files)[header_of(files, 3) + 300] ^= 8;
    const auto store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    CHECK(store->recovered().entries.size() == 4);
    CHECK(store->read(third).error().code == StoreErrc::corrupt_record);
}

TEST_CASE("the log starts after a covered entry whose term is unknown", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 1, 700);
        must_append(*store, 2, 2, 4, 700);
        must_write(*store, snapshot_at(2, 4, 1, filled(30, 1)));
        must_append(*store, 2, 5, 5, 700);
        REQUIRE(store->idle().has_value());
    }
    for (const std::uint64_t index : {2U, 3U}) tail(files)[header_of(files, index) + 20] ^= 8;
    const auto store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    for (const auto& entry : store->recovered().entries)
        CHECK(entry.position == consensus::Position{Term{2}, entry.position.index});
    CHECK(store->recovered().entries.front().position.index == third);
    CHECK(store->recovered().entries.size() == 3);
}

TEST_CASE("a damaged segment header loses no data", "[storage][corruption]") {
    auto files = five_entries();
    const auto byte = GENERATE(0U, 9U, 13U, 20U, 30U);
    tail(files)[byte] ^= 1;
    CHECK(must_open(files)->recovered().entries.size() == 5);
}

TEST_CASE("a segment of a later format is refused with its file name, and nothing changes",
          "[storage][corruption]") {
    auto files = five_entries();
    auto& bytes = tail(files);
    storage::put(bytes.data() + 8, std::uint32_t{2});
    storage::put(bytes.data() + 12, storage::crc32c(ByteSpan{bytes}.first(12)));
    const auto before = files.disk();
    const auto store = LogStore::open(files, store_options());
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::newer_format);
    CHECK(store.error().text.find(".segment") != std::string::npos);
    CHECK(files.disk() == before);
}

TEST_CASE("corruption in a complete segment is found when it is read", "[storage][corruption]") {
    CrashFiles files;
    auto store = must_open(files);
    must_append(*store, 1, 1, 40, 3000);
    store.reset();
    auto& first = *files.disk().find(files.disk().paths(".segment").front());
    first[place_of(first, filled(3000, 2).span()) + 2000] ^= 1;
    store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    CHECK(store->read(LogIndex{2}).error().code == StoreErrc::corrupt_record);
    CHECK(store->read_data_prefix(LogIndex{2}, 500).has_value());  // the prefix has its own checksum
    store.reset();
    for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
    CHECK(must_open(files)->recovered().corrupt == std::vector{LogIndex{2}});
}

TEST_CASE("a snapshot with a damaged payload keeps its metadata", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 3, 700);
        must_write(*store, snapshot_at(1, 3, 2, filled(3000, 200)));
        REQUIRE(store->idle().has_value());
    }
    tail(files)[place_of(tail(files), filled(3000, 200).span()) + 2500] ^= 1;
    const auto store = must_open(files);
    CHECK(store->recovered().snapshot->last.index == third);
    CHECK(store->snapshot_payload().error().code == StoreErrc::corrupt_record);
}

TEST_CASE("a snapshot's payload that cannot be read is taken from the log, and written again",
          "[storage][corruption]") {
    const std::size_t marker = GENERATE(0U, 16U);  // the prefix of a reset entry
    const auto data = filled(2000 + marker, 4);
    const auto payload = data.slice(marker, 2000);
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 3, 2000);
        must_write(*store, write_of({command(1, 4, data)}));
        must_append(*store, 1, 5, 5, 2000);
        must_write(*store, snapshot_at(1, 5, 2, payload));
        REQUIRE(store->idle().has_value());
    }
    const auto path = segment_path(files, 0);
    (*files.disk().find(path))[6 * 4096 + 1500] ^=
        1;  // each batch has a block of its own; the sixth is the snapshot
    {
        auto store = must_open(files);
        CHECK(*store->snapshot_payload() == payload);
        REQUIRE(store->idle().has_value());
    }
    (*files.disk().find(path))[4 * 4096 + 1500] ^= 1;
    auto store = must_open(files);
    CHECK(store->recovered().snapshot->last.index == LogIndex{5});
    CHECK(store->recovered().entries.size() == 4);
    CHECK(*store->snapshot_payload() == payload);
}

TEST_CASE("truncating the whole log discards the snapshot", "[storage][corruption]") {
    CrashFiles files;
    ModelLog model;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 30, 3000);
        must_write(*store, snapshot_at(1, 30, 31, filled(3000, 200)));
        auto replacement = write_of(commands(1, 1, 2, 700));
        replacement.truncate = LogIndex{1};
        must_write(*store, replacement);
        must_append(*store, 1, 3, 40, 3000);
    }
    for (const auto& entry : commands(1, 1, 2, 700)) model.append(entry);
    for (const auto& entry : commands(1, 3, 40, 3000)) model.append(entry);
    auto store = must_open(files);
    CHECK_FALSE(store->recovered().snapshot.has_value());
    CHECK(difference(*store, model) == "");
    must_write(*store, snapshot_at(1, 40, 39, filled(3000, 201)));
    CHECK(store->stats().segments <= 2);
    store.reset();
    CHECK(must_open(files)->recovered().entries.size() == 2);
}

TEST_CASE("a log whose beginning is gone is not opened", "[storage][corruption]") {
    CrashFiles files;
    must_append(*must_open(files), 1, 1, 60, 3000);
    files.disk().remove(segment_path(files, 0));
    const auto store = LogStore::open(files, store_options());
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::corrupt_record);
    CHECK(store.error().text.find("replace the member") != std::string::npos);
}

TEST_CASE("entries of a segment that is gone from the middle are reported", "[storage][corruption]") {
    CrashFiles files;
    must_append(*must_open(files), 1, 1, 60, 3000);
    files.disk().remove(segment_path(files, 1));
    const auto store = must_open(files);
    CHECK(store->recovered().entries.size() == 60);
    CHECK_FALSE(store->recovered().corrupt.empty());
    for (const auto index : store->recovered().corrupt)
        CHECK(store->read(index).error().code == StoreErrc::corrupt_record);
}

TEST_CASE("a segment is kept while the log includes an entry that was lost from it", "[storage][corruption]") {
    const bool sealed = GENERATE(false, true);  // if true, a record in the same segment reveals the loss
    const std::uint64_t lost = sealed ? 6 : 7;  // seven blocks in a segment
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, lost, 3000);
        if (sealed) REQUIRE(store->idle().has_value());
        must_append(*store, 1, lost + 1, 10, 3000);
        must_write(*store, snapshot_at(1, lost - 1, lost, filled(30, 1)));
        REQUIRE(store->idle().has_value());
    }
    for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
    (*files.disk().find(segment_path(files, 0)))[lost * 4096 + 20] ^= 8;
    CHECK(must_open(files)->recovered().corrupt == std::vector{LogIndex{lost}});
    {
        auto store = must_open(files);
        CHECK(store->recovered().corrupt == std::vector{LogIndex{lost}});
        must_write(*store, write_of(commands(1, lost, lost, 3000)));
    }
    for (int start = 0; start < 2; ++start) {
        const auto store = must_open(files);
        CHECK(store->recovered().corrupt.empty());
        CHECK(store->recovered().entries.size() == 11 - lost);
    }
}

namespace {

void remove_segments(CrashFiles& files) {
    for (const auto& path : files.disk().paths("/segments/")) files.disk().remove(path);
}

void check_refused_as_log_lost(CrashFiles& files) {
    const auto store = LogStore::open(files, store_options());
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::log_lost);
    CHECK(store.error().place == "/data/a/segments");
    CHECK(store.error().text.find("/data/a/segments: ") == 0);
    CHECK(store.error().text.find("replace the member") != std::string::npos);
}

// Writes the vote file as earlier versions did, without a segment number.
void forget_segment_in_vote(CrashFiles& files) {
    auto& bytes = *files.disk().find("/data/a/vote");
    for (const std::size_t slot : {0U, 4096U}) {
        std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(slot) + 4084, 8, std::uint8_t{0});
        storage::put(bytes.data() + slot + 4092, storage::crc32c(ByteSpan{bytes}.subspan(slot, 4092)));
    }
}

}  // namespace

TEST_CASE("a directory that has a vote but has lost its log is refused, and nothing changes",
          "[storage][corruption][vote]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_write(*store, vote_for(1, "b"));
        must_append(*store, 1, 1, GENERATE(1U, 60U), 3000);
    }
    const bool directory_too = GENERATE(false, true);
    remove_segments(files);
    if (directory_too) files.disk().directories.erase("/data/a/segments");
    const auto before = files.disk();
    check_refused_as_log_lost(files);
    CHECK(files.disk() == before);
}

TEST_CASE("the vote file or the index reveals that the newest segment is missing",
          "[storage][corruption][vote]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 60, 3000);
        SECTION("the vote") {
            must_write(*store, vote_for(2, "b"));
            store.reset();
            for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
        }
        SECTION("the index") {}
    }
    files.disk().remove(files.disk().paths(".segment").back());
    check_refused_as_log_lost(files);
}

TEST_CASE("the index reveals missing segments if the vote file names none",
          "[storage][corruption][vote][index]") {
    CrashFiles files;
    must_append(*must_open(files), 1, 1, 60, 3000);
    forget_segment_in_vote(files);
    remove_segments(files);
    check_refused_as_log_lost(files);
}

TEST_CASE("a vote from before the first entry needs no log beside it", "[storage][vote]") {
    CrashFiles files;
    must_write(*must_open(files), vote_for(3, "b"));
    const bool spares_too = GENERATE(false, true);
    if (spares_too) remove_segments(files);
    auto store = must_open(files);
    CHECK(store->recovered().hard_state.vote_candidate == "b");
    CHECK(store->recovered().entries.empty());
    must_append(*store, 3, 1, 2);
    store.reset();
    CHECK(must_open(files)->recovered().entries.size() == 2);
}

TEST_CASE("a store opens after a crash that came before `segments/` was created", "[storage][vote]") {
    CrashFiles files;
    must_open(files).reset();
    remove_segments(files);
    files.disk().directories.erase("/data/a/segments");
    CHECK(must_open(files)->recovered().entries.empty());
}

TEST_CASE("a start records the newest segment if the vote file names none", "[storage][vote]") {
    CrashFiles files;
    must_append(*must_open(files), 1, 1, 3);
    forget_segment_in_vote(files);
    CHECK(must_open(files)->recovered().entries.size() == 3);
    remove_segments(files);
    check_refused_as_log_lost(files);
}

TEST_CASE("a start does not depend on the index", "[storage][index]") {
    CrashFiles files;
    ModelLog model;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 60, 3000);
        must_write(*store, write_of(commands(2, 50, 52)));
    }
    for (const auto& entry : commands(1, 1, 49, 3000)) model.append(entry);
    for (const auto& entry : commands(2, 50, 52)) model.append(entry);

    const auto paths = files.disk().paths("/index/");
    SECTION("all of it is deleted") {
        for (const auto& path : paths) files.disk().remove(path);
    }
    SECTION("one file is deleted") {
        files.disk().remove(paths[GENERATE(0U, 1U, 2U)]);
    }
    SECTION("a bit is flipped in one file") {
        auto& bytes = *files.disk().find(paths[GENERATE(0U, 1U, 2U)]);
        bytes[bytes.size() / 2] ^= 1;
    }
    SECTION("one file is cut in half") {
        auto& bytes = *files.disk().find(paths[GENERATE(0U, 1U, 2U)]);
        bytes.resize(bytes.size() / 2);
    }
    CHECK(difference(*must_open(files), model) == "");
}

// Checksums cover the blocks of a table, so all their bytes have the same effect. Its structure is at its end.
static void corrupt_bytes_of_the_index(std::size_t step_within_blocks) {
    CrashFiles files;
    for (std::uint64_t start = 0; start < 2; ++start)  // each start turns LevelDB's log into a table
        must_append(*must_open(files), 1, 1 + 20 * start, 20 + 20 * start, 3000);
    auto whole = files.disk();
    const auto entries = must_open(files)->recovered().entries.size();
    const auto paths = whole.paths("/index/");
    REQUIRE(std::ranges::any_of(paths, [](const auto& path) { return path.ends_with(".ldb"); }));
    for (const auto& path : paths) {
        const auto size = whole.find(path)->size();
        for (std::size_t at = 0; at < size; at += at + 512 < size ? step_within_blocks : 1) {
            INFO(path << ", byte " << at);
            files.disk() = whole;
            (*files.disk().find(path))[at] ^= 0xff;
            REQUIRE(must_open(files)->recovered().entries.size() == entries);
        }
    }
}

TEST_CASE("no corrupt byte of the index prevents a start", "[storage][index]") {
    corrupt_bytes_of_the_index(17);
}

TEST_CASE("no corrupt byte of the index prevents a start, with every byte", "[storage][index][slow]") {
    corrupt_bytes_of_the_index(1);
}
