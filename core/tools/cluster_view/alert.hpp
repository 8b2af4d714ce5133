// A problem in the form in which observers are told of it, and in which the members remember that. Pure; any
// thread.
#pragma once

#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

[[nodiscard]] Alert as_alert(const Problem& problem);
/// For two states of one problem: a reader who knows the one also knows the other.
[[nodiscard]] bool says_the_same(const Alert& one, const Alert& other);
/// Limits its texts, because every report and the saved state carry them.
[[nodiscard]] Alert shortened(Alert alert);

}  // namespace conductor::cluster_view
