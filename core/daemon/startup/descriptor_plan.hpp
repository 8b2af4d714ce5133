// Divides the process's file descriptors among the ports, so that no client can take those of the store, of the
// plugins that stop a sequencer, or of Raft (docs/design/load.md#descriptors). Pure.
#pragma once

#include <algorithm>
#include <cstddef>

namespace conductor::daemon {

/// Numbers of connections. All other descriptors are for the daemon's own files and calls.
struct DescriptorPlan {
    std::size_t rpc{0};
    std::size_t proxy{0};  ///< to the nodes, for proxied calls
    std::size_t metrics{0};
    std::size_t raft{0};  ///< inbound
};

/// The relay, if there is one, limits itself to half of `limit`.
[[nodiscard]] constexpr DescriptorPlan plan_descriptors(std::size_t limit, bool relay) noexcept {
    const auto sixteenth = (relay ? limit / 2 : limit) / 16;
    const auto share = [sixteenth](std::size_t parts, std::size_t least, std::size_t most) {
        return std::clamp(parts * sixteenth, least, most);
    };
    return {.rpc = share(5, 8, 1024),
            .proxy = share(1, 2, 64),
            .metrics = share(1, 2, 64),
            .raft = share(3, 24, 512)};
}

}  // namespace conductor::daemon
