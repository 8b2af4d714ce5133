// Turns repeated diagnoses into the beginnings and ends of problems, for one observer
// (docs/design/plugin-contract.md#observers). Each member that has an observer of this name runs a feed. The
// one that has watched longest tells new problems, and a member that has told a beginning also tells the end.
// Pure.
#pragma once

#include "core/lib/base/clock.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

struct ProblemChange {
    bool began{false};
    ToldProblem problem{};
};

class ProblemFeed {
public:
    static constexpr std::chrono::seconds interval{2};

    ProblemFeed(std::string self, std::string observer, std::int64_t unix_ms)
        : self_{std::move(self)}, state_{std::move(observer), unix_ms} {}

    /// Call it every `interval`. `problems` are those of diagnose().
    [[nodiscard]] std::vector<ProblemChange> look(Instant now, const Cluster& cluster,
                                                  const std::vector<Problem>& problems);
    /// For this member's report.
    [[nodiscard]] const ObserverState& state() const { return state_; }

private:
    /// Outlasts its problem, so that a relapse is recognised.
    struct Sightings {
        Instant first{};
        Instant last{};
        int count{0};                            ///< 0: the problem has ended
        Duration calm{std::chrono::seconds{5}};  ///< the problem ends if it is absent for so long
    };

    [[nodiscard]] const ObserverState* state_of(const Member& member) const;
    [[nodiscard]] bool ranks_above_self(const Cluster& cluster, const Member& member) const;
    void note_others(const Cluster& cluster);
    [[nodiscard]] bool is_told(const std::string& key) const;
    [[nodiscard]] bool has_lasted(Instant now, const Problem& problem);
    void age_sightings(Instant now, const Cluster& cluster);

    std::string self_;
    ObserverState state_;
    std::map<std::string, Sightings> sightings_;   ///< by key
    std::map<std::string, ObserverState> others_;  ///< of the members that responded last time
    std::map<std::string, ToldProblem> orphans_;   ///< by key; told by members that are gone
};

}  // namespace conductor::cluster_view
