// Loads a plugin library. Loading runs its code, so the caller must check notes and trust first. A library is
// never unloaded, because a thread-local destructor or a hanging call may still need its code. Blocks; not for
// the running core thread.
#pragma once

#include <conductor/plugin.h>

#include <filesystem>
#include <string_view>
#include <vector>

#include "core/lib/base/result.hpp"
#include "core/plugin/loading/descriptor.hpp"
#include "core/plugin/loading/library_copy.hpp"
#include "core/plugin/loading/linked_files.hpp"
#include "core/plugin/loading/note.hpp"

namespace conductor::plugin {

struct Library {
    std::filesystem::path path;
    const conductor_entry* entry{nullptr};  ///< null if another process has loaded it
    std::vector<Descriptor> plugins;
    SharedCopy copy{};
    std::string abi{};
    LinkedFiles linked{};  ///< what this process has loaded for it
};

/// Loads a copy of the file, or returns its library if it was loaded before. New content under an old path is a
/// new library. The result is valid until the process ends. A crash during loading is attributed to `id`, or to
/// the first note if `id` is empty.
///
/// Fails on a linker error, a missing `conductor_plugin_v1`, a wrong magic number, ABI or size, and a
/// descriptor that is malformed or differs from `notes`. The error begins with the path.
[[nodiscard]] Result<const Library*, ErrorText> load_library(const std::filesystem::path& file,
                                                             const std::vector<Note>& notes,
                                                             std::string_view id = {});
[[nodiscard]] Result<const Library*, ErrorText> load_library(const SharedCopy& copy,
                                                             const std::vector<Note>& notes,
                                                             std::string_view id = {});

}  // namespace conductor::plugin
