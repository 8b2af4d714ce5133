#include "core/conductor/member/block_time.hpp"

#include <catch2/catch.hpp>

TEST_CASE("the block time follows from the timestamps, also across a gap and a reset", "[member][block-time]") {
    const auto block_ms = GENERATE(200U, 250U, 1000U, 2000U);
    conductor::member::BlockTime time;
    CHECK_FALSE(time.milliseconds());
    for (const std::uint64_t first : {103U, 501U, 490U}) {
        for (auto number = first; number < first + 12; ++number)
            time.block_stored(number, 1'700'000'000 + number * block_ms / 1000);
        CHECK(time.milliseconds() == block_ms);
    }
}
