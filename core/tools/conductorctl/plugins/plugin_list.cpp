// `plugin list`: the installed libraries, with the state that the daemon reports for their instances.
#include <filesystem>
#include <map>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"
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

using Instances = std::vector<json::View>;

/// Removes the instances of this plugin and file from `all`, and returns them.
Instances take_instances(Instances& all, const plugin::Installed& found) {
    Instances own;
    std::erase_if(all, [&](const json::View& instance) {
        const auto path = instance["path"].string().value_or("");
        const bool matches =
            instance["id"].string() == found.note.id && (path.empty() || same_file(path, found.file));
        if (matches) own.push_back(instance);
        return matches;
    });
    return own;
}

/// With several instances, each state is preceded by the instance's name.
std::string state_of(const plugin::Installed& found, const Instances& instances) {
    std::vector<std::string> states;
    for (const auto& instance : instances)
        states.push_back((instances.size() == 1 ? "" : instance["instance"].string().value_or("") + ": ") +
                         instance["state"].string().value_or(""));
    if (!states.empty()) return text::join(states, "; ");
    if (!plugin::speaks_abi(found.note.abi_major, found.note.abi_minor))
        return "for ABI " + plugin::abi_of(found.note) + ", this is " + plugin::own_abi();
    return "installed";
}

std::vector<std::string> row_of(const plugin::Installed& found, const Instances& instances) {
    const auto on_disk = plugin::sanitize_text(found.note.version);
    std::set<std::string> running;
    for (const auto& instance : instances) running.insert(instance["version"].string().value_or(on_disk));
    const auto version = running.empty() ? on_disk : text::join(running, ",");
    const auto abi = instances.empty() ? std::nullopt : instances.front()["abi"].string();
    return {plugin::sanitize_text(found.note.id),
            short_kind(found.note.kind),
            version,
            abi.value_or(plugin::abi_of(found.note)),
            plugin::is_ours(found.bundled, found.note.id) ? "bundled" : found.file.parent_path().string(),
            state_of(found, instances) + (version == on_disk ? "" : "; the file has " + on_disk)};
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
    auto running = json::View::parse(instances).elements();
    const auto registry = registry_of(context);
    std::map<std::pair<std::string, std::filesystem::path>, std::string> hiding_files;  // by id and file
    for (const auto& found : registry.installed()) {
        auto row = row_of(found, take_instances(running, found));
        if (const auto hiding = hiding_files.find({found.note.id, found.file}); hiding != hiding_files.end()) {
            row.back() += "; hidden by " + plugin::sanitize_text(hiding->second);
        } else {
            for (const auto& hidden : registry.hidden_by(found))
                hiding_files.emplace(std::pair{found.note.id, hidden}, found.file.string());
        }
        table.add(std::move(row));
    }
    for (const auto& instance : running) {
        const auto field = [&](const char* key) { return instance[key].string().value_or(""); };
        table.add({field("id"), short_kind(field("kind")), field("version"), field("abi"),
                   std::filesystem::path{field("path")}.parent_path().string(),
                   field("state") + "; its file is not found on this host"});
    }
    context.out << table.in(context.format);
    if (problem.empty()) return exit_ok;
    return context.report(CommandError{"the state of the plugins is unknown: " + problem, {}, exit_ok});
}

}  // namespace conductor::conductorctl
