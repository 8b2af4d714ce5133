// The interface for reloading the configuration at run time (docs/plugins.md#reload). The daemon implements it.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace conductor::control {

/// The result of a reload. An unchanged plugin instance is in none of the lists.
struct ReloadReport {
    std::vector<std::string> problems;       ///< if not empty, the reload was refused and nothing has changed
    std::vector<std::string> reloaded;       ///< running with the new options
    std::vector<std::string> kept;           ///< the new instance failed and the old one runs; see the log
    std::vector<std::string> needs_restart;  ///< changed in a way that cannot be applied at run time
    std::vector<std::string> options;        ///< changed options of the daemon, which need a restart
    std::vector<std::string> applied;        ///< options of the daemon whose new value or file is in effect
    std::vector<std::string> added{};
    std::vector<std::string> removed{};
};

class ConfigReloader {
public:
    virtual ~ConfigReloader() = default;
    /// Any thread; never blocks. `done` runs once on the core thread, unless the process ends first.
    virtual void reload(std::function<void(ReloadReport)> done) = 0;
};

}  // namespace conductor::control
