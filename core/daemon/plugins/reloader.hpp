// Reloads the configuration (docs/plugins.md#reload). A separate thread reads and validates it, because that
// blocks on the disk. Only a completely valid configuration is applied. One reload runs at a time, and requests
// that arrive meanwhile share the next one. Core thread; reload() may be called from any thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/conductor/control/reload.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/daemon/security/lock_files.hpp"

namespace conductor::daemon {

/// The configuration that a reload has read.
struct ReloadedConfig {
    config::Settings settings;
    std::string effective;  ///< as config::Loaded
};
/// Blocks on the disk. Fails with the same errors as a start.
using ConfigReader = std::function<Result<ReloadedConfig, Problems>()>;

class DaemonReloader final : public control::ConfigReloader {
public:
    struct Dependencies {
        boost::asio::io_context& core;
        PluginManager& plugins;
        ConfigReader read;
        std::string effective;            ///< of the configuration at the start
        config::NetworkSettings network;  ///< at the start
        std::function<void()> began;      ///< notifies the service manager
        /// As ReloadState::reloaded().
        std::function<void(const control::ReloadReport&, bool only_files)> ended;
        /// Returns the options that have changed.
        std::function<std::vector<std::string>(LockFiles)> apply_locks;
        std::function<std::string()> exhausted;  ///< as ShortageWatch::look()
    };
    explicit DaemonReloader(Dependencies deps) : deps_{std::move(deps)} {}
    ~DaemonReloader() override;
    DaemonReloader(const DaemonReloader&) = delete;
    DaemonReloader& operator=(const DaemonReloader&) = delete;

    void reload(std::function<void(control::ReloadReport)> done) override;
    /// Call when the plugins are open. Earlier requests are served now.
    void allow();
    /// The response of `conductor_config`: the options in effect, as in config::Loaded::effective. One whose
    /// change waits for a restart also has its next value as `pending`.
    [[nodiscard]] std::string options_in_effect() const;
    /// No further reload starts.
    void stop() { stopped_ = true; }

private:
    using Done = std::function<void(control::ReloadReport)>;
    struct Read;
    void begin();
    void start_reading();
    void refuse(Problems problems, bool only_files = false);
    void apply(const std::shared_ptr<Read>& read);
    void end(control::ReloadReport report, bool only_files = false);

    Dependencies deps_;
    std::string accepted_{deps_.effective};  ///< the configuration of the last reload that was not refused
    bool allowed_{false};
    bool stopped_{false};
    std::vector<Done> queued_;   ///< requests for the next reload
    std::vector<Done> waiting_;  ///< requests of the running reload; empty if none is running
    std::shared_ptr<Read> read_;
    std::thread thread_;
};

/// The changed options that need a restart. Both arguments are config::Loaded::effective. Pure.
[[nodiscard]] std::vector<std::string> changed_options(std::string_view previous, std::string_view updated);

}  // namespace conductor::daemon
