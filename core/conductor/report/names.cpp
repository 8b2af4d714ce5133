#include "core/conductor/report/names.hpp"

namespace conductor::report {

namespace {

// `unknown` is the first value, and to_text() has no name for a number after the last.
template <class E>
E value_named(std::string_view text) {
    for (int i = 1; !to_text(static_cast<E>(i)).empty(); ++i)
        if (to_text(static_cast<E>(i)) == text) return static_cast<E>(i);
    return E::unknown;
}

}  // namespace

// No switch has a default, so the compiler demands a name for each new value.
// clang-format off
std::string_view to_text(Verdict verdict) {
    switch (verdict) {
        case Verdict::unknown: return "";
        case Verdict::healthy: return "healthy";
        case Verdict::degraded: return "degraded";
        case Verdict::unhealthy: return "unhealthy";
    }
    return {};
}

std::string_view to_text(TlsMode mode) {
    switch (mode) {
        case TlsMode::unknown: return "";
        case TlsMode::off: return "off";
        case TlsMode::prefer: return "prefer";
        case TlsMode::require: return "require";
    }
    return {};
}

std::string_view to_text(EventKind kind) {
    switch (kind) {
        case EventKind::unknown: return "";
        case EventKind::unhealthy: return "unhealthy";
        case EventKind::transfer: return "transfer";
        case EventKind::sequencer_stopped: return "sequencer_stopped";
        case EventKind::stepped_down: return "stepped_down";
        case EventKind::leader_lost: return "leader_lost";
        case EventKind::elected: return "elected";
        case EventKind::new_leader: return "new_leader";
        case EventKind::sequencer_started: return "sequencer_started";
        case EventKind::last_block: return "last_block";
        case EventKind::first_block: return "first_block";
        case EventKind::paused: return "paused";
        case EventKind::drained: return "drained";
        case EventKind::resumed: return "resumed";
        case EventKind::override_on: return "override_on";
        case EventKind::override_off: return "override_off";
        case EventKind::founded: return "founded";
        case EventKind::voter_added: return "voter_added";
        case EventKind::nonvoter_added: return "nonvoter_added";
        case EventKind::demoted: return "demoted";
        case EventKind::removed: return "removed";
        case EventKind::head_reset: return "head_reset";
        case EventKind::reorganisation: return "reorganisation";
        case EventKind::plugin_crashed: return "plugin_crashed";
        case EventKind::waived: return "waived";
        case EventKind::stopped: return "stopped";
        case EventKind::waits: return "waits";
    }
    return {};
}
// clang-format on

Verdict read_verdict(std::string_view text) {
    return value_named<Verdict>(text);
}

TlsMode read_tls_mode(std::string_view text) {
    return value_named<TlsMode>(text);
}

EventKind read_event_kind(std::string_view text) {
    return value_named<EventKind>(text);
}

}  // namespace conductor::report
