// `plugin list`: the installed libraries, with the state that the daemon reports for their instances.
#include <filesystem>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/text.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"

namespace conductor::conductorctl {
namespace {

/// `conductor.health-check/1` becomes `health-check`.
std::string short_kind(const std::string& kind) {
    const auto dot = kind.find('.');
    const auto slash = kind.rfind('/');
    return plugin::sanitize_text(dot == std::string::npos ? kind : kind.substr(dot + 1, slash - dot - 1));
}

/// The daemon may know the file by a relative path or through a link.
bool same_file(const std::string& reported, const std::filesystem::path& installed) {
    std::error_code error;
    return reported == installed.string() || std::filesystem::equivalent(reported, installed, error);
}

/// With several instances, each state is preceded by the instance's name.
std::string state_of(const plugin::Installed& found, const json::View& instances) {
    std::string state;
    std::vector<std::string> named;
    for (const auto& instance : instances.elements()) {
        const auto path = instance["path"].string().value_or("");
        if (instance["id"].string() != found.note.id || (!path.empty() && !same_file(path, found.file)))
            continue;
        state = instance["state"].string().value_or("");
        named.push_back(instance["instance"].string().value_or("") + ": " + state);
    }
    if (!named.empty()) return named.size() == 1 ? state : text::join(named, "; ");
    if (!plugin::speaks_abi(found.note.abi_major, found.note.abi_minor))
        return "for ABI " + plugin::abi_of(found.note) + ", this is " + plugin::own_abi();
    return "installed";
}

}  // namespace

int plugin_list(const Context& context) {
    std::string instances, problem;
    try {
        Session session{context};
        const auto& daemon = session.first_contact().conductor;
        const auto response = session.call(daemon, "conductor_plugins");
        if (!response) throw session.explain(daemon, "conductor_plugins", response);
        instances = *response;
    } catch (const CommandError& error) {
        problem = error.what();
    }

    Table table{{"id", "kind", "version", "abi", "from", "state"}};
    for (const auto& found : registry_of(context).installed())
        table.add({plugin::sanitize_text(found.note.id), short_kind(found.note.kind),
                   plugin::sanitize_text(found.note.version), plugin::abi_of(found.note),
                   found.bundled ? "bundled" : found.file.parent_path().string(),
                   state_of(found, json::View::parse(instances))});
    context.out << table.in(context.format);
    if (problem.empty()) return exit_ok;
    return context.report(CommandError{"the state of the plugins is unknown: " + problem, {}, exit_ok});
}

}  // namespace conductor::conductorctl
