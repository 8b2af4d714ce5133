// Checks that the simulator finds the planted faults. Each fault runs in its own process until a seed fails.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "planted.hpp"

namespace conductor::sim {

/// Whether the fault is in the store. Every seed must then use the real store.
[[nodiscard]] bool is_store_fault(Fault fault) noexcept;
/// Whether the fault is in the control loop. Every seed must then run that loop.
[[nodiscard]] bool is_control_fault(Fault fault) noexcept;

/// Prints the faults whose original text is no longer found in core, and returns their number.
[[nodiscard]] int report_misplaced();

struct Hunt {
    std::uint64_t first{1};
    std::uint64_t limit{2000};             ///< seeds for each fault
    std::vector<std::string_view> faults;  ///< empty: all
};
/// `run` returns a seed's violation. Prints one row of the table in tests/sim/README.md per fault. Returns 0 if
/// all were found.
[[nodiscard]] int hunt(const Hunt& options,
                       const std::function<std::optional<std::string>(std::uint64_t seed)>& run);

}  // namespace conductor::sim
