// One attempt to transfer leadership (docs/design/control-loop.md#transfer-of-leadership). A planned one first
// waits for a commit. It stops the sequencer if that may be active. When the stop has ended or
// `control.stop-soft-timeout` has passed, it tries the successors in order. A slow stop continues during the
// transfer. Pure: the policy makes the calls and passes their results in.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/control/succession.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

struct HandOverRequest {
    Cause cause{Cause::unhealthy};
    bool stop{false};  ///< the sequencer may be active, so stop it first
    /// The strategy orders each group. If there is no group, the strategy's whole answer counts.
    Successors successors{};
    std::vector<FailedTarget> failed{};  ///< for the strategy
    bool raft_may_choose{false};         ///< after all targets have failed
    bool after_commit{false};
    bool strategy_binds{false};  ///< a successor that it leaves out comes after all that it names
    std::vector<ServerId>
        had_turns{};      ///< these have led in vain, so it does not help that the strategy names them
    std::string merit{};  ///< why the best successor comes first, for the history
};

/// The members to try, the first one first.
[[nodiscard]] std::vector<ServerId> targets_in_order(const ServerId& self, const HandOverRequest& request,
                                                     const Ranked& ranked);

/// Why `first` is the first of targets_in_order(). For the history.
[[nodiscard]] std::string reason_for_first(const HandOverRequest& request, const Ranked& ranked,
                                           const ServerId& first);

/// The policy's next steps for this attempt. Every member may be empty.
struct HandOverStep {
    std::optional<Task> node;
    std::optional<Task> raft;
    std::vector<Line> lines;
    std::vector<Count> counts;
    std::vector<ServerId> failed;  ///< targets that have just failed
};

class HandOverRun {
public:
    HandOverRun(ServerId self, HandOverRequest request, Duration stop_soft_timeout)
        : self_{std::move(self)}, request_{std::move(request)}, stop_soft_timeout_{stop_soft_timeout} {}

    [[nodiscard]] HandOverStep begin(Instant now);
    [[nodiscard]] HandOverStep node_answered(bool stopped, const std::string& error);
    [[nodiscard]] HandOverStep raft_answered(Instant now, const Answer& answer);
    /// Begins the transfer if the stop has exceeded its soft timeout.
    [[nodiscard]] HandOverStep tick(Instant now);
    /// The transfer waits for a running stop at most until then.
    void limit_stop_wait(Instant until) { stop_soft_deadline_ = std::min(stop_soft_deadline_, until); }
    /// This member no longer leads. A running transfer counts as successful, and no new one begins.
    void leadership_lost();

    [[nodiscard]] std::optional<Instant> next_deadline() const;
    [[nodiscard]] bool stop_ended() const { return stop_ != Part::running; }
    [[nodiscard]] bool stop_failed() const { return stop_ == Part::failed; }
    [[nodiscard]] bool transfer_ended() const { return transfer_ == Part::done || transfer_ == Part::failed; }
    [[nodiscard]] bool transferred() const { return transfer_ == Part::done; }
    [[nodiscard]] bool transfer_begun() const { return transfer_ != Part::none; }
    [[nodiscard]] bool ended() const { return stop_ended() && transfer_ended(); }
    /// The errors of stop and transfer, one per line as in op-conductor; empty if there is none.
    [[nodiscard]] std::string error() const;
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    enum class Part : std::uint8_t { none, running, done, failed };
    [[nodiscard]] HandOverStep begin_transfer();
    void order_targets(const Ranked& ranked);
    void try_next(HandOverStep& step);
    void target_failed(HandOverStep& step, const std::string& why);
    [[nodiscard]] Line attempt_line() const;

    ServerId self_;
    HandOverRequest request_;
    Duration stop_soft_timeout_;
    std::vector<ServerId> targets_;
    Part stop_{Part::none};
    Part transfer_{Part::none};
    Instant stop_soft_deadline_{};
    bool ranked_{false};
    bool fallback_{false};
    std::size_t target_index_{0};
    std::optional<RoundRobin> round_robin_;
    std::string choice_;  ///< why the next target is tried
    std::string stop_error_;
    std::string transfer_error_;
};

}  // namespace conductor::control
