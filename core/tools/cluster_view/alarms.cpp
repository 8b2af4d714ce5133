#include "core/tools/cluster_view/alarms.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

// Without a leader, every other critical problem is a cause or an effect of that, unless the chain may fork.
Halt halt_of(const Cluster& cluster, const std::vector<Problem>& problems, const Problem& problem) {
    if (!problem.critical || problem.code == Code::two_sequencers || problem.code == Code::stranger)
        return Halt::none;
    if (lacks_leader(cluster, problems)) return Halt::no_leader;
    const bool stands =
        problem.stopped || kind_of(problem.code).same == Same::halt || problem.code == Code::override_held;
    return stands ? Halt::no_sequencer : Halt::none;
}

}  // namespace

std::vector<Alarm> Alarms::look(Instant now, const Cluster& cluster, const std::vector<Problem>& problems,
                                const std::set<std::string>& drained) {
    looked_at_ = now;
    for (const auto& problem : problems) {
        if (is_explained(problem, drained)) continue;
        const auto halt = halt_of(cluster, problems, problem);
        const auto key =
            halt != Halt::none ? "halt" : text::concat(key_of(problem), problem.critical ? "!" : "");
        const auto [entry, is_new] = watches_.try_emplace(key, Watch{.first = now});
        auto& watch = entry->second;
        if (!is_new && watch.last == now) continue;
        watch.last = now;
        const bool is_raised = watch.streak.lasts_since().has_value();
        if (!is_raised) watch.streak.note(now, problem);
        if (halt != watch.alarm.halt) watch.other_halt.note(now, problem);
        if (!is_raised || halt == watch.alarm.halt || watch.other_halt.lasts_since()) {
            watch.alarm = {problem.code, problem.critical, problem.member, halt};
            watch.other_halt.reset();
        }
        watch.alarm.age = now - watch.first;
    }
    std::erase_if(watches_, [&](const auto& entry) { return now - entry.second.last >= shortest_calm; });
    std::vector<Alarm> out;
    for (const auto& [key, watch] : watches_)
        if (watch.streak.lasts_since()) out.push_back(watch.alarm);
    return out;
}

bool Alarms::is_calm() const {
    return std::ranges::all_of(watches_, [&](const auto& entry) {
        const auto& watch = entry.second;
        return watch.last == looked_at_ && watch.streak.lasts_since() && !watch.alarm.critical;
    });
}

}  // namespace conductor::cluster_view
