// Two RPC methods for conductorctl. `conductor_status` returns everything that it shows about one member.
// `conductor_bootstrap` creates a cluster without a restart.
#pragma once

#include "core/daemon/control/control_runtime.hpp"
#include "core/rpc/methods.hpp"

namespace conductor::daemon {

/// `runtime` outlives the table.
void add_status_method(rpc::MethodTable& table, ControlRuntime& runtime);
/// `bootstrap` is called on a network thread.
using Bootstrapper = std::function<void(const control::OperatorDone&)>;
void add_bootstrap_method(rpc::MethodTable& table, Bootstrapper bootstrap);

}  // namespace conductor::daemon
