// Both directions of the conversion on a simulated disk, with a crash or a failure at each operation.
#include <catch2/catch.hpp>
#include <cerrno>

#include "core/raft/storage/trial_files.hpp"
#include "core/raft/takeover/go_store.hpp"
#include "core/raft/takeover/ownership.hpp"
#include "tests/support/crash_files.hpp"
#include "tests/support/faulty_files.hpp"

using namespace conductor;
using namespace conductor::takeover;
using consensus::Entry;
using consensus::HardState;
using test::CrashFiles;
using test::DiskImage;

namespace {

struct Member {
    std::string directory{"/data/a"};
    storage::StoreOptions options{
        .directory = directory, .segment_bytes = 16384, .background_spares = false, .makes_spares = false};
    HardState vote{Term{4}, Term{4}, "b:1"};
    Snapshot snapshot{{{Term{2}, LogIndex{10}},
                       {{{ServerId{"a"}, "a:1"}, {ServerId{"b"}, "b:1"}}},
                       LogIndex{3},
                       LogIndex{11}},
                      Bytes::copy_of("the head")};
    std::vector<Entry> entries;

    Member() {
        for (std::uint64_t index = 11; index <= 16; ++index) {
            auto& entry = entries.emplace_back();
            entry.position = {Term{3}, LogIndex{index}};
            entry.data = Bytes::copy_of(std::string(index % 3 == 0 ? 6000 : 100, static_cast<char>(index)));
        }
    }

    [[nodiscard]] DiskImage own_disk() const {
        CrashFiles files;
        storage::StoreWrite write{vote, snapshot.mark, snapshot.payload, true, {}, {}};
        for (const auto& entry : entries) write.entries.push_back(wire::encode_entry(entry));
        must(must(storage::LogStore::open(files, options))->write({&write, 1}));
        write_flushed(files, directory + "/paused", {});
        return files.disk();
    }

    [[nodiscard]] DiskImage go_disk() const {
        CrashFiles files{own_disk()};
        back(files);
        return files.disk();
    }

    void there(FileSystem& files) const {
        (void)must(take_over(files, options, ServerId{"a"}, [](auto, auto) { return true; }));
    }

    void back(FileSystem& files) const {
        must(finish_conversion(files, directory));
        if (must(owner_of(files, directory)) == Owner::op_conductor) return;
        must(revert(files, *must(storage::LogStore::open(files, options)), {directory, "a:1", {"paused"}}));
    }

    void require_go_store(FileSystem& files) const {
        const GoStore store{files, directory};
        std::vector<Entry> found;
        store.read_entries([&](const Entry& entry) { found.push_back(entry); });
        REQUIRE((found == entries && store.vote() == vote));
        REQUIRE((store.snapshot().value().mark == snapshot.mark &&
                 store.snapshot().value().payload == snapshot.payload));
    }

    void require_own_store(FileSystem& files) const {
        const auto store = must(storage::LogStore::open(files, options));
        const auto& stored = store->recovered();
        REQUIRE((stored.hard_state == vote && stored.snapshot == snapshot.mark &&
                 stored.entries.size() == entries.size()));
        REQUIRE((must(store->snapshot_payload()) == snapshot.payload));
        for (const auto& entry : entries) REQUIRE((must(store->read(entry.position.index)) == entry));
    }

    /// Whichever program or command comes next finds the whole member, and leaves no waste.
    void require_whole(DiskImage disk, bool was_paused) const {
        // The simulation records only the names of files.
        disk.directories.clear();
        for (const auto& name : disk.names)
            for (auto path = name.first; !path.erase(path.rfind('/')).empty();) disk.directories.insert(path);
        const auto* log = disk.find(directory + "/raft-log.db");
        const bool op_conductor_starts = log != nullptr && log->size() >= 4096;
        CrashFiles reverted{disk}, started{disk};
        if (op_conductor_starts) require_go_store(reverted);
        storage::TrialFiles trial{reverted};
        back(trial);
        require_go_store(trial);
        REQUIRE(reverted.history().empty());
        back(reverted);
        require_go_store(reverted);
        REQUIRE(names_in(reverted, directory) ==
                std::vector<std::string>{"lock", "raft-log.db", "raft-stable.db", "snapshots"});
        there(started);
        require_own_store(started);
        REQUIRE(started.disk().paths("/snapshots/").empty());
        REQUIRE((started.disk().find(directory + "/paused") != nullptr) ==
                (was_paused && !op_conductor_starts));
    }
};

}  // namespace

