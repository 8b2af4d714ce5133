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
    std::optional<std::string> fault;  ///< nothing: it broke no rule
    Duration elapsed{};
    std::array<std::uint64_t, trouble_count> drawn{};  ///< troubles of each kind
    unsigned voters{0};
    unsigned spares{0};
    std::bitset<trouble_count> troubles;
};

/// The name of the broken rule: the text before the first colon.
[[nodiscard]] std::string rule_of(const std::string& fault);

struct Least {
    Cut cut;
    Outcome outcome;
    std::size_t runs{0};
};
/// `run` must fail with `from`. Never makes more than `most` runs.
[[nodiscard]] Least shrink(const Cut& from, const std::function<Outcome(const Cut&)>& run, std::size_t most);

}  // namespace conductor::sim
