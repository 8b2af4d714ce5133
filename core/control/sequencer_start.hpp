// The start ladder (conductor.md 5.5): what must be true, and what may be repaired, before a leader's sequencer
// is told to produce. Confirm leadership, compare heads, post what the node lacks, commit what only the node
// has, start on the replicated head and on nothing older. One action per rung; every refusal is data. It never
// reads a peer's silence as consent. Pure: policy carries its rungs out and brings back the answers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/clock.hpp"
#include "core/control/action.hpp"
#include "core/control/describe.hpp"
#include "core/peer_status/table.hpp"

namespace conductor::control {

struct StartSettings {
    bool repairs{true};         ///< false: Go's single case, a gap of exactly one (5.5 step 4)
    bool empty_rule{true};      ///< 5.5.7; false: an empty FSM never starts
    bool peers_withhold{true};  ///< 5.5.8
    std::uint64_t depth{32};    ///< `unsafe-repair-depth`: more is left to gossip, where that may bring it
    Duration catchup_timeout{std::chrono::seconds{9}};  ///< `control.catchup-timeout`
    Duration insert_limit{std::chrono::seconds{2}};     ///< for a posted payload to become the node's head
    Duration poll_period{std::chrono::milliseconds{50}};
    Duration target_memory{std::chrono::seconds{30}};  ///< no second hand-over to one member within this (P-9)
};

enum class StartRefusal : std::uint8_t {
    unconfirmed,      ///< leadership or the replicated head could not be confirmed
    no_first_poll,    ///< the peers have not been asked yet since our start
    peer_overridden,  ///< another member reports leaderOverridden
    peer_active,      ///< empty FSM, and another sequencer produces
    peer_ahead,       ///< a voter's node is above the replicated head, and cannot be handed leadership
    no_unsafe_head,   ///< empty FSM, and not every voter has said what 5.5.7 asks for
    head_unreadable,  ///< the node did not tell its head
    behind,           ///< the node lacks more than can be posted
    not_inserted,     ///< posted, but it did not become the node's head in time
    post_failed,
    post_too_large,       ///< the node will not take this payload from us: only gossip or another leader helps
    payload_corrupt,      ///< the replicated payload does not hash to its block: a person must act
    fork,                 ///< the node stands on another branch: never rolled back silently
    payload_unavailable,  ///< the node is ahead, and its payload cannot be had
    commit_failed,
    start_failed,
};
[[nodiscard]] const char* name_of(StartRefusal why) noexcept;

struct StartFailure {
    StartRefusal why{};
    std::string text;             ///< the error as op-conductor words it
    std::vector<ServerId> who{};  ///< members that hold the start back
    bool hold{false};             ///< others must change first: handing leadership on does not help by itself
    bool alarm{false};            ///< will not heal by itself
    bool outcome_unknown{false};  ///< the node may produce nevertheless
};
struct Started {
    bool already{false};  ///< the node produced before the call
    BlockHash head;
};
struct WaitUntil {
    Instant when;
};
/// Someone else should lead, and nobody but these: in this order, without consensus' own choice at the end.
struct HandOver {
    std::vector<ServerId> targets;
    StartFailure because;
};
using StartAction = std::variant<Task, WaitUntil, Started, StartFailure, HandOver>;

struct StartStep {
    StartAction action;
    std::vector<Line> lines;
};

/// What the ladder may look at, at the moment of each step.
struct StartInputs {
    Term term;
    const peer_status::View& peers;
    bool waived{false};          ///< `conductor_waivePeerCheck` holds
    std::optional<Head> newest;  ///< the replicated head as applied here just now
};

class SequencerStart {
public:
    explicit SequencerStart(StartSettings settings) : settings_{settings} {}

    /// A new climb from the ground. Whatever was under way is forgotten.
    [[nodiscard]] StartStep begin(const StartInputs& inputs);
    /// The answer to the call of the last rung.
    [[nodiscard]] StartStep answered(Instant now, const Answer& answer, const StartInputs& inputs);
    /// The wait of the last rung has ended.
    [[nodiscard]] StartStep waited() const;
    /// The climb is given up; what is known of this reign stays.
    void abandon() { phase_ = Phase::idle; }
    /// The reign is over, or the sequencer runs: how long the node has been behind no longer counts.
    void reset();

    /// Everything that decides what happens next, relative to `now`: equal texts, equal futures. For tests.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    enum class Phase : std::uint8_t {
        idle,
        confirming,
        reading_head,
        reading_block,
        posting,
        inserting,
        fetching,
        committing,
        starting
    };
    using Lines = std::vector<Line>;

    [[nodiscard]] StartAction confirm();
    [[nodiscard]] StartAction confirmed(const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction head_read(Instant now, const Answer& answer, const StartInputs& inputs,
                                        Lines& lines);
    [[nodiscard]] StartAction compare(Instant now, const StartInputs& inputs, Lines& lines);
    [[nodiscard]] StartAction from_empty(Instant now, const StartInputs& inputs);
    [[nodiscard]] StartAction repair_gap(Instant now, const StartInputs& inputs);
    [[nodiscard]] StartAction block_read(const Answer& answer, const StartInputs& inputs, Lines& lines);
    [[nodiscard]] bool every_voter_has_node_head(const StartInputs& inputs) const;
    [[nodiscard]] StartAction posted(Instant now, const Answer& answer, const StartInputs& inputs,
                                     Lines& lines);
    [[nodiscard]] StartAction inserted(Instant now, const Answer& answer, const StartInputs& inputs);
    [[nodiscard]] StartAction fetched(const Answer& answer);
    [[nodiscard]] StartAction committed(const Answer& answer);
    [[nodiscard]] StartAction started(const Answer& answer);
    [[nodiscard]] StartAction start(const StartInputs& inputs, const Head& head);
    [[nodiscard]] StartAction on_fork();
    [[nodiscard]] StartAction post_next(BlockNumber number);
    [[nodiscard]] bool someone_may_be_above_node(const StartInputs& inputs) const;
    [[nodiscard]] std::optional<StartFailure> withheld(const StartInputs& inputs) const;
    [[nodiscard]] std::optional<StartAction> to_level_voter(Instant now, const StartInputs& inputs,
                                                            const StartFailure& because);
    [[nodiscard]] std::optional<StartAction> to_nearer_voter(Instant now, const StartInputs& inputs,
                                                             const StartFailure& because);
    [[nodiscard]] std::optional<StartAction> transfer_to(
        Instant now, const std::vector<const peer_status::PeerEntry*>& voters, const StartFailure& because);
    [[nodiscard]] bool tried(Instant now, const ServerId& id) const;
    [[nodiscard]] StartAction refuse(StartFailure refusal);
    void warn_unknown(const StartInputs& inputs, Lines& lines);

    StartSettings settings_;
    Phase phase_{Phase::idle};
    std::optional<Head> replicated_;  ///< as confirmed in this climb
    std::optional<BlockNumber> ring_from_;
    Head node_;  ///< the node's newest block
    BlockNumber posting_;
    Instant insert_until_{};
    // Across the climbs of one reign:
    std::optional<Instant> behind_since_;
    std::optional<BlockNumber> too_large_;
    bool warned_unknown_{false};
    // Across reigns:
    std::map<ServerId, Instant> tried_;
};

}  // namespace conductor::control
