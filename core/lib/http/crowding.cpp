#include "core/lib/http/crowding.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <vector>

namespace conductor::http {

// An unfinished request protects no connection: clients that send one byte each would leave the node's idle
// connection as the only one to close.
std::size_t first_to_close(std::span<const Occupant> occupants) {
    std::vector<Instant> commits;
    for (const auto& occupant : occupants)
        if (occupant.committed) commits.push_back(*occupant.committed);
    std::ranges::sort(commits, std::greater{});
    commits.resize(std::min({commits.size(), protected_connections, occupants.size() / 2}));
    // If most connections were spared for their work, each new one would be closed by the next.
    const auto working = static_cast<std::size_t>(std::ranges::count(occupants, true, &Occupant::working));
    const bool spare_working = working <= occupants.size() / 2;

    const auto rank = [&](const Occupant& occupant) {
        const bool is_protected =
            occupant.committed && !commits.empty() && *occupant.committed >= commits.back();
        return std::tuple{is_protected, spare_working && occupant.working, occupant.active};
    };
    return static_cast<std::size_t>(std::ranges::min_element(occupants, {}, rank) - occupants.begin());
}

}  // namespace conductor::http
