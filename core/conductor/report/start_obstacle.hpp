// Why a leader does not start its sequencer, as a value that advice can rely on. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace conductor::cluster_view {

/// The names are the codes in `conductor_status`, and never change. `control::StartRefusal` explains them.
enum class StartReason : std::uint8_t {
    unknown,  ///< a code of a later version
    unconfirmed,
    no_first_poll,
    peer_overridden,
    peer_active,
    peer_ahead,
    no_unsafe_head,
    head_unreadable,
    behind,
    not_inserted,
    post_failed,
    post_too_large,
    payload_corrupt,
    fork,
    rival_of_override,
    payload_unavailable,
    commit_failed,
    start_failed,
    left,             ///< the node has left stored blocks, or has twice dropped those that were posted to it
    other_sequencer,  ///< blocks that the log lacks arrive at the leader's stopped node
    peer_silent,      ///< the node is above the log, and `members` answer in Raft but give no report
};

[[nodiscard]] std::string_view code_of(StartReason reason);
[[nodiscard]] StartReason read_start_reason(std::string_view code);

struct StartObstacle {
    StartReason reason{StartReason::unknown};
    std::vector<std::string> members{};  ///< ids of the other members that hold the start back
    friend bool operator==(const StartObstacle&, const StartObstacle&) = default;
};

}  // namespace conductor::cluster_view
