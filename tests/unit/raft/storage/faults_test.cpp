// Every file operation of the store, made to fail once.
#include <cerrno>
#include <thread>

#include "tests/support/faulty_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;
using storage::StoreErrc;

namespace {

struct FaultCase {
    const char* operation;
    const char* path_part;
    int code;
    StoreErrc expected;
};

}  // namespace

TEST_CASE("after a failed write the store writes nothing until it is opened again", "[storage][fault]") {
    const auto fault = GENERATE(FaultCase{"write", ".segment", ENOSPC, StoreErrc::no_space},
                                FaultCase{"write", ".segment", EDQUOT, StoreErrc::no_space},
                                FaultCase{"write", ".segment", EIO, StoreErrc::io},
                                FaultCase{"fdatasync", ".segment", EIO, StoreErrc::io},
                                FaultCase{"write", "vote", ENOSPC, StoreErrc::no_space},
                                FaultCase{"fdatasync", "vote", EIO, StoreErrc::io});
    INFO(fault.operation << " " << fault.path_part << " " << fault.code);
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    must_append(*store, 1, 1, 3);
    files.plan({fault.operation, fault.path_part, fault.code});
    auto write = vote_for(9, "x");
    write.entries = write_of(commands(9, 4, 4)).entries;

    const auto failed = store->write({&write, 1});
    REQUIRE_FALSE(failed.has_value());
    CHECK(failed.error().code == fault.expected);
    CHECK(failed.error().text.find(failed.error().place) != std::string::npos);
    CHECK(files.injected() == 1);

    const auto before = disk.history().size();
    const auto more = write_of(commands(9, 5, 5));
    CHECK(store->write({&more, 1}).error().code == fault.expected);
    CHECK(store->idle().error().code == fault.expected);
    CHECK(store->probe().error().code == fault.expected);
    CHECK(disk.history().size() == before);

    store.reset();
    store = must_open(files);
    CHECK(store->recovered().entries.size() >= 3);
    CHECK(store->recovered().entries.size() <= 4);
    must_append(*store, 10, store->recovered().entries.size() + 1, store->recovered().entries.size() + 2);
}

TEST_CASE("a write fails if its new segment cannot be created", "[storage][fault]") {
    const auto fault = GENERATE(FaultCase{"rename", ".spare", EIO, StoreErrc::io},
                                FaultCase{"open", ".segment", EMFILE, StoreErrc::io},
                                FaultCase{"fsync", "segments", EIO, StoreErrc::io});
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    files.plan({fault.operation, fault.path_part, fault.code});
    const auto write = write_of(commands(1, 1, 1));
    CHECK(store->write({&write, 1}).error().code == fault.expected);
    CHECK(store->write({&write, 1}).error().code == fault.expected);
    store.reset();
    must_append(*must_open(files), 1, 1, 1);
}

TEST_CASE("a record too large for a spare needs space of its own, or fails", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    files.plan({"fallocate", "", ENOSPC});
    const auto write = write_of(commands(1, 1, 1, 3 * small_segment));
    CHECK(store->write({&write, 1}).error().code == StoreErrc::no_space);
}

TEST_CASE("an I/O error of the index is fatal", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    must_append(*store, 1, 1, 3, 3000);
    files.plan({"write", "/index/", EIO, 0, false});
    std::size_t index = 4;
    for (; index < 40; ++index) {
        const auto write = write_of(commands(1, index, index, 3000));
        if (const auto done = store->write({&write, 1}); !done) {
            CHECK(done.error().code == StoreErrc::io);
            break;
        }
    }
    CHECK(index < 40);
    store.reset();
    files.clear();
    CHECK(must_open(files)->recovered().entries.size() >= index - 2);
}

TEST_CASE("the log continues on its spares if the index fails on a full disk", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 30, 3000);
        const auto before = store->stats().spare_failures;
        files.plan({"write", "/index/", ENOSPC, 0, false});
        must_append(*store, 1, 31, 60, 3000);
        must_write(*store, snapshot_at(1, 60, 41, filled(30, 1)));
        must_append(*store, 1, 61, 90, 3000);
        CHECK(store->stats().spare_failures == before + 1);
        CHECK(store->idle().has_value());
        files.clear();
    }
    const auto store = must_open(files);
    CHECK(store->recovered().entries.size() == 50);
    CHECK(*store->read(LogIndex{45}) == commands(1, 45, 45, 3000).front());
}

