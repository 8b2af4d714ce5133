// The rules of a member that is ready to take over (docs/design/control-loop.md#keeping-a-standby-ready): when
// Feed may post to its node, and what it reports of that node. They keep no state. Pure.
#pragma once

#include "core/conductor/control/feed.hpp"
#include "core/conductor/control/head_attempts.hpp"
#include "core/conductor/control/policy_settings.hpp"

namespace conductor::control {

struct StandbyInputs {
    Instant now;
    const PolicySettings& settings;
    const Situation& situation;
    const HeadAttempts& at_head;
};

[[nodiscard]] bool may_feed(const StandbyInputs& inputs, std::optional<BlockNumber> node_head);
/// Another node is known to have the replicated head.
[[nodiscard]] bool head_is_published(const Situation& situation);
/// Adds what the other members rank this one by, apart from its health and its block timeouts.
void report_rank(const StandbyInputs& inputs, const Feed& feed, peer_status::Status& status);

}  // namespace conductor::control
