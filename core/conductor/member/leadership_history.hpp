// The latest changes of leadership and the operators' changes, as this member saw them, for `conductor_status`.
// The caller saves them in the data directory. Pure; core thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <set>

#include "core/conductor/control/state_table.hpp"
#include "core/conductor/report/report.hpp"

namespace conductor::member {

using report::EventKind;

class LeadershipHistory {
public:
    static constexpr std::size_t capacity = 256;
    static constexpr std::size_t most_bytes = std::size_t{60} << 10U;  ///< of the saved text

    /// `stamp` returns an event with the current time, the current term and this member's id.
    explicit LeadershipHistory(std::function<report::Event()> stamp) : stamp_{std::move(stamp)} {}

    /// `head_timestamp_s` is that of the newest block in the log. It dates the last block if this process has
    /// seen none, as after a restart of all members.
    void elected(bool by_transfer = false, std::optional<std::uint64_t> head_timestamp_s = {});
    /// `own`: this member has proposed the block in its present term.
    void block_stored(bool own);
    /// `term` is the term that this member led.
    void stepped_down(Term term, std::string reason);
    /// An empty `leader` means that no leader is known. The loss is dated back by `silence`, to the beginning
    /// of the outage.
    void leader_changed(const ServerId& leader, Duration silence = {});
    /// The leader has asked for an election, so its absence is no loss.
    void leader_handed_over() { followed_ = {}; }
    /// `choice` says why this member has chosen the `target`; it is empty if the operator has named it.
    void operator_transfer(const ServerId& target, std::string choice, std::string by);
    /// Records the reason once in a term, because a leader that tries again and again meets it anew each time.
    void waits(control::WaitReason reason);
    void plugin_crashed(std::string what) { add(EventKind::plugin_crashed, std::move(what)); }
    /// Records the milestone of a log line of the control loop, if it has one.
    void observe(const control::Line& line, const control::Situation& situation);
    /// `leads`: this member has made that change.
    void members_changed(std::set<std::string> ids, bool leads);
    /// Records a call that has succeeded, if it changes the cluster. `params` is JSON.
    void operator_call(std::string_view method, std::string_view params, std::string by);
    /// Such a call goes past the control loop.
    void sequencer_stopped_by(std::string caller);

    /// Replaces the events by those of an earlier process. A damaged text gives none.
    void restore(std::string_view saved);
    /// The text to save; empty if no event has come since the last call.
    [[nodiscard]] std::optional<std::string> take_unsaved();

    /// `added` is called inside the change that adds an event. Its caller is set only after that change.
    void on_event(std::function<void()> added) { added_ = std::move(added); }
    /// The events that were added since the last call, oldest first.
    [[nodiscard]] std::vector<report::Event> take_new();

    /// Oldest first.
    [[nodiscard]] const std::vector<report::Event>& events() const { return events_; }

private:
    void note_target(const ServerId& target, const std::string& choice);
    report::Event& add(EventKind kind, std::string reason, const ServerId& member = {});

    std::function<report::Event()> stamp_;
    std::vector<report::Event> events_;
    ServerId followed_;         ///< the other member that leads; empty if none is known
    ServerId previous_leader_;  ///< the last other member that led
    std::string start_error_;   ///< the reason for the transfer that follows
    bool outranked_{false};     ///< that reason is no fault
    std::string last_fault_;    ///< of its health
    std::int64_t last_block_ms_{0};
    bool awaits_block_{false};  ///< since the last election of this member
    std::set<std::string> members_;
    std::set<std::string> removed_;  ///< by this leader, and not recorded yet
    bool unsaved_{false};
    std::function<void()> added_;
    std::ptrdiff_t untaken_{0};
};

}  // namespace conductor::member
