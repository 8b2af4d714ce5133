// Validates the effective options. Errors that op-conductor or hashicorp/raft also report keep their texts,
// followed by the option's name. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/file.hpp"
#include "core/config/resolved.hpp"

namespace conductor::config {

struct Problem {
    std::string prefix;    ///< `failed to create conductor: invalid config: `
    std::string text;      ///< `missing raft server ID (raft.server.id)`
    std::string origin{};  ///< the flag, variable or key, if the problem is the spelling of its value
};

/// Larger body limits are reduced to this.
inline constexpr std::int64_t largest_body_mb = 256;

/// False for a third-party driver without `node.rpc`.
[[nodiscard]] bool asks_op_node(const Resolved& values, const PluginTables& tables);
/// The required options that are not set, in op-conductor's order. With a third-party driver, the plugins
/// decide which endpoints are required.
[[nodiscard]] std::vector<std::string> missing_options(const Resolved& values, const PluginTables& tables);
/// All other problems, in the order in which op-conductor would find them.
[[nodiscard]] std::vector<Problem> validate(const Resolved& values, const std::vector<PeerRpc>& peers);

/// All problems in one line. Consecutive problems share their prefix.
[[nodiscard]] std::string joined(const std::vector<Problem>& problems);

/// raft.election-timeout with `auto` resolved.
[[nodiscard]] Duration election_timeout_of(const Resolved& values);

/// The URLs of rollupboost.ws-url. A comma inside a query does not separate two URLs.
[[nodiscard]] std::vector<std::string> builder_urls(const Resolved& values);
/// The options that hold the listen addresses of the enabled servers.
[[nodiscard]] std::vector<std::string_view> listen_options(const Resolved& values);

}  // namespace conductor::config
