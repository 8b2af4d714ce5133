// The effective configuration as JSON, for the log and the admin RPC. It contains no secrets: URLs are masked
// and plugin options are omitted. Pure.
#pragma once

#include <string>

#include "core/config/file.hpp"
#include "core/config/resolved.hpp"

namespace conductor::config {

/// `{"options":{"raft.join":{"value":"auto","from":"default"},…},"health":[…],…}`, options sorted by name. An
/// option that overrides the network profile also has that value as `profile`.
[[nodiscard]] std::string effective_json(const Resolved& values, const FileContents& file,
                                         const std::vector<PeerRpc>& peers);

}  // namespace conductor::config
