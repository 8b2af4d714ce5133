#include "core/raft/transport/loss_rule.hpp"

#include <algorithm>
#include <limits>

namespace conductor::transport {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t first_window = 10;  // packets; RFC 6928
constexpr std::size_t empty_append_bytes = 1000;
// Also between small blocks the window must stay able to grow, because the next block may be large.
constexpr std::size_t least_threshold_bytes = std::size_t{256} << 10U;
constexpr Duration heard_lately = 1s;  // an idle connection carries ten empty appends in that time
constexpr Duration forgotten_after = 1h;

constexpr Duration shortest_pause = 1s;
constexpr unsigned free_attempts = 3;  // chance alone spoils one new connection in a few
constexpr unsigned most_pause_steps = 4;
constexpr Duration first_long_pause = 16s;
constexpr Duration proven_after = 60s;

std::size_t round_trips_for(std::size_t bytes, const SendWindow& window) {
    auto left = bytes / window.packet_bytes + 1;
    std::size_t count = 0;
    for (auto packets = std::max<std::size_t>(window.packets, 1); left > 0; ++count) {
        left -= std::min(left, packets);
        packets = std::max(packets + 1, std::min(2 * packets, window.threshold));
    }
    return count;
}

std::size_t round_trips_when_new(std::size_t bytes, std::size_t packet_bytes) {
    return round_trips_for(bytes, {packet_bytes, first_window, std::numeric_limits<std::size_t>::max()});
}

}  // namespace

void LossRule::Follower::measure(const Response& response) {
    const auto& [bytes, took, window] = response;
    if (bytes > empty_append_bytes) {
        block_bytes = std::max(bytes, block_bytes * 3 / 4);
        if (bytes >= block_bytes / 2) {
            last_pace = std::chrono::duration<double>{took}.count() / static_cast<double>(bytes);
            best_pace = best_pace == 0 ? last_pace : std::min(best_pace, last_pace);
            // If the window fills a queue, a wider one would only lose more packets.
            link_is_full = window.round_trip > window.shortest_round_trip * 5 / 4;
        }
    }
    round_trips = round_trips_for(block_bytes, window);
}

// On a link that loses packets because it is full, or that loses very many, new connections gain nothing.
void LossRule::Follower::count_replacement(Instant now) {
    const bool was_faster = best_pace > 0 && best_pace < worst_pace * 0.8;
    const bool has_lasted = now > not_before + proven_after;
    in_vain = was_faster || has_lasted ? 0 : in_vain + 1;
    worst_pace = std::max(last_pace, worst_pace * 0.9);
    not_before = now + shortest_pause;
    if (in_vain >= free_attempts)
        not_before =
            now + first_long_pause * (1U << (2 * std::min(in_vain - free_attempts, most_pause_steps - 1)));
}

// The first block on a new connection is slow. A commit does not notice that while half of the other followers
// are at least as fast as this one, so the followers take turns.
bool LossRule::is_due(const Follower& own, std::size_t when_new, Instant now) const {
    std::size_t others = 0, as_fast = 0;
    for (const auto& [id, other] : followers_) {
        if (&other == &own || now - other.heard > heard_lately) continue;
        ++others;
        if (other.round_trips <= own.round_trips) ++as_fast;
    }
    // Alone, one slow block must pay for itself with the fast ones after it.
    if (others == 0) return 2 * own.round_trips > when_new;
    return 2 * as_fast > others || own.round_trips >= when_new;
}

bool LossRule::replaces(const ServerId& follower, const Response& response, Instant now) {
    const auto& window = response.window;
    if (!window.is_long() || window.packet_bytes == 0) return false;
    auto& own = followers_[follower];
    own.measure(response);
    own.heard = now;
    const bool slowed =
        window.has_resent && !own.link_is_full &&
        window.threshold * window.packet_bytes < std::max(own.block_bytes, least_threshold_bytes);
    const auto when_new = round_trips_when_new(own.block_bytes, window.packet_bytes);
    if (!slowed || now < own.not_before || !is_due(own, when_new, now)) return false;
    own.count_replacement(now);
    own.round_trips = when_new;
    return true;
}

void LossRule::opened(const ServerId& follower, Instant now) {
    std::erase_if(followers_, [now](const auto& one) { return now - one.second.heard > forgotten_after; });
    const auto found = followers_.find(follower);
    if (found == followers_.end()) return;
    found->second.best_pace = found->second.last_pace = 0;
    found->second.link_is_full = false;
}

}  // namespace conductor::transport
