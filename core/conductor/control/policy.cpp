// The policy processes events and chooses the next action. The files policy_*.cpp carry the actions out.
#include "core/conductor/control/policy.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/control/other_sequencer.hpp"
#include "core/conductor/control/transfer_plan.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

constexpr Duration shortest_gossip_grace = std::chrono::milliseconds{500};
constexpr Duration longest_gossip_grace = std::chrono::seconds{2};
constexpr Duration time_to_stop = std::chrono::seconds{3};

}  // namespace

Policy::Policy(PolicySettings settings, Instant now)
    : settings_{std::move(settings)},
      now_{now},
      retries_{settings_.backoff},
      // Lost gossip must show within the block timeout.
      feed_{settings_.block_timeout > Duration::zero()
                ? std::clamp<Duration>(settings_.block_timeout / 2, shortest_gossip_grace, longest_gossip_grace)
                : longest_gossip_grace} {
    s_.protections = protections_for({}, settings_.protection);
    s_.grace_from = now;
    s_.paused = settings_.paused;
    s_.ready = settings_.ready;
    s_.sequencer = SequencerState{settings_.active};
    // As in op-conductor, the initial state is follower and healthy.
    s_.prev = {false, true, s_.sequencer.active() == Active::yes};
    s_.prev_presumed = s_.sequencer.active() == Active::unknown;
}

Decision Policy::step(Instant now, const Event& event) {
    now_ = now;
    out_ = {};
    s_.peers.expire(now);
    if (s_.contacts) mark_contacts(s_.peers, *s_.contacts);
    std::visit([this](const auto& alternative) { on(alternative); }, event);
    expire();
    release_transfers();
    advance();
    check_invariants();
    s_.health_is_new = false;
    out_.abandon = calls_.take_abandoned();
    out_.actions = calls_.take_issued();
    out_.finished = finished_;
    return std::move(out_);
}

void Policy::check_invariants() const {
    CONDUCTOR_CHECK(s_.leads == term_.has_value());
    CONDUCTOR_CHECK(s_.leads || !(runs<Starting>() || runs<Consulting>()));
    CONDUCTOR_CHECK(!calls_.busy(CallTarget::raft) || !runs<NoAction>());
}

HandOverRun* Policy::transfer() {
    auto* transferring = std::get_if<Transferring>(&action_);
    return transferring ? &transferring->run : nullptr;
}

// ---- events ------------------------------------------------------------------------------------------------

void Policy::on(const RoleChanged& event) {
    watch_.leader_changed(now_, s_.hears_leader);
    if (event.leader_known) rate_limit_.election_seen(now_);
    s_.hears_leader = event.leader_known || event.leads;
    s_.leader_known = s_.leader_known || s_.hears_leader;
    // A new term means that this member stepped down and was elected again between two events.
    const bool new_term = event.leads && s_.leads && event.term != s_.term;
    const bool lost = s_.leads && (!event.leads || new_term);
    const bool gained = event.leads && (!s_.leads || new_term);
    s_.term = event.term;
    if (lost) leadership_lost();
    if (gained) leadership_gained(event);
}

void Policy::leadership_lost() {
    s_.leads = false;
    watch_.expect(now_, false);
    if (term_->settle_until || (transfer() && transfer()->transfer_begun()))
        rate_limit_.term_ended_by_transfer(now_);
    retries_.reset();
    log(Level::info, "Leadership status changed", "leader_lost",
        {{"server", settings_.self.text()}, {"leader", false}, {"term", s_.term.value()}});
    mark(Milestone::leadership_lost);
    term_.reset();
    s_.sibling = false;

    if (runs<Starting>() || runs<Consulting>()) abort_action();
    if (runs<Transferring>()) transfer_outlasted();
}

// The transfer has succeeded or is no longer possible. A running stop continues as an action of its own.
void Policy::transfer_outlasted() {
    auto& [run, idle] = std::get<Transferring>(action_);
    if (idle || (run.transfer_begun() && !run.transfer_ended()))
        out_.counts.push_back({Counter::transfers, true});
    if (idle) return abort_action();
    run.leadership_lost();
    calls_.abandon(CallTarget::raft);
    if (run.ended()) return conclude_hand_over();
    if (s_.stopping) return;
    action_succeeded();
    action_ = Stopping{};
    chosen_ = {LoopAction::stop, s_.loop_state()};
}

