// A second start must find the same log as the first: after a process crash followed by a power cut, after
// recovery has repaired the log, and after old segments were retired.
#include <cerrno>

#include "tests/support/faulty_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;

namespace {

constexpr std::uint64_t one_block = 4096;
constexpr int power_cuts = 200;

/// A possible state of `files` after a power cut at this operation.
DiskImage cut_at(CrashFiles& files, std::size_t operation, std::uint64_t seed) {
    std::mt19937_64 draw{seed};
    auto image = CrashedDisk{files.history(), {}}.image(operation, draw);
    image.directories = files.disk().directories;
    return image;
}

}  // namespace

TEST_CASE("a refetched entry keeps later entries, even if the log now starts above it",
          "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 20, 3000);  // seven in the first segment, six in each later one
        must_write(*store, write_of(commands(1, 3, 3, 3000)));
        must_write(*store, write_of(commands(1, 4, 4, 3000)));
        must_append(*store, 1, 21, 22, 3000);
        must_write(*store, snapshot_at(1, 10, 8, filled(30, 1)));
        must_append(*store, 1, 23, 24, 3000);
        REQUIRE(store->idle().has_value());
        REQUIRE(store->stats().segments == 4);
    }
    const auto store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    CHECK(store->recovered().entries.size() == 17);
    for (std::uint64_t index = 8; index <= 24; ++index) CHECK(store->read(LogIndex{index}).has_value());
}

// The index has the terms of the corrupt entries, so each is refetched alone. The next start has no index.
TEST_CASE("a refetched entry keeps later entries, even next to other lost ones", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 4, 700);
        must_write(*store, write_of(commands(2, 2, 4)));  // the fifth block
        must_append(*store, 2, 5, 10, 3000);
        REQUIRE(store->stats().segments == 2);
    }
    std::fill_n(files.disk().find(segment_path(files, 0))->begin() + 5 * one_block, one_block, std::uint8_t{0});
    const auto put_back = GENERATE(2ULL, 3ULL, 4ULL);  // the last index that is refetched
    {
        auto store = must_open(files);
        REQUIRE(store->recovered().entries.size() == 10);
        REQUIRE(store->read(LogIndex{2}).error().code == storage::StoreErrc::corrupt_record);
        must_append(*store, 2, 2, put_back);
    }
    for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
    const auto store = must_open(files);
    REQUIRE(store->recovered().entries.size() == 10);
    for (std::uint64_t index = 1; index <= 10; ++index)
        CHECK(store->read(LogIndex{index}).has_value() == (index < 2 || index > 4 || index <= put_back));
}

// An entry can be replaced by one of a lower term, if its leader reached no other member.
TEST_CASE("a refetched entry keeps later entries, even if the log starts after a lost one",
          "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 1, 700);
        must_append(*store, 5, 2, 4, 700);
        auto replaced = write_of(commands(3, 2, 4));  // the fifth block
        replaced.truncate = LogIndex{2};
        must_write(*store, replaced);
        must_append(*store, 6, 5, 10, 3000);
    }
    std::fill_n(files.disk().find(segment_path(files, 0))->begin() + 5 * one_block, one_block, std::uint8_t{0});
    {
        auto store = must_open(files);
        must_write(*store, snapshot_at(3, 2, 3, filled(30, 1)));
        must_append(*store, 3, 3, 3);
    }
    for (const auto& path : files.disk().paths("/index/")) files.disk().remove(path);
    const auto store = must_open(files);
    CHECK(store->recovered().entries.size() == 8);
    CHECK(store->recovered().corrupt == std::vector{LogIndex{4}});
}

TEST_CASE("a segment that was renamed just before a crash keeps its name after a power cut",
          "[storage][crash]") {
    CrashFiles files;
    FaultyFiles dying{files};
    {
        auto store = must_open(dying);
        must_append(*store, 1, 1, 23, 3000);  // the snapshot and the seal fill the fourth segment
        must_write(*store, snapshot_at(1, 23, 24, filled(30, 1)));
        REQUIRE(store->idle().has_value());
        REQUIRE(store->stats().spares > 2);  // so that the next start makes none, and flushes no name
        dying.plan({"fsync", "/segments", EIO, 0, false});
        const auto entry = write_of(commands(1, 24, 24, 3000));
        REQUIRE_FALSE(store->write({&entry, 1}).has_value());
    }
    must_append(*must_open(files), 1, 24, 24, 3000);
    for (int cut = 0; cut < power_cuts; ++cut) {
        CrashFiles after{cut_at(files, files.history().size(), static_cast<std::uint64_t>(cut))};
        REQUIRE(must_open(after)->recovered().entries.size() == 1);
    }
}