CATCH_TRANSLATE_EXCEPTION(const StoreError& error) {
    return error.text;
}

TEST_CASE_METHOD(Member, "exactly one store counts after a crash at each write", "[takeover]") {
    const bool reverts = GENERATE(false, true);
    const auto start = reverts ? own_disk() : go_disk();
    CrashFiles files{start};
    reverts ? back(files) : there(files);
    const test::CrashedDisk crashed{files.history(), start};
    for (std::size_t count = 0; count <= files.history().size(); ++count) {
        CAPTURE(reverts, count);
        require_whole(crashed.after_process_crash(count), reverts);
        std::mt19937_64 draw{count};
        for (int image = 0; image < 4; ++image) require_whole(crashed.image(count, draw), reverts);
    }
}

TEST_CASE_METHOD(Member, "a failure of any file operation loses nothing", "[takeover]") {
    const bool reverts = GENERATE(false, true);
    const std::string operation = GENERATE("open", "write", "fdatasync", "fsync", "rename", "unlink");
    const auto start = reverts ? own_disk() : go_disk();
    for (std::size_t after = 0;; ++after) {
        CAPTURE(reverts, operation, after);
        CrashFiles files{start};
        test::FaultyFiles faulty{files};
        faulty.plan({operation, {}, ENOSPC, after});
        (void)attempt([&] { reverts ? back(faulty) : there(faulty); });
        require_whole(files.disk(), reverts);
        REQUIRE(after + faulty.injected() > 0);
        if (faulty.injected() == 0) break;
    }
}

TEST_CASE_METHOD(Member, "a torn meta page leaves the other one", "[takeover]") {
    CrashFiles files{go_disk()};
    files.disk().find(directory + "/raft-log.db")->at(GENERATE(25U, 4096U + 25)) ^= 1;
    require_go_store(files);
}

TEST_CASE_METHOD(Member, "entries that a leader's snapshot has superseded are left behind", "[takeover]") {
    CrashFiles files{go_disk()};
    snapshot.mark.last = {Term{4}, LogIndex{13}};
    snapshot.mark.first_kept = LogIndex{14};
    write_go_snapshot(files, directory, snapshot);
    there(files);
    entries.clear();
    require_own_store(files);
}

TEST_CASE_METHOD(Member, "an interrupted takeover leaves op-conductor's store", "[takeover]") {
    CrashFiles files{go_disk()};
    const auto names = files.disk().names;
    CHECK_FALSE(
        take_over(files, options, ServerId{"a"}, [](auto copied, auto) { return copied == 0; }).has_value());
    CHECK(files.disk().names == names);
    require_go_store(files);
}

TEST_CASE_METHOD(Member, "a vote for itself goes back as the member's address", "[takeover]") {
    vote.vote_candidate = HardState::itself;
    CrashFiles files{go_disk()};
    CHECK(GoStore{files, directory}.vote().vote_candidate == "a:1");
}

TEST_CASE_METHOD(Member, "a store that op-conductor cannot represent is named", "[takeover]") {
    consensus::StoredState stored{vote, snapshot.mark, true, {}, {}};
    REQUIRE(why_not_revert(stored).empty());
    SECTION("a withheld vote") {
        stored.hard_state.vote_term = GENERATE(HardState::held, HardState::asking);
    }
    SECTION("an unreadable entry") {
        stored.corrupt = {LogIndex{11}};
    }
    SECTION("a log that was cut") {
        stored.hard_state.acked_end = {Term{3}, LogIndex{12}};
    }
    SECTION("a snapshot without a block") {
        stored.snapshot_has_payload = false;
    }
    CHECK_FALSE(why_not_revert(stored).empty());
}
