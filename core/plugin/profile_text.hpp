// Parses and validates one network profile. `[facts]` are compared with the running nodes, and `[policy]` sets
// defaults for options. Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/conductor/config/load.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::plugin {

struct ProfileContent {
    config::Profile facts;   ///< `chain_id`, `forks.canyon`, … as text
    config::Profile policy;  ///< option name → value in flag syntax
};

/// `file` is used in errors. Fails on invalid TOML, any other table, a misspelled fact or one of the wrong
/// type, and an unknown option or invalid value in the policy.
[[nodiscard]] Result<ProfileContent, ErrorText> read_profile_text(std::string_view text,
                                                                  const std::string& file);

}  // namespace conductor::plugin
