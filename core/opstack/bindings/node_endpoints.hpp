// The endpoints of this member's op-node and execution client, from the configuration.
#pragma once

#include "core/config/settings.hpp"
#include "core/opstack/proxy/node_upstream.hpp"

namespace conductor::opstack {

/// This member's op-node and execution client. With https, the `ca` of `[endpoints.node]` or
/// `[endpoints.execution]` replaces the system's certificate authorities.
[[nodiscard]] Result<http::Endpoint, ErrorText> consensus_node(const config::Settings& settings);
[[nodiscard]] Result<http::Endpoint, ErrorText> execution_node(const config::Settings& settings);
/// An error names the option with the invalid URL.
[[nodiscard]] Result<rpc::NodeUpstream::Nodes, ErrorText> proxied_nodes(const config::Settings& settings);

}  // namespace conductor::opstack
