#include "core/conductor/control/transfer_plan.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/conductor/control/loop_lines.hpp"
#include "core/lib/base/go_duration.hpp"

namespace conductor::control {

namespace {

Line reason(Level level, const char* message, const char* event, std::vector<LogField> fields,
            std::string cause) {
    return {level, message, event, std::move(fields), Milestone::start_given_up, std::move(cause)};
}

Line handed_on(const char* why, const std::string& error) {
    return reason(Level::warn, "another voter should lead", "lead_handed_on",
                  {{"why", std::string{why}}, {"err", error}}, error);
}

Line timeout_line(const LeaderInputs& in, const LeaderChoice& choice) {
    const auto& s = in.situation;
    const bool gossip = choice.verdict().motive == Motive::gossip;
    const auto limit =
        go_duration(gossip ? in.watch.gossip_limit(s.peers) : in.watch.limit(choice.fitness(in)));
    auto cause = (gossip ? "no other node has received a block for " : "no block has come for ") + limit;
    // An op-node that cannot reach its conductor answers everything but the start.
    if (in.starts.failure() && s.sequencer.active() != Active::yes)
        cause += ": " + in.starts.failure()->text;
    else if (s.sequencer.active() == Active::unknown && !s.sequencer.silent() && !s.node.silent_since)
        cause += ": failed to start sequencer: the node has not answered";
    return reason(Level::error,
                  gossip ? "no other node receives the blocks, transferring leadership"
                         : "no block comes, transferring leadership",
                  gossip ? "gossip_lost" : "block_overdue",
                  {{"timeout", limit}, {"head", s.head->number.value()}}, cause);
}

// The transfer strategy chooses among the best members later, so the cause names all of them.
Line outranked_line(const HealthStatus& health, const Verdict& verdict) {
    const auto& best = verdict.successors.front();
    std::string cause;
    for (const auto& id : best) cause += (cause.empty() ? "" : " or ") + id.text();
    cause += " is the better member";
    if (health.degraded) cause += ", because here " + health.detail;
    auto line = reason(Level::info, "a better member is ready, transferring leadership", "outranked",
                       {{"peer", best.front().text()}}, cause);
    if (verdict.motive == Motive::planned && !health.degraded) line.milestone = Milestone::outranked;
    return line;
}

// Empty if the line about the failed start says it all.
std::optional<Line> motive_line(const LeaderInputs& in, const LeaderChoice& choice, const LoopState& began_in) {
    const auto& s = in.situation;
    const auto& failure = in.starts.failure();
    const auto motive = choice.verdict().motive;
    if (motive == Motive::overdue || motive == Motive::gossip) return timeout_line(in, choice);
    if (motive == Motive::slow)
        return reason(Level::error, "the blocks fall ever further behind the clock, transferring leadership",
                      "falls_behind", {{"head", s.head->number.value()}},
                      "its blocks fall ever further behind the clock");
    if (motive == Motive::out_of_turn)
        return handed_on("out_of_turn", "it has led without a block, and another member's turn comes first");
    if (motive == Motive::overruled)
        return handed_on("overruled", "other nodes have followed a reorganisation of L1, and this one has not");
    if (motive == Motive::unable && choice.liveness(in).dead())
        return handed_on(name_of(WaitReason::head_unreadable),
                         in.node_head ? "its node has no head" : "its execution client does not respond");
    if (motive == Motive::unable && failure) return handed_on(name_of(failure->why), failure->text);
    if (motive == Motive::outranked && choice.import_hangs())
        return handed_on("import_hangs", "its engine hangs in the import of block " +
                                             std::to_string(s.head->number.value()) +
                                             ", which a standby has finished");
    if (s.health.healthy) return outranked_line(s.health, choice.verdict());
    if (failure) return std::nullopt;
    return entering_line(began_in);
}

std::vector<Line> explain(const LeaderInputs& in, const LeaderChoice& choice, const LoopState& began_in) {
    const auto& s = in.situation;
    const auto& failure = in.starts.failure();
    std::vector<Line> lines;
    // Alert rules match this line of op-conductor, whichever rule has ended the attempt here.
    const bool lacks_blocks = s.head && in.node_head && in.node_head < s.head->number;
    const bool cannot_start = failure || (lacks_blocks && s.sequencer.active() == Active::no);
    if (!s.health.healthy && cannot_start)
        lines.push_back(
            {Level::error,
             "failed to start sequencer, transferring leadership instead",
             "seq_start_failed",
             {{"server", in.settings.self.text()}, {"err", failure ? failure->text : "unsafe head mismatch"}}});
    if (auto line = motive_line(in, choice, began_in)) {
        lines.push_back(std::move(*line));
    } else {
        lines.back().milestone = Milestone::start_given_up;
        lines.back().cause = failure->text;
    }
    return lines;
}

}  // namespace

TransferPlan plan_transfer(const LeaderInputs& in, const LeaderChoice& choice, const LoopState& began_in) {
    const auto& s = in.situation;
    const auto motive = choice.verdict().motive;
    const auto& successors = choice.verdict().successors;
    // The sequencer of a disputed node may be a neighbour's.
    const bool stops =
        s.sequencer.active() != Active::no && (s.node_chain != NodeChain::disputed || s.owes_stop());
    HandOverRequest request{s.health.healthy ? Cause::policy : Cause::unhealthy, stops, successors};
    // Raft takes the first of equal voters, so two broken members would keep leadership between them. Its
    // choice is only the last resort, if no member reports or this node is down.
    const bool blind = std::ranges::none_of(s.peers.rows, &peer_status::PeerEntry::known);
    if (blind && !in.settings.added.chooses_target) request.successors.clear();
    request.raft_may_choose = blind || request.successors.empty() || s.node_down();
    for (const auto& row : s.peers.rows)
        if (motive == Motive::overdue && (row.status.gave_up || in.watch.turns().of(row) != Term{}))
            request.had_turns.push_back(row.member.id);
    request.after_commit = motive == Motive::planned && commit_wait(in.settings, s, in.watch);

    const bool gives_up = motive == Motive::overdue || motive == Motive::gossip || motive == Motive::slow ||
                          choice.import_hangs();
    const bool reset_has_failed = motive == Motive::overruled && s.overrules_log() && in.starts.failure();
    const bool hurries = gives_up || motive == Motive::out_of_turn || choice.liveness(in).dead();
    return {std::move(request), stop_wait(s, hurries), gives_up || reset_has_failed,
            explain(in, choice, began_in)};
}

// The members are taking turns. The successor would take a transfer for an operator's choice, and keep a turn
// that another member is due for. An election's winner passes such a turn on.
bool leaves_choice_to_election(const LeaderInputs& in, const LeaderChoice& choice,
                               const Successors& successors) {
    if (!in.settings.added.chooses_target || choice.has_produced() || successors.empty()) return false;
    return std::ranges::any_of(in.situation.peers.rows, [&](const peer_status::PeerEntry& row) {
        return std::ranges::contains(successors.front(), row.member.id) && in.watch.turns().of(row) != Term{};
    });
}

// A stuck node answers no stop, and its block is lost already.
Duration stop_wait(const Situation& situation, bool overdue) {
    const auto& protections = situation.protections;
    if (situation.stuck()) return std::min(brief_stop_wait, protections.stop_wait);
    return overdue ? protections.overdue_stop_wait : protections.stop_wait;
}

// An early transfer meets the seal of the next block, which kona-node publishes without a commit.
std::optional<Duration> commit_wait(const PolicySettings& settings, const Situation& situation,
                                    const BlockWatch& watch) {
    constexpr Duration longest = std::chrono::seconds{3};
    const bool commit_is_expected = situation.leads && situation.sequencing() && watch.block_time();
    return commit_is_expected && settings.added.awaits_commit ? std::optional{longest} : std::nullopt;
}

// A transfer that meets a seal costs that block, and Base's node would offer it for ever. But Base's tool
// allows the whole call only 500 ms.
std::optional<Duration> seal_wait(Instant now, const BlockWatch& watch) {
    constexpr Duration near = std::chrono::milliseconds{150};
    return watch.next_block_at() <= now + near ? std::optional<Duration>{std::chrono::milliseconds{250}}
                                               : std::nullopt;
}

}  // namespace conductor::control