void Policy::leadership_gained(const RoleChanged& event) {
    s_.leads = true;
    retries_.reset();
    log(Level::info, "Leadership status changed", "leader_gained",
        {{"server", settings_.self.text()}, {"leader", true}, {"term", s_.term.value()}});
    term_ = {{now_, settings_.succession, event.by_chance},
             IdleLeader{s_.paused_or_not_ready()},
             SequencerStart{settings_.start}};
    rate_limit_.term_began(now_, s_.health);
    if (runs<Feeding>()) abort_action();
    failed_targets_.term_began(now_);
}

// The last leader stops its sequencer only after the election, so an earlier report proves nothing. The start
// does not wait for that sequencer, because it cannot commit its blocks.
void Policy::warn_of_active_sequencers() {
    if (!s_.leads || !settings_.warn_active_sequencer || term_->warned_two_active) return;
    for (const auto& row : s_.peers.rows) {
        if (row.status.active != peer_status::Tristate::yes ||
            row.asked_at < term_->choice.elected_at() + time_to_stop)
            continue;
        term_->warned_two_active = true;
        out_.counts.push_back({Counter::two_active, true});
        log(Level::warn, "another sequencer is still active", "two_active", {{"peer", row.member.id.text()}});
    }
}

void Policy::on(const HealthReported& event) {
    const auto before = std::exchange(s_.health, event.health);
    s_.health_is_new = !event.again;
    s_.sequencer.health_round_ended(now_, s_.spares_polls(), s_.node.refuses, watch_.block_time());
    if (event.again) return;
    const auto error = event.health.healthy ? LogField{"error", nullptr} : LogField{"error", event.health.text};
    log(Level::debug, "received health update", "", {{"server", settings_.self.text()}, error});
    if (!event.health.healthy)
        log(Level::error, "Sequencer is unhealthy", "unhealthy",
            {{"server", settings_.self.text()}, {"err", event.health.text}});
    if (event.health.healthy != before.healthy) {
        log(Level::info, "Health state changed", "health_changed",
            {{"old", before.healthy}, {"new", event.health.healthy}});
        mark(Milestone::health_changed);
    }
    if (event.health.healthy != before.healthy || event.health.fault != before.fault) retries_.reset();
}

void Policy::on(const PeersSeen& event) {
    const auto same = [](const peer_status::PeerEntry& a, const peer_status::PeerEntry& b) {
        return a.asked == b.asked && a.status.overridden == b.status.overridden &&
               a.status.active == b.status.active && a.status.forked == b.status.forked;
    };
    // The obstacle to a start may be gone, so retry now.
    const bool changed = !std::ranges::equal(s_.peers.rows, event.view.rows, same);
    s_.peers = event.view;
    s_.peers.expire(now_);
    if (s_.contacts) mark_contacts(s_.peers, *s_.contacts);
    if (const auto failure = start_refusal(); changed && failure && failure->hold) retries_.end_wait();
    warn_of_active_sequencers();
}

void Policy::on(const HeadMoved& event) {
    const bool rises = !s_.head || event.head.number > s_.head->number;
    // Only a reset moves the head without raising it. Nodes above the new head are on the abandoned branch and
    // must not prevent the start, until the new branch has a block.
    const bool reset = !rises && event.head != *s_.head;
    if (s_.leads && (reset || s_.sequencer.active() == Active::yes)) term_->starts.set_waiver(reset);
    if (!rises && !reset) return;
    if (reset && runs<Starting>()) abort_action();  // it would post the blocks that were given up
    if (start_refusal()) {
        term_->starts.head_moved();
        retries_.reset();
    }
    at_head_ = {event.head.number, settings_.target_memory};
    if (!s_.leads) failed_targets_.other_leader_produced();
    if (s_.paused_or_not_ready()) rate_limit_.successor_works();
    s_.founder = s_.founder && s_.leads;
    s_.head = event.head;
    const bool goes_on =
        s_.leads && s_.sequencer.active() == Active::yes && runs<NoAction>() && !term_->settle_until;
    watch_.block_stored(now_, event.head.number, event.timestamp_s, goes_on);
    // The first block can come before the answer to the start.
    const bool starts = calls_.has<StartSequencer>();
    if (goes_on || starts) term_->choice.block_produced(now_, event.timestamp_s);
    if (goes_on) s_.sequencer.own_block_stored(now_);
    feed_.block_stored(now_, event.head.number);
}

