#include "core/tools/cluster_view/attention.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

constexpr int sightings_to_tell = 3;
constexpr int sightings_of_election = 5;

}  // namespace

std::string key_of(const Problem& problem) {
    const auto same = kind_of(problem.code).same;
    if (same == Same::halt) return "stopped";
    return text::concat(name_of(same == Same::health ? Code::unhealthy : problem.code), "/",
                        problem.particulars.subject, "/", problem.member);
}

bool is_part_of_maintenance(const Problem& problem, const std::set<std::string>& drained) {
    return !problem.critical && drained.contains(problem.member);
}

bool is_explained(const Problem& problem, const std::set<std::string>& drained) {
    return is_part_of_maintenance(problem, drained) || problem.effect_of;
}

bool is_election_beside_blocks(const Problem& problem) {
    return problem.code == Code::no_leader && !problem.stopped;
}

void Streak::note(Instant now, const Problem& problem) {
    needed_ = is_election_beside_blocks(problem) ? sightings_of_election : sightings_to_tell;
    if (now - std::exchange(last_, now) >= shortest_calm + look_interval) reset();
    if (count_ < needed_) due_ = now;
    count_ = std::min(count_ + 1, needed_);
}

std::optional<Instant> Streak::lasts_since() const {
    return count_ < needed_ ? std::nullopt : std::optional{due_};
}

}  // namespace conductor::cluster_view
