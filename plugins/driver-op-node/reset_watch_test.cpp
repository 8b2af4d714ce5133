// The driver asks for a reset once, checks it, and names the remedy if it does not happen.
#include "plugins/driver-op-node/reset_watch.hpp"

#include <catch2/catch.hpp>

using namespace std::chrono_literals;

TEST_CASE("a reset that does not happen is reported and asked for again", "[plugins][driver-op-node]") {
    using enum admin::ResetWatch::Outcome;
    admin::SyncStatus status;
    status.unsafe.hash[0] = 1;
    admin::ResetWatch watch;
    watch.asked(0s, "a reason");
    CHECK(watch.status_seen(14s, status, true) == none);
    CHECK_FALSE(watch.may_ask(14s));
    CHECK(watch.obstacle(14s).empty());

    CHECK(watch.status_seen(15s, status, true) == ignored);
    REQUIRE(watch.may_ask(15s));
    watch.asked(15s, "a reason");
    CHECK_FALSE(watch.may_ask(16s));
    CHECK_THAT(watch.obstacle(16s), Catch::Contains("a reason") && Catch::Contains("light mode"));

    CHECK(watch.status_seen(17s, {}, false) == none);
    CHECK(watch.status_seen(18s, status, false) == done);
    CHECK(watch.obstacle(18s).empty());
}
