// Parses the command line as op-conductor (urfave/cli v2) does: `-x` or `--x`, `--x=v` or `--x v`, and booleans
// without a value. The flags end at `--` or at the first argument that is not a flag. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/config/fork_overrides.hpp"
#include "core/config/resolved.hpp"

namespace conductor::config {

struct Flags {
    std::vector<Assignment> given;  ///< a repeated list is joined; of other options the last one counts
    ForkOverrides forks;
    bool help{false};
    bool version{false};
    std::optional<std::string> problem;  ///< op-conductor's text; parsing ended there
    std::vector<std::string> malformed;  ///< from check_raw_value()
    std::string stray;                   ///< if arguments are left over: a message that names the first
    bool flags_ignored{false};           ///< there are flags among the arguments that are left over
};

/// `arguments` without the program's name.
[[nodiscard]] Flags parse_flags(std::span<const std::string> arguments);

}  // namespace conductor::config
