// Derives the list of plugins and their options from the configuration (docs/plugins.md#default-plugins). Flags
// set those options of bundled plugins that the file leaves out.
#pragma once

#include <string>
#include <vector>

#include "core/config/settings.hpp"
#include "core/lib/base/result.hpp"
#include "core/plugin/loading/options.hpp"
#include "core/plugin/services/blocking_http.hpp"

namespace conductor::opstack {

using Problems = std::vector<std::string>;  ///< each begins with file, line and column if they are known

/// op-conductor's strategy. The daemon writes op-conductor's log lines when it is in use.
inline constexpr const char* round_robin_id = "io.conductord.round-robin";

/// The default check of the head's age.
inline constexpr const char* sync_id = "io.conductord.op-node-sync";

struct PluginRequest {
    config::PluginInstance instance;
    std::string kind;
    std::string subject;                           ///< the instance in messages: `health "data-disk"`
    bool fixed{false};                             ///< only a restart adds or removes it
    bool if_installed{false};                      ///< a default that the core can do without
    std::vector<config::TomlEntry> if_declared{};  ///< options from flags, for any plugin that has them
};

/// The endpoints that flags define. An `[endpoints.…]` table with the same name replaces one.
[[nodiscard]] plugin::HttpEndpoints endpoints_of_flags(const config::Settings& settings);

/// Reads the table's token file, and fails if that is unusable.
[[nodiscard]] Result<plugin::HttpEndpoint, ErrorText> endpoint_of(const config::Endpoint& table);
/// Those of the flags and of the tables. Reads the token files, and fails if one is unusable.
[[nodiscard]] Result<plugin::HttpEndpoints, Problems> endpoints_of(const config::Settings& settings);

/// True for the id of a check that op-conductor has too.
[[nodiscard]] bool is_op_conductor_check(std::string_view id);

/// True for a flag that takes effect at a reload, because it sets a live option of a bundled plugin.
[[nodiscard]] bool is_live_plugin_flag(std::string_view name);

/// The health checks in their order, then the driver, the transfer strategy if there is one, and the
/// observers. A witness has only observers. Fails if there are too many checks or observers.
[[nodiscard]] Result<std::vector<PluginRequest>, Problems> plugin_requests(const config::Settings& settings);

/// The advice that has the plugin of a default check under another name, while no gate has that plugin.
[[nodiscard]] std::vector<std::string> advice_in_place_of_gates(const config::Settings& settings);
/// A gate checks this member's rollup-boost and its builder.
[[nodiscard]] bool checks_builder(const config::Settings& settings);

/// The driver is the bundled one for op-node.
[[nodiscard]] bool drives_op_node(const config::Settings& settings);

}  // namespace conductor::opstack
