// A node outside the cluster, which has only gossip, and the rule that it judges
// (tests/sim/README.md#the-verifier). It runs beside every story.
#pragma once

#include <optional>
#include <string>

#include "chain.hpp"

namespace conductor::sim::hosts {

struct Host;
class World;

class Verifier {
public:
    /// If it gets no block for so long while a leader commits and no standby gets gossip, `status` is critical.
    static constexpr Duration patience = std::chrono::minutes{1};

    Verifier(World& world, const Chain& chain);

    /// The rule may still apply, and has not been checked since the blocks stopped coming.
    [[nodiscard]] bool waits() const { return starved_since_.has_value() && !judged_; }
    /// The first one; empty if there is none.
    [[nodiscard]] const std::string& violation() const { return violation_; }

private:
    void sample();
    [[nodiscard]] Host* committing_leader() const;
    [[nodiscard]] bool has_standby(const Host& leader) const;
    void read_status(Host& at);

    World& world_;
    const Chain& chain_;
    std::optional<Instant> starved_since_;
    Instant last_commit_seen_{};
    Term term_;                 ///< of the last leader that has committed while no gossip arrived
    Instant first_block_at_{};  ///< of that leader
    bool judged_{false};
    std::string violation_;
};

}  // namespace conductor::sim::hosts
