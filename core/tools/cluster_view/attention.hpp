// Which problems deserve a person's attention. The notifications (problem_feed.hpp) and the metrics for the
// pager (alarms.hpp) both go by these rules. Pure.
#pragma once

#include "core/lib/base/clock.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

/// Between two diagnoses, while there is a problem.
inline constexpr std::chrono::seconds look_interval{2};
/// A problem is over if no diagnosis has had it for so long.
inline constexpr Duration shortest_calm = std::chrono::seconds{5};

/// Problems with the same key are one problem that goes on, even if its code changes.
[[nodiscard]] std::string key_of(const Problem& problem);
/// `drained` comes from Maintenance::look().
[[nodiscard]] bool is_part_of_maintenance(const Problem& problem, const std::set<std::string>& drained);
/// Maintenance or another problem explains it.
[[nodiscard]] bool is_explained(const Problem& problem, const std::set<std::string>& drained);
/// When the majority returns to an override, it elects a leader while the blocks keep coming. That takes longer
/// than a failover, and does not count towards the short stop at the end of the override.
[[nodiscard]] bool is_election_beside_blocks(const Problem& problem);

/// The diagnoses in a row that have had one problem.
class Streak {
public:
    void note(Instant now, const Problem& problem);
    void reset() { count_ = 0; }
    /// Since when the problem has lasted longer than a failover or a restart. Empty until then.
    [[nodiscard]] std::optional<Instant> lasts_since() const;

private:
    Instant last_{};
    Instant due_{};
    int count_{0};
    int needed_{1};
};

}  // namespace conductor::cluster_view
