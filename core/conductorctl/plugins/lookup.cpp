#include "core/conductorctl/plugins/lookup.hpp"

#include <algorithm>
#include <system_error>

#include "core/config/local_daemon.hpp"
#include "core/config/tables.hpp"
#include "core/plugin/trust.hpp"

namespace conductor::conductorctl {

namespace fs = std::filesystem;

plugin::Registry registry_of(const Context& context) {
    plugin::RegistrySettings settings;
    for (const auto& list :
         {context.list("--directory"), context.local_daemon().settings.values.list("plugins.directories")})
        settings.directories.insert(settings.directories.end(), list.begin(), list.end());
    settings.executable = plugin::own_executable();
    return plugin::Registry{std::move(settings)};
}

ChosenLibrary choose(const Context& context, const std::string& plugin) {
    if (plugin.find('/') != std::string::npos || plugin.ends_with(".so")) {
        std::error_code error;
        const auto file = fs::absolute(plugin, error);
        auto notes = value_or_fail(plugin::read_notes(file));
        const auto bundled = plugin::own_executable().parent_path().parent_path() / "lib/conductord/plugins";
        return ChosenLibrary{file, std::move(notes), file.parent_path() == bundled};
    }
    std::vector<std::string> ids;
    for (const auto& found : registry_of(context).installed()) {
        if (found.note.id == plugin) return ChosenLibrary{found.file, {found.note}, found.bundled};
        ids.push_back(found.note.id);
    }
    throw CommandError{"plugin \"" + plugin + "\" is not installed" + config::suggestion(plugin, ids, ";") +
                           " a library can also be named by its path",
                       "conductorctl plugin list"};
}

std::string refusal(const ChosenLibrary& chosen) {
    for (const auto& note : chosen.notes)
        if (!plugin::speaks_abi(note.abi_major, note.abi_minor))
            return "it is for ABI " + plugin::abi_of(note) + "; this conductord speaks ABI " +
                   plugin::own_abi();
    const auto trust = chosen.bundled ? plugin::check_bundled(chosen.file, plugin::own_executable())
                                      : plugin::check_trust(chosen.file, plugin::Trust::root);
    return trust ? "" : trust.error().text;
}

}  // namespace conductor::conductorctl
