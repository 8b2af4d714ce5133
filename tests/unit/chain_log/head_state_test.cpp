#include "core/conductor/chain_log/head_state.hpp"

#include <catch2/catch.hpp>
#include <random>

#include "tests/unit/chain_log/small_block.hpp"

using namespace conductor;
using chain_log::HeadState;
using test::small_block;

namespace {

Bytes reset_to(std::uint64_t number) {
    return payload::reset_entry(*payload::envelope_from_ssz(small_block(number)));
}

/// Stores the commands at indices 1, 2 and so on, without applying them.
HeadState state_with(const std::vector<Bytes>& commands) {
    HeadState state;
    for (std::size_t i = 0; i < commands.size(); ++i) state.entry_stored(LogIndex{i + 1}, commands[i].span());
    return state;
}

}  // namespace

TEST_CASE("the first entry with the greatest number becomes the head", "[chain_log]") {
    auto state = state_with({small_block(7), small_block(9), small_block(9, 1), small_block(8)});
    CHECK(state.last_effective({}, LogIndex{4}) == LogIndex{2});
    REQUIRE(state.apply(LogIndex{2}, small_block(9)).has_value());
    CHECK_FALSE(state.last_effective(LogIndex{2}, LogIndex{4}));
}

TEST_CASE("short, ignored and truncated entries do not become the head", "[chain_log]") {
    auto state =
        state_with({small_block(7), small_block(8), small_block(9), small_block(10).slice(0, 200), {}});
    CHECK(state.last_effective({}, LogIndex{5}) == LogIndex{3});
    state.ignore(LogIndex{3});
    CHECK(state.last_effective({}, LogIndex{5}) == LogIndex{2});
    state.log_truncated(LogIndex{2});
    CHECK(state.last_effective({}, LogIndex{5}) == LogIndex{1});
}

TEST_CASE("a replay that skips a reset entry does not keep the head from before the reset", "[chain_log]") {
    auto state = state_with({small_block(100), reset_to(50), small_block(51)});
    REQUIRE(state.restore(LogIndex{1}, small_block(100)).has_value());
    REQUIRE(state.last_effective(LogIndex{1}, LogIndex{3}) == LogIndex{3});
    REQUIRE(state.apply(LogIndex{3}, small_block(51)).has_value());
    CHECK(state.snapshot() == small_block(51));
    CHECK(state.oldest_ancestor() == BlockNumber{50});
}

TEST_CASE("applying only the last effective entry gives the same head as applying all", "[chain_log]") {
    std::mt19937_64 random{GENERATE(range(1U, 51U))};
    std::vector<Bytes> log;
    log.reserve(40);
    for (std::uint8_t i = 0; i < 40; ++i)
        log.push_back(random() % 6 == 0 ? reset_to(random() % 20) : small_block(random() % 20, i));
    auto state = state_with(log);
    payload::UnsafeHead expected;
    LogIndex applied;
    for (LogIndex index{1}; index.value() <= log.size(); index = index.next()) {
        REQUIRE(expected.apply(log[index.value() - 1]).accepted());
        if (random() % 4 != 0) continue;
        if (random() % 4 == 0) {
            state.log_compacted(LogIndex{random() % index.value()});
            REQUIRE(state.restore(index, expected.snapshot()).has_value());
        } else if (const auto last = state.last_effective(applied, index)) {
            REQUIRE(state.apply(*last, log[last->value() - 1]).has_value());
        }
        applied = index;
        REQUIRE(state.snapshot() == expected.snapshot());
    }
}

TEST_CASE("the ancestors of the head end at a gap, at the start of the log, or at a foreign snapshot",
          "[chain_log]") {
    auto state =
        state_with({small_block(1), small_block(2, 1), small_block(3), small_block(4), small_block(5)});
    CHECK_FALSE(state.former_head(BlockNumber{4}));
    REQUIRE(state.restore(LogIndex{5}, small_block(5)).has_value());
    CHECK(state.former_head(BlockNumber{4}).value().index == LogIndex{4});
    CHECK(state.oldest_ancestor() == BlockNumber{3});
    state.log_compacted(LogIndex{4});
    CHECK(state.oldest_ancestor() == BlockNumber{4});
    REQUIRE(state.restore(LogIndex{5}, small_block(5, 1)).has_value());
    CHECK(state.oldest_ancestor() == BlockNumber{5});
    REQUIRE(state.restore(LogIndex{6}, {}).has_value());
    CHECK_FALSE(state.oldest_ancestor());
}

TEST_CASE("at most history_limit ancestors are offered", "[chain_log]") {
    std::vector<Bytes> log;
    for (std::uint64_t i = 1; i <= HeadState::history_limit + 9; ++i) log.push_back(small_block(i));
    auto state = state_with(log);
    REQUIRE(state.apply(LogIndex{log.size()}, log.back()).has_value());
    CHECK(state.oldest_ancestor() == BlockNumber{10});
}

TEST_CASE("the stored chain follows parent hashes, and leaves out what a reset has replaced", "[chain_log]") {
    auto state = state_with({small_block(5), small_block(6), small_block(7, 1), reset_to(7), small_block(8)});
    REQUIRE(state.apply(LogIndex{2}, small_block(6)).has_value());
    const auto hash_of = [](std::uint64_t number) {
        return payload::envelope_from_ssz(small_block(number))->hash;
    };
    CHECK(state.applied_chain().head.value().number == BlockNumber{6});
    const auto chain = state.logged_chain(LogIndex{2});
    for (std::uint64_t number = 4; number <= 8; ++number)
        CHECK(chain.hash_at(BlockNumber{number}) == hash_of(number));
    CHECK_FALSE(chain.hash_at(BlockNumber{3}));
    CHECK_FALSE(chain.hash_at(BlockNumber{9}));
}

TEST_CASE("after a reset, no block is acknowledged on top of the blocks that it gave up", "[chain_log]") {
    auto state = state_with({small_block(5), small_block(6), small_block(7), small_block(8), reset_to(6)});
    const auto link = [](std::uint64_t number) {
        const auto envelope = *payload::envelope_from_ssz(small_block(number));
        return control::Link{{envelope.number, envelope.hash}, envelope.parent};
    };
    const auto chain = state.logged_chain({});
    CHECK(control::judge_commit(link(9), chain) == control::Descent::rival);
    CHECK(control::judge_commit(link(8), chain) == control::Descent::rival);
    CHECK(control::judge_commit(link(7), chain) == control::Descent::on_chain);  // a node may build it again
    CHECK(control::judge_commit(link(12), chain) == control::Descent::skips);
    CHECK_FALSE(chain.gave_up(link(5).block));

    REQUIRE(state.apply(LogIndex{5}, reset_to(6)).has_value());
    CHECK(state.former_head(BlockNumber{6}).value().index == LogIndex{2});
}