TEST_CASE("the log continues if a spare fails for lack of space or descriptors", "[storage][fault]") {
    const auto fault =
        GENERATE(FaultCase{"write", ".unfinished", ENOSPC, {}}, FaultCase{"open", ".unfinished", EMFILE, {}});
    CrashFiles disk;
    FaultyFiles files{disk};
    files.plan({fault.operation, fault.path_part, fault.code, 0, false});
    auto store = must_open(files);
    CHECK(store->stats().spare_failures == 1);
    CHECK(store->stats().spares == 0);
    must_append(*store, 1, 1, 30, 3000);
    CHECK(store->stats().spare_failures > 1);
    files.clear();
    must_append(*store, 1, 31, 60, 3000);
    CHECK(store->stats().spares == 2);
    store.reset();
    CHECK(must_open(files)->recovered().entries.size() == 60);
}

TEST_CASE("a spare whose name cannot be flushed leaves no file", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    files.plan({"fsync", "/segments", EMFILE, 1});  // the first flush belongs to the opening
    const auto store = must_open(files);
    REQUIRE(store->stats().spare_failures == 1);
    CHECK(*files.list("/data/a/segments") == std::vector<std::string>{});
}

TEST_CASE("short writes are completed", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    files.write_at_most(1000);
    ModelLog model;
    for (const auto& entry : commands(1, 1, 20, 3000)) model.append(entry);
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 20, 3000);
    }
    CHECK(difference(*must_open(files), model) == "");
}

TEST_CASE("a write waits as long as its flush hangs", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    must_append(*store, 1, 1, 1);
    files.hang_syncs(".segment");
    std::atomic<bool> returned{false};
    bool succeeded = false;
    std::thread writer{[&] {
        const auto write = write_of(commands(1, 2, 2));
        succeeded = store->write({&write, 1}).has_value();
        returned = true;
    }};
    files.await_hanging_sync();
    CHECK_FALSE(returned);
    files.release_syncs();
    writer.join();
    CHECK(succeeded);
    CHECK(*store->read(LogIndex{2}) == commands(1, 2, 2).front());
}

// A failing disk returns read errors more often than wrong data. Other members have the entry, so only write
// errors are fatal.
TEST_CASE("a read error counts as corruption, and the log continues", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    must_append(*store, 1, 1, 1);
    files.plan({"read", ".segment", EIO});
    const auto read = store->read(LogIndex{1});
    CHECK(read.error().code == StoreErrc::corrupt_record);
    CHECK(read.error().text.find("Input/output error") != std::string::npos);
    must_append(*store, 1, 2, 2);
}

TEST_CASE("a read without a free descriptor is a transient error", "[storage][fault]") {
    const auto code = GENERATE(EMFILE, ENFILE);
    CrashFiles disk;
    FaultyFiles files{disk};
    auto store = must_open(files);
    must_append(*store, 1, 1, 30, 3000);
    files.plan({"open", ".segment", code});
    CHECK(store->read(LogIndex{1}).error().code == StoreErrc::not_now);
    CHECK(store->read(LogIndex{1}).has_value());
    files.plan({"open", ".segment", code});
    CHECK(store->read(LogIndex{30}).has_value());  // the store closes its own files and retries
}

TEST_CASE("each operation that fails while opening is an error with the file's name", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 30, 3000);
    }
    const auto fault = GENERATE(
        FaultCase{"list", "/data/a", EACCES, StoreErrc::not_permitted},
        FaultCase{"mkdir", "/data/a", EROFS, StoreErrc::not_permitted},
        FaultCase{"open", "lock", EACCES, StoreErrc::not_permitted},
        FaultCase{"lock", "lock", EWOULDBLOCK, StoreErrc::locked},
        FaultCase{"lock", "lock", ENOLCK, StoreErrc::io}, FaultCase{"truncate", "lock", EIO, StoreErrc::io},
        FaultCase{"write", "lock", EIO, StoreErrc::io},
        FaultCase{"open", "vote", EACCES, StoreErrc::not_permitted},
        FaultCase{"list", "segments", EIO, StoreErrc::io}, FaultCase{"read", ".segment", ENOMEM, StoreErrc::io},
        FaultCase{"stat", ".segment", EIO, StoreErrc::io}, FaultCase{"open", ".segment", EMFILE, StoreErrc::io},
        FaultCase{"fdatasync", ".segment", EIO, StoreErrc::io},
        FaultCase{"fsync", "/data/a", EIO, StoreErrc::io}, FaultCase{"stat", ".spare", EIO, StoreErrc::io});
    INFO(fault.operation << " " << fault.path_part << " " << fault.code);
    files.plan({fault.operation, fault.path_part, fault.code});
    const auto store = LogStore::open(files, store_options());
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == fault.expected);
    CHECK(store.error().text.find(store.error().place) != std::string::npos);
    CHECK(must_open(files)->recovered().entries.size() == 30);
}

