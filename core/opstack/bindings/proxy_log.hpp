// op-conductor's log lines about the methods that it proxies. Any thread.
#pragma once

#include <string>
#include <vector>

#include "core/conductor/rpc/observer.hpp"
#include "core/lib/runtime/log_allowance.hpp"

namespace conductor::opstack {

/// One line for each of op-conductor's namespaces that has a method in `methods`.
void log_namespaces(const std::vector<std::string>& methods);
/// Does nothing for most methods.
void log_proxied_call(const rpc::CallRecord& record, LogAllowance& warnings);

}  // namespace conductor::opstack
