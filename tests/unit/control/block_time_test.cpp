#include "core/conductor/control/block_time.hpp"

#include <catch2/catch.hpp>

TEST_CASE("the block time follows from the timestamps, also across a gap and a reset",
          "[control][block-time]") {
    const auto block_ms = GENERATE(200U, 250U, 1000U, 2000U);
    conductor::control::BlockTime time;
    CHECK_FALSE(time.median());
    for (const std::uint64_t first : {103U, 501U, 490U}) {
        for (auto number = first; number < first + 12; ++number)
            time.block_stored(number, 1'700'000'000 + number * block_ms / 1000);
        CHECK(time.median() == std::chrono::milliseconds{block_ms});
    }
}
