#include "core/conductor/control/failed_targets.hpp"

namespace conductor::control {

std::vector<FailedTarget> FailedTargets::recent(Instant now) const {
    std::vector<FailedTarget> targets;
    for (const auto& [id, when] : failed_at_)
        if (now - when < memory_) targets.push_back({id, now - when});
    return targets;
}

std::vector<ServerId> FailedTargets::to_avoid(Instant now, const peer_status::View& peers,
                                              Duration pause) const {
    std::vector<ServerId> ids;
    for (const auto& [id, age] : recent(now))
        if (const auto* row = peers.find(id); age < pause || !row || !row->known) ids.push_back(id);
    return ids;
}

}  // namespace conductor::control
