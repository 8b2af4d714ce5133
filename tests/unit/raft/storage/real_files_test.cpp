// The store on the machine's own files.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "core/raft/storage/posix_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;
using storage::OpenMode;
using storage::PosixFiles;
using storage::StoreErrc;

namespace {

namespace fs = std::filesystem;

class TemporaryDirectory {
public:
    TemporaryDirectory() {
        std::string pattern = (fs::temp_directory_path() / "conductor-store-XXXXXX").string();
        REQUIRE(::mkdtemp(pattern.data()) != nullptr);
        path_ = pattern;
    }
    ~TemporaryDirectory() {
        std::error_code ignored;
        fs::remove_all(path_, ignored);
    }
    TemporaryDirectory(const TemporaryDirectory&) = delete;
    TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
    [[nodiscard]] std::string operator/(const char* name) const { return path_ + "/" + name; }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_;
};

// Runs `work` in a child; its return value is the exit code.
template <class Work>
int in_child(Work work) {
    const auto child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) ::_exit(work());
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/// Bytes of the files below `directory` that are in the page cache.
std::size_t cached_bytes(const std::string& directory) {
    const auto page = static_cast<std::size_t>(::getpagesize());
    std::size_t cached = 0;
    for (const auto& item : fs::directory_iterator{directory}) {
        const int file = ::open(item.path().c_str(), O_RDONLY | O_CLOEXEC);
        const auto size = item.file_size();
        void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file, 0);
        std::vector<unsigned char> pages((size + page - 1) / page);
        REQUIRE(::mincore(mapped, size, pages.data()) == 0);
        for (const auto flags : pages) cached += (flags & 1U) * page;
        ::munmap(mapped, size);
        ::close(file);
    }
    return cached;
}

/// False for a file system that keeps its files in memory, such as tmpfs.
bool page_cache_can_be_dropped() {
    const TemporaryDirectory directory;
    const int file = ::open((directory / "probe").c_str(), O_WRONLY | O_CREAT | O_SYNC | O_CLOEXEC, 0600);
    REQUIRE(::write(file, "x", 1) == 1);
    ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    ::close(file);
    return cached_bytes(directory.path()) == 0;
}

}  // namespace

TEST_CASE("large records and spares leave the page cache and stay readable", "[storage][real]") {
    const TemporaryDirectory directory;
    PosixFiles files;
    auto options = store_options(directory / "a");
    options.segment_bytes = 16UL << 20U;
    const auto store = must_open(files, options);
    constexpr std::size_t large_entry = 5'000'000;
    for (const std::uint64_t first : {1U, 5U}) {  // each batch continues in a new segment
        must_write(*store, write_of(commands(1, first, first + 3, large_entry)));
        store->trim_page_cache();
    }
    // The kernel keeps a large page that is only partly inside a dropped range.
    if (page_cache_can_be_dropped()) CHECK(cached_bytes(directory / "a/segments") < 8 * large_entry / 2);
    for (std::uint64_t index = 1; index <= 8; ++index) {
        const auto entry = store->read(LogIndex{index});
        REQUIRE(entry.has_value());
        CHECK(std::ranges::equal(entry->data.span(), filled(large_entry, index).span()));
    }
}

TEST_CASE("a log on real files survives restarts, with or without a thread for the spares", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    auto options = store_options(directory / "raft/a");
    options.background_spares = GENERATE(true, false);
    ModelLog model;
    for (std::uint64_t round = 0; round < 4; ++round) {
        auto store = must_open(files, options);
        CHECK(difference(*store, model) == "");
        const auto first = model.last().index.value() + 1;
        must_append(*store, round + 1, first, first + 30, 3000);
        for (const auto& entry : commands(round + 1, first, first + 30, 3000)) model.append(entry);
        const auto snapshot = snapshot_at(round + 1, first + 20, first + 10, filled(2000, round));
        must_write(*store, snapshot);
        model.take_snapshot(*snapshot.snapshot, snapshot.snapshot_payload, false);
        REQUIRE(store->idle().has_value());
        CHECK(store->stats().free_bytes.value_or(0) > 0);
    }
    CHECK(difference(*must_open(files, options), model) == "");
}

