#include "core/tools/conductorctl/plugins/lookup.hpp"

#include <algorithm>
#include <ostream>
#include <system_error>

#include "core/config/tables.hpp"
#include "core/plugin/common/text.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

namespace fs = std::filesystem;

plugin::Registry registry_of(const Context& context) {
    auto settings = plugin::registry_settings(context.local_daemon().settings.values);
    const auto given = context.list("--directory");
    settings.directories.insert(settings.directories.begin(), given.begin(), given.end());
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
    const auto registry = registry_of(context);
    for (const auto& found : registry.installed()) {
        ids.push_back(found.note.id);
        if (found.note.id != plugin) continue;
        for (const auto& file : registry.hidden_by(found))
            context.err << "warning: " << plugin::sanitize_text(file.string()) << " is hidden by "
                        << plugin::sanitize_text(found.file.string()) << '\n';
        return ChosenLibrary{found.file, {found.note}, found.bundled};
    }
    throw CommandError{"plugin \"" + plugin + "\" is not installed" + config::suggestion(plugin, ids, ";") +
                           " a library can also be named by its path",
                       "conductorctl plugin list"};
}

plugin::Rehearsal rehearsal_of(const Context& context) {
    const auto settings = context.local_daemon().settings;
    return {settings.values, settings.plugins};
}

Result<const plugin::Library*, ErrorText> load_for_rehearsal(const plugin::Rehearsal& rehearsal,
                                                             const ChosenLibrary& chosen) {
    const auto notes = plugin::read_notes(chosen.file);
    if (!notes) return notes.error();
    const auto copy = plugin::copy_library(chosen.file);
    if (!copy) return copy.error();
    if (const auto dropped = rehearsal.drop_rights_and_variables(); !dropped) return dropped.error();
    return plugin::load_library(*copy, *notes);
}

std::string refusal(const Context& context, const ChosenLibrary& chosen) {
    const auto registry = registry_of(context);
    std::string reason;
    for (const auto& note : chosen.notes) {
        const auto checked =
            registry.check_installed({note.id, note.kind, {}, {}, {}}, {chosen.file, note, chosen.bundled});
        if (checked) return {};
        reason = "it " + checked.error().text;
    }
    return reason;
}

std::vector<config::TomlEntry> options_from_set(const plugin::Library& library,
                                                const plugin::Descriptor& descriptor,
                                                const std::vector<std::string>& values) {
    std::vector<config::TomlEntry> out;
    for (const auto& assignment : values) {
        const auto equals = assignment.find('=');
        const auto key = assignment.substr(0, equals);
        const auto text = equals == std::string::npos ? std::string{} : assignment.substr(equals + 1);
        const auto* spec = descriptor.option(key);
        const bool of_other_plugin = std::ranges::any_of(
            library.plugins, [&](const auto& other) { return other.option(key) != nullptr; });
        if (spec == nullptr && of_other_plugin) continue;
        const plugin::OptionSpec unknown;
        const auto& like = spec == nullptr ? unknown : *spec;
        const auto value = plugin::option_from_text(like, text);
        const auto before = std::ranges::find(out, key, &config::TomlEntry::key);
        if (!like.list)
            out.push_back({key, {}, value});
        else if (before == out.end())
            out.push_back({key, {}, {{}, config::TomlArray{value}}});
        else
            std::get<config::TomlArray>(before->node.content).push_back(value);
    }
    return out;
}

}  // namespace conductor::conductorctl
