// Reads from a member what the rules of `conductor_callNode` need to know. Pure; core thread.
#pragma once

#include "core/conductor/member/member.hpp"
#include "core/opstack/bindings/node_call_rule.hpp"

namespace conductor::opstack {

/// Leaves `admin_enabled` to the caller.
[[nodiscard]] inline NodeCallFacts node_call_facts(member::Member& member) {
    const auto& orders = member.orders().orders();
    return {.paused = member.loop().paused(),
            .overridden = orders.state().overridden.has_value(),
            .override_ending = orders.ending(),
            .override_ended = orders.state().ended.has_value(),
            .leads = member.readiness().holds_lease(),
            .leader_known = !member.readiness().leader().id.empty(),
            .needs_probe = orders.needs_probe(member.order_facts()) &&
                           member.loop().policy().protections().probes_override,
            .foreign_node = member.has_foreign_node(),
            .owes_stop = !member.keeps_off_node()};
}

}  // namespace conductor::opstack
