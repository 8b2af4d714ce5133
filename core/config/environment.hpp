// Reads options from environment variables: `OP_CONDUCTOR_A_B_C` sets option `a.b-c`. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/config/fork_overrides.hpp"
#include "core/config/resolved.hpp"

namespace conductor::config {

using Environment = std::map<std::string, std::string, std::less<>>;

struct Variables {
    std::vector<Assignment> set;
    ForkOverrides forks;
    std::vector<std::string> problems;   ///< values that do not parse, with op-conductor's texts
    std::vector<std::string> malformed;  ///< from check_raw_value()
    std::vector<std::string> unknown;    ///< only the names: a value may be a secret
    std::set<std::string> services;      ///< Kubernetes Services whose variables were ignored
};

/// An empty value sets a text to "" and a boolean to false; for any other type it counts as unset.
[[nodiscard]] Variables read_environment(const Environment& environment);

}  // namespace conductor::config
