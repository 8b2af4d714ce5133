// The log lines in which the policy reports its steps. Most are op-conductor's, so alerts match them. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/conductor/control/policy_settings.hpp"

namespace conductor::control {

inline Line role_line(const ServerId& self, bool leads, Term term) {
    return {Level::info,
            "Leadership status changed",
            leads ? "leader_gained" : "leader_lost",
            {{"server", self.text()}, {"leader", leads}, {"term", term.value()}},
            leads ? Milestone::none : Milestone::leadership_lost};
}

inline std::vector<Line> health_lines(const ServerId& self, bool was_healthy, const HealthStatus& health) {
    const LogField server{"server", self.text()};
    const auto error = health.healthy ? LogField{"error", nullptr} : LogField{"error", health.text};
    std::vector<Line> lines{{Level::debug, "received health update", "", {server, error}}};
    if (!health.healthy)
        lines.push_back({Level::error, "Sequencer is unhealthy", "unhealthy", {server, {"err", health.text}}});
    const std::vector<LogField> change{{"old", was_healthy}, {"new", health.healthy}};
    if (health.healthy != was_healthy)
        lines.push_back(
            {Level::info, "Health state changed", "health_changed", change, Milestone::health_changed});
    return lines;
}

inline Line entering_line(const LoopState& state) {
    return {Level::debug, "entering action with status", "", {{"status", to_text(state)}}};
}

/// Empty for a call that changes nothing in the node.
inline std::optional<Line> call_line(const Task& task, const PolicySettings& settings, const LoopState& state) {
    if (std::holds_alternative<PostPayload>(task))
        return Line{Level::debug, "posting unsafe head to " + settings.start.node_name};
    const bool starts = std::holds_alternative<StartSequencer>(task);
    if (!starts && !std::holds_alternative<StopSequencer>(task)) return std::nullopt;
    return Line{Level::info,
                starts ? "starting sequencer" : "stopping sequencer",
                starts ? "seq_start" : "seq_stop",
                {{"server", settings.self.text()},
                 {"leader", state.leader},
                 {"healthy", state.healthy},
                 {"active", state.active}}};
}

inline Line started_line(const Started& started, Term term) {
    constexpr auto milestone = Milestone::sequencer_started;
    if (started.already) return {Level::warn, "sequencer already started.", "seq_start_ok", {}, milestone};
    const std::vector<LogField> fields{{"head", to_hex(started.head)}, {"term", term.value()}};
    return {Level::info, "started sequencer", "seq_start_ok", fields, milestone};
}

inline Line only_copy_line(BlockNumber block) {
    const auto cause =
        "its execution client does not respond, and no other node has block " + std::to_string(block.value());
    return {Level::warn,
            "no other node has the newest block, so the node gets some seconds to publish it",
            "block_spared",
            {{"number", block.value()}},
            Milestone::block_spared,
            cause};
}

inline Line stopped_line(const Done& done) {
    constexpr auto milestone = Milestone::sequencer_stopped;
    if (done.already) return {Level::warn, "sequencer already stopped", "seq_stop_ok", {}, milestone};
    const auto head = to_hex(done.head.value_or(BlockHash{}));
    return {Level::info, "stopped sequencer", "seq_stop_ok", {{"latestHead", head}}, milestone};
}

}  // namespace conductor::control
