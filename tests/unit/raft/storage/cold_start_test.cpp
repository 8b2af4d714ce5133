// A start takes the first bytes of each entry from the index, because a read for each entry is slow after a
// reboot.
#include <leveldb/db.h>

#include "core/conductor/chain_log/head_state.hpp"
#include "core/lib/raft/storage/leveldb_env.hpp"
#include "tests/support/faulty_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

// A state machine that needs more than the index keeps would bring the reads back.
const std::size_t needed = chain_log::HeadState{}.prefix_bytes();
constexpr std::size_t entry_bytes = 1500;

storage::StoreOptions options() {
    auto out = store_options();
    out.segment_bytes = 1U << 20U;
    return out;
}

CrashFiles log_of(std::uint64_t entries, std::size_t bytes = entry_bytes) {
    CrashFiles files;
    must_write(*must_open(files, options()), write_of(commands(1, 1, entries, bytes)));
    return files;
}

// Does what NodeLoop::load() does.
std::size_t reads_of_start(CrashFiles& disk, std::size_t bytes = entry_bytes) {
    FaultyFiles files{disk};
    files.count("read");
    const auto store = must_open(files, options());
    for (const auto& entry : store->recovered().entries) {
        const auto index = entry.position.index;
        const auto prefix = store->read_data_prefix(index, needed);
        REQUIRE(prefix.has_value());
        REQUIRE(*prefix == filled(std::min(bytes, needed), index.value()));
    }
    return files.counted();
}

// Changes the value of each key that 0.11 does not know. An empty value removes the key.
template <class Change>
std::size_t change_prefixes(CrashFiles& files, Change change) {
    storage::LeveldbEnv env{files};
    leveldb::Options settings;
    settings.env = &env;
    leveldb::DB* opened = nullptr;
    REQUIRE(leveldb::DB::Open(settings, "/data/a/index", &opened).ok());
    const std::unique_ptr<leveldb::DB> db{opened};
    const std::unique_ptr<leveldb::Iterator> at{db->NewIterator({})};
    std::size_t keys = 0;
    for (at->SeekToFirst(); at->Valid(); at->Next()) {
        if (at->key().size() == 9) continue;
        auto value = at->value().ToString();
        change(value);
        CHECK((value.empty() ? db->Delete({}, at->key()) : db->Put({}, at->key(), value)).ok());
        env.run_background();
        ++keys;
    }
    env.run_background();
    return keys;
}

}  // namespace

TEST_CASE("the reads of a start do not grow with each entry", "[storage][index]") {
    const auto [entries, bytes] = GENERATE(table<std::uint64_t, std::size_t>({{200, 20'000}, {12'288, 200}}));
    auto files = log_of(entries, bytes);
    REQUIRE(files.disk().paths(".segment").size() >= 4);
    CHECK(reads_of_start(files, bytes) < 200);  // LevelDB reads its log in pieces of 32 KiB
    CHECK(reads_of_start(files, bytes) < 60);
}

TEST_CASE("missing or wrong prefixes in the index slow down only one start", "[storage][index]") {
    auto files = log_of(2100);
    SECTION("the index is that of 0.11") {
        CHECK(change_prefixes(files, [](std::string& value) { value.clear(); }) == 3);
    }
    SECTION("a bit is flipped") {
        CHECK(change_prefixes(files, [](std::string& value) { value.back() ^= 1; }) == 3);
    }
    SECTION("they belong to another table") {
        std::string earlier;  // the second and the third table have the same length
        CHECK(change_prefixes(files, [&](std::string& value) { value.swap(earlier); }) == 3);
    }
    SECTION("the index is gone") {
        for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
    }
    reads_of_start(files);
    CHECK(reads_of_start(files) < 100);
}

TEST_CASE("an entry whose prefix is in the index is still checked when it is read", "[storage][corruption]") {
    auto files = log_of(1500);
    auto& segment = *files.disk().find(segment_path(files, 0));
    segment[place_of(segment, filled(entry_bytes, 2).span()) + 40] ^= 1;
    reads_of_start(files);
    CHECK(must_open(files, options())->read(LogIndex{2}).error().code == storage::StoreErrc::corrupt_record);

    change_prefixes(files, [](std::string& value) { value.clear(); });
    for (int start = 0; start < 2; ++start)  // damaged bytes never enter the index
        CHECK_FALSE(must_open(files, options())->read_data_prefix(LogIndex{2}, needed).has_value());
}

TEST_CASE("the prefixes of a segment are removed with it", "[storage][index]") {
    auto files = log_of(1500);
    {
        const auto store = must_open(files, options());
        must_write(*store, snapshot_at(1, 1500, 1000, filled(30, 1)));
        REQUIRE(store->idle().has_value());
    }
    CHECK(change_prefixes(files, [](std::string&) {}) == 1);
}
