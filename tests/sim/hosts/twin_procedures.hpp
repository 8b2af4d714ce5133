// Scripts that operators of op-conductor use to move the sequencer. They make their calls without a pause, and
// repeat none (tests/sim/README.md#twins).
#pragma once

#include <array>
#include <cstdint>
#include <vector>

namespace conductor::sim::hosts {

struct Host;

enum class Procedure : std::uint8_t {
    recovery,          ///< pause all, stop the sequencer, transfer, start the target's sequencer, resume all
    of_two_members,    ///< the same, but only the leader and the target are paused
    after_long_pause,  ///< the same, long after the pauses, and the target is resumed last
    paused_target,     ///< transfer to a paused member, and resume it
    all_paused,        ///< pause all, transfer, resume all
};
inline constexpr std::array procedure_names{"recovery procedure", "procedure of two members",
                                            "procedure after a long pause", "transfer to a paused member",
                                            "transfer while all are paused"};

/// Returns false if the procedure should have worked, and the target does not lead and sequence soon after it.
[[nodiscard]] bool follow_procedure(Procedure procedure, const std::vector<Host*>& hosts, Host& leader,
                                    Host& target);

}  // namespace conductor::sim::hosts