// A crash at this point leaves no entry after the newest batch. That batch is then corrupted.
TEST_CASE("replaced entries do not reappear after a crash at the creation of a segment",
          "[storage][crash][corruption]") {
    const auto last = GENERATE(5ULL, 6ULL, 8ULL);  // the last index after the newest batch
    const bool power_cut = GENERATE(false, true);
    CrashFiles files;
    FaultyFiles dying{files};
    {
        auto store = must_open(dying);
        must_append(*store, 1, 1, 6, 3000);
        must_write(*store, write_of(commands(2, 4, last)));  // the seventh block, and the segment is full
        dying.plan({power_cut ? "write" : "fsync", power_cut ? ".segment" : "/segments", EIO, 0, false});
        const auto entry = write_of(commands(2, last + 1, last + 1));
        REQUIRE_FALSE(store->write({&entry, 1}).has_value());
    }
    CrashFiles after{power_cut ? cut_at(files, files.history().size(), 1) : files.disk()};
    REQUIRE(after.disk().paths(".segment").size() == 2);
    std::fill_n(after.disk().find(segment_path(after, 0))->begin() + 7 * one_block, one_block, std::uint8_t{0});

    const auto check = [&](int start) {
        INFO("start " << start << ", last " << last);
        const auto store = must_open(after);
        const auto& state = store->recovered();
        REQUIRE(state.entries.size() == last);
        CHECK(state.entries.back().position == consensus::Position{Term{2}, LogIndex{last}});
        for (std::uint64_t index = 1; index <= last; ++index)
            CHECK((std::ranges::count(state.corrupt, LogIndex{index}) != 0) == (index >= 4));
    };
    for (int start = 0; start < 2; ++start) check(start);
}

TEST_CASE("a vote that a process was writing when it died is whole after a power cut",
          "[storage][crash][vote]") {
    CrashFiles files;
    FaultyFiles dying{files};
    {
        auto store = must_open(dying);
        must_write(*store, vote_for(1, "b"));
        dying.plan({"fdatasync", "/vote", EIO, GENERATE(0U, 1U), false});
        const auto vote = vote_for(2, "c");
        REQUIRE_FALSE(store->write({&vote, 1}).has_value());
    }
    const auto died = files.history().size();
    must_write(*must_open(files), vote_for(3, "d"));
    for (auto operation = died; operation <= files.history().size(); ++operation)
        for (int cut = 0; cut < power_cuts / 10; ++cut) {
            CrashFiles after{cut_at(files, operation, static_cast<std::uint64_t>(cut))};
            REQUIRE(must_open(after)->recovered().hard_state.term >= Term{1});
        }
}

// The power cut that tore a batch has damaged the one before it as well.
TEST_CASE("a lost entry that only a torn batch reveals is reported at every start", "[storage][corruption]") {
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 3, 700);
        REQUIRE(store->idle().has_value());
        must_append(*store, 2, 4, 4, 700);
        must_write(*store, write_of(commands(2, 5, 6, 700)));
    }
    auto& bytes = *files.disk().find(segment_path(files, 0));
    for (const auto damaged : {5 * one_block, 6 * one_block}) bytes[damaged + 20] ^= 8;
    const bool idle = GENERATE(false, true);
    for (int start = 0; start < 3; ++start) {
        INFO("start " << start);
        const auto store = must_open(files);
        const auto& state = store->recovered();
        CHECK(state.entries.size() == 4);
        CHECK(state.corrupt == std::vector{LogIndex{4}});
        CHECK(state.guessed == std::vector{LogIndex{4}});
        if (idle) REQUIRE(store->idle().has_value());
    }
    must_append(*must_open(files), 2, 4, 5, 700);
    const auto store = must_open(files);
    CHECK(store->recovered().corrupt.empty());
    CHECK(store->recovered().entries.size() == 5);
}

TEST_CASE("a corrupt received snapshot is harmless if a newer one follows", "[storage][corruption]") {
    constexpr std::uint64_t far = 5'000'000;
    CrashFiles files;
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 1, 700);
        auto received = snapshot_at(2, far, far + 1, filled(30, 1));
        received.discard_log = true;
        must_write(*store, received);
        must_append(*store, 2, far + 1, far + 3, 700);
        must_write(*store, snapshot_at(2, far + 2, far + 2, filled(30, 2)));
        REQUIRE(store->idle().has_value());
    }
    const bool more = GENERATE(false, true);  // all that was written between the two snapshots
    for (const auto damaged : more ? std::vector{2U, 3U, 4U, 5U} : std::vector{2U})
        (*files.disk().find(segment_path(files, 0)))[damaged * one_block + 20] ^= 8;
    const auto store = must_open(files);
    CHECK(store->recovered().corrupt == (more ? std::vector{LogIndex{far + 3}} : std::vector<LogIndex>{}));
    CHECK(store->recovered().snapshot->last.index == LogIndex{far + 2});
    CHECK(store->recovered().entries.size() == (more ? 1 : 2));  // far + 2 is covered, and its term a guess
}