TEST_CASE("an unfinished spare is abandoned when a segment can be recycled", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    auto options = store_options(directory / "a");
    options.segment_bytes = 4UL << 20U;
    options.retain_bytes = options.segment_bytes;
    options.background_spares = true;
    const auto store = must_open(files, options);  // its thread begins to fill the first of two
    for (std::uint64_t index = 1; index <= 30; ++index) {
        must_append(*store, 1, index, index, 1UL << 20U);
        must_write(*store, snapshot_at(1, index, index, filled(100, index)));
    }
    const auto unfinished = [&] {
        const auto names = files.list(directory / "a/segments");
        return std::ranges::any_of(*names, [](const auto& name) { return name.ends_with(".unfinished"); });
    };
    for (int i = 0; i < 1000 && (store->stats().spares < 2 || unfinished()); ++i)
        std::this_thread::sleep_for(std::chrono::milliseconds{10});
    CHECK(store->stats().spares >= 2);
    CHECK_FALSE(unfinished());
    CHECK(store->stats().bytes_on_disk <= 6 * options.segment_bytes);
}

TEST_CASE("a directory held by another process is refused with that process's id", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    const auto options = store_options(directory / "a");
    int ready[2];
    int done[2];
    REQUIRE(::pipe(&ready[0]) == 0);
    REQUIRE(::pipe(&done[0]) == 0);
    const auto child = ::fork();
    if (child == 0) {
        const auto store = LogStore::open(files, options);
        char byte = store ? 'y' : 'n';
        if (::write(ready[1], &byte, 1) != 1 || ::read(done[0], &byte, 1) != 1) ::_exit(1);
        ::_exit(0);
    }
    char byte = 0;
    REQUIRE(::read(ready[0], &byte, 1) == 1);
    REQUIRE(byte == 'y');
    const auto store = LogStore::open(files, options);
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::locked);
    CHECK(store.error().text.find("(pid " + std::to_string(child) + ")") != std::string::npos);
    REQUIRE(::write(done[1], &byte, 1) == 1);
    ::waitpid(child, nullptr, 0);
    for (const auto descriptor : {ready[0], ready[1], done[0], done[1]}) ::close(descriptor);
    must_open(files, options);  // a lock ends with its process
}

TEST_CASE("the lock outlives another descriptor of the lock file", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    const auto options = store_options(directory / "a");
    const auto store = must_open(files, options);
    ::close(::open((directory / "a/lock").c_str(), O_RDONLY | O_CLOEXEC));
    CHECK(in_child([&] {
              const auto second = LogStore::open(files, options);
              return !second && second.error().code == StoreErrc::locked ? 7 : 1;
          }) == 7);
}

TEST_CASE("a read-only directory fails with not_permitted", "[storage][real]") {
    TemporaryDirectory directory;
    REQUIRE(::chmod(directory.path().c_str(), 0555) == 0);
    const auto code = in_child([&] {
        if (::geteuid() == 0 && ::setuid(65534) != 0) return 1;
        PosixFiles files;
        const auto store = LogStore::open(files, store_options(directory / "a"));
        return store ? 2 : 10 + static_cast<int>(store.error().code);
    });
    CHECK(code == 10 + static_cast<int>(StoreErrc::not_permitted));
}

TEST_CASE("op-conductor's directory is refused with instructions and stays unchanged", "[storage][real]") {
    TemporaryDirectory directory;
    const std::string file =
        GENERATE("raft-log.db", "raft-stable.db", "raft-wal", "mdb", "pebble", "badger", "leveldb");
    fs::create_directories(directory / "a/snapshots");
    if (file.ends_with(".db"))
        std::ofstream{directory / "a/" + file} << "bolt";
    else
        fs::create_directories(directory / "a/" + file);
    PosixFiles files;
    const auto store = LogStore::open(files, store_options(directory / "a"));
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::foreign);
    CHECK(store.error().text.find(file) != std::string::npos);
    CHECK(store.error().text.find(file.ends_with(".db") ? "Files are missing" : "does not read this format") !=
          std::string::npos);
    CHECK(store.error().text.find("replace the member") != std::string::npos);
    std::size_t names = 0;
    for (const auto& entry : fs::recursive_directory_iterator{directory / "a"}) {
        static_cast<void>(entry);
        ++names;
    }
    CHECK(names == 2);
}

TEST_CASE("an unused op-conductor file next to the store is ignored", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    must_append(*must_open(files, store_options(directory / "a")), 1, 1, 2);
    std::ofstream{directory / "a/raft-log.db"} << "bolt";
    CHECK(must_open(files, store_options(directory / "a"))->recovered().entries.size() == 2);
}

