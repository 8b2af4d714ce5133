#include "core/conductor/member/relapses.hpp"

#include <algorithm>

namespace conductor::member {

namespace {

constexpr std::int64_t longest_wait_ms = 600'000;

/// The ends of the reigns in which the member tried to produce, and which no plan has ended.
std::vector<std::int64_t> failures_in(const std::vector<cluster_view::Event>& history) {
    std::vector<std::int64_t> times;
    bool tried = false, planned = false;
    for (const auto& event : history) {
        const std::string_view kind = event.kind;
        if (kind == "sequencer_started" || kind == "unhealthy") tried = true;
        if (kind == "transfer") planned = event.planned;
        // After a crash the history has no step down, and goes on with the next leader.
        if (kind != "stepped_down" && kind != "new_leader" && kind != "elected") continue;
        if (tried && !planned) times.push_back(event.unix_ms);
        tried = planned = false;
    }
    return times;
}

}  // namespace

Duration wait_after_relapses(const std::vector<cluster_view::Event>& history, std::int64_t now_ms,
                             std::chrono::milliseconds first) {
    std::int64_t wait_ms = 0, failed_ms = 0;
    for (const auto at : failures_in(history)) {
        // Negative if it has led for want of a better member, as in the turns of an outage. That is no relapse.
        const auto trusted_for = at - std::exchange(failed_ms, at) - wait_ms;
        if (wait_ms == 0 || trusted_for > longest_wait_ms)
            wait_ms = first.count();
        else if (trusted_for >= 0)
            wait_ms = std::min(2 * wait_ms, longest_wait_ms);
    }
    if (now_ms < failed_ms) return {};  // the clock was set back
    return std::chrono::milliseconds{std::max<std::int64_t>(failed_ms + wait_ms - now_ms, 0)};
}

}  // namespace conductor::member
