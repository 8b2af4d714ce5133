// A library of health checks or observers in a process of its own. To the rest of the host each of its
// instances is an ordinary plugin, whose calls happen to be answered elsewhere. The process ends with the last
// owner. Any thread.
#pragma once

#include "core/plugin/isolation/process.hpp"
#include "core/plugin/loading/registry.hpp"
#include "core/plugin/services/ports.hpp"

namespace conductor::plugin::isolation {

struct Isolated {
    const Library* library{nullptr};  ///< owned by `remote`
    std::shared_ptr<RemoteLibrary> remote{};
    /// False if the library was refused, or has crashed or hung while it was loaded. Its descriptors then have
    /// only what the notes tell, and no call has a result.
    bool loaded{true};
    std::string refusal{};  ///< the error of load_library()
};

/// Starts the process, and waits until it has loaded the library. Throws as start_thread() does.
[[nodiscard]] Isolated isolate(const Launch& launch, const std::vector<Note>& notes,
                               std::shared_ptr<PluginLog> log);

}  // namespace conductor::plugin::isolation
