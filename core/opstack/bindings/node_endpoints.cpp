#include "core/opstack/bindings/node_endpoints.hpp"

#include <algorithm>

namespace conductor::opstack {

namespace {

std::string ca_of(std::string_view endpoint, const config::PluginTables& plugins) {
    const auto named = std::ranges::find(plugins.endpoints, endpoint, &config::Endpoint::name);
    return named == plugins.endpoints.end() ? std::string{} : named->ca;
}

}  // namespace

Result<http::Endpoint, ErrorText> consensus_node(const config::Settings& settings) {
    if (settings.node.url.empty()) return ErrorText{"it is not set"};
    return http::read_endpoint(settings.node.url, ca_of("node", settings.plugins));
}

Result<http::Endpoint, ErrorText> execution_node(const config::Settings& settings) {
    if (settings.execution.url.empty()) return ErrorText{"it is not set"};
    return http::read_endpoint(settings.execution.url, ca_of("execution", settings.plugins));
}

Result<rpc::NodeUpstream::Nodes, ErrorText> proxied_nodes(const config::Settings& settings) {
    const auto execution = execution_node(settings);
    if (!execution) return ErrorText{"execution.rpc: " + execution.error().text};
    const auto consensus = consensus_node(settings);
    if (!consensus) return ErrorText{"node.rpc: " + consensus.error().text};
    return rpc::NodeUpstream::Nodes{*execution, *consensus};
}

}  // namespace conductor::opstack
