// Registers the status methods that op-conductor lacks: the state of this member, of the other members, of the
// health checks and of the plugins (docs/rpc.md#methods).
#pragma once

#include "core/conductor/control/status_provider.hpp"
#include "core/conductor/rpc/methods.hpp"

namespace conductor::rpc {

/// `node_status` must outlive the table. Call this before add_server_methods().
void add_status_methods(MethodTable& table, control::StatusProvider& node_status);

/// The result of `conductor_healthReport`. Pure.
[[nodiscard]] std::string report_json(const control::HealthReport& report);

}  // namespace conductor::rpc
