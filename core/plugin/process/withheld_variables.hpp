// The variables that a plugin's process does not get (docs/plugins.md#isolation). Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "core/config/file.hpp"

namespace conductor::plugin {

/// True for a variable that is withheld in every configuration.
[[nodiscard]] bool is_withheld(std::string_view name);

/// The variables that the options of any instance name with `{ env = … }`.
[[nodiscard]] std::set<std::string> secret_variables(const config::PluginTables& tables);

}  // namespace conductor::plugin
