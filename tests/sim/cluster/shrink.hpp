// Reduces a failing seed to the smallest run that breaks the same rule: fewer members, fewer faults, less time.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "plan.hpp"

namespace conductor::sim {

/// The result of one run.
struct Outcome {
    std::optional<std::string> fault;  ///< the violation; empty if the run passed
    Duration elapsed{};
    std::array<std::uint64_t, trouble_count> drawn{};  ///< troubles of each kind
    unsigned voters{0};
    unsigned spares{0};
    std::bitset<trouble_count> troubles;
};

/// The name of the broken rule: the text before the first colon.
[[nodiscard]] std::string rule_of(const std::string& fault);

struct ShrinkResult {
    Reduction reduction;
    Outcome outcome;
    std::size_t runs{0};
};
/// `run` must fail with `from`. Never makes more than `max_runs` runs.
[[nodiscard]] ShrinkResult shrink(const Reduction& from, const std::function<Outcome(const Reduction&)>& run,
                                  std::size_t max_runs);

}  // namespace conductor::sim