void Policy::block_offered(Instant at, BlockNumber number) {
    // The node repeats a commit whose answer came too late, and can begin its next block only now.
    if (s_.head && number == s_.head->number) watch_.begin_anew(at);
    if (at_head_.block_offered(number)) watch_.node_worked(at);
}

void Policy::on(const NodeSeen& event) {
    feed_.node_seen(now_, event);
    // An op-node whose engine has come back short stays active, and builds nothing. It is repaired as after a
    // rival.
    const bool controls = s_.leads && s_.sequencing() && !s_.paused_or_not_ready() && !s_.overridden &&
                          settings_.added.repairs_active_node;
    if (controls && s_.node.may_lead() && feed_.node_has_lost_blocks()) s_.sibling = true;
}

void Policy::on(const NodeDescribed& event) {
    s_.protections = protections_for(event.traits, settings_.protection);
    if (event.traits.name != "op-node") return;
    settings_.start.names_op_node = true;
    if (term_) term_->start.name_op_node();
}

void Policy::on(const NodeReady&) {
    s_.sequencer.node_became_ready();
    s_.ready = true;
    s_.grace_from = now_;  // the startup grace period begins now
    retries_.reset();
}

void Policy::on(const MembershipChanged& event) {
    if (event.in_cluster && !s_.in_cluster) s_.grace_from = now_;  // the grace period begins again
    s_.in_cluster = event.in_cluster;
}

void Policy::on(const SiblingRefused&) {
    // While paused, the operator controls the sequencer. Its next conflicting payload is refused too.
    if (!s_.acts_as_leader()) return;
    s_.sibling = true;
    at_head_.conflicting_block_refused(now_);
}

void Policy::on(const NodeJudged& event) {
    if (!settings_.added.judges_ancestry) return;
    if (s_.leads && event.standing.may_lead() != s_.node.may_lead()) retries_.end_wait();
    if (const auto failure = start_refusal(); failure && failure->why == StartRefusal::other_sequencer)
        retries_.end_wait();
    s_.node = event.standing;
    if (s_.spares_polls()) s_.sequencer.node_looked_at(s_.node.refuses);
}

void Policy::on(const PauseRequest& event) {
    s_.paused = true;
    abort_action();
    finished_ = finished_ || s_.stopping;  // a paused member has nothing to do at shutdown
    retries_.reset();
    out_.replies.push_back({event.request_id, {}});
    answer_resumes("cannot resume because it was paused meanwhile");
    log(Level::info, "OpConductor has been paused", "paused", {});
}

void Policy::on(const ResumeRequest& event) {
    if (s_.stopping) {
        out_.replies.push_back({event.request_id, "cannot resume because the conductor is stopping"});
        return;
    }
    if (!s_.paused) {
        out_.replies.push_back({event.request_id, {}});
        log(Level::info, "OpConductor has been resumed", "resumed", {});
        retries_.reset();
        return;
    }
    resumes_.push_back(event.request_id);
    issue(AskActive{});  // it replaces an earlier query, which may return an outdated state
}

void Policy::on(const WaivePeerCheckRequest& event) {
    if (!s_.leads) {
        out_.replies.push_back({event.request_id, "node is not the leader"});
        return;
    }
    term_->starts.set_waiver(true);
    retries_.reset();
    out_.replies.push_back({event.request_id, {}});
    log(Level::warn, "the check of the peers is waived until the next start", "peers_waived", {});
}

