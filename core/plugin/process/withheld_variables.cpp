#include "core/plugin/process/withheld_variables.hpp"

#include <algorithm>
#include <array>

namespace conductor::plugin {
namespace {

void add_named_variables(const config::TomlNode& node, std::set<std::string>& names) {
    if (const auto* items = node.as<config::TomlArray>())
        for (const auto& item : *items) add_named_variables(item, names);
    if (const auto* table = node.as<config::TomlTable>())
        if (const auto* source = table->find("env"))
            if (const auto* name = source->node.as<std::string>()) names.insert(*name);
}

}  // namespace

// The options of the OP Stack's programs contain keys and secret URLs. The others belong to the daemon's
// dealings with systemd. The rest stays, because a plugin may read variables of its own.
bool is_withheld(std::string_view name) {
    return std::ranges::any_of(std::array{"OP_", "KONA_", "BASE_NODE_", "CONDUCTORCTL_", "NOTIFY_SOCKET",
                                          "WATCHDOG_", "LISTEN_FD", "LISTEN_PID", "JOURNAL_STREAM"},
                               [name](const char* start) { return name.starts_with(start); });
}

std::set<std::string> secret_variables(const config::PluginTables& tables) {
    std::set<std::string> names;
    const auto add = [&names](const config::PluginInstance& instance) {
        for (const auto& option : instance.options.entries) add_named_variables(option.node, names);
    };
    for (const auto* list : {&tables.health, &tables.observers, &tables.profiles})
        std::ranges::for_each(*list, add);
    if (tables.driver) add(*tables.driver);
    if (tables.transfer) add(*tables.transfer);
    return names;
}

}  // namespace conductor::plugin
