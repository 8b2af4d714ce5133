// The judge of progress and calm (tests/sim/README.md#progress-and-calm). It runs beside every story. It reads
// hosts, disks, nodes and the network, and asks a conductor only whether Raft has elected it.
#pragma once

#include <deque>
#include <map>
#include <optional>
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
    static constexpr std::size_t most_elections_a_minute = 15;
    /// Of these, the ones that a block has preceded.
    static constexpr std::ptrdiff_t most_relapses_a_minute = 10;
    /// So many blocks in a row may fall further behind the clock, once they are too old for the health check.
    static constexpr unsigned most_lagging_blocks = 10;

    LivenessJudge(World& world, const Chain& chain);

    void elected(const Host& host);
    /// The conductor of `by` is about to stop the active sequencer of `owner`.
    void sequencer_stopped(const Host& owner, const Host& by);
    /// That leader is about to store a reset entry.
    void log_reset(const Host& leader);
    /// The chain stands although a member could produce, and the limit has not passed yet.
    [[nodiscard]] bool waits_for_block() const { return able_since_.has_value() && violation_.empty(); }
    /// The first one; empty if there is none.
    [[nodiscard]] const std::string& violation() const { return violation_; }

private:
    void sample();
    void judge_pace();
    void accuse(const std::string& text);
    [[nodiscard]] std::vector<const Host*> hosts() const;
    [[nodiscard]] const Host* member_that_could_produce(bool at_full_speed = false) const;
    [[nodiscard]] bool deserves_to_lead(const Host& leader) const;
    [[nodiscard]] bool has_been_calm(const Host* leader) const;

    World& world_;
    const Chain& chain_;
    std::optional<Instant> able_since_;
    Duration slow_calls_{};  ///< what they may add to the present halt
    /// The others cannot know that the override has ended. The time is the last one at which they could not
    /// ask.
    std::map<const Host*, Instant> last_heard_overridden_;
    const Host* calm_leader_{nullptr};
    bool calm_leader_unhealthy_{false};
    Instant calm_since_{};
    struct Election {
        Instant at;
        bool after_block;
    };
    std::deque<Election> elections_;
    const Block* judged_block_{nullptr};
    Duration lag_{};
    unsigned lagging_blocks_{0};
    std::string violation_;
};

}  // namespace conductor::sim::hosts
