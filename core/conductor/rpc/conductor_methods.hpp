// Registers op-conductor's read methods, the commit method, `health_status` and `rpc_modules`
// (docs/rpc.md#methods). methods.hpp explains where a new method belongs.
#pragma once

#include <functional>
#include <string>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/rpc/commit_handler.hpp"
#include "core/conductor/rpc/methods.hpp"

namespace conductor::rpc {

/// All arguments must outlive the table. Call add_server_methods() last, because it records the namespaces that
/// `rpc_modules` returns. While `probing` is true, `conductor_leader` hides the lease (order::ProbeNode).
/// While `membership_unread` is true, `conductor_clusterMembership` fails.
void add_read_methods(MethodTable& table, const control::RaftView& cluster, const control::ControlView& control,
                      const std::function<bool()>& probing = {},
                      const std::function<bool()>& membership_unread = {});
void add_commit_method(MethodTable& table, CommitHandler& commits);
void add_server_methods(MethodTable& table, const std::string& version);

}  // namespace conductor::rpc
