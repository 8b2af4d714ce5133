// Log lines and metric increments as values. The policy returns them, and the daemon writes them. Messages and
// keys that op-conductor also has must not change, because alerts match them. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/log_line.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::control {

/// The state as op-conductor logs it: this member leads, its sequencer is healthy, its sequencer is active.
struct LoopState {
    bool leader{false};
    bool healthy{true};
    bool active{false};
    friend bool operator==(const LoopState&, const LoopState&) = default;
};
/// `leader: true, healthy: true, active: false`.
[[nodiscard]] std::string to_text(const LoopState& loop_state);

using logging::Level;

struct LogField {
    const char* key{""};
    std::variant<bool, std::uint64_t, std::string, std::nullptr_t> value;
    friend bool operator==(const LogField& a, const LogField& b) noexcept {
        return std::string_view{a.key} == b.key && a.value == b.value;
    }
};

/// The step of a change of leadership that a log line reports. The history of leadership is built from these.
enum class Milestone : std::uint8_t {
    none,
    health_changed,
    start_given_up,  ///< a transfer follows
    outranked,       ///< a transfer without a fault follows
    transfer_begun,
    target_chosen,  ///< `cause` says why
    leadership_lost,
    sequencer_stopped,
    sequencer_started,
    override_set,
    override_cleared,
    reorganised,
    block_spared,
};

/// One log line. `event` is its stable key (docs/log-events.md), or empty.
struct Line {
    Level level{Level::info};
    std::string message{};
    const char* event{""};
    std::vector<LogField> fields{};
    Milestone milestone{Milestone::none};
    std::string
        cause{};        ///< why leadership or blocks are given up, or the caller that has changed the override
    ServerId target{};  ///< of `target_chosen`; empty if Raft chooses
};

enum class Counter : std::uint8_t {
    starts,           ///< sequencer_starts_count; success=false: it was running already
    stops,            ///< sequencer_stops_count; success=false: it was stopped already
    transfers,        ///< leader_transfers_count
    state_changes,    ///< state_changes_count, with `loop_state`
    start_failures,   ///< sequencer_start_failures_total
    stop_failures,    ///< sequencer_stop_failures_total
    failures,         ///< action_failures_total, with action and reason
    fed,              ///< blocks_fed_total
    two_active,       ///< elected while another sequencer is known to be active
    reorganisations,  ///< reorganisations_total, with `reason` as its cause, and `depth`
};
struct Count {
    Counter counter{};
    bool success{true};
    LoopState loop_state{};  ///< of state_changes
    const char* action{""};  ///< of failures; from a fixed set
    const char* reason{""};  ///< of failures; from a fixed set
    std::uint64_t depth{0};
};

/// Lets a repeated error through once, and then every 30 s.
class RepeatFilter {
public:
    /// Empty if `text` must not be logged now. Otherwise the number of repetitions that were suppressed.
    [[nodiscard]] std::optional<std::uint64_t> pass(Instant now, const std::string& text);
    void reset() { text_.clear(); }

private:
    std::string text_;
    Instant logged_{};
    std::uint64_t suppressed_{0};
};

}  // namespace conductor::control
