// Registers the methods with which an operator changes the control loop, the membership or the leader
// (docs/design/rpc.md#methods). Each waits for its outcome without blocking the network thread.
#pragma once

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/control/reload.hpp"
#include "core/conductor/rpc/methods.hpp"

namespace conductor::rpc {

/// All arguments must outlive the table. Call these functions before add_server_methods().
void add_control_methods(MethodTable& table, control::ControlOperator& control);
/// With `compat_go`, `conductor_transferLeader` succeeds on a follower, and responses contain no `warning`.
void add_cluster_methods(MethodTable& table, control::ClusterOperator& cluster, bool compat_go = false);
/// `conductor_reload`. This method and the next two are registered only with `rpc.enable-admin`.
void add_reload_method(MethodTable& table, control::ConfigReloader& reloader);
/// `conductor_effectiveConfig`. `effective` is JSON with masked secrets. The method has Access::write and is
/// audited, because it reveals every host that the conductor connects to.
void add_config_method(MethodTable& table, std::string effective);
/// `conductor_resetUnsafeHead`.
void add_reset_method(MethodTable& table, control::ClusterOperator& cluster);

}  // namespace conductor::rpc
