// Registers the methods with which an operator changes the control loop, the membership or the leader
// (docs/rpc.md#methods). Each waits for its outcome without blocking the network thread.
#pragma once

#include <functional>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/control/reload.hpp"
#include "core/conductor/rpc/methods.hpp"

namespace conductor::rpc {

/// All arguments must outlive the table. Call these functions before add_server_methods().
void add_control_methods(MethodTable& table, control::ControlOperator& control,
                         const control::ControlView& state);
/// With `compat_go`, `conductor_transferLeader` succeeds on a follower, and responses contain no `warning`.
void add_cluster_methods(MethodTable& table, control::ClusterOperator& cluster, bool compat_go = false);
/// `conductor_reload`. This method and the next are registered only with `rpc.enable-admin`.
void add_reload_method(MethodTable& table, control::ConfigReloader& reloader);
/// `conductor_effectiveConfig`. `effective` is JSON with masked secrets. The method has Access::write and is
/// audited, because it reveals every host that the conductor connects to.
void add_config_method(MethodTable& table, std::string effective);
/// Tells its argument, on any thread, whether a reset is allowed now.
using ResetGate = std::function<void(std::function<void(bool)>)>;
/// `conductor_resetUnsafeHead`. While a `gate` is closed, the method does not exist for its callers.
void add_reset_method(MethodTable& table, control::ClusterOperator& cluster, ResetGate gate = {});

}  // namespace conductor::rpc
