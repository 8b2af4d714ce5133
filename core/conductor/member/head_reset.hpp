// The condition under which an operator may replace the replicated head (docs/formats/payloads.md#reset-entry).
// Pure.
#pragma once

#include <string>
#include <vector>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::member {

/// Empty if the reset is allowed. `stranded`: no node has the replicated head.
[[nodiscard]] inline std::string reason_not_to_reset(const control::RaftView& cluster, const ServerId& self,
                                                     const peer_status::View& peers, bool stranded) {
    if (!cluster.holds_lease()) return control::not_leader_error;
    // op-conductor ignores the reset, and keeps the old head until the new branch has passed it. That is better
    // than a chain that no node can continue.
    if (stranded) return {};
    std::vector<std::string> others;
    for (const auto& server : cluster.membership().servers) {
        const auto* row = peers.find(server.id);
        const bool conductord =
            row != nullptr && row->known && row->status.protocol == peer_status::Protocol::conductord;
        if (server.id != self && !conductord) others.push_back(server.id.text());
    }
    return others.empty() ? ""
                          : "cannot reset: not every member is known to be conductord: " + text::join(others);
}

}  // namespace conductor::member
