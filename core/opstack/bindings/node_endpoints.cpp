#include "core/opstack/bindings/node_endpoints.hpp"

#include <algorithm>

namespace conductor::opstack {

namespace {

Result<http::Endpoint, ErrorText> with_tls_of(std::string_view endpoint, const std::string& url,
                                              const config::PluginTables& plugins) {
    if (url.empty()) return ErrorText{"it is not set"};
    const auto named = std::ranges::find(plugins.endpoints, endpoint, &config::Endpoint::name);
    if (named == plugins.endpoints.end()) return http::read_endpoint(url, "");
    return http::read_endpoint(url, named->ca, named->cert, named->key);
}

}  // namespace

Result<http::Endpoint, ErrorText> consensus_node(const config::Settings& settings) {
    return with_tls_of("node", settings.node.url, settings.plugins);
}

Result<http::Endpoint, ErrorText> execution_node(const config::Settings& settings) {
    return with_tls_of("execution", settings.execution.url, settings.plugins);
}

Result<rpc::NodeUpstream::Nodes, ErrorText> proxied_nodes(const config::Settings& settings) {
    const auto execution = execution_node(settings);
    if (!execution) return ErrorText{"execution.rpc: " + execution.error().text};
    const auto consensus = consensus_node(settings);
    if (!consensus) return ErrorText{"node.rpc: " + consensus.error().text};
    return rpc::NodeUpstream::Nodes{*execution, *consensus};
}

}  // namespace conductor::opstack
