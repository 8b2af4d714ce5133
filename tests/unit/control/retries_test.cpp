// The wait after a failed action.
#include "core/conductor/control/retries.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a wait that ends early keeps the backoff's length, and a reset does not", "[control][retries]") {
    Retries retries{{.jitter = false}};
    retries.back_off(start_of_time, Urgency::halted);
    CHECK(retries.waits(start_of_time + 49ms));
    CHECK_FALSE(retries.waits(start_of_time + 50ms));
    retries.end_wait();
    CHECK_FALSE(retries.waits(start_of_time));
    retries.back_off(start_of_time, Urgency::halted);
    CHECK(retries.next_try() == start_of_time + 100ms);
    retries.reset();
    retries.back_off(start_of_time, Urgency::halted);
    CHECK(retries.next_try() == start_of_time + 50ms);
}

TEST_CASE("a repeated error is logged every 30 s with its count, and at once after a reset",
          "[control][retries]") {
    Retries retries{{}};
    const auto line_at = [&](Duration time) {
        return retries.failure_line(start_of_time + time, "boom", "", {});
    };
    CHECK(line_at(0s).value().fields.size() == 2);
    CHECK_FALSE(line_at(29s));
    CHECK(line_at(30s).value().fields.back() == LogField{"repeated", std::uint64_t{1}});
    retries.reset();
    CHECK(line_at(31s));
}
