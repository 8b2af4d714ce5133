// The report names a refused start by the control loop's own word for it.
#include "core/conductor/report/names.hpp"
#include "tests/unit/control/support.hpp"

using namespace conductor;

TEST_CASE("every refusal of a start has a reason in the report", "[member][report]") {
    for (int value = 0; value <= static_cast<int>(control::StartRefusal::peer_silent); ++value) {
        const std::string_view name = name_of(static_cast<control::StartRefusal>(value));
        CHECK(to_text(report::read_start_reason(name)) == name);
    }
}
