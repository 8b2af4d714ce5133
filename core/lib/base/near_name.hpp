// Suggests the intended name for a misspelled one. Pure; any thread.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace conductor {

/// The entry of `names` that is closest to `wrong`, if at most a third of the letters differ. Names longer than
/// 128 bytes are not compared.
[[nodiscard]] std::optional<std::string> near_name(std::string_view wrong, std::span<const std::string> names);

}  // namespace conductor
