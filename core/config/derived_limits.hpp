// What the configuration knows about a chain's facts: above all the health limits that follow from its block
// time, for every profile and for `rollup.config`. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "core/config/load.hpp"

namespace conductor::config {

/// Reads a block time in seconds, such as `2` or `0.2`.
[[nodiscard]] std::optional<Duration> block_time_of(std::string_view seconds);

/// `name` is in lower case and has no underscores.
[[nodiscard]] bool is_known_fork(const std::string& name);

/// Adds each limit that the policy lacks, if the facts have a block time.
void derive_limits(ProfileContent& profile);

}  // namespace conductor::config
