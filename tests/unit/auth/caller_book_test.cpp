// The record of refused callers.
#include "core/lib/auth/caller_book.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using namespace std::chrono_literals;

TEST_CASE("a caller is counted by method, and is due for the log once a minute", "[auth]") {
    auth::CallerBook book;
    const auto note = [&](const char* method, Duration at) {
        return book.note_refused("", "10.0.0.1", method, auth::Role::node, Instant{at});
    };
    CHECK(note("a", 0s));
    CHECK_FALSE(note("a", 59s));
    CHECK(note("a", 60s));
    CHECK(note("b", 61s));
    const auto callers = book.refused();
    REQUIRE(callers.size() == 2);
    CHECK(callers[0].method == "b");
    CHECK(callers[1].count == 3);
    CHECK(book.refused(Instant{61s}).size() == 1);
    CHECK(book.plain().empty());
}

TEST_CASE("a full book forgets the caller that has been silent longest", "[auth]") {
    auth::CallerBook book;
    for (int i = 0; i < 1000; ++i) {
        book.note_plain("rpc", "steady", Instant{i * 1s});
        book.note_plain("rpc", std::to_string(i), Instant{i * 1s + 1ms});
    }
    const auto callers = book.plain();
    REQUIRE(callers.size() == auth::CallerBook::capacity);
    CHECK(callers[1].address == "steady");
    CHECK(callers[1].count == 1000);
}
