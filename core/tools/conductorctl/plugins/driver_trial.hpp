// `plugin try` for a driver (docs/conductorctl.md#trying-a-driver). Each row is a rule of the driver's
// contract.
#pragma once

#include "core/tools/conductorctl/plugins/trial.hpp"

namespace conductor::conductorctl {

inline constexpr const char* rule_kept = "ok";
inline constexpr const char* rule_broken = "FAILED";
inline constexpr const char* rule_not_checked = "not checked";

/// Only reads from the node, unless the command has `--rehearse`.
[[nodiscard]] TrialResult try_driver(const Trial& trial);

}  // namespace conductor::conductorctl
