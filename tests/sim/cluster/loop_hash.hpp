// A hash of all that the control loops of a run do and report, with the time of each
// (tests/sim/README.md#comparing-two-builds). The simulators' copy of ControlLoop calls hash_step().
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <type_traits>
#include <variant>

#include "core/conductor/control/policy.hpp"
#include "tests/sim/cluster/trace.hpp"

namespace conductor::sim {

class LoopHash {
public:
    template <class... Values>
    void add(const Values&... values) {
        (put(values), ...);
    }
    [[nodiscard]] std::uint64_t value() const { return trace_.hash(); }

private:
    template <class Value>
    void put(const Value& value) {
        if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
            trace_.note(static_cast<std::uint64_t>(value));
        } else if constexpr (std::is_null_pointer_v<Value> || std::is_empty_v<Value>) {
            trace_.note(0);
        } else if constexpr (std::is_convertible_v<Value, std::string_view>) {
            trace_.note(std::hash<std::string_view>{}(value));
        } else if constexpr (requires { value.has_value(); }) {
            value ? add(true, *value) : add(false);
        } else if constexpr (requires { value.index(); }) {
            std::visit([&](const auto& alternative) { this->add(value.index(), alternative); }, value);
        } else if constexpr (requires { value.size(); }) {
            add(value.size());
            for (const auto& element : value) add(element);
        } else {
            add(value.value());
        }
    }
    void put(Duration span) { add(span.count()); }
    void put(Instant at) { add(at.time_since_epoch()); }
    void put(const ServerId& id) { add(id.text()); }
    void put(const BlockHash& hash) { add(hash.bytes); }
    void put(const control::Head& head) { add(head.number, head.hash); }

    void put(const control::AskBlock& task) { add(task.number); }
    void put(const control::PostPayload& task) { add(task.number); }
    void put(const control::FetchPayload& task) { add(task.block); }
    void put(const control::StartSequencer& task) { add(task.head); }
    void put(const control::CommitPayload& task) { add(task.block); }
    void put(const control::FailedTarget& target) { add(target.id, target.age); }
    void put(const control::RankTargets& task) { add(task.cause, task.failed); }
    void put(const control::TransferLeadership& task) { add(task.target); }
    void put(const control::Action& action) { add(action.call, action.task, action.limit); }
    void put(const control::Reply& reply) { add(reply.request_id, reply.error); }

    void put(const control::LogField& field) { add(field.key, field.value); }
    void put(const control::Line& line) {
        add(line.level, line.message, line.event, line.fields, line.milestone, line.cause, line.target);
    }
    void put(const control::LoopState& state) { add(state.leader, state.healthy, state.active); }
    void put(const control::Count& count) {
        add(count.counter, count.success, count.loop_state, count.action, count.reason, count.depth);
    }
    void put(const control::StartFailure& failure) {
        add(failure.why, failure.text, failure.blocked_by, failure.hold, failure.alarm);
    }

    Trace trace_;
};

/// Empty unless the run is to be compared, because the reports slow it down.
inline std::optional<LoopHash> loop_hash;

inline void hash_step(Instant now, const control::Policy& policy, const control::Decision& decision) {
    if (!loop_hash) return;
    auto& hash = *loop_hash;
    hash.add(now, decision.abandon, decision.replies, decision.actions, decision.lines, decision.counts,
             decision.poll, decision.finished, policy.next_deadline());

    peer_status::Status report;
    policy.fill(now, report);
    hash.add(report.gave_up, report.gave_up_in, report.successors, report.priority, report.drops_head,
             report.continuation, report.gossip_missing);
    const auto& situation = policy.situation();
    hash.add(situation.leads, situation.term, situation.hears_leader, situation.sequencer.active(),
             situation.sequencer.silent(), situation.sequencer.started_by(), situation.prev, situation.paused,
             situation.ready(), situation.overridden, situation.stopping, situation.health.healthy);
    hash.add(policy.start_refusal(), policy.head_refusal(), policy.start_wedged(now), situation.overrules_log(),
             policy.awaits_end_of_override(), policy.stop_in_flight(), policy.stops_node(),
             policy.commit_wait(), policy.seal_wait(now));
}

/// For the lines that are written outside a step.
inline void hash_line(Instant now, const control::Line& line) {
    if (loop_hash) loop_hash->add(now, line);
}

}  // namespace conductor::sim
