// Replaces an instance by one with new options or another library (docs/plugins.md#reload). The new instance
// starts, takes over between two calls, and the old one is stopped. If the new one fails, the old one stays.
// With CONDUCTOR_SINGLE the old one stops first, and is created again if the new one fails. Every step is
// asynchronous and has a time limit. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/plugin/kinds/health_check.hpp"
#include "core/plugin/kinds/instance.hpp"

namespace conductor::daemon {

struct RebuildLimits {
    std::chrono::milliseconds open{5000};
    std::chrono::milliseconds free{5000};  ///< wait for the running call to return
    std::chrono::milliseconds stop{2000};
};

struct Rebuild {
    plugin::Instance& slot;
    plugin::HealthCheck* check;  ///< null unless the plugin is a health check
    /// Owns the instances that are being started or stopped, and those that failed to stop.
    std::vector<std::unique_ptr<plugin::Instance>>& replacements;
    const bool& closing;  ///< true during shutdown: no further step starts
    using Make = std::function<std::unique_ptr<plugin::Instance>()>;  ///< an unopened instance
    Make make_old;
    Make make_new;
    /// Gets the error, or an empty string if the new instance is running. Not called during shutdown.
    std::function<void(std::string)> done;
    RebuildLimits limits{};
};

void begin_rebuild(boost::asio::io_context& core, Rebuild rebuild);

/// Destroys an instance of `replacements` that has been closed. One that has not `stopped` stays there.
void end_replacement(std::vector<std::unique_ptr<plugin::Instance>>& replacements,
                     const plugin::Instance& instance, bool stopped);

}  // namespace conductor::daemon
