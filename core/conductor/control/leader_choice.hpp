// A leader's judgement of itself during one term (docs/design/control-loop.md#choosing-the-leader). It gathers
// the leader's own rank and what is overdue, and Succession compares that with the other members. Invariants:
// nothing that happened before the election counts, and it begins no action. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/import_watch.hpp"
#include "core/conductor/control/lag_watch.hpp"
#include "core/conductor/control/node_liveness.hpp"
#include "core/conductor/control/only_copy.hpp"
#include "core/conductor/control/policy_settings.hpp"
#include "core/conductor/control/start_record.hpp"

namespace conductor::control {

/// What the rules of a leader read.
struct LeaderInputs {
    Instant now;
    const PolicySettings& settings;
    const Situation& situation;
    const BlockWatch& watch;
    const StartRecord& starts;
    std::optional<BlockNumber> node_head{};
    bool starting{false};    ///< a start is running
    Instant node_seen_at{};  ///< when the question for `node_head` was asked
    bool node_hangs{false};  ///< the node has left a query open for `silence_limit`
};

/// Whether the leader's block timeout runs.
[[nodiscard]] bool expects_blocks(const LeaderInputs& in);
/// The members that, as leader, would make the log follow L1. Empty if this leader can do that itself.
[[nodiscard]] Successors members_that_follow_l1(const LeaderInputs& in);

class LeaderChoice {
public:
    struct Review {
        bool needs_reports{false};  ///< the verdict depends on what the other members say now
        bool needs_look{false};     ///< it also depends on whether its own engine responds now
        bool timed_out{false};      ///< the block timeout has expired
        bool spares_block{false};   ///< it begins to wait for the only copy of the newest block
    };

    /// `by_chance` is as in RoleChanged.
    LeaderChoice(Instant now, SuccessionRules rules, bool by_chance)
        : succession_{rules}, elected_at_{now}, by_chance_{by_chance} {}

    void block_produced(Instant now, std::uint64_t timestamp_s) {
        lag_.block_stored(now, timestamp_s);
        builds_unreached_ = unreached_;
    }
    /// Replaces the verdict. Call it in every step. `avoided` is FailedTargets::to_avoid().
    [[nodiscard]] Review review(const LeaderInputs& in, std::vector<ServerId> avoided);
    /// For a start that ends in a transfer. It holds until the next review.
    void set_verdict(Verdict verdict) { verdict_ = std::move(verdict); }
    /// Applies the transfer strategy's answer to a planned transfer. Returns whether that is still due.
    [[nodiscard]] bool strategy_answered(const Answer& answer);

    /// Whether this leader should transfer leadership, and to whom.
    [[nodiscard]] const Verdict& verdict() const { return verdict_; }
    [[nodiscard]] Instant elected_at() const { return elected_at_; }
    [[nodiscard]] bool has_produced() const { return lag_.has_seen_a_block(); }
    [[nodiscard]] bool import_hangs() const { return import_.hangs(); }
    /// It selects the length of the block timeout.
    [[nodiscard]] Fitness fitness(const LeaderInputs& in) const;
    [[nodiscard]] NodeLiveness liveness(const LeaderInputs& in) const;
    /// The node is dead or fails a gate, but it has the only copy of a block that it can still publish.
    [[nodiscard]] bool spares_only_copy(const LeaderInputs& in) const;
    [[nodiscard]] std::optional<BlockNumber> spared_block() const { return only_copy_.spared(); }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now, const LeaderInputs& in) const;

private:
    [[nodiscard]] NodeLiveness liveness(const LeaderInputs& in, std::optional<Instant> spared_until) const;
    [[nodiscard]] std::optional<Instant> only_copy_protected_until(const LeaderInputs& in) const;
    [[nodiscard]] bool health_has_settled(const LeaderInputs& in) const;
    [[nodiscard]] Overdue what_is_overdue(const LeaderInputs& in) const;
    [[nodiscard]] bool may_be_outranked(const LeaderInputs& in, const peer_status::Rank& own) const;
    [[nodiscard]] bool tries_unknown(const LeaderInputs& in, const peer_status::Rank& own) const;

    Succession succession_;
    LagWatch lag_;
    ImportWatch import_;
    OnlyCopy only_copy_;
    Verdict verdict_;
    Instant elected_at_;
    bool by_chance_;
    std::optional<Instant> healthy_at_;     ///< last, once its health has settled
    std::optional<Instant> failing_since_;  ///< of its checks or its node
    bool unreached_{false};                 ///< a health check cannot reach its node
    bool builds_unreached_{false};          ///< that node has built a block since, so only its port fails
};

}  // namespace conductor::control
