// The kinds of events in which the defaults may be worse than their twin. Each has its row in
// docs/divergence.md#where-op-conductor-does-better.
#pragma once

#include "twin_run.hpp"

namespace conductor::sim::hosts {

/// The name of the kind that explains why `own` is worse; empty if none does.
[[nodiscard]] std::string listed_difference(const Script& script, const Figures& own, const Figures& twin);

}  // namespace conductor::sim::hosts
