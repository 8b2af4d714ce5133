// Parses and validates one network profile. `[facts]` are compared with the running nodes, and `[policy]` sets
// defaults for options. Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/config/load.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::plugin {

using config::ProfileContent;

/// `file` is used in errors. Fails on invalid TOML, any other table, a misspelled fact or one of the wrong
/// type, and on an unknown option, an invalid value or an option `plugins.*` in the policy.
[[nodiscard]] Result<ProfileContent, ErrorText> read_profile_text(std::string_view text,
                                                                  const std::string& file);

}  // namespace conductor::plugin
