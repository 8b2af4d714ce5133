#include "core/conductor/control/sequencer_state.hpp"

#include <utility>

namespace conductor::control {

void SequencerState::started(Instant now) {
    active_ = Active::yes;
    silent_ = false;
    poll_.state_known(now, true);
}

void SequencerState::stopped(Instant now, bool leads, bool spares_polls) {
    active_ = Active::no;
    silent_ = false;
    poll_.state_known(now, false);
    query_due_ = !spares_polls && (query_due_ || !leads);  // a follower verifies the stop
}

// The sequencer counts as active until the node reports otherwise.
void SequencerState::stop_failed(FailureKind kind) {
    active_ = Active::yes;
    if (kind == FailureKind::unreachable || kind == FailureKind::timed_out) silent_ = true;
    query_due_ = true;
}

void SequencerState::node_became_ready() {
    silent_ = false;
    query_due_ = true;
}

void SequencerState::node_looked_at(bool refuses) {
    if (active_ == Active::no) silent_ = refuses_ = refuses;
}

void SequencerState::health_round_ended(Instant now, bool spares_polls, bool refuses,
                                        std::optional<Duration> block_time) {
    const bool has_reason = active_ == Active::unknown || (silent_ ? !refuses : poll_.is_due(now, block_time));
    if (!spares_polls || has_reason) query_due_ = true;
}

void SequencerState::query_failed(FailureKind kind) {
    silent_ = true;
    refuses_ = kind != FailureKind::timed_out;
}

bool SequencerState::query_answered(Instant now, bool active, bool leads) {
    silent_ = refuses_ = false;
    const auto before = std::exchange(active_, peer_status::tristate(active));
    poll_.state_known(now, active);
    if (active && before != Active::yes) active_since_ = now;
    const bool ignores_stop = active && before == Active::no && !leads;
    const bool again = ignores_stop && ignored_stop_;
    ignored_stop_ = ignores_stop || (ignored_stop_ && active);
    return again;
}

}  // namespace conductor::control
