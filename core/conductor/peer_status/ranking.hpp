// The one ranking of members (docs/design/control-loop.md#who-leads). A leader, a witness, a shutdown and
// conductorctl all choose a successor by it. Pure.
#pragma once

#include <compare>
#include <cstdint>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::peer_status {

/// The greater rank is the better member. A later criterion only breaks ties.
struct Rank {
    Continuation continuation{Continuation::unknown};
    bool passes{false};  ///< its checks pass, apart from an old head and a missing builder
    bool trusted{true};  ///< it has not lately led in vain, which no check would have shown
    bool complete{
        false};  ///< it has a young head, a live connection to L1, and a builder if any member has one
    std::uint64_t priority{0};
    friend auto operator<=>(const Rank&, const Rank&) = default;
};

/// From what the member reports. Whether it may lead at all, as a paused one may not, is not considered.
[[nodiscard]] Rank rank_of(const Status& status);

}  // namespace conductor::peer_status
