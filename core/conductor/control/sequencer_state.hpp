// Whether the node sequences, who has started it, and when to ask it again
// (docs/design/control-loop.md#is-the-node-sequencing). Invariant: the state becomes `no` only when the node
// says so, and never by its silence. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/sparing_poll.hpp"

namespace conductor::control {

/// Whether the node sequences. It is unknown before the first response, and after a start or stop without one.
using Active = peer_status::Tristate;

/// If the node sequences: how it came to do so.
enum class StartedBy : std::uint8_t {
    unknown,  ///< it has not been seen stopped since this process began
    loop,     ///< this member has led unpaused since it last saw the node stopped
    other,    ///< an operator, or the node itself
};

class SequencerState {
public:
    explicit SequencerState(Active active = Active::unknown, StartedBy started_by = StartedBy::unknown)
        : active_{active}, started_by_{started_by} {}

    void started(Instant now) {
        active_ = Active::yes;
        silent_ = stop_failed_ = false;
        poll_.state_known(now, true);
    }
    /// `spares_polls`, here and below, is Situation::spares_polls().
    void stopped(Instant now, bool leads, bool spares_polls) {
        active_ = Active::no;
        silent_ = stop_failed_ = started_here_ = false;
        poll_.state_known(now, false);
        query_due_ = !spares_polls && (query_due_ || !leads);  // a follower verifies the stop
    }
    /// The sequencer counts as active until the node reports otherwise.
    void stop_failed(FailureKind kind) {
        active_ = Active::yes;
        if (kind == FailureKind::unreachable || kind == FailureKind::timed_out) silent_ = true;
        query_due_ = stop_failed_ = true;
    }
    /// A start or a stop has got no response.
    void outcome_unknown() { active_ = Active::unknown; }
    void start_sent() { started_here_ = true; }
    void set_started_by(StartedBy who) { started_by_ = who; }

    /// Earlier queries may have failed only because the node was still starting.
    void node_became_ready() {
        silent_ = false;
        query_due_ = true;
    }
    /// For a node whose polls are spared. No query would notice that a stopped one has ended, or has returned.
    void node_looked_at(bool refuses) {
        if (active_ == Active::no) silent_ = refuses_ = refuses;
    }
    void commit_offered() { poll_.commit_offered(); }
    void own_block_stored(Instant now) { poll_.own_block_stored(now); }
    /// Makes a query due. If polls are spared, it does so only for a reason. `refuses`: as in Standing.
    void health_round_ended(Instant now, bool spares_polls, bool refuses, std::optional<Duration> block_time) {
        const bool has_reason =
            active_ == Active::unknown || (silent_ ? !refuses : poll_.is_due(now, block_time));
        if (!spares_polls || has_reason) query_due_ = true;
    }
    void make_query_due() { query_due_ = true; }
    void query_sent() { query_due_ = false; }
    void query_failed(FailureKind kind) {
        silent_ = true;
        refuses_ = kind != FailureKind::timed_out;
    }
    /// Returns true if a follower's node has now kept sequencing after two confirmed stops in a row.
    [[nodiscard]] bool query_answered(Instant now, bool active, bool leads) {
        silent_ = refuses_ = false;
        const auto before = std::exchange(active_, peer_status::tristate(active));
        poll_.state_known(now, active);
        stop_failed_ = stop_failed_ && active;
        started_here_ = started_here_ && active;
        if (active && before != Active::yes) active_since_ = now;
        const bool ignores_stop = active && before == Active::no && !leads;
        const bool again = ignores_stop && ignored_stop_;
        ignored_stop_ = ignores_stop || (ignored_stop_ && active);
        stop_failed_ = stop_failed_ || again;
        return again;
    }

    [[nodiscard]] Active active() const { return active_; }
    [[nodiscard]] StartedBy started_by() const { return started_by_; }
    /// This process has sent the node a start, and has not seen it stopped since.
    [[nodiscard]] bool started_here() const { return started_here_; }
    /// When a query first showed the node sequencing.
    [[nodiscard]] Instant active_since() const { return active_since_; }
    /// The node does not respond, so active() may be out of date.
    [[nodiscard]] bool silent() const { return silent_; }
    /// It is silent with an error, and not only slow.
    [[nodiscard]] bool refuses() const { return silent_ && refuses_; }
    /// A stop has failed, or two have had no effect, and the sequencer has not been seen stopped since. A node
    /// that is active again only once may just have restarted.
    [[nodiscard]] bool resists_stop() const { return stop_failed_; }
    [[nodiscard]] bool query_is_due() const { return query_due_; }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint() const;

private:
    Active active_;
    StartedBy started_by_;
    Instant active_since_{};
    bool silent_{false};
    bool refuses_{false};  ///< as of the last query or look
    bool query_due_{true};
    bool started_here_{false};
    bool stop_failed_{false};
    bool ignored_stop_{false};  ///< the node confirmed a stop but kept sequencing
    SparingPoll poll_;
};

}  // namespace conductor::control
