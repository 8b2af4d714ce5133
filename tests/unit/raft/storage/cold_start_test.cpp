// A start takes the first bytes of each entry from the index, because a read for each entry is slow after a
// reboot.
#include "core/conductor/chain_log/head_state.hpp"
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

std::vector<std::string> prefix_files(CrashFiles& files) {
    return files.disk().paths("/index/prefixes-");
}

void make_index_old(CrashFiles& files) {
    for (const auto& path : prefix_files(files)) files.disk().remove(path);
}

}  // namespace

TEST_CASE("the reads of a start do not grow with each entry", "[storage][index]") {
    const auto [entries, bytes] = GENERATE(table<std::uint64_t, std::size_t>({{200, 20'000}, {12'288, 200}}));
    auto files = log_of(entries, bytes);
    REQUIRE(files.disk().paths(".segment").size() >= 4);
    CHECK(reads_of_start(files, bytes) < 100);  // LevelDB reads its log in pieces of 32 KiB
    CHECK(reads_of_start(files, bytes) < 60);
}

TEST_CASE("missing or wrong prefixes in the index slow down only one start", "[storage][index]") {
    auto files = log_of(2100);
    const auto paths = prefix_files(files);
    REQUIRE(paths.size() == 3);
    std::vector<std::vector<std::uint8_t>*> contents;
    contents.reserve(paths.size());
    for (const auto& path : paths) contents.push_back(files.disk().find(path));
    std::ranges::sort(contents, {}, [](const auto* bytes) { return bytes->size(); });
    auto& one = *contents[0];
    REQUIRE(one.size() == contents[1]->size());

    SECTION("the index is that of 0.11") {
        make_index_old(files);
    }
    SECTION("a bit is flipped") {
        one.back() ^= 1;
    }
    SECTION("a file is cut") {
        one.resize(one.size() / 2);
    }
    SECTION("they belong to another table") {
        one = *contents[1];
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

    make_index_old(files);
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
    CHECK(prefix_files(files).size() == 1);

    REQUIRE(
        files.open("/data/a/index/prefixes-7", storage::OpenMode::create).has_value());  // as 0.11 leaves it
    must_open(files, options()).reset();
    CHECK(prefix_files(files).size() == 1);
}
