// Which plugins a configuration asks for, in its order, and with which options: what the file names, or without
// a word of it what op-conductor has (plugin-abi §1). Flags that say the same as an option of a bundled plugin
// fill it in where the file does not. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.hpp"
#include "core/config/settings.hpp"
#include "core/plugin/options.hpp"

namespace conductor::daemon {

/// op-conductor's own strategy: it keeps op-conductor's words in the log, too.
inline constexpr const char* round_robin_id = "io.conductord.round-robin";

struct PluginRequest {
    config::PluginInstance instance;
    std::string kind;
    std::string subject;  ///< as messages name it: `health "data-disk"`
};

struct PluginRequests {
    std::vector<PluginRequest> checks;
    PluginRequest driver;
    std::optional<PluginRequest> transfer;
};

/// An endpoint that the flags describe; one of that name in the file stands instead of it.
struct RequestedEndpoint {
    std::string name;
    std::string url;
    Duration timeout{};
};
[[nodiscard]] std::vector<RequestedEndpoint> endpoints_of_flags(const config::Settings& settings);

/// True for a flag that takes effect at a reload, because it sets a live option of a bundled plugin.
[[nodiscard]] bool is_live_plugin_flag(std::string_view name);

/// errors  options that are no options, one sentence each, with their place in front
[[nodiscard]] Result<PluginRequests, std::vector<std::string>> plugin_requests(
    const config::Settings& settings);

}  // namespace conductor::daemon
