// Turns one member's repeated diagnoses into alarms: the problems that deserve attention by attention.hpp, as
// the alert rules select them (docs/monitoring.md#alarms). Pure.
#pragma once

#include "core/tools/cluster_view/attention.hpp"

namespace conductor::cluster_view {

/// Why the chain stands. All problems with a name here are one alarm.
enum class Halt : std::uint8_t {
    none,
    no_leader,  ///< this member may also be cut off from a working cluster
    no_sequencer,
};

struct Alarm {
    Code code{};
    bool critical{false};
    std::string member{};
    Halt halt{Halt::none};
    Duration age{};  ///< from its first diagnosis to its latest one
};

class Alarms {
public:
    /// Call it with each diagnosis, and every `look_interval` unless is_calm().
    [[nodiscard]] std::vector<Alarm> look(Instant now, const Cluster& cluster,
                                          const std::vector<Problem>& problems,
                                          const std::set<std::string>& drained);
    /// No alarm is about to begin or to end, and none is critical.
    [[nodiscard]] bool is_calm() const;

private:
    struct Watch {
        Instant first{};
        Instant last{};
        Streak streak{};
        Streak other_halt{};  ///< the name of a halt changes only if the other name lasts too
        Alarm alarm{};
    };

    std::map<std::string, Watch> watches_;
    Instant looked_at_{};
};

}  // namespace conductor::cluster_view
