// The steps by which a leader starts its sequencer (docs/design/control-loop.md#starting-the-sequencer):
// confirm leadership, compare the heads, post missing payloads or commit the node's newer head, and start on
// exactly the replicated head. Each step is one call, and a failure is returned as a value. Silence of a member
// never counts as consent. Pure: the policy makes the calls and passes their results in.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/conductor/peer_status/wait_reason.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

using peer_status::WaitReason;

struct StartSettings {
    bool repairs{true};                 ///< false: repair only a gap of one block, as op-conductor does
    bool posts_gaps{true};              ///< false: only that limit applies, and the other repairs stay
    bool waits_for_peers{true};         ///< false under `compat=go`: no report holds back or allows a start
    std::string node_name{"the node"};  ///< in the log lines that op-conductor has too
    Duration insert_limit{std::chrono::seconds{2}};  ///< for a posted payload to become the node's head
    /// For the other members to report that their nodes have left the replicated head too.
    Duration second_opinion_limit{std::chrono::seconds{1}};
    Duration poll_period{std::chrono::milliseconds{10}};
};

/// The node lacks blocks, and posting has not helped.
[[nodiscard]] constexpr bool block_not_taken(WaitReason why) noexcept {
    using enum WaitReason;
    return why == behind || why == not_inserted || why == post_failed || why == post_too_large ||
           why == payload_corrupt;
}

struct StartFailure {
    WaitReason why{};
    std::string text;                    ///< op-conductor's text, if it has this error
    std::vector<ServerId> blocked_by{};  ///< members that hold the start back
    bool hold{false};                    ///< another member must change; a transfer alone does not help
    bool alarm{false};                   ///< needs an operator
    bool outcome_unknown{false};         ///< the sequencer may have started nevertheless
};
struct Started {
    bool already{false};  ///< the sequencer was active before the call
    BlockHash head;
};
struct WaitUntil {
    Instant when;
};
/// Only this member can continue the chain, because its node alone has the newest blocks.
struct HandOver {
    ServerId target;
    StartFailure because;
};
using StartAction = std::variant<Task, WaitUntil, Started, StartFailure, HandOver>;

struct StartStep {
    StartAction action;
    std::vector<Line> lines;
};

/// The current state, passed to each step.
struct StartInputs {
    Term term;
    const peer_status::View& peers;
    bool waived{false};          ///< `conductor_waivePeerCheck` is in force
    std::optional<Head> newest;  ///< the replicated head as applied here just now
    Standing node{};
    bool may_transfer{true};   ///< the pace of transfers allows one
    bool drops_posted{false};  ///< the node has been started on this head in vain, more than once
    bool just_began{false};    ///< this member has been ready for less than `quiet_span`
};

/// Empty unless the override of another member prevents a start.
[[nodiscard]] std::optional<StartFailure> override_obstacle(const StartSettings& settings,
                                                            const peer_status::View& peers);

/// One object serves one term.
class SequencerStart {
public:
    explicit SequencerStart(StartSettings settings) : settings_{std::move(settings)} {}

    /// Begins a new attempt and discards a running one.
    [[nodiscard]] StartStep begin(const StartInputs& inputs);
    /// Processes the result of the last call.
    [[nodiscard]] StartStep answered(Instant now, const Answer& answer, const StartInputs& inputs);
    /// Continues after a WaitUntil.
    [[nodiscard]] StartStep waited();

    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    enum class Phase : std::uint8_t {
        idle,
        confirming,
        confirming_repair,  ///< `node_` has just been read
        reading_head,
        reading_block,
        reading_unstored,
        posting,
        inserting,
        fetching,
        committing,
        starting,
        awaiting_opinions
    };

    [[nodiscard]] StartAction next_step(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction confirm();
    [[nodiscard]] StartAction confirmed(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction head_read(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction compare(const StartInputs& inputs);
    [[nodiscard]] StartAction from_empty(const StartInputs& inputs);
    [[nodiscard]] StartAction repair_gap();
    [[nodiscard]] StartAction block_read(const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction check_unstored(const StartInputs& inputs);
    [[nodiscard]] StartAction unstored_read(const Answer& answer);
    [[nodiscard]] StartAction fetch_head();
    [[nodiscard]] bool override_replaced_head(const StartInputs& inputs) const;
    [[nodiscard]] StartAction posted(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction inserted(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction fetched(const Answer& answer);
    [[nodiscard]] StartAction committed(const Answer& answer);
    [[nodiscard]] StartAction started(const Answer& answer);
    [[nodiscard]] StartAction start(const StartInputs& inputs, const Head& head);
    [[nodiscard]] StartAction on_fork(WaitReason why = WaitReason::fork);
    [[nodiscard]] StartAction on_departure(Instant now, const StartInputs& inputs);
    [[nodiscard]] StartAction post_next(BlockNumber number);
    [[nodiscard]] std::optional<StartFailure> peer_obstacle(const StartInputs& inputs) const;
    [[nodiscard]] StartAction defer_to(const peer_status::PeerEntry& ahead, const StartInputs& inputs,
                                       StartFailure because);
    [[nodiscard]] StartAction refuse(StartFailure refusal);
    void warn_unknown(const StartInputs& inputs);

    StartSettings settings_;
    std::vector<Line> lines_;  ///< log lines of the current step
    Phase phase_{Phase::idle};
    std::optional<Head> replicated_;  ///< as confirmed in this attempt
    std::optional<BlockNumber> postable_from_;
    Head node_;      ///< the node's newest block
    Head unstored_;  ///< the newest block of an override, on the node of `overrider_`
    ServerId overrider_;
    BlockNumber posting_;
    Instant insert_until_{};
    Instant asked_at_{};  ///< for the head; a slow answer does not show what the node has imported meanwhile
    bool warned_unknown_{false};  ///< in this term
};

}  // namespace conductor::control
