#include "core/conductor/report/names.hpp"

namespace conductor::report {

namespace {

// clang-format off
constexpr std::string_view start_codes[]{
    "unknown", "unconfirmed", "no_first_poll", "peer_overridden", "peer_active", "peer_ahead",
    "no_unsafe_head", "head_unreadable", "behind", "not_inserted", "post_failed", "post_too_large",
    "payload_corrupt", "fork", "rival_of_override", "payload_unavailable", "commit_failed", "start_failed",
    "left", "other_sequencer", "peer_silent"};
static_assert(std::size(start_codes) == static_cast<std::size_t>(StartReason::peer_silent) + 1);

constexpr std::string_view event_kinds[]{
    "", "unhealthy", "transfer", "sequencer_stopped", "stepped_down", "leader_lost", "elected", "new_leader",
    "sequencer_started", "last_block", "first_block", "paused", "drained", "resumed", "override_on",
    "override_off", "founded", "voter_added", "nonvoter_added", "demoted", "removed", "head_reset",
    "reorganisation", "plugin_crashed", "waived", "stopped"};
static_assert(std::size(event_kinds) == static_cast<std::size_t>(EventKind::stopped) + 1);
// clang-format on

}  // namespace

std::string_view to_text(Verdict verdict) {
    constexpr std::string_view names[]{"", "healthy", "degraded", "unhealthy"};
    return names[static_cast<std::size_t>(verdict)];
}

std::string_view to_text(TlsMode mode) {
    constexpr std::string_view names[]{"", "off", "prefer", "require"};
    return names[static_cast<std::size_t>(mode)];
}

std::string_view to_text(EventKind kind) {
    return event_kinds[static_cast<std::size_t>(kind)];
}

std::string_view to_text(StartReason reason) {
    return start_codes[static_cast<std::size_t>(reason)];
}

StartReason read_start_reason(std::string_view code) {
    return OpenEnum<StartReason, StartReason::peer_silent>{code}.value();
}

}  // namespace conductor::report
