// Finds the problems of a cluster in its members' reports, each with the command that fixes it. Pure; any
// thread.
#pragma once

#include "core/tools/cluster_view/advice.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

struct Problem {
    bool critical{false};  ///< the chain has stopped or may fork
    std::string code{};    ///< stable, for programs; docs/monitoring.md lists the codes
    std::string member{};  ///< empty: the whole cluster
    std::string text{};
    std::string fix{};
    bool needs_doctor{false};  ///< the reports do not show the cause, so `fix` only refers to `doctor`
    Advice advice{};           ///< `fix` as data
    bool stopped{false};       ///< the chain has stopped
};

/// Critical problems first. Empty: the chain runs, and every voter could take over.
[[nodiscard]] std::vector<Problem> diagnose(const Cluster& cluster);

/// The advice to restart the member's op-node, with a space at its end, if the node may still be overridden;
/// otherwise empty. Put it before every command that resumes the member.
[[nodiscard]] std::string before_resume(const Member& member);
/// before_resume() and the command.
[[nodiscard]] std::string fix_for_pause(const Member& member);

}  // namespace conductor::cluster_view
