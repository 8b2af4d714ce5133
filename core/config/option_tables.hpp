// The two parts of the option table; options.cpp merges them. Pure.
#pragma once

#include <span>

#include "core/config/options.hpp"

namespace conductor::config {

[[nodiscard]] std::span<const Option> go_options() noexcept;
[[nodiscard]] std::span<const Option> our_options() noexcept;

}  // namespace conductor::config