void Policy::on(const StopRequest&) {
    if (std::exchange(s_.stopping, true)) return;
    const bool ends_stop = runs<Stopping>() && !s_.leads && settings_.transfer_at_shutdown;
    if (!ends_stop) abort_action();
    answer_resumes("cannot resume because the conductor is stopping");
    begin_shutdown();
}

void Policy::on(const Answered& event) {
    const auto ended = calls_.answered(now_, event.call);
    if (!ended) return;
    if (const auto* head = std::get_if<HeadIs>(&event.answer);
        head && std::holds_alternative<AskHead>(ended->task)) {
        const auto number = s_.node.own_head(head->head).number;
        if (feed_.node_head() && number > feed_.node_head()) watch_.node_worked(now_);
        feed_.node_seen(now_, {number, ended->took});
    }
    deliver(ended->task, event.answer);
}

void Policy::deliver(const Task& task, const Answer& answer) {
    if (std::holds_alternative<AskActive>(task)) return query_answered(answer);
    if (runs<Feeding>()) return feed_answered(answer);
    if (runs<Stopping>()) return stop_ended(answer);
    if (runs<Consulting>()) return consulted(answer);
    if (runs<Transferring>()) return hand_over_answered(task, answer);
    CONDUCTOR_CHECK(runs<Starting>());  // every other call belongs to an action
    carry_out(term_->start.answered(now_, answer, start_inputs()));
    // The start goes back to Raft when the node has taken the posted blocks. Behind a slow port a look may have
    // seen that first.
    const bool confirms_again = runs<Starting>() && calls_.busy(CallTarget::raft);
    if (confirms_again && std::holds_alternative<AskHead>(task)) watch_.node_worked(now_);
}

// ---- time --------------------------------------------------------------------------------------------------

// The policy enforces the time limits itself, so that a port that never responds cannot block it.
void Policy::expire() {
    for (const auto target : {CallTarget::node, CallTarget::raft})
        if (const auto task = calls_.expire(now_, target))
            deliver(*task, Failed{FailureKind::timed_out, "context deadline exceeded"});
    if (auto* start = std::get_if<Starting>(&action_);
        start && start->wait_until.value_or(Instant::max()) <= now_) {
        start->wait_until.reset();
        carry_out(term_->start.waited());
    }
    if (auto* run = transfer()) {
        if (s_.stuck()) run->limit_stop_wait(now_ + stop_wait(s_));
        carry_out(run->tick(now_));
    }
    if (settles() && now_ >= *term_->settle_until) term_->settle_until.reset();
    if (shutdown_deadline_ && now_ >= *shutdown_deadline_) {
        abort_action();
        finished_ = true;
    }
}

std::optional<Instant> Policy::next_deadline() const {
    if (finished_) return std::nullopt;
    std::optional<Instant> next;
    const auto consider = [&](const std::optional<Instant>& when) {
        if (when && (!next || *when < *next)) next = when;
    };
    consider(calls_.deadline(CallTarget::node));
    consider(calls_.deadline(CallTarget::raft));
    if (const auto* start = std::get_if<Starting>(&action_)) consider(start->wait_until);
    if (const auto* transferring = std::get_if<Transferring>(&action_))
        consider(transferring->run.next_deadline());
    consider(shutdown_deadline_);
    for (const auto& row : s_.peers.rows) consider(row.expires);
    if (s_.stopping && runs<NoAction>()) consider(retries_.next_try());
    if (s_.paused_or_not_ready() || s_.stopping) return next;
    consider(settles() ? term_->settle_until
                       : retries_.next_try());  // no retry begins while a transfer settles
    consider(recheck_at_);
    if (const auto due = feed_.deadline(); due > now_) consider(due);
    if (!term_) return next;
    if (const auto due = watch_.deadline(term_->choice.fitness(leader_inputs())); due > now_) consider(due);
    if (const auto due = term_->choice.liveness(leader_inputs()).dead_at(); due > now_) consider(due);
    return next;
}

// ---- the next action ----------------------------------------------------------------------------------------

