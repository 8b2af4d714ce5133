// Finds the problems that have one cause: those that several members have alike, and the effects of another
// problem. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

/// Sets `effect_of` and `group_key`, and moves each problem to the first one that is like it.
[[nodiscard]] std::vector<Problem> by_cause(const Cluster& cluster, std::vector<Problem> problems);

/// The elements of `all` that are like `problem`, which is one of them.
[[nodiscard]] std::vector<const Problem*> alike_of(const Problem& problem, const std::vector<Problem>& all);
/// The first of these problems, with a text and a fix that name the members of all.
[[nodiscard]] Problem merged(const std::vector<const Problem*>& alike);
/// `text`, and a sentence that the `others` have the same problem.
[[nodiscard]] std::string shared_with(const std::string& text, const std::vector<std::string>& others);
/// For a person: the problems that are alike appear once, unless each needs its own command.
[[nodiscard]] std::vector<Problem> folded(const std::vector<Problem>& problems);

}  // namespace conductor::cluster_view
