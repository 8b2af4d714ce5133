// The policy transfers leadership: when another member should lead, when this member is paused, and at
// shutdown.
#include <algorithm>
#include <utility>

#include "core/conductor/control/policy.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/go_duration.hpp"

namespace conductor::control {

namespace {

constexpr Duration longest_commit_wait = std::chrono::seconds{3};

}  // namespace

// ---- whether to hand over -----------------------------------------------------------------------------------

LeaderInputs Policy::leader_inputs() const {
    return {now_, settings_, s_, watch_, reign_.starts, feed_.node_head(), runs<Starting>()};
}

void Policy::judge_succession() {
    recheck_at_.reset();
    s_.has_successor = false;
    if (!s_.leads) return;
    watch_.set_others(members_with_turns(s_.peers));
    const auto review = reign_.choice.review(
        leader_inputs(), failed_targets_.to_avoid(now_, s_.peers, settings_.succession.pace));
    out_.poll = review.needs_reports;
    s_.has_successor = reign_.choice.verdict().motive != Motive::none;
    s_.may_hand_over = now_ >= transfer_allowed_at();
    if (!s_.may_hand_over) recheck_at_ = transfer_allowed_at();
    if (review.timed_out && !s_.has_successor) watch_.give_up(now_, s_.term);
}

Instant Policy::transfer_allowed_at() const {
    const bool timed_out =
        watch_.deadline(reign_.choice.fitness(leader_inputs())).value_or(Instant::max()) <= now_;
    return rate_limit_.allows_at({s_.health, s_.node.refuses, timed_out, reign_.choice.has_produced()});
}

// An early transfer meets the seal of the next block, which kona-node publishes without a commit.
std::optional<Duration> Policy::commit_wait() const {
    if (!s_.leads || !s_.sequencing() || !watch_.block_time() || !settings_.added.awaits_commit)
        return std::nullopt;
    return longest_commit_wait;
}

// A transfer that meets a seal costs that block, and Base's node would offer it for ever. But Base's tool
// allows the whole call only 500 ms.
std::optional<Duration> Policy::seal_wait(Instant now) const {
    constexpr Duration near = std::chrono::milliseconds{150};
    constexpr Duration longest = std::chrono::milliseconds{250};
    return commit_wait() && watch_.next_block_at() <= now + near ? std::optional{longest} : std::nullopt;
}

// A block that kona-node seals during the transfer is refused and published all the same. It can then displace
// the next leader's block on every node. Base's node offers it for ever. A start that is under way has the same
// effect.
void Policy::on(const TransferRequest& event) {
    const bool stops = s_.protections.guards_commits && !s_.stuck() && s_.leads && !s_.paused_or_not_ready() &&
                       !s_.overridden && !s_.stopping;
    if (!stops) return out_.replies.push_back({event.request_id, {}});
    transfers_.push_back(event.request_id);
    if (stop_in_flight()) return;
    abort_action();
    begin_stop(LoopAction::stop);
}

// If the transfer fails, the sequencer is started again after `settle_limit`.
void Policy::release_transfers() {
    if (transfers_.empty() || (stop_in_flight() && !s_.stuck())) return;
    if (s_.leads) reign_.settle_until = now_ + settings_.settle_limit;
    for (const auto request : std::exchange(transfers_, {})) out_.replies.push_back({request, {}});
}

// ---- handing over -------------------------------------------------------------------------------------------

void Policy::consulted(const Answer& answer) {
    action_ = NoAction{};
    if (reign_.choice.strategy_answered(answer)) step_aside();
}

// A stuck node answers no stop, and its block is lost already.
Duration Policy::stop_wait(bool overdue) const {
    if (s_.stuck()) return std::min(brief_stop_wait, s_.protections.stop_wait);
    return overdue ? s_.protections.overdue_stop_wait : s_.protections.stop_wait;
}

void Policy::step_aside() {
    explain_hand_over();
    const auto motive = reign_.choice.verdict().motive;
    const bool gives_up = motive == Motive::overdue || motive == Motive::gossip || motive == Motive::slow;
    if (gives_up) watch_.give_up(now_, s_.term);
    rate_limit_.transfer_began(now_, s_.health);
    HandOverRequest request{s_.health.healthy ? Cause::policy : Cause::unhealthy,
                            s_.sequencer.active() != Active::no, reign_.choice.verdict().successors};
    // Raft takes the first of equal voters, so two broken members would keep leadership between them. Its
    // choice is only the last resort, if no member reports or this node is down.
    const bool blind = std::ranges::none_of(s_.peers.rows, &peer_status::PeerEntry::known);
    if (blind && !settings_.added.chooses_target) request.successors.clear();
    for (const auto& row : s_.peers.rows)
        if (motive == Motive::overdue && row.status.gave_up) request.had_turns.push_back(row.member.id);
    request.raft_may_choose = blind || request.successors.empty() || s_.node_down();
    request.after_commit = motive == Motive::planned && commit_wait();
    begin_hand_over(std::move(request), stop_wait(gives_up || reign_.choice.liveness(leader_inputs()).dead()));
}

void Policy::explain_hand_over() {
    const auto motive = reign_.choice.verdict().motive;
    const auto hands_on = [this](std::string why, const std::string& error) {
        log(Level::warn, "another voter should lead", "lead_handed_on",
            {{"why", std::move(why)}, {"err", error}});
        mark(Milestone::start_given_up, error);
    };
    // Alert rules match this line of op-conductor, whichever rule has ended the attempt here.
    const bool lacks_blocks = s_.head && feed_.node_head() && feed_.node_head() < s_.head->number;
    if (!s_.health.healthy &&
        (reign_.starts.failure() || (lacks_blocks && s_.sequencer.active() == Active::no)))
        log(Level::error, "failed to start sequencer, transferring leadership instead", "seq_start_failed",
            {{"server", settings_.self.text()},
             {"err", reign_.starts.failure() ? reign_.starts.failure()->text : "unsafe head mismatch"}});
    if (motive == Motive::overdue || motive == Motive::gossip) {
        const bool gossip = motive == Motive::gossip;
        const auto limit = go_duration(watch_.limit(reign_.choice.fitness(leader_inputs())));
        log(Level::error,
            gossip ? "no other node receives the blocks, transferring leadership"
                   : "no block comes, transferring leadership",
            gossip ? "gossip_lost" : "block_overdue", {{"timeout", limit}, {"head", s_.head->number.value()}});
        auto cause = (gossip ? "no other node has received a block for " : "no block has come for ") + limit;
        // An op-node that cannot reach its conductor answers everything but the start.
        if (reign_.starts.failure() && s_.sequencer.active() != Active::yes)
            cause += ": " + reign_.starts.failure()->text;
        else if (s_.sequencer.active() == Active::unknown && !s_.sequencer.silent() && !s_.node.silent_since)
            cause += ": failed to start sequencer: the node has not answered";
        mark(Milestone::start_given_up, cause);
    } else if (motive == Motive::slow) {
        log(Level::error, "the blocks fall ever further behind the clock, transferring leadership",
            "falls_behind", {{"head", s_.head->number.value()}});
        mark(Milestone::start_given_up, "its blocks fall ever further behind the clock");
    } else if (motive == Motive::overruled) {
        hands_on("overruled", "other nodes have followed a reorganisation of L1, and this one has not");
    } else if (motive == Motive::unable && reign_.choice.liveness(leader_inputs()).dead()) {
        hands_on(name_of(StartRefusal::head_unreadable),
                 feed_.node_head() ? "its node has no head" : "its execution client does not respond");
    } else if (motive == Motive::unable && reign_.starts.failure()) {
        hands_on(name_of(reign_.starts.failure()->why), reign_.starts.failure()->text);
    } else if (reign_.starts.failure() && !s_.health.healthy) {
        mark(Milestone::start_given_up, reign_.starts.failure()->text);
    } else if (s_.health.healthy) {
        // The transfer strategy chooses among these later.
        std::string better;
        for (const auto& id : reign_.choice.verdict().successors.front())
            better += (better.empty() ? "" : " or ") + id.text();
        log(Level::info, "a better member is ready, transferring leadership", "outranked",
            {{"peer", reign_.choice.verdict().successors.front().front().text()}});
        const bool sound = motive == Motive::planned && !s_.health.degraded;
        const auto choice = better + " is the better member";
        mark(sound ? Milestone::outranked : Milestone::start_given_up,
             s_.health.degraded ? choice + ", because here " + s_.health.detail : choice);
    } else {
        log(Level::debug, "entering action with status", "", {{"status", to_text(chosen_.began_in)}});
    }
}

void Policy::begin_hand_over(HandOverRequest request, Duration wait, bool idle) {
    request.failed = failed_targets_.recent(now_);
    request.merit = merit_of_best(s_.peers, request.successors);
    request.strategy_binds = settings_.strategy_binds;
    action_ = Transferring{{settings_.self, std::move(request), wait}, idle};
    carry_out(transfer()->begin(now_));
}

void Policy::carry_out(HandOverStep step) {
    for (auto& line : step.lines) out_.lines.push_back(std::move(line));
    for (auto& count : step.counts) out_.counts.push_back(count);
    for (const auto& id : step.failed) failed_targets_.failed(now_, id);
    if (step.node) issue(std::move(*step.node));
    if (step.raft) {
        if (const auto* transfer = std::get_if<TransferLeadership>(&*step.raft))
            failed_targets_.transfer_sent(transfer->target);
        issue(std::move(*step.raft));
    }
}

void Policy::hand_over_answered(const Task& task, const Answer& answer) {
    auto& run = *transfer();
    if (std::holds_alternative<StopSequencer>(task)) {
        const auto error = note_stop(answer);
        carry_out(run.node_answered(error.empty(), error));
    } else {
        carry_out(run.raft_answered(now_, answer));
    }
    if (run.ended()) conclude_hand_over();
}

void Policy::conclude_hand_over() {
    const auto [run, idle] = std::get<Transferring>(std::exchange(action_, NoAction{}));
    if (run.transferred() && s_.leads) reign_.settle_until = now_ + settings_.settle_limit;
    const auto error = run.error();
    if (s_.stopping) {
        // Leadership may end during the wait for a commit. The stop is still due then.
        finished_ = s_.sequencer.active() == Active::no;
        if (run.stop_failed()) action_failed(error, "stop", "failed");
        return;
    }
    if (idle) return;
    if (!run.transferred()) {
        for (const auto& group : reign_.choice.verdict().successors)
            for (const auto& id : group) failed_targets_.failed(now_, id);
        reign_.starts.transfer_failed();
    }
    if (error.empty()) return action_succeeded();
    action_failed(error, run.stop_failed() ? "stop" : "transfer", "failed");
}

// A witness never produces, so any sequencer is better. A member that was elected while paused or not ready
// hands over to one that is ready, once per term unless it lacks its node. It does not while an operator runs
// its sequencer by hand.
void Policy::consider_yield() {
    using enum peer_status::Continuation;
    if (!s_.leads || !runs<NoAction>() || retries_.waits(now_)) return;
    // Scripts for op-conductor add all voters at the founder, and start its sequencer, before they resume it.
    if (s_.founder && !settings_.witness) return;
    const bool idle =
        s_.sequencer.active() == Active::no || (!s_.ready && s_.sequencer.active() != Active::yes);
    if (!settings_.witness && !(settings_.yield_when_idle && reign_.elected_idle && idle)) return;
    // A pause may be meant for the whole cluster. But a member without its node, once it has had time to meet
    // it, is worse than any unknown one.
    const bool lacks_node =
        !s_.paused && s_.sequencer.silent() && s_.head && now_ >= s_.grace_from + settings_.settle_limit;
    // No operator has asked such a member to stop the chain, so it repeats a transfer that has failed.
    const bool insists = settings_.witness || lacks_node;
    if (reign_.yielded && !insists) return;
    auto successors = members_that_follow_l1(leader_inputs());
    const auto least = lacks_node ? unknown : ready;
    if (successors.empty()) successors = best_members(s_.peers, settings_.witness ? behind : least);
    if (successors.empty()) {
        if (!settings_.witness && !std::exchange(reign_.warned_no_successor, true))
            log(Level::warn, "leading while paused, and no other member is known to be able to take over",
                "leads_idle", {{"server", settings_.self.text()}});
        return;
    }
    // The successor may fail and return leadership at once. The next round of health checks tries again.
    if (now_ < transfer_allowed_at()) return;
    reign_.yielded = true;
    if (insists) retries_.wait_until(now_ + settings_.settle_limit);
    begin_hand_over({Cause::policy, false, successors}, Duration::zero(), true);
}

// A leader stops its sequencer and transfers leadership, within `shutdown_limit`. It leaves the sequencer as it
// is if it is paused or not ready, if no member can take over, or if `shutdown.transfer-leadership` is off.
void Policy::begin_shutdown() {
    // A member that has just lost leadership stops its sequencer first, or two sequencers would run.
    if (settings_.transfer_at_shutdown && !s_.paused_or_not_ready() && !s_.leads &&
        (runs<Stopping>() || next_action(now_, s_, settings_.rules).action == LoopAction::stop)) {
        shutdown_deadline_ = now_ + settings_.shutdown_limit;
        if (runs<Stopping>()) return;
        chosen_.began_in = s_.loop_state();
        return begin_stop(LoopAction::stop);
    }
    const auto successors = best_members(s_.peers, peer_status::Continuation::ready);
    if (!settings_.transfer_at_shutdown || !s_.acts_as_leader() || successors.empty()) {
        finished_ = true;
        return;
    }
    chosen_.began_in = s_.loop_state();
    shutdown_deadline_ = now_ + settings_.shutdown_limit;
    begin_hand_over(
        {Cause::shutdown, s_.sequencer.active() != Active::no, successors, {}, true, commit_wait().has_value()},
        stop_wait());
}

}  // namespace conductor::control
