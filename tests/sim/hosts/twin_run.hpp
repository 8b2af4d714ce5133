// Plays a script on one cluster, and measures what the chain's users see.
#pragma once

#include "twin_script.hpp"
#include "world.hpp"

namespace conductor::sim::hosts {

struct Figures {
    unsigned replaced{0};               ///< blocks whose number the users had already
    Duration gap{};                     ///< the longest time without a higher block
    Duration lag{};                     ///< of the chain behind the clock; the least value of the last seconds
    bool stopped{false};                ///< no block has come for longer than any turn
    bool rival_left{false};             ///< at the end a node offers a rival of a published block
    std::size_t stuck{0};               ///< the nodes of Base among those, which only a restart frees
    bool misplaced{false};              ///< a procedure has not left leadership at its sound target
    std::vector<std::size_t> struck{};  ///< the host of each fault
    unsigned unpublished{0};            ///< as in Chain
};

/// A chain that has stopped shows its users no gap.
[[nodiscard]] inline bool misses_more(const Figures& own, const Figures& twin) {
    return own.unpublished > twin.unpublished && !twin.stopped;
}

/// Gets the figures so far, without the lag, and returns whether the rest of the run can change no verdict.
using Decided = std::function<bool(const Figures&)>;

/// `world` must be new. Throws a Violation if the cluster cannot be founded.
[[nodiscard]] Figures play_script(World& world, const Script& script, const Decided& decided = {});

}  // namespace conductor::sim::hosts
