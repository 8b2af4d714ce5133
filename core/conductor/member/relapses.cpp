#include "core/conductor/member/relapses.hpp"

#include <algorithm>

namespace conductor::member {

namespace {

constexpr std::int64_t first_wait_ms = 20'000;
constexpr std::int64_t longest_wait_ms = 600'000;

}  // namespace

// A failure is the end of a reign in which the member tried to produce, and which no plan has ended.
Duration wait_after_relapses(const std::vector<report::Event>& history, std::int64_t now_ms) {
    std::int64_t wait_ms = 0, ends_ms = 0;
    bool tried = false, planned = false;
    for (const auto& event : history) {
        using enum report::EventKind;
        const auto kind = event.kind.value();
        if (kind == sequencer_started || kind == unhealthy) tried = true;
        if (kind == transfer) planned = event.planned;
        // After a crash the history has no step down, and goes on with the next leader.
        if (kind != stepped_down && kind != new_leader && kind != elected) continue;
        if (tried && !planned) {
            if (event.unix_ms > ends_ms + longest_wait_ms) wait_ms = 0;
            wait_ms = std::clamp(2 * wait_ms, first_wait_ms, longest_wait_ms);
            ends_ms = event.unix_ms + wait_ms;
        }
        tried = planned = false;
    }
    const bool over = now_ms >= ends_ms || now_ms < ends_ms - wait_ms;  // or the clock was set back
    return std::chrono::milliseconds{over ? 0 : ends_ms - now_ms};
}

}  // namespace conductor::member
