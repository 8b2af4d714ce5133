// The judge of "never worse than op-conductor" (tests/sim/README.md#twins). It plays one script with the
// defaults and with `compat=go`, and compares what the chain's users see.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace conductor::sim::hosts {

inline constexpr const char* lucky_ending = "worse, but not with other luck";
inline constexpr const char* even_ending = "worse, but the twin forks, or is as bad at another moment";

/// How many of so many seeds may have an ending. A fault that strikes only some runs of a seed, or that looks
/// like a listed kind, shows in these numbers alone.
[[nodiscard]] std::uint64_t most_seeds_with(const std::string& ending, std::uint64_t seeds);

struct TwinVerdict {
    std::string violation{};  ///< empty: it has passed
    std::string ending{};
    unsigned events{0};
    std::uint64_t hash{0};  ///< of the run with the defaults
};

/// `skipped` and `plain` are as for draw_script(). `trace` prints the first run of each twin.
[[nodiscard]] TwinVerdict play_twins(std::uint64_t seed, const std::set<unsigned>& skipped, bool plain,
                                     bool trace);

}  // namespace conductor::sim::hosts
