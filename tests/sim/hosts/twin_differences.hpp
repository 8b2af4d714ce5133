// The kinds of events in which the defaults may be worse than their twin. Each has its row in
// docs/design/differences.md#where-op-conductor-does-better.
#pragma once

#include "twin_run.hpp"

namespace conductor::sim::hosts {

/// The name of the kind that explains why `own` is worse; empty if none does.
[[nodiscard]] std::string listed_difference(Script script, const Figures& own, const Figures& twin);

inline constexpr unsigned counted_seeds = 20'000;

/// How many of the first `counted_seeds` seeds have this kind. A new standing condition changes that.
[[nodiscard]] unsigned counted_with(const std::string& kind);

}  // namespace conductor::sim::hosts