TEST_CASE("a lack of descriptors or memory is not reported as a lost log", "[storage][fault]") {
    const auto fault = GENERATE(FaultCase{"open", "", EMFILE, {}}, FaultCase{"read", "", ENOMEM, {}});
    CrashFiles disk;
    FaultyFiles files{disk};
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 10, 3000);
        must_write(*store, snapshot_at(1, 10, 9, filled(3000, 1)));  // drops the earlier entries
        must_append(*store, 1, 11, 30, 3000);
    }
    for (std::size_t after = 0;; ++after) {
        INFO(fault.operation << " " << after);
        files.plan({fault.operation, fault.path_part, fault.code, after, false});
        const auto store = LogStore::open(files, store_options());
        files.clear();
        if (store) {
            CHECK((*store)->recovered().snapshot.has_value());
            CHECK((*store)->recovered().entries.size() == 22);
            if (after > 100) break;
        } else {
            CHECK(store.error().text.find("replace the member") == std::string::npos);
        }
    }
}

TEST_CASE("an unreadable disk block loses one entry and does not prevent the start", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    {
        auto store = must_open(files);
        must_append(*store, 1, 1, 5, 700);  // in blocks 1 to 5, and a seal behind them
        REQUIRE(store->idle().has_value());
    }
    const std::uint64_t block = GENERATE(0U, 1U, 3U, 5U);
    files.make_unreadable(".segment", block);
    auto store = must_open(files);
    REQUIRE(store->recovered().entries.size() == 5);
    const auto& corrupt = store->recovered().corrupt;
    CHECK(corrupt == (block == 0 ? std::vector<LogIndex>{} : std::vector{LogIndex{block}}));
    must_append(*store, 1, 6, 6);
    store.reset();
    CHECK(must_open(files)->recovered().entries.size() == 6);
}

TEST_CASE("an unreadable block that may hold the newest batch is never discarded", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    must_append(*must_open(files), 1, 1, 3, 5000);  // two blocks each: the last in 5 and 6
    const std::uint64_t block = GENERATE(5U, 6U, 7U);
    files.make_unreadable(".segment", block);
    CHECK(LogStore::open(files, store_options()).error().code == StoreErrc::io);
    files.clear();
    CHECK(must_open(files)->recovered().entries.size() == 3);
}

TEST_CASE("one unreadable vote slot is repaired, and two fail the start", "[storage][fault][vote]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    must_write(*must_open(files), vote_for(7, "b"));
    const std::uint64_t slot = GENERATE(0U, 1U);
    files.make_unreadable("/vote", slot);
    CHECK(must_open(files)->recovered().hard_state.vote_candidate == "b");
    files.make_unreadable("/vote", 1 - slot);
    CHECK(LogStore::open(files, store_options()).error().code == StoreErrc::io);
    files.clear();
    CHECK(must_open(files)->recovered().hard_state.vote_candidate == "b");
}

TEST_CASE("a start fails if the vote file cannot be created, and the next start succeeds", "[storage][fault]") {
    const auto* const operation = GENERATE("open", "write", "fdatasync", "rename");
    CrashFiles disk;
    FaultyFiles files{disk};
    files.plan({operation, "vote.new", EIO});
    CHECK(LogStore::open(files, store_options()).error().code == StoreErrc::io);
    must_open(files);
}

TEST_CASE("an index whose files cannot be opened fails the start with their name", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    files.plan({"open", "/index/", EIO, 0, false});
    const auto store = LogStore::open(files, store_options());
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::io);
    CHECK(store.error().text.find("/index/") != std::string::npos);
}

TEST_CASE("the store opens if the disk becomes full at any write of the start", "[storage][fault]") {
    const bool has_index = GENERATE(true, false);
    for (std::size_t after = 0;; ++after) {
        INFO(has_index << " " << after);
        CrashFiles disk;
        FaultyFiles files{disk};
        must_append(*must_open(files), 1, 1, 30, 3000);
        if (!has_index)
            for (const auto& path : disk.disk().paths("/index/")) disk.disk().remove(path);
        files.plan({"write", "lock", ENOSPC, 0, false});
        files.plan({"write", "/index/", ENOSPC, after, false});
        auto store = must_open(files);
        if (files.injected() == 1) break;
        CHECK(store->stats().spare_failures == 1);
        must_append(*store, 1, 31, 40, 3000);
        store.reset();
        files.clear();
        CHECK(must_open(files)->recovered().entries.size() == 40);
    }
}

TEST_CASE("on a full disk the index still reveals a lost segment", "[storage][fault]") {
    CrashFiles disk;
    FaultyFiles files{disk};
    must_append(*must_open(files), 1, 1, 30, 3000);
    disk.disk().remove(disk.disk().paths(".segment").back());
    files.plan({"write", "/index/", ENOSPC, 0, false});
    CHECK(LogStore::open(files, store_options()).error().code == StoreErrc::log_lost);
}
