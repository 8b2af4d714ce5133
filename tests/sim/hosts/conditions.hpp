// Standing conditions: mistakes and weaknesses that a cluster lives with, and that must not turn an ordinary
// fault into a halt (tests/sim/README.md#standing-conditions). A seed draws them apart from its faults, so the
// judges try each rule beside all of them. conditions.cpp has the table.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node.hpp"

namespace conductor::sim::hosts {

struct Condition {
    enum class Kind : std::uint8_t {
        stray_caller,
        wrong_url,
        slow_node,
        no_reserve,
        certificate,
        short_report,
        late_publication,
        engine_gate
    };
    /// The hosts that have it, by their roles at its beginning.
    enum class Reach : std::uint8_t { leader, first_standby, second_standby, standbys, all };

    Kind kind{};
    std::size_t form{0};  ///< its row in the table
    Reach reach{};
    Duration delay{};  ///< of each call of a slow node
};
using Conditions = std::vector<Condition>;

/// Up to three, and none for a quarter of the seeds. Some seeds draw the rows with a share of their own
/// besides.
[[nodiscard]] Conditions draw_conditions(std::uint64_t seed);
[[nodiscard]] std::string to_text(const Condition& condition);
/// Its hosts build nothing, although they pass their gates.
[[nodiscard]] bool keeps_from_building(const Condition& condition);
[[nodiscard]] bool answers_as_op_conductor(const Condition& condition);
[[nodiscard]] bool answers_as_last_release(const Condition& condition);
/// Its hosts may report no recent head of the cluster's chain.
[[nodiscard]] bool hides_head(const Condition& condition);
[[nodiscard]] bool fails_a_gate(const Condition& condition);

/// The cluster must be running, with its leader first in `hosts`. This takes a few seconds.
void begin_conditions(const Conditions& conditions, const std::vector<Host*>& hosts);
/// Ends what `status` cannot advise on. A member that is down or drained stays so.
void end_conditions(const std::vector<Host*>& hosts);

}  // namespace conductor::sim::hosts
