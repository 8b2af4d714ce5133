#include "core/conductor/control/handover.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

std::size_t place_in(const Ranked& ranked, const ServerId& id) {
    return static_cast<std::size_t>(std::ranges::find(ranked.targets, id) - ranked.targets.begin());
}

}  // namespace

HandOverStep HandOverRun::begin(Instant now) {
    HandOverStep step;
    if (request_.after_commit) {
        step.raft = AwaitCommit{};
        return step;
    }
    if (!request_.stop) return begin_transfer();
    stop_ = Part::running;
    stop_soft_deadline_ = now + stop_soft_timeout_;
    step.node = StopSequencer{};
    return step;
}

HandOverStep HandOverRun::node_answered(bool stopped, const std::string& error) {
    CONDUCTOR_CHECK(stop_ == Part::running);
    stop_ = stopped ? Part::done : Part::failed;
    stop_error_ = error;
    // The transfer follows even if the stop has failed.
    return transfer_ == Part::none ? begin_transfer() : HandOverStep{};
}

HandOverStep HandOverRun::tick(Instant now) {
    const auto due = next_deadline();
    return due && now >= *due ? begin_transfer() : HandOverStep{};
}

std::optional<Instant> HandOverRun::next_deadline() const {
    if (stop_ != Part::running || transfer_ != Part::none) return std::nullopt;
    return stop_soft_deadline_;
}

void HandOverRun::leadership_lost() {
    if (!transfer_ended()) transfer_ = Part::done;
}

HandOverStep HandOverRun::begin_transfer() {
    HandOverStep step;
    transfer_ = Part::running;
    step.lines.push_back({Level::info,
                          "transferring leadership",
                          "lead_transfer",
                          {{"server", self_.text()}},
                          Milestone::transfer_begun});
    step.raft = RankTargets{request_.cause, request_.failed};
    return step;
}

// The ranking says who may be tried, because a strategy that names a worse member would only cause a second
// transfer. Members that nothing tells apart follow the leader by id, so leadership goes round all of them.
// One that has just returned it comes last, because it may choose differently, and skip a member.
std::vector<ServerId> targets_in_order(const ServerId& self, const HandOverRequest& request,
                                       const Ranked& ranked) {
    if (request.successors.empty()) return ranked.targets;
    std::vector<ServerId> targets;
    for (auto group : request.successors) {
        std::ranges::sort(group, {}, [&](const ServerId& id) {
            const bool failed = std::ranges::contains(request.failed, id, &FailedTarget::id);
            return std::tuple{place_in(ranked, id), failed, id < self, id};
        });
        targets.insert(targets.end(), group.begin(), group.end());
    }
    if (request.strategy_binds)
        std::ranges::stable_partition(targets, [&](const ServerId& id) {
            return place_in(ranked, id) < ranked.targets.size() &&
                   std::ranges::count(request.had_turns, id) == 0;
        });
    return targets;
}

std::string reason_for_first(const HandOverRequest& request, const Ranked& ranked, const ServerId& first) {
    if (request.successors.empty() || std::ranges::count(request.successors.front(), first) == 0)
        return "the transfer strategy puts it first";
    if (request.successors.front().size() == 1) return request.merit;
    return place_in(ranked, first) < ranked.targets.size()
               ? "the transfer strategy puts it first among equally suitable members"
               : "its id comes next among equally suitable members";
}

void HandOverRun::order_targets(const Ranked& ranked) {
    targets_ = targets_in_order(self_, request_, ranked);
    if (!targets_.empty()) choice_ = reason_for_first(request_, ranked, targets_.front());
    if (!ranked.round_robin) return;
    const auto& addresses = ranked.round_robin->addresses;
    round_robin_ = RoundRobin{{}, ranked.round_robin->voters};
    for (const auto& id : targets_)
        round_robin_->addresses.push_back(
            place_in(ranked, id) < addresses.size() ? addresses[place_in(ranked, id)] : "");
}

void HandOverRun::try_next(HandOverStep& step) {
    if (target_index_ < targets_.size()) {
        auto& line = step.lines.emplace_back(attempt_line());
        line.milestone = Milestone::target_chosen;
        line.cause = choice_;
        line.target = targets_[target_index_];
        step.raft = TransferLeadership{targets_[target_index_]};
        return;
    }
    const auto* all_failed =
        round_robin_ ? "round-robin transfer failed for all voters, falling back to default leader transfer"
                     : "all strategy targets failed, falling back to default leader transfer";
    if (!targets_.empty())
        step.lines.push_back({Level::warn, all_failed, "", {}, Milestone::target_chosen, choice_});
    fallback_ = true;
    step.raft = TransferLeadership{};
}

Line HandOverRun::attempt_line() const {
    const auto& target = targets_[target_index_];
    if (!round_robin_)
        return {Level::info, "transferring leadership to target", "", {{"target", target.text()}}};
    return {Level::info,
            "round-robin transferring leadership",
            "",
            {{"from", self_.text()},
             {"to", target.text()},
             {"targetAddr", round_robin_->addresses.at(target_index_)},
             {"attempt", target_index_ + 1},
             {"totalVoters", round_robin_->voters}}};
}

void HandOverRun::target_failed(HandOverStep& step, const std::string& why) {
    const auto& target = targets_[target_index_];
    step.failed.push_back(target);
    choice_ = "the transfer to " + target.text() + " has failed";
    Line line{Level::warn,
              "failed to transfer leadership to target, trying next",
              "",
              {{"target", target.text()}, {"err", why}}};
    if (round_robin_) {
        line.message = "failed to transfer leadership to voter, trying next";
        line.fields.push_back({"attempt", target_index_ + 1});
    }
    step.lines.push_back(std::move(line));
    ++target_index_;
}

HandOverStep HandOverRun::raft_answered(Instant now, const Answer& answer) {
    if (std::exchange(request_.after_commit, false)) return begin(now);  // also if no commit has come
    CONDUCTOR_CHECK(transfer_ == Part::running);
    HandOverStep step;
    const auto* failed = std::get_if<Failed>(&answer);

    if (!ranked_) {
        ranked_ = true;
        order_targets(failed ? Ranked{} : std::get<Ranked>(answer));
        if (failed)
            step.lines.push_back(
                {Level::warn,
                 "failed to select leadership transfer targets, falling back to default selection",
                 "",
                 {{"err", failed->text}}});
        try_next(step);
        return step;
    }

    // As in op-conductor, "not the leader" and "transfer in progress" count as success.
    if (!failed || failed->kind == FailureKind::not_leader ||
        failed->kind == FailureKind::transfer_in_progress) {
        transfer_ = Part::done;
        step.counts.push_back({Counter::transfers, true});
        return step;
    }

    transfer_error_ = failed->text;
    if (!fallback_) {
        target_failed(step, failed->text);
        if (target_index_ < targets_.size() || request_.raft_may_choose) {
            try_next(step);
            return step;
        }
    }
    transfer_ = Part::failed;
    step.counts.push_back({Counter::transfers, false});
    step.lines.push_back(
        {Level::error, "failed to transfer leadership", "lead_transfer_failed", {{"err", transfer_error_}}});
    return step;
}

std::string HandOverRun::error() const {
    std::string text = stop_ == Part::failed ? stop_error_ : std::string{};
    if (transfer_ == Part::failed) text += (text.empty() ? "" : "\n") + transfer_error_;
    return text;
}

}  // namespace conductor::control
