// `conductor_diagnostics` (docs/design/doctor.md#the-rpc-method): the facts for `conductorctl doctor` that only
// this member can measure. The method has no parameters and contacts only configured addresses. Its probes run
// on threads of their own, one of each kind at a time, and their results are reused, so callers cannot load the
// disk or the other members.
#pragma once

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/rpc/methods.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::diagnostics {

/// `cluster` outlives the RPC server.
void add_diagnostics_method(rpc::MethodTable& table, const control::RaftView& cluster, ProbeTargets targets);

}  // namespace conductor::diagnostics
