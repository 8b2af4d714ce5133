#include "core/raft/transport/loss_rule.hpp"

#include <catch2/catch.hpp>

namespace {

using namespace std::chrono_literals;
using conductor::Duration;
using conductor::Instant;
using conductor::ServerId;
using conductor::transport::LossRule;
using conductor::transport::SendWindow;

constexpr std::size_t block_bytes = 500'000;  // 346 packets
constexpr std::size_t empty_bytes = 150;

SendWindow in_slow_start(std::size_t packets) {
    return {1448, packets, 0x7fffffff, false, 70ms, 70ms};
}

SendWindow after_loss(std::size_t packets) {
    return {1448, packets, packets, true, 70ms, 70ms};
}

struct LeaderLinks {
    bool responds(const char* follower, const SendWindow& window, Duration took = 80ms,
                  std::size_t bytes = block_bytes) {
        const bool replaced = rule.replaces(ServerId{follower}, {bytes, took, window}, now);
        if (replaced) rule.opened(ServerId{follower}, now);
        return replaced;
    }

    /// In an hour of blocks. `took` gets the age of the connection in blocks.
    int replacements(const auto& took) {
        int count = 0;
        for (int block = 0, age = 0; block < 1800; ++block, now += 2s) {
            const bool replaced = responds("a", after_loss(40), took(age));
            age = replaced ? 0 : age + 1;
            count += replaced ? 1 : 0;
        }
        return count;
    }

    LossRule rule;
    Instant now{Instant{} + 100h};
};

}  // namespace

TEST_CASE("only a loss that narrows the window of a long link leads to a replacement", "[transport]") {
    auto window = after_loss(40);
    CHECK(LeaderLinks{}.responds("a", window));
    CHECK_FALSE(LeaderLinks{}.responds("a", after_loss(480)));
    SECTION("slow start has ended without a loss") {
        window.has_resent = false;
    }
    SECTION("one data centre") {
        window.round_trip = window.shortest_round_trip = 2ms;
    }
    SECTION("the window fills a queue") {
        window.round_trip = 150ms;
    }
    CHECK_FALSE(LeaderLinks{}.responds("a", window));
}

TEST_CASE("an outage between small blocks is healed before a large one comes", "[transport]") {
    LeaderLinks links;
    for (int outage = 0; outage < 10; ++outage, links.now += 5min) {
        CHECK_FALSE(links.responds("a", in_slow_start(10), 70ms, 10'000));
        CHECK(links.responds("a", after_loss(7), 70ms, empty_bytes));
    }
}

TEST_CASE("two followers take turns, and a single one keeps a window that is nearly wide enough",
          "[transport]") {
    CHECK_FALSE(LeaderLinks{}.responds("a", after_loss(240)));

    LeaderLinks links;
    CHECK_FALSE(links.responds("b", in_slow_start(690)));
    CHECK(links.responds("a", after_loss(240)));
    CHECK_FALSE(links.responds("b", after_loss(100)));
    links.now += 2s;
    CHECK_FALSE(links.responds("a", in_slow_start(690)));
    CHECK(links.responds("b", after_loss(100), 70ms, empty_bytes));
}

TEST_CASE("replacements become rare where they do not help, and go on where they do", "[transport]") {
    CHECK(LeaderLinks{}.replacements([](int) { return 500ms; }) <= 10);
    CHECK(LeaderLinks{}.replacements([](int age) { return age == 0 ? 600ms : 1700ms; }) > 400);
}
