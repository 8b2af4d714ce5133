// Builds the options of the Raft node, the store and the servers from the configuration.
#pragma once

#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/rpc/routes.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/startup/descriptor_plan.hpp"
#include "core/lib/http/server.hpp"
#include "core/raft/node/raft_links.hpp"
#include "core/raft/storage/log_store.hpp"

namespace conductor::daemon {

/// For the process's current limit.
[[nodiscard]] DescriptorPlan descriptor_plan(const config::Settings& settings);

/// `header` is this member's address in the header of Raft messages.
[[nodiscard]] chain_log::Options raft_node_options(const config::Settings& settings, const std::string& header);
[[nodiscard]] raft_node::RaftLinks::Options link_options(const config::RaftSettings& raft);
[[nodiscard]] storage::StoreOptions store_options(const config::Settings& settings);
[[nodiscard]] rpc::RouteOptions route_options(const config::Settings& settings, const std::string& version);
[[nodiscard]] http::HttpServerOptions rpc_server_options(const config::RpcSettings& rpc);
[[nodiscard]] http::HttpServerOptions metrics_server_options(const config::MetricsSettings& metrics);

}  // namespace conductor::daemon
