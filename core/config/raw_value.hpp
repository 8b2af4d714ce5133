// Finds file syntax that has leaked into the value of a variable or flag. `docker --env-file` and Kubernetes
// pass on quotes, systemd passes on trailing comments, and a shell passes on carriage returns. Such a value
// often parses, and the daemon would run with a wrong id or directory. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.hpp"

namespace conductor::config {

/// If `raw` contains such syntax, adds one line to `problems` that names `origin` and all reasons. Returns the
/// value without that syntax, so that the mistake causes no follow-up errors. A URL in an option that takes no
/// text is returned masked, because the parser's error will quote it.
[[nodiscard]] std::string check_raw_value(const Option& option, const std::string& origin, std::string_view raw,
                                          std::vector<std::string>& problems);

/// The same check for a string of a TOML file: `origin` and all reasons, or nothing.
[[nodiscard]] std::string file_value_problem(const Option& option, const std::string& origin,
                                             std::string_view raw);

/// The value without the secrets of URLs. In an option that takes a URL, the scheme may be missing.
[[nodiscard]] std::string masked_value(const Option& option, std::string_view value);
/// A value for an error message: quoted, and masked if it resembles a URL.
[[nodiscard]] std::string quoted_value(std::string_view value);

}  // namespace conductor::config
