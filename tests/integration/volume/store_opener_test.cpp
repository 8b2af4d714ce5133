#include "core/daemon/startup/store_opener.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <catch2/catch.hpp>

#include "core/raft/storage/posix_files.hpp"
#include "tests/support/daemon_process.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;

TEST_CASE("a new directory is removed only if no block and no other member depends on it", "[volume]") {
    const consensus::Server self{ServerId{"a"}, "a:50050"};
    const consensus::Server other{ServerId{"b"}, "b:50050"};
    std::vector entries{configuration_entry(1, 1, {{self}})};
    bool kept = true;
    SECTION("only the bootstrap") {
        kept = false;
    }
    SECTION("a block") {
        entries.push_back(command(1, 2, filled(10, 2)));
    }
    SECTION("a second member") {
        entries.push_back(configuration_entry(1, 2, {{self, other}}));
    }
    SECTION("another member's bootstrap") {
        entries = {configuration_entry(1, 1, {{other}})};
    }
    SECTION("a vote") {
        entries.clear();
    }

    const TempDir work{"conductord-opener"};
    storage::PosixFiles files;
    boost::asio::io_context core;
    const auto busy = boost::asio::make_work_guard(core);
    const auto fill = [&entries](const daemon::StoreOpener::Opened& store) {
        REQUIRE(store.has_value());
        must_write(**store, vote_for(1, "b:50050"));
        must_write(**store, write_of(entries));
    };
    daemon::StoreOpener opener{core,          files, store_options((work.path() / "data/a").string()),
                               ServerId{"a"}, {},    fill};
    REQUIRE(core.run_one_for(time_limit) == 1);
    REQUIRE(opener.stop(time_limit));
    opener.remove_unused_directory();
    CHECK(std::filesystem::exists(work.path() / "data") == kept);
}
