// The read-only RPC method `conductor_status`: everything that conductorctl and the status page show about one
// member, in one response.
#pragma once

#include "core/daemon/control_runtime.hpp"
#include "core/rpc/methods.hpp"

namespace conductor::daemon {

/// `runtime` outlives the table.
void add_status_method(rpc::MethodTable& table, ControlRuntime& runtime);

}  // namespace conductor::daemon
