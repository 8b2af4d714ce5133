// Log lines about states that last: the status line of every minute, and warnings about states that stop the
// chain, or will stop it, until an operator acts. Each warning names the command that ends the state. It
// decides nothing. Pure; core thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/control/state_table.hpp"

namespace conductor::control {

/// Facts that the control loop does not keep.
struct ReminderFacts {
    Term term{};
    ServerId leader{};                               ///< empty if no leader is known
    std::optional<peer_status::Head> node_head{};    ///< empty if the execution client did not respond
    std::optional<peer_status::Head> stored_head{};  ///< the replicated head, read after `node_head`
    std::string address_mismatch{};                  ///< `listed as A, advertises B`, or empty
};

class Reminders {
public:
    /// Call it about once a second. Returns the lines that are due.
    [[nodiscard]] std::vector<Line> check(Instant now, const Situation& situation, const ReminderFacts& facts);
    /// The warning for a shutdown of the last voter that is not paused. `restarts_paused` is the option
    /// `paused`.
    [[nodiscard]] static std::optional<Line> at_shutdown(const Situation& situation, bool restarts_paused);
    /// As of the last check(): this member leads, and its node makes blocks that it does not commit.
    [[nodiscard]] bool publishes_unstored() const { return publishes_unstored_; }

private:
    void compare_heads(const Situation& situation, const ReminderFacts& facts);

    std::map<std::string_view, Instant> due_;  ///< by event, for the states that hold now
    std::optional<peer_status::Head> stored_head_;
    std::optional<BlockNumber> ahead_from_;  ///< the node's head when it was first seen above `stored_head_`
    bool publishes_unstored_{false};
};

}  // namespace conductor::control
