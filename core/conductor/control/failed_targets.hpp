// The members to which a transfer of leadership has lately failed
// (docs/design/control-loop.md#transfer-of-leadership). It outlasts a term, because a transfer has also failed
// if leadership returns without a block. Invariant: no member stays listed for longer than `memory`. Pure.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/action.hpp"

namespace conductor::control {

class FailedTargets {
public:
    explicit FailedTargets(Duration memory) : memory_{memory} {}

    void failed(Instant now, const ServerId& id) { failed_at_[id] = now; }
    /// `target` is empty if Raft chooses.
    void transfer_sent(const ServerId& target) { unproven_ = target; }
    void other_leader_produced() { unproven_ = {}; }
    void term_began(Instant now) {
        if (!unproven_.empty()) failed(now, std::exchange(unproven_, {}));
    }

    /// For the transfer strategy.
    [[nodiscard]] std::vector<FailedTarget> recent(Instant now) const {
        std::vector<FailedTarget> targets;
        for (const auto& [id, when] : failed_at_)
            if (now - when < memory_) targets.push_back({id, now - when});
        return targets;
    }
    /// A member that reports its state is avoided only for `pause`, because a new report outdates the failure.
    [[nodiscard]] std::vector<ServerId> to_avoid(Instant now, const peer_status::View& peers,
                                                 Duration pause) const {
        std::vector<ServerId> ids;
        for (const auto& [id, age] : recent(now))
            if (const auto* row = peers.find(id); age < pause || !row || !row->known) ids.push_back(id);
        return ids;
    }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    Duration memory_;
    std::map<ServerId, Instant> failed_at_;
    ServerId unproven_;  ///< the target of a transfer that no block has followed
};

}  // namespace conductor::control
