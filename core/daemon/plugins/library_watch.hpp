// Notices that the library of a running plugin has changed or could no longer be loaded, as after an upgrade or
// the removal of its package. The plugin goes on, so otherwise only the next start would show that. Core
// thread; the disk is read on a thread of its own.
#pragma once

#include <memory>
#include <thread>
#include <vector>

#include "core/conductor/report/report.hpp"
#include "core/daemon/plugins/plugin_plan.hpp"

namespace conductor::daemon {

class LibraryWatch {
public:
    /// Throws std::system_error if the limit of tasks is reached.
    LibraryWatch();
    ~LibraryWatch();
    LibraryWatch(const LibraryWatch&) = delete;
    LibraryWatch& operator=(const LibraryWatch&) = delete;

    /// Call it with each plan that takes effect.
    void follow(const PluginPlan& plan);
    /// As of the last look, which is about a second old.
    [[nodiscard]] std::vector<report::MissingPlugin> missing() const;
    /// The instances that a start needs, and whose file is no longer the library that runs. The bundled plugins
    /// do not count, because one upgrade replaces them and the daemon.
    [[nodiscard]] std::vector<std::string> changed() const;

private:
    struct Shared;
    std::shared_ptr<Shared> shared_;
    std::thread thread_;
};

}  // namespace conductor::daemon
