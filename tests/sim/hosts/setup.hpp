// The ways in which people configure a cluster. Each seed draws one (tests/sim/README.md#setups).
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace conductor::sim::hosts {

/// Those that promise more come first.
enum class Setup : std::uint8_t {
    packaged,    ///< both blocks of conductord.env
    readme,      ///< its first block, with a built-in profile
    priorities,  ///< as `packaged`, with a block timeout and a priority for each member
    drop_in,     ///< only op-conductor's variables, and RPC ports that the members cannot guess
    no_reports,  ///< as `packaged`, with a block timeout; some members lack reports
    compat_go,   ///< only op-conductor's variables, and `compat=go`
};

/// The members have `peers.rpc`, and `paused.persist` too.
[[nodiscard]] constexpr bool lists_peers(Setup setup) {
    return setup != Setup::drop_in && setup != Setup::compat_go;
}

inline constexpr std::array<std::string_view, 6> setup_names{"packaged", "readme",     "priorities",
                                                             "drop_in",  "no_reports", "compat_go"};

}  // namespace conductor::sim::hosts