void Policy::advance() {
    if (finished_) return;
    watch_.expect(now_, term_ && expects_blocks(leader_inputs()));
    if (s_.stopping) {
        // During shutdown only a failed stop is retried.
        if (runs<NoAction>() && !retries_.waits(now_)) begin_stop(LoopAction::stop);
        return;
    }
    if (s_.paused_or_not_ready()) return while_idle();
    if (term_) term_->idle.became_eligible();
    if (s_.leads) s_.sequencer.set_started_by(StartedBy::loop);
    // A new process asks first, or it would start a sequencer that has survived the restart.
    if (s_.leads && s_.prev_presumed && s_.sequencer.active() == Active::unknown && !s_.sequencer.silent())
        return query_if_due();

    judge_succession();
    const auto choice = next_action(now_, s_, settings_.rules);
    if (choice.recheck_at) recheck_at_ = choice.recheck_at;
    cancel_outdated_action(choice);
    if (!runs<NoAction>()) return;
    // The failure of a start must not delay the successor.
    if (choice.action == LoopAction::hand_over && chosen_.action != LoopAction::hand_over) retries_.end_wait();
    if (settles() || retries_.waits(now_)) return query_if_due();
    retries_.end_wait();
    apply_choice(choice);
}

void Policy::while_idle() {
    recheck_at_.reset();
    feed_.abandon();
    consider_yield();
    query_if_due();
}

// An action continues only while the state table still asks for one of its kind.
void Policy::cancel_outdated_action(const Choice& choice) {
    if (runs<Starting>() && choice.action != LoopAction::start) abort_action();
    // The start counts as begun in the present state, which op-conductor's table asks about afterwards.
    if (runs<Starting>()) chosen_.began_in.healthy = s_.health.healthy;
    if (choice.action != LoopAction::follow) feed_.abandon();
    // If a leader has something else to do, its stop does not get the full `node_limit`.
    const bool stopping = choice.action == LoopAction::stop || choice.action == LoopAction::stop_sibling;
    if (runs<Stopping>() && !stopping && s_.leads) calls_.shorten(CallTarget::node, now_ + stop_wait(s_));
}

void Policy::apply_choice(const Choice& choice) {
    chosen_ = {choice.action, s_.loop_state()};
    switch (choice.action) {
        case LoopAction::follow:
            return follow();
        case LoopAction::sequence:
            if (s_.health.healthy)
                action_succeeded();
            else if (!s_.health.only_partial)
                log(retries_.failure_line(now_, "waiting for sequencing to become healthy by itself", "waiting",
                                          chosen_.began_in));
            return query_if_due();
        case LoopAction::leave_running:
            return query_if_due();
        case LoopAction::ask_active:
            if (!calls_.has<AskActive>()) issue(AskActive{});
            return;
        case LoopAction::stop:
        case LoopAction::stop_sibling:
            return begin_stop(choice.action);
        case LoopAction::start:
            return begin_start();
        case LoopAction::hand_over:
            if (!settings_.strategy_binds || term_->choice.verdict().motive != Motive::planned)
                return step_aside();
            action_ = Consulting{};
            return issue(RankTargets{Cause::policy, failed_targets_.recent(now_)});
    }
}

// Asks the node whether it sequences: after every round of health checks, and after a stop.
void Policy::query_if_due() {
    if (!s_.sequencer.query_is_due() || calls_.busy(CallTarget::node)) return;
    issue(AskActive{});
}

// A sequencer that survives the restart of its conductor, or that an operator starts, has passed none of the
// checks of a start. Its first block must not compete with blocks that were published under an override.
bool Policy::uncontested(const Head& offered, const std::optional<Head>& newest) const {
    if (!settings_.added.guards_first_block) return true;
    if (awaits_end_of_override()) return false;
    if (!newest || (term_ && term_->starts.waived())) return true;
    if (other_sequencer(now_, {newest, *newest}, start_inputs())) return false;
    const auto* ahead = member_ahead(s_.peers, *newest, offered.number == newest->number.next());
    return !ahead || !ahead->status.head || ahead->status.head->number < offered.number ||
           ahead->status.head == offered;
}

bool Policy::start_wedged(Instant now) const {
    return term_ && term_->starts.wedged(now, settings_.wedged_after);
}

}  // namespace conductor::control
