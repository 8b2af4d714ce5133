// Faults that are planted on purpose, to test whether the simulator finds them. The daemon contains none.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace conductor::sim {

enum class Fault : unsigned {
    none,
#include "planted_faults.inc"
    count
};

inline Fault planted_fault = Fault::none;
/// Plans are drawn as for this fault, although it is switched off.
inline Fault planned_for_fault = Fault::none;
[[nodiscard]] inline bool planted(Fault fault) noexcept {
    return planted_fault == fault;
}

inline constexpr std::size_t planted_count = static_cast<std::size_t>(Fault::count) - 1;
/// In the order of Fault, without `none`.
inline constexpr std::array<std::string_view, planted_count> planted_names{
#include "planted_names.inc"
};
/// The faults whose original text was not found in core.
inline constexpr std::string_view planted_misplaced[]{
#include "planted_misplaced.inc"
};

}  // namespace conductor::sim
