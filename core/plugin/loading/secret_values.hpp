// Decides which parts of the configuration are secret (docs/design/plugin-contract.md#secrets). Any thread;
// blocks on the disk.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/load.hpp"

namespace conductor::plugin {

/// A value that is known to be secret, and those of its parts that a program may print alone.
void add_secret(std::vector<std::string>& secrets, std::string_view value);

/// What is secret in the written value of a plugin's option.
void add_secrets_of_option(std::vector<std::string>& secrets, const config::TomlEntry& option);

/// The secrets of the daemon's options, of its peers and endpoints, and of every instance. A file that cannot
/// be read adds none.
[[nodiscard]] std::vector<std::string> configured_secrets(
    const config::Settings& settings, const config::Environment& variables = config::process_environment());

/// False for a value that could be a part of an ordinary text.
[[nodiscard]] bool is_maskable(std::string_view secret);

}  // namespace conductor::plugin
