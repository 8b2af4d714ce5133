#include "core/conductor/control/rate_limit.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

// With a refill of 10 s that allows 10 elections in the first minute, and 6 in each later one.
constexpr int burst = 5;

}  // namespace

// Invariant: the bucket has a token from `next_token_at_` on, and one more for each refill since. A full bucket
// has `burst - 1` after this election, so the first of them is `burst - 2` refills old. An empty one owes at
// most one refill, which bounds the delay of a transfer.
void RateLimit::election_seen(Instant now) {
    next_token_at_ = std::clamp(next_token_at_ + refill_, now - (burst - 2) * refill_, now + refill_);
}

void RateLimit::term_began(Instant now, const HealthStatus& health) {
    returned_soon_ = transferred_at_ > now - std::chrono::minutes{1};
    // A plugin that keeps crashing on all members has results in between, so each member looks better at times.
    if (health.unreliable) broken_check_at_ = now;
}

void RateLimit::transfer_began(Instant now, const HealthStatus& health) {
    if (health.only_faults) broken_check_at_ = now;
}

Instant RateLimit::allows_at(const Leader& leader) const {
    // Such a member would lead in vain, and the restarts of its node limit the rate.
    if (leader.node_refuses) return Instant::min();
    // A term without any block has lasted a whole block timeout already.
    const bool led_in_vain = leader.timed_out && !leader.has_produced;
    const bool needs_token = returned_soon_ && !led_in_vain;
    const auto token_at = needs_token ? next_token_at_ : Instant::min();
    // A check that is broken on all members must not move leadership in circles either.
    const bool only_by_broken_check = leader.health.only_faults && !leader.timed_out;
    if (!only_by_broken_check || !broken_check_at_) return token_at;
    return std::max(token_at, *broken_check_at_ + leader.health.fault_cooldown);
}

}  // namespace conductor::control
