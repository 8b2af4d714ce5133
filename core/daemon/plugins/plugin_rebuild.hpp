// Replaces an instance by one with new options (docs/plugins.md#reload). The new instance starts, takes over
// between two calls, and the old one is stopped. If the new one fails, the old one stays. With CONDUCTOR_SINGLE
// the old one stops first, and is created again if the new one fails. Every step is asynchronous and has a time
// limit. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>

#include "core/plugin/health_check.hpp"
#include "core/plugin/instance.hpp"

namespace conductor::daemon {

struct RebuildLimits {
    std::chrono::milliseconds open{5000};
    std::chrono::milliseconds free{5000};  ///< wait for the running call to return
    std::chrono::milliseconds stop{2000};
};

class Rebuild : public std::enable_shared_from_this<Rebuild> {
public:
    struct Place {
        plugin::Instance& slot;
        plugin::HealthCheck* port;  ///< null unless the plugin is a health check
        /// Creates an unopened instance, which lives until `dismiss`.
        std::function<plugin::Instance&(const plugin::OptionValues&)> make;
        std::function<void(plugin::Instance&)> dismiss;
        std::function<bool()> over;  ///< true during shutdown: no further step starts
    };
    /// Gets the error, or an empty string if the new instance is running.
    using Done = std::function<void(std::string)>;

    /// `done` is called once, unless the daemon shuts down first.
    static void begin(boost::asio::io_context& core, Place place, plugin::OptionValues was,
                      plugin::OptionValues is, Done done, RebuildLimits limits = {});

    Rebuild(boost::asio::io_context& core, Place place, plugin::OptionValues was, plugin::OptionValues is,
            Done done, RebuildLimits limits);

private:
    using Then = void (Rebuild::*)();
    using Opened = void (Rebuild::*)(std::string);

    void run();
    void open(const plugin::OptionValues& options, Opened then);
    void when_free(Then then);
    void poll_free(Then then);
    void opened_beside(std::string failure);
    void exchange();
    void old_goes_first();
    void old_gone(bool ended);
    void opened_alone(std::string failure);
    void opened_again(std::string failure);
    void swap_in();
    void close_replacement();
    void end(std::string why);

    Place place_;
    plugin::OptionValues was_;
    plugin::OptionValues is_;
    Done done_;
    RebuildLimits limits_;
    boost::asio::steady_timer time_limit_;
    bool waits_{false};
    plugin::Instance* replacement_{nullptr};
    std::string failure_;  ///< error of the new instance
};

}  // namespace conductor::daemon
