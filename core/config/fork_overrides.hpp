// `override.NAME` for a fork that the table of options lacks. Each op-conductor has the flags of its own tree,
// so a later fork or another team's chain brings new names. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::config {

/// By NAME, without `-` and `_`. A switch has no time.
using ForkOverrides = std::map<std::string, std::optional<std::uint64_t>>;

/// Whether `option` has that form. It is not looked up in the table.
[[nodiscard]] bool is_fork_override(std::string_view option);
/// Returns why `written` is refused, or an empty text.
[[nodiscard]] std::string add_fork_override(ForkOverrides& into, std::string_view option,
                                            const std::string& written);

}  // namespace conductor::config
