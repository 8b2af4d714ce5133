// What a member keeps across restarts beside its log, and the texts in which it does so
// (docs/design/overrides.md#files). An order is in force if its text exists, even if the lines are unreadable.
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/control/orders.hpp"
#include "core/conductor/member/ports.hpp"

namespace conductor::member {

// `conductorctl revert` has a row for each of these.
namespace saved_name {
inline constexpr const char* overridden{"override"};
inline constexpr const char* override_ended{"override-ended"};
inline constexpr const char* paused{"paused"};
inline constexpr const char* started_by_hand{"started-by-hand"};
inline constexpr const char* overrides_seen{"overrides-seen"};
inline constexpr const char* unstored{"unstored-blocks"};
inline constexpr const char* displaced{"displaced"};
inline constexpr const char* proven_chain{"proven-chain"};
inline constexpr const char* history{"history"};
inline constexpr const char* problems{"problems"};
}  // namespace saved_name

using control::OrderRecord;

/// The reason for the file and for reports, which 0.14 may read.
[[nodiscard]] std::string shown_reason(const OrderRecord& pause);
[[nodiscard]] std::string to_text(const OrderRecord& record);
[[nodiscard]] OrderRecord parse_record(std::string_view text);
[[nodiscard]] control::SavedOrders read_orders(SavedState& saved);

}  // namespace conductor::member
