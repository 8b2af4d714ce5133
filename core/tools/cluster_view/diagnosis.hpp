// Finds the problems of a cluster in its members' reports, each with the command that fixes it. Pure; any
// thread.
#pragma once

#include <set>

#include "core/tools/cluster_view/advice.hpp"
#include "core/tools/cluster_view/catalogue.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/cluster_view/fitness.hpp"

namespace conductor::cluster_view {

/// A volume with less is almost full.
inline constexpr std::uint64_t least_free_bytes = std::uint64_t{128} << 20U;

/// What tells problems with one code apart.
struct Particulars {
    std::string subject{};  ///< the plugin instance that it is about, or the other end of a link
    /// Facts of the reports, such as the failing gates. They must not change while the fault stays the same.
    std::set<std::string> causes{};
};

struct Problem {
    bool critical{false};  ///< the chain has stopped or may fork
    Code code{};
    std::string member{};  ///< empty: the whole cluster
    std::string text{};
    std::string fix{};
    bool needs_doctor{false};  ///< the reports do not show the cause, so `fix` only refers to `doctor`
    Advice advice{};           ///< `fix` as data
    bool stopped{false};       ///< the chain has stopped
    Particulars particulars{};
    std::optional<Code> effect_of{};  ///< an earlier problem that explains it
    std::string group_key{};          ///< equal in the problems that one cause has given several members
};

/// Critical problems first, and causes before their effects: the advice of the first problem is the next step.
/// It neither forks the chain nor stops a running one. Empty: the chain runs, and every voter could take over.
[[nodiscard]] std::vector<Problem> diagnose(const Cluster& cluster);

/// `unpublished`: blocks are stored, but reach no standby's node.
enum class ChainState : std::uint8_t { running, unpublished, stopped, unknown };
/// `problems` are those of diagnose().
[[nodiscard]] ChainState chain_state(const Cluster& cluster, const std::vector<Problem>& problems);

/// No member leads, and none follows a leader that merely cannot be asked from here.
[[nodiscard]] bool lacks_leader(const Cluster& cluster, const std::vector<Problem>& problems);

}  // namespace conductor::cluster_view
