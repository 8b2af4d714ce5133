// The judge of progress and calm (tests/sim/README.md#progress-and-calm). It runs beside every story. It reads
// hosts, disks, nodes and the network, and asks a conductor only whether Raft has elected it.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chain.hpp"

namespace conductor::sim::hosts {

struct Host;
class World;

class LivenessJudge {
public:
    /// A block must follow this soon when one member could produce it.
    static constexpr Duration progress_limit = std::chrono::seconds{30};
    /// While no block comes.
    static constexpr std::size_t most_elections_a_minute = 15;

    LivenessJudge(World& world, const Chain& chain);

    void elected(const Host& host);
    /// The chain stands although a member could produce, and the limit has not passed yet.
    [[nodiscard]] bool waits_for_block() const { return able_since_.has_value() && violation_.empty(); }
    /// The first one; empty if there is none.
    [[nodiscard]] const std::string& violation() const { return violation_; }

private:
    void sample();
    void accuse(const std::string& text);
    [[nodiscard]] std::vector<const Host*> hosts() const;
    [[nodiscard]] const Host* member_that_could_produce() const;
    [[nodiscard]] bool deserves_to_lead(const Host& leader) const;

    World& world_;
    const Chain& chain_;
    std::optional<Instant> able_since_;
    std::set<const Host*> last_heard_overridden_;  ///< the others cannot know that the override has ended
    const Host* calm_leader_{nullptr};
    bool calm_leader_unhealthy_{false};
    Instant calm_since_{};
    std::deque<Instant> idle_elections_;
    std::string violation_;
};

}  // namespace conductor::sim::hosts
