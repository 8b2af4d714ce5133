// Who may lead, why not, and in which order (docs/design/control-loop.md#choosing-the-leader). A failover, a
// shutdown, the end of an override, an operator's transfer and conductorctl all take their successor from
// candidates(). Pure.
#pragma once

#include <compare>
#include <cstdint>

#include <tuple>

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

/// Why a member may not be given leadership, however good its node is.
enum class Bar : std::uint8_t { none, witness, nonvoter, overridden, paused, unready, out_of_reach };

struct Candidate {
    const PeerEntry* row{nullptr};  ///< in the view
    Bar bar{Bar::none};
    Rank rank;
    bool rested{true};  ///< it has not failed as leader, or its wait after that has ended

    [[nodiscard]] const ServerId& id() const { return row->member.id; }
    /// The greater one leads first.
    [[nodiscard]] auto order() const {
        return std::tuple{bar == Bar::none, rank.continuation, rank.passes, rank.trusted, rank.complete,
                          rested,           rank.priority};
    }
    /// It has reported that it would produce at once. An op-conductor cannot report all of that.
    [[nodiscard]] bool eligible() const;
};

/// All members of the view, the best first.
[[nodiscard]] std::vector<Candidate> candidates(const View& view);
std::vector<Candidate> candidates(View&&) = delete;

}  // namespace conductor::peer_status
