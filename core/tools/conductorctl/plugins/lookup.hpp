// Finds plugins in the directories that the daemon searches: the configured ones, the bundled one and the local
// one.
#pragma once

#include <string>
#include <vector>

#include "core/plugin/loading/registry.hpp"
#include "core/plugin/process/rehearsal.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

[[nodiscard]] plugin::Registry registry_of(const Context& context);

/// The library that a path or an id names, with its notes.
struct ChosenLibrary {
    std::filesystem::path file;
    std::vector<plugin::Note> notes;
    bool bundled{false};
};
/// Throws if there is no such library.
[[nodiscard]] ChosenLibrary choose(const Context& context, const std::string& plugin);

[[nodiscard]] plugin::Rehearsal rehearsal_of(const Context& context);

/// For a child process: gives up the rights that the daemon lacks, and loads the library. It copies the file
/// before that, so the service's user need not be able to read it.
[[nodiscard]] Result<const plugin::Library*, ErrorText> load_for_rehearsal(const plugin::Rehearsal& rehearsal,
                                                                           const ChosenLibrary& chosen);

/// Why this host's daemon would load none of the chosen plugins; empty if it would load one.
[[nodiscard]] std::string refusal(const Context& context, const ChosenLibrary& chosen);

/// The values of `--set`. Skips the options of the library's other plugins. An option that no plugin has is an
/// error for each.
[[nodiscard]] std::vector<config::TomlEntry> options_from_set(const plugin::Library& library,
                                                              const plugin::Descriptor& descriptor,
                                                              const std::vector<std::string>& values);

}  // namespace conductor::conductorctl
