#include "core/conductor/chain_log/data_directory.hpp"

#include "core/raft/consensus/raft.hpp"
#include "core/raft/storage/identity_file.hpp"
#include "tests/unit/chain_log/small_block.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using chain_log::DataDirectory;

namespace {

/// A follower in a cluster of three, with blocks 10 to 12.
DiskImage survivor(Term vote_term = Term{3}) {
    CrashFiles files;
    const auto store = must_open(files);
    consensus::Configuration three;
    for (const std::string id : {"a", "b", "c"}) three.servers.push_back({ServerId{id}, id + ":50050"});
    auto write = write_of({configuration_entry(1, 1, three), command(3, 2, small_block(10)),
                           command(3, 3, small_block(11)), command(3, 4, small_block(12))});
    write.hard_state = consensus::HardState{Term{3}, vote_term, "b:50050"};
    must_write(*store, write);
    REQUIRE(store->idle().has_value());
    return files.disk();
}

chain_log::DirectoryContents contents_of(CrashFiles& files) {
    const auto directory = DataDirectory::open(files, store_options());
    REQUIRE(directory.has_value());
    return directory->contents();
}

}  // namespace

TEST_CASE("a recovered member campaigns alone and has all its blocks", "[chain_log][recover]") {
    CrashFiles files{survivor()};
    CHECK(contents_of(files).configuration.servers.size() == 3);
    REQUIRE(
        DataDirectory::open(files, store_options())->make_sole_voter(ServerId{"a"}, "new:50050").has_value());
    const auto after = contents_of(files);
    CHECK(after.configuration == consensus::Configuration{{{ServerId{"a"}, "new:50050"}}});
    CHECK(after.head.value().number == BlockNumber{12});
    CHECK(after.damage.empty());

    consensus::Settings settings;
    settings.self = {ServerId{"a"}, "new:50050"};
    consensus::Raft raft{settings, must_open(files)->recovered(), Instant{}};
    const auto later = Instant{} + std::chrono::seconds{5};
    auto out = raft.step(later, consensus::Tick{});
    while (out.write) out = raft.step(later, consensus::Persisted{out.write->ticket});
    CHECK(raft.role() == consensus::Role::leader);
    CHECK(raft.commit_index() > after.last.index);
}

TEST_CASE("a crash during recovery loses no block and frees no held vote in the old cluster",
          "[chain_log][recover]") {
    const auto start = survivor(consensus::HardState::held);
    CrashFiles files{start};
    REQUIRE(DataDirectory::open(files, store_options())->make_sole_voter(ServerId{"a"}, "a:50050").has_value());
    std::mt19937_64 random{GENERATE(1U, 2U, 3U)};
    for (std::size_t count = 0; count <= files.history().size(); ++count) {
        CrashFiles crashed{CrashedDisk{files.history(), start}.image(count, random)};
        const auto found = contents_of(crashed);
        CHECK(found.head.value().number == BlockNumber{12});
        CHECK((found.configuration.servers.size() == 1 || !found.damage.empty()));
        REQUIRE(DataDirectory::open(crashed, store_options())
                    ->make_sole_voter(ServerId{"a"}, "a:50050")
                    .has_value());
        CHECK(contents_of(crashed).damage.empty());
    }
}

TEST_CASE("a survivor recovers the members and the head that only its snapshot has", "[chain_log][recover]") {
    const bool decodes = GENERATE(true, false);
    CrashFiles files{survivor()};
    const auto members = contents_of(files).configuration;
    auto write = snapshot_at(3, 4, 5, decodes ? small_block(12) : Bytes::copy_of("no block"));
    write.snapshot.value().configuration = members;
    must_write(*must_open(files), write);

    const auto before = contents_of(files);
    CHECK(before.configuration == members);
    if (!decodes) {
        CHECK_THAT(before.unknown_layout, Catch::Contains("the stored snapshot does not decode"));
        CHECK(before.damage.empty());
        return;
    }
    REQUIRE(DataDirectory::open(files, store_options())->make_sole_voter(ServerId{"a"}, "a:50050").has_value());
    const auto after = contents_of(files);
    CHECK(after.configuration.servers.size() == 1);
    CHECK(after.head.value().number == BlockNumber{12});
    CHECK(after.damage.empty());
}

TEST_CASE("an unreadable block is reported as damage", "[chain_log][recover]") {
    CrashFiles files{survivor()};
    auto& segment = *files.disk().find(segment_path(files, 0));
    segment[place_of(segment, small_block(12).span())] ^= 1;
    const auto found = contents_of(files);
    CHECK_THAT(found.damage, Catch::Contains("index 4"));
    CHECK(found.head.value().number == BlockNumber{11});
}

TEST_CASE("a missing, locked or empty directory cannot be recovered", "[chain_log][recover]") {
    CrashFiles files;
    CHECK_FALSE(DataDirectory::open(files, store_options()).has_value());
    CHECK(files.history().empty());
    auto running = must_open(files);
    CHECK_THAT(DataDirectory::open(files, store_options()).error().text, Catch::Contains("another process"));
    running.reset();
    CHECK_FALSE(
        DataDirectory::open(files, store_options())->make_sole_voter(ServerId{"a"}, "a:50050").has_value());
}

TEST_CASE("recovery creates a new cluster that knows whom it left behind", "[chain_log][recover]") {
    CrashFiles files{survivor()};
    const auto path = store_options().directory;
    const ServerId a{"a"};
    const consensus::Identity before{a, consensus::ClusterId{7}, {ServerId{"odd 100%\nid"}}};
    REQUIRE(storage::write_identity(files, path, before).has_value());
    CHECK_THAT(
        DataDirectory::open(files, store_options())->make_sole_voter(ServerId{"b"}, "b:50050").error().text,
        Catch::Contains("directory of member a, not of b"));
    REQUIRE(DataDirectory::open(files, store_options())->make_sole_voter(a, "a:50050").has_value());
    const auto read = storage::read_identity(files, path, a);
    REQUIRE((read.has_value() && read->has_value()));
    const auto& after = **read;
    CHECK(after.cluster.number != before.cluster.number);
    CHECK(after.cluster.recovered_in == Term{1003});
    CHECK(after.former == std::vector{before.former.front(), ServerId{"b"}, ServerId{"c"}});

    auto& bytes = *files.disk().find(path + "/identity");
    for (auto& byte : bytes) {
        byte ^= 1;
        CHECK_FALSE(storage::read_identity(files, path, a).has_value());
        byte ^= 1;
    }
}
