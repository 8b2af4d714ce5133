// The stories that seeds tell. Each is a kind of event that can fork or stop a chain; the seed chooses hosts,
// order, times and further faults. A story throws a Violation if a rule is broken.
#pragma once

#include <set>
#include <span>
#include <string_view>

#include "world.hpp"

namespace conductor::sim::hosts {

/// The optional events of a run. Leaving some out is how a failing run is made smaller.
class Twists {
public:
    Twists(World& world, std::set<unsigned> skipped) : world_{world}, skipped_{std::move(skipped)} {}
    /// Does between `fewest` and `most` of `events`, with a pause after each.
    void draw(unsigned fewest, unsigned most, const std::vector<std::function<void()>>& events);
    /// Counts one further event, and returns whether it takes place.
    [[nodiscard]] bool keeps_next() { return !skipped_.contains(count_++); }
    [[nodiscard]] unsigned count() const { return count_; }

private:
    World& world_;
    std::set<unsigned> skipped_;
    unsigned count_{0};
};

struct Story {
    std::string_view name;
    unsigned weight;  ///< its share of the seeds
    void (*tell)(World& world, Twists& twists);
    Setup last_setup;  ///< what it demands is promised for this setup and all earlier ones
};

[[nodiscard]] std::span<const Story> stories();
[[nodiscard]] const Story& story_of(std::uint64_t seed);

}  // namespace conductor::sim::hosts
