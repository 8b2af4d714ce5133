// Fills the typed members of Settings from the effective options. Pure.
#pragma once

#include "core/config/resolved.hpp"
#include "core/config/settings.hpp"

namespace conductor::config {

[[nodiscard]] LogSettings log_settings(const Resolved& values, bool output_is_terminal);

/// If `values` has not passed validate(), numbers that are out of range are clamped. The caller adds the peers
/// and the rollup configuration.
[[nodiscard]] Settings build(const Resolved& values, const FileContents& file, const LogSettings& log);

}  // namespace conductor::config
