// Chooses the connection that a full server closes for a new one (docs/design/load.md#connections). Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "core/lib/base/clock.hpp"

namespace conductor::http {

struct Occupant {
    Instant active;                    ///< when it was accepted, or its latest request began or ended
    std::optional<Instant> committed;  ///< its latest accepted commit
    bool working{false};               ///< the handler has its request
};

/// This many connections with the latest commits are never closed, if that is at most half of all.
inline constexpr std::size_t protected_connections = 8;

/// Returns an index of `occupants`, which must not be empty.
[[nodiscard]] std::size_t first_to_close(std::span<const Occupant> occupants);

}  // namespace conductor::http