TEST_CASE("a store is refused and unchanged if op-conductor has run there since", "[storage][real]") {
    TemporaryDirectory directory;
    PosixFiles files;
    must_append(*must_open(files, store_options(directory / "a")), 1, 1, 2);
    const std::string theirs = directory / GENERATE("a/raft-stable.db", "a/raft-wal/wal-meta.db");
    fs::create_directories(directory / "a/raft-wal");
    std::ofstream{theirs} << std::string(5000, '.') << "CurrentTerm" << std::string(3000, '.');
    const auto store = LogStore::open(files, store_options(directory / "a"));
    REQUIRE_FALSE(store.has_value());
    CHECK(store.error().code == StoreErrc::foreign);
    CHECK(store.error().text.find(theirs) != std::string::npos);
    CHECK(store.error().text.find("replace the member") != std::string::npos);
    fs::remove(theirs);
    CHECK(must_open(files, store_options(directory / "a"))->recovered().entries.size() == 2);
}

TEST_CASE("a killed process loses no acknowledged write", "[storage][real]") {
    TemporaryDirectory directory;
    const auto options = store_options(directory / "a");
    int ack_pipe[2];
    REQUIRE(::pipe(&ack_pipe[0]) == 0);
    const auto child = ::fork();
    if (child == 0) {
        PosixFiles files;
        auto store = LogStore::open(files, options);
        for (std::uint64_t index = 1; store; ++index) {
            const auto write = write_of(commands(1, index, index, 2000));
            if (!(*store)->write({&write, 1}) || ::write(ack_pipe[1], &index, sizeof index) != sizeof index)
                break;
        }
        ::_exit(1);
    }
    std::uint64_t acknowledged = 0;
    for (int i = 0; i < 40; ++i)
        REQUIRE(::read(ack_pipe[0], &acknowledged, sizeof acknowledged) == sizeof acknowledged);
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
    ::close(ack_pipe[1]);
    std::uint64_t later = 0;
    while (::read(ack_pipe[0], &later, sizeof later) == sizeof later) acknowledged = later;
    ::close(ack_pipe[0]);
    PosixFiles files;
    const auto store = must_open(files, options);
    REQUIRE(store->recovered().entries.size() >= acknowledged);
    CHECK(*store->read(LogIndex{acknowledged}) == commands(1, acknowledged, acknowledged, 2000).front());
}

TEST_CASE("file operations fail with their errno and the path", "[storage][file]") {
    TemporaryDirectory directory;
    PosixFiles files;
    const auto missing = directory / "missing";
    for (const auto mode : {OpenMode::read, OpenMode::read_direct, OpenMode::update}) {
        const auto file = files.open(missing, mode);
        REQUIRE_FALSE(file.has_value());
        CHECK(file.error().code == ENOENT);
        CHECK(storage::to_string(file.error()) == "open " + missing + ": No such file or directory");
    }
    CHECK(files.rename(missing, missing + "2").error().code == ENOENT);
    CHECK(files.unlink(missing).error().code == ENOENT);
    CHECK(files.list(missing).error().code == ENOENT);
    CHECK(files.sync_directory(missing).error().code == ENOENT);
    CHECK(files.remove_directory(missing).error().code == ENOENT);
    CHECK(files.free_bytes(missing).error().code == ENOENT);
    std::ofstream{directory / "file"} << "x";
    CHECK(files.make_directory(directory / "file/below").error().code == ENOTDIR);
    CHECK(files.make_directory(directory / "one/two/three").has_value());
    CHECK(files.make_directory(directory / "one/two/three").has_value());
    CHECK(*files.list(directory.path()) == std::vector<std::string>{"file", "one"});
}

TEST_CASE("reads and writes use the given offsets", "[storage][file]") {
    TemporaryDirectory directory;
    PosixFiles files;
    auto opened = files.open(directory / "f", OpenMode::create);
    REQUIRE(opened.has_value());
    auto& file = *opened;
    const auto a = Bytes::copy_of("abc");
    const auto b = Bytes::copy_of("defg");
    const std::vector<ByteSpan> pieces{a.span(), b.span()};
    REQUIRE(storage::write_all(*file, 4, pieces).has_value());
    REQUIRE(file->sync().has_value());
    CHECK(*file->size() == 11);
    std::vector<std::uint8_t> into(20);
    CHECK(*storage::read_all(*file, 4, into) == 7);
    CHECK(as_text(ByteSpan{into}.first(7)) == "abcdefg");
    REQUIRE(file->allocate(0, 8192).has_value());
    CHECK(*file->size() == 8192);
    REQUIRE(file->truncate(2).has_value());
    CHECK(*file->size() == 2);

    // More pieces than one call takes.
    const std::vector<ByteSpan> many(3000, a.span());
    REQUIRE(storage::write_all(*file, 0, many).has_value());
    CHECK(*file->size() == 9000);
}
