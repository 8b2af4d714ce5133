// Keeps leadership from flapping (docs/design/control-loop.md#rate-limit-on-leadership-transfers). Some faults
// come with leading, so a member looks sound again as soon as it has transferred leadership. Invariant: it
// delays a transfer by at most one refill, or by the `fault_cooldown` of a check. Pure.
#pragma once

#include <optional>
#include <string>

#include "core/conductor/control/health_status.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

class RateLimit {
public:
    /// What the limit must know of a leader that wants to transfer leadership.
    struct Leader {
        const HealthStatus& health;
        bool node_refuses{false};  ///< connections
        bool timed_out{false};     ///< its block timeout has expired
        bool has_produced{false};  ///< in this term
    };

    /// The bucket gets one token every `refill`.
    explicit RateLimit(Duration refill) : refill_{refill} {}

    /// The election of any member takes a token.
    void election_seen(Instant now);
    void term_began(Instant now, const HealthStatus& health);
    void transfer_began(Instant now, const HealthStatus& health);
    /// A transfer counts here and not at its response, after which this member may still lead.
    void term_ended_by_transfer(Instant now) { transferred_at_ = now; }
    /// The last transfer has helped, so leadership does not flap.
    void successor_works() { transferred_at_.reset(); }

    /// Before this time the leader must not transfer leadership.
    [[nodiscard]] Instant allows_at(const Leader& leader) const;
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now, bool leads, Duration fault_cooldown) const;

private:
    Duration refill_;
    Instant next_token_at_{Instant::min()};  ///< in the past while the bucket has tokens
    std::optional<Instant> transferred_at_;
    bool returned_soon_{false};               ///< its latest election came within a minute of `transferred_at_`
    std::optional<Instant> broken_check_at_;  ///< when a check without a result may last have moved leadership
};

}  // namespace conductor::control
