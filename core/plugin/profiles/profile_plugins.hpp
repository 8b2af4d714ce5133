// Asks the plugins of `plugins.profiles` (docs/networks.md#profile-plugins). Each runs once, in a child
// process, and only its answers reach this process. A hang or a crash therefore becomes an error that names the
// plugin, and the daemon never contains the plugin's code. Blocks; one thread at a time.
#pragma once

#include <string>
#include <vector>

#include "core/config/file.hpp"
#include "core/plugin/loading/registry.hpp"
#include "core/plugin/profiles/network_lookup.hpp"

namespace conductor::plugin {

/// Why a daemon would refuse this plugin for one of its networks; empty if it would not. Runs the plugin in
/// this process. A plugin is not asked while the options `given` are invalid or incomplete.
[[nodiscard]] std::string profile_plugin_refusal(const LoadedPlugin& loaded,
                                                 const std::vector<config::TomlEntry>& given);

class NetworkProviders {
public:
    /// Finds the plugins that `values` lists and returns their problems. The first call also asks them for
    /// their names and for `network`; the process must have only one thread then. Later calls, at a reload,
    /// check the libraries on disk and keep the first answers. Unless a daemon `starts` with the answers, the
    /// plugins run as in a rehearsal (rehearsal.hpp).
    [[nodiscard]] std::vector<std::string> choose(const Registry& registry, const config::Resolved& values,
                                                  const config::PluginTables& tables,
                                                  const std::string& network, bool starts);

    /// The plugins that have answered, then the bundled providers.
    [[nodiscard]] std::vector<NetworkProvider> all() const;

private:
    std::vector<NetworkProvider> answered_;
    bool asked_{false};
};

}  // namespace conductor::plugin
