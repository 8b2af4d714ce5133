// Calls a transfer strategy plugin: passes the last known state of each member and returns the ranked targets.
// Core thread; calls back through Post.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/action.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/plugin/kinds/instance.hpp"

namespace conductor::plugin {

using control::Cause;
using peer_status::Health;
using peer_status::Tristate;

struct TransferMember {
    ServerId id;
    std::string address;
    bool voter{false};
    Health health{Health::unknown};
    Tristate paused{Tristate::unknown};
    Tristate overridden{Tristate::unknown};
    Tristate ready{Tristate::unknown};
    std::optional<BlockNumber> head;                      ///< of its execution layer
    std::optional<std::chrono::nanoseconds> heard_age;    ///< since its last answer; empty: never
    std::optional<std::chrono::nanoseconds> failure_age;  ///< since a transfer to it failed; empty: never
};

struct TransferRequest {
    Cause cause{Cause::unhealthy};
    ServerId own;                     ///< this leader; must be in `members`
    std::optional<BlockNumber> head;  ///< the replicated head
    std::vector<TransferMember> members;
};

class LeaderTransfer {
public:
    using Done = std::function<void(Result<std::vector<ServerId>, CallError>)>;

    explicit LeaderTransfer(Instance& instance) : instance_{instance} {}
    /// Returns distinct voters other than `own`, best first. If the list is empty, Raft chooses the target.
    void rank(TransferRequest request, Instance::Limit limit, Done done);
    [[nodiscard]] const std::string& id() const noexcept { return instance_.descriptor().id; }

private:
    Instance& instance_;
};

}  // namespace conductor::plugin
