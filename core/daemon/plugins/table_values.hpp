// The instances and endpoints that are in effect, as texts without secrets. `conductorctl config` lists them,
// and `doctor` compares them. Pure.
#pragma once

#include "core/daemon/plugins/plugin_plan.hpp"

namespace conductor::daemon {

struct TableValue {
    std::string value;
    bool from_file{true};
};
using TableValues = std::map<std::string, TableValue>;

/// By keys such as `role` and `options.path`.
[[nodiscard]] TableValues values_of(const ResolvedPlugin& resolved);
/// By names such as `health.wallet.role` and `endpoints.chat.url`.
[[nodiscard]] TableValues table_values(const PluginPlan& plan);

}  // namespace conductor::daemon
