// The time in which another member does not respond. A restart looks the same, so only a longer absence is
// worth a warning. Pure.
#pragma once

#include <utility>

#include "core/lib/base/clock.hpp"

namespace conductor::raft_node {

struct Absence {
    static constexpr std::chrono::seconds longest_restart{5};

    /// True once.
    [[nodiscard]] bool becomes_warning(Instant now) {
        return now - since >= longest_restart && !std::exchange(warned, true);
    }

    Instant since;
    bool warned{false};
};

}  // namespace conductor::raft_node
