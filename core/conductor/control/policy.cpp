#include "core/conductor/control/policy.hpp"

#include <algorithm>

#include "core/conductor/control/loop_lines.hpp"
#include "core/conductor/control/standby.hpp"
#include "core/conductor/control/state_table.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

constexpr const char* stopping_error = "cannot resume because the conductor is stopping";

Policy::Policy(PolicySettings settings, Instant now) : settings_{std::move(settings)}, now_{now} {
    s_.protections = protections_for({}, settings_.protection);
    s_.grace_from = now;
    s_.paused = settings_.paused;
    s_.confirmed = settings_.ready;
    s_.witness = settings_.witness;
    s_.sequencer = SequencerState{settings_.active};
    // As in op-conductor, the initial state is follower and healthy.
    s_.prev = {false, true, settings_.active == Active::yes};
    s_.prev_presumed = settings_.active == Active::unknown;
}

Decision Policy::step(Instant now, const Event& event) {
    now_ = now;
    s_.peers.expire(now);
    if (s_.contacts) mark_contacts(s_.peers, *s_.contacts);
    std::visit([this](const auto& alternative) { on(alternative); }, event);
    expire();
    advance();
    CONDUCTOR_CHECK(term_ || !(runs<Starting>() || runs<Consulting>()));
    CONDUCTOR_CHECK(!calls_.busy(CallTarget::raft) || !runs<NoAction>());
    s_.health_is_new = false;
    out_.abandon = calls_.take_abandoned();
    out_.actions = calls_.take_issued();
    out_.finished = shutdown_.finished;
    return std::exchange(out_, {});
}

// ---- events ------------------------------------------------------------------------------------------------

void Policy::on(const RoleChanged& event) {
    // A member beyond a cut link leads unheard, and only the skipped term shows it.
    const bool was_led = s_.hears_leader || (s_.term != Term{} && event.term > s_.term.next());
    if (event.leader_known) rate_limit_.election_seen(now_);
    s_.hears_leader = event.leader_known || event.leads;
    s_.leader_known = s_.leader_known || s_.hears_leader;
    // A new term means that this member stepped down and was elected again between two events.
    const auto last_term = std::exchange(s_.term, event.term);
    if (term_ && (!event.leads || last_term != event.term)) end_term(last_term);
    watch_.leader_changed(now_, was_led);
    if (s_.hears_leader) watch_.note_leader(event.leads ? settings_.self : event.leader, event.term);
    if (term_ || !event.leads) return;
    s_.leads = true;
    term_ = {{now_, settings_.succession, event.by_chance},
             IdleLeader{s_.is_idle(), event.by_chance || event.drained ? std::nullopt : std::optional{now_}},
             SequencerStart{settings_.start},
             event.logged};
    log(role_line(settings_.self, true, s_.term));
    retries_.reset();
    rate_limit_.term_began(now_, s_.health);
    failed_targets_.term_began(now_);
    if (runs<Feeding>()) abort_action();
}

void Policy::end_term(Term ended) {
    auto* transfer = std::get_if<Transferring>(&action_);
    if (settles() || (transfer && transfer->run.transfer_begun())) rate_limit_.term_ended_by_transfer(now_);
    s_.leads = s_.sibling = false;
    term_.reset();
    log(role_line(settings_.self, false, s_.term));
    watch_.term_ended(now_, ended);
    retries_.reset();
    if (runs<Starting>() || runs<Consulting>()) abort_action();
    if (!transfer) return;

    // The transfer has succeeded or is no longer possible. A running stop continues as an action of its own.
    auto& [run, idle] = *transfer;
    if (idle || (run.transfer_begun() && !run.transfer_ended())) count({Counter::transfers, true});
    if (idle) return abort_action();
    run.leadership_lost();
    calls_.abandon(CallTarget::raft);
    if (run.ended()) return end_transfer();
    if (s_.stopping) return;
    action_succeeded();
    action_ = Stopping{};
    chosen_ = {LoopAction::stop, s_.loop_state()};
}

void Policy::on(const HealthReported& event) {
    const auto before = std::exchange(s_.health, event.health);
    s_.health_is_new = !event.again;
    s_.sequencer.health_round_ended(now_, s_.spares_polls(), s_.node.refuses, watch_.block_time());
    if (event.again) return;
    for (auto& line : health_lines(settings_.self, before.healthy, s_.health)) log(std::move(line));
    if (s_.health.healthy != before.healthy || s_.health.fault != before.fault) retries_.reset();
}

void Policy::on(const PeersSeen& event) {
    const auto same = [](const peer_status::PeerEntry& a, const peer_status::PeerEntry& b) {
        return a.asked == b.asked && a.status.overridden == b.status.overridden &&
               a.status.active == b.status.active && a.status.forked == b.status.forked;
    };
    const bool changed = !std::ranges::equal(s_.peers.rows, event.view.rows, same);
    s_.peers = event.view;
    watch_.note_turns(s_.peers);
    if (!term_) watch_.recall_turn(settings_.self, s_.peers);
    s_.peers.expire(now_);
    if (s_.contacts) mark_contacts(s_.peers, *s_.contacts);
    if (const auto failure = start_refusal(); changed && failure && failure->hold) retries_.end_wait();

    // The last leader stops its sequencer only after the election, so an earlier report proves nothing. The
    // start does not wait for that sequencer, because it cannot commit its blocks.
    if (!term_ || !settings_.warn_active_sequencer || term_->warned_two_active) return;
    const auto stopped_by = term_->choice.elected_at() + std::chrono::seconds{3};
    for (const auto& row : s_.peers.rows) {
        if (row.status.active != Active::yes || row.asked_at < stopped_by) continue;
        term_->warned_two_active = true;
        count({Counter::two_active, true});
        log({Level::warn, "another sequencer is still active", "two_active", {{"peer", row.member.id.text()}}});
    }
}

void Policy::on(const HeadMoved& event) {
    const bool rises = !s_.head || event.head.number > s_.head->number;
    const bool is_active_leader = term_ && s_.sequencer.active() == Active::yes;
    // Only a reset moves the head without raising it. Nodes above the new head are on the abandoned branch and
    // must not prevent the start, until the new branch has a block.
    const bool reset = !rises && event.head != *s_.head;
    if (is_active_leader || (term_ && reset)) term_->starts.set_waiver(reset);
    if (!rises && !reset) return;
    s_.head = event.head;
    s_.founder = s_.founder && s_.leads;
    at_head_ = {event.head.number, settings_.target_memory};
    if (reset && runs<Starting>()) abort_action();  // it would post the blocks that were given up
    if (start_refusal()) retries_.reset();
    term_ ? term_->starts.head_moved() : failed_targets_.other_leader_produced();
    if (s_.is_idle()) rate_limit_.successor_works();
    // A member that restarts beside its running sequencer applies its log only after its election.
    const bool inherited = term_ && event.head.number <= term_->inherited;
    if (term_ && (reset || event.head.number >= term_->inherited)) term_->inherited = {};
    const bool goes_on = is_active_leader && runs<NoAction>() && !settles() && !inherited;
    watch_.block_stored(now_, event.head.number, event.timestamp_s, goes_on);
    // The first block can come before the answer to the start, or while the stop of an earlier term hangs.
    const bool resists_stop = is_active_leader && runs<Stopping>() && !inherited;
    if (goes_on || resists_stop || calls_.has<StartSequencer>())
        term_->choice.block_produced(now_, event.timestamp_s);
    if (goes_on) s_.sequencer.own_block_stored(now_);
    feed_.block_stored(now_, event.head.number);
    watch_.note_gossip(now_, !term_ && feed_.gossip_missing(now_), s_.peers);
}

void Policy::block_offered(Instant at, BlockNumber number) {
    // The node repeats a commit whose answer came too late, and can begin its next block only now.
    if (s_.head && number == s_.head->number) watch_.begin_anew(at);
    if (at_head_.block_offered(number)) watch_.node_worked(at);
}

// If the caller is this member's node, its commits will be served in a few seconds
// (docs/design/rpc.md#public-addresses). A short block timeout would move leadership first, to a member with
// the same delay. If it is a stranger, the first turn of a term is longer once.
void Policy::public_commit_refused(Instant now) {
    constexpr Duration time_to_see_start_and_retry = std::chrono::seconds{2};
    s_.sequencer.commit_offered();
    if (!term_ || term_->choice.has_produced() || std::exchange(term_->refused_public_commit, true)) return;
    watch_.extend_turn(now + first_commit_due(watch_.block_time()) + time_to_see_start_and_retry);
}

// An op-node whose engine has come back short stays active, and builds nothing. It is repaired as after a
// conflicting block.
void Policy::on(const NodeSeen& event) {
    feed_.node_seen(now_, event);
    if (event.head) s_.engine_is_slow = event.took >= silence_limit;
    const bool may_repair = settings_.added.repairs_active_node && s_.acts_as_leader() && !s_.overridden;
    const bool came_back_short = s_.sequencing() && s_.node.may_lead() && feed_.node_has_lost_blocks();
    // An engine that lacks only the spared block gets it from op-node within a second. op-node repeats no
    // import if another node has that block, or if the block timeout has passed.
    const bool imports_again = term_ && event.head && event.head->next() == term_->choice.spared_block() &&
                               !head_is_published(s_) && watch_.gave_up_in(now_) != s_.term;
    if (may_repair && came_back_short && !imports_again) s_.sibling = true;
}

void Policy::on(const NodeDescribed& event) {
    s_.protections = protections_for(event.traits, settings_.protection);
}

void Policy::on(const NodeLacksConductor&) {
    s_.lacks_conductor = true;
}

void Policy::on(const NodeReady&) {
    s_.confirmed = true;
    s_.lacks_conductor = false;
    if (s_.node_hold == WaitReason::no_conductor) s_.node_hold.reset();
    s_.grace_from = now_;
    s_.sequencer.node_became_ready();
    retries_.reset();
}

// Only a stop that is owed goes on.
void Policy::on(const ChainJudged& event) {
    s_.node_chain = event.verdict;
    if (event.verdict != NodeChain::foreign) return;
    if (!s_.owes_stop() || runs<Starting>() || runs<Feeding>()) abort_action();
    if (s_.stopping && !s_.owes_stop()) shutdown_.finished = true;
    retries_.reset();
}

void Policy::on(const MembershipChanged& event) {
    if (!std::exchange(s_.in_cluster, event.in_cluster) && event.in_cluster) s_.grace_from = now_;
}

// While paused, the operator controls the sequencer. Its next conflicting block is refused too.
void Policy::on(const SiblingRefused&) {
    if (!s_.acts_as_leader()) return;
    s_.sibling = true;
    at_head_.conflicting_block_refused(now_);
}

void Policy::on(const NodeJudged& event) {
    if (!settings_.added.judges_ancestry) return;
    const auto failure = start_refusal();
    const bool awaits_quiet = failure && failure->why == WaitReason::other_sequencer;
    if (awaits_quiet || (term_ && event.standing.may_lead() != s_.node.may_lead())) retries_.end_wait();
    s_.node = event.standing;
    if (s_.spares_polls()) s_.sequencer.node_looked_at(s_.node.refuses);
}

void Policy::on(const PauseRequest& event) {
    s_.paused = true;
    abort_action();
    if (s_.stopping) shutdown_.finished = true;  // a paused member has nothing to do at shutdown
    retries_.reset();
    reply(event.request_id);
    answer_resumes("cannot resume because it was paused meanwhile");
    log({Level::info, "OpConductor has been paused", "paused"});
}

void Policy::on(const ResumeRequest& event) {
    if (s_.stopping) return reply(event.request_id, stopping_error);
    if (s_.paused) {
        waiting_.resumes.push_back(event.request_id);
        return issue(AskActive{});  // it replaces an earlier query, which may return an outdated state
    }
    reply(event.request_id);
    retries_.reset();
    log({Level::info, "OpConductor has been resumed", "resumed"});
}

void Policy::on(const WaivePeerCheckRequest& event) {
    if (!term_) return reply(event.request_id, "node is not the leader");
    term_->starts.set_waiver(true);
    retries_.reset();
    reply(event.request_id);
    log({Level::warn, "the check of the peers is waived until the next start", "peers_waived"});
}

// A block that kona-node seals during the transfer is refused and published all the same. It can then displace
// the next leader's block on every node. Base's node offers it for ever. A start that is under way has the same
// effect.
void Policy::on(const TransferRequest& event) {
    const bool needs_stop = s_.protections.guards_commits && !s_.stuck();
    const bool may_stop = s_.acts_as_leader() && !s_.overridden && !s_.stopping;
    if (!needs_stop || !may_stop) return reply(event.request_id);
    waiting_.transfers.push_back(event.request_id);
    if (stop_in_flight()) return;
    abort_action();
    begin_stop(LoopAction::stop);
}

// A leader stops its sequencer and transfers leadership, if a member can take over. A member that has just lost
// leadership stops its sequencer, or two would run. Any other one exits at once.
void Policy::on(const StopRequest&) {
    if (std::exchange(s_.stopping, true)) return;
    const bool acts = settings_.transfer_at_shutdown && !s_.is_idle();
    const bool ends_stop = acts && !term_ && runs<Stopping>();
    if (!ends_stop) abort_action();
    answer_resumes(stopping_error);
    const auto successors = best_members(s_.peers, peer_status::Continuation::ready);
    const bool hands_over = term_ && !leaves_choice_to_election(leader_inputs(), term_->choice, successors);
    const bool stop = s_.sequencer.active() != Active::no;
    const bool has_work = term_ ? !successors.empty() && (hands_over || stop)
                                : next_action(now_, s_, settings_.rules).action == LoopAction::stop;
    shutdown_.finished = !ends_stop && !(acts && has_work);
    if (!shutdown_.finished) shutdown_.deadline = now_ + settings_.shutdown_limit;
    if (shutdown_.finished || ends_stop) return;
    chosen_.began_in = s_.loop_state();
    if (!hands_over) return begin_stop(LoopAction::stop);
    begin_transfer({Cause::shutdown, stop, successors, {}, true, commit_wait().has_value()}, stop_wait(s_));
}

void Policy::on(const Answered& event) {
    const auto ended = calls_.answered(now_, event.call);
    if (!ended) return;
    if (std::holds_alternative<ActiveIs>(event.answer)) s_.node_is_slow = ended->took >= silence_limit;
    const auto* head = std::get_if<HeadIs>(&event.answer);
    if (head && std::holds_alternative<AskHead>(ended->task)) {
        const auto number = s_.node.own_head(head->head).number;
        if (feed_.node_head() && number > feed_.node_head()) watch_.node_worked(now_);
        feed_.node_seen(now_, {number, ended->took});
    }
    deliver(ended->task, event.answer);
}

// Every call but a query belongs to the running action.
void Policy::deliver(const Task& task, const Answer& answer) {
    if (std::holds_alternative<AskActive>(task)) return query_answered(answer);
    if (auto* transfer = std::get_if<Transferring>(&action_)) {
        auto& run = transfer->run;
        const bool stops = std::holds_alternative<StopSequencer>(task);
        const auto error = stops ? note_stop(answer) : std::string{};
        carry_out(stops ? run.node_answered(error.empty(), error) : run.raft_answered(now_, answer));
        if (run.ended()) end_transfer();
    } else if (runs<Starting>()) {
        carry_out(term_->start.answered(now_, answer, start_inputs()));
        // The start goes back to Raft when the node has taken the posted blocks. Behind a slow port a look may
        // have seen that first.
        const bool confirms_again = runs<Starting>() && calls_.busy(CallTarget::raft);
        if (confirms_again && std::holds_alternative<AskHead>(task)) watch_.node_worked(now_);
    } else if (runs<Consulting>()) {
        action_ = NoAction{};
        if (term_->choice.strategy_answered(answer)) transfer_by_verdict();
    } else if (runs<Feeding>()) {
        action_ = NoAction{};
        if (const auto* done = std::get_if<Done>(&answer)) feed_.post_accepted(now_, done->bytes);
        if (const auto* failed = std::get_if<Failed>(&answer))
            failed->kind == FailureKind::timed_out ? feed_.abandon() : feed_.post_failed(now_);
    } else {
        CONDUCTOR_CHECK(runs<Stopping>());
        action_ = NoAction{};
        const auto error = note_stop(answer);
        shutdown_.finished = s_.stopping && error.empty();  // the stop was the last step of the shutdown
        error.empty() ? action_succeeded()
                      : action_failed(error, "stop", name_of(std::get<Failed>(answer).kind));
    }
}

void Policy::query_answered(const Answer& answer) {
    const auto before = s_.sequencer.active();
    const bool was_chosen = chosen_.action == LoopAction::ask_active;
    const auto* failed = std::get_if<Failed>(&answer);
    s_.node_misconfigured = failed != nullptr && failed->kind == FailureKind::bad_config ? failed->text : "";
    if (failed != nullptr) {
        const auto error = "failed to get sequencer active status: " + failed->text;
        s_.sequencer.query_failed(failed->kind);
        answer_resumes("cannot resume because " + error);
        const bool is_the_action = was_chosen && runs<NoAction>() && !s_.is_idle();
        if (is_the_action && before == Active::unknown) action_failed(error, "active", name_of(failed->kind));
        return;
    }
    CONDUCTOR_CHECK(std::holds_alternative<ActiveIs>(answer));
    const bool active = std::get<ActiveIs>(answer).active;
    const bool ignores_stops = s_.sequencer.query_answered(now_, active, s_.leads);
    if (!active && !s_.acts_as_leader()) s_.sequencer.set_started_by(StartedBy::other);
    // op-conductor asks the node before its loop begins, so the first response also sets the previous state.
    if (std::exchange(s_.prev_presumed, false)) s_.prev.active = active;
    if (before != s_.sequencer.active()) {
        log({Level::info, "sequencer active status updated", "active_changed", {{"active", active}}});
        // The outcome of a failed start is no change of state, so repeated failures keep their backoff.
        if (before != Active::unknown || was_chosen) retries_.reset();
    }
    if (ignores_stops) retries_.back_off(now_, Urgency::tolerable);
    if (waiting_.resumes.empty()) return;
    answer_resumes({});
    s_.paused = s_.founder = false;
    retries_.reset();
    log({Level::info, "OpConductor has been resumed", "resumed"});
}

// Ends every wait that is over. The policy enforces the time limits of its calls itself, so that a port that
// never responds cannot block it.
void Policy::expire() {
    for (const auto target : {CallTarget::node, CallTarget::raft})
        if (const auto task = calls_.expire(now_, target))
            deliver(*task, Failed{FailureKind::timed_out, "context deadline exceeded"});
    if (auto* start = std::get_if<Starting>(&action_);
        start && start->wait_until && *start->wait_until <= now_) {
        start->wait_until.reset();
        carry_out(term_->start.waited());
    }
    if (auto* transfer = std::get_if<Transferring>(&action_)) {
        if (s_.stuck()) transfer->run.limit_stop_wait(now_ + stop_wait(s_));
        carry_out(transfer->run.tick(now_));
    }
    if (settles() && now_ >= *term_->settle_until) term_->settle_until.reset();
    if (shutdown_.deadline && now_ >= *shutdown_.deadline) {
        abort_action();
        shutdown_.finished = true;
    }
    // An operator's transfer may begin. If it fails, the sequencer is started again after `settle_limit`.
    if (waiting_.transfers.empty() || (stop_in_flight() && !s_.stuck())) return;
    if (term_) term_->settle_until = now_ + settings_.settle_limit;
    for (const auto request : std::exchange(waiting_.transfers, {})) reply(request);
}

// ---- the choice of the next action --------------------------------------------------------------------------

void Policy::advance() {
    if (shutdown_.finished) return;
    if (runs<NoAction>()) s_.node_hold = node_hold_of(s_);
    watch_.expect(now_, term_ && expects_blocks(leader_inputs()));
    // During shutdown only a failed stop is retried.
    if (s_.stopping && runs<NoAction>() && !retries_.waits(now_)) begin_stop(LoopAction::stop);
    if (s_.stopping) return;
    if (s_.is_idle()) return while_idle();
    if (term_) {
        term_->idle.became_eligible();
        s_.sequencer.set_started_by(StartedBy::loop);
        // A new process asks first, or it would start a sequencer that has survived the restart.
        if (s_.awaits_first_answer()) return query_if_due();
    }
    review_leadership();
    const auto choice = next_action(now_, s_, settings_.rules);
    if (choice.recheck_at) recheck_at_ = choice.recheck_at;
    cancel_outdated_action(choice.action);
    if (!runs<NoAction>()) return;
    // The failure of a start must not delay the successor.
    if (choice.action == LoopAction::hand_over && chosen_.action != LoopAction::hand_over) retries_.end_wait();
    if (settles() || retries_.waits(now_)) return query_if_due();
    retries_.end_wait();
    begin(choice.action);
}

void Policy::while_idle() {
    recheck_at_.reset();
    feed_.abandon();
    if (term_ && runs<NoAction>() && !retries_.waits(now_)) {
        auto step = term_->idle.next(leader_inputs(), now_ >= transfer_allowed_at());
        if (step.line) log(*step.line);
        if (step.needs_answers) s_.sequencer.make_query_due();
        out_.poll = step.needs_answers;
        recheck_at_ = step.recheck_at;
        if (step.repeats) retries_.wait_until(now_ + settings_.settle_limit);
        if (!step.successors.empty()) begin_transfer({Cause::policy, false, step.successors}, {}, true);
    }
    query_if_due();
}

void Policy::review_leadership() {
    recheck_at_.reset();
    s_.has_successor = s_.awaits_turn = false;
    if (!term_) return;
    watch_.set_others(members_with_turns(s_.peers));
    // The engine is back, but the last look at it may still be that of its silence. This counts only once.
    if (s_.head && term_->choice.spared_block() == s_.head->number &&
        any_node_has(s_.peers, *s_.head, feed_.node_head() >= s_.head->number))
        watch_.begin_anew(now_);
    auto avoided = failed_targets_.to_avoid(now_, s_.peers, settings_.succession.pace);
    const auto review = term_->choice.review(leader_inputs(), std::move(avoided));
    out_.poll = review.needs_reports;
    out_.look = review.needs_look;
    s_.has_successor = term_->choice.verdict().motive != Motive::none;
    s_.awaits_turn = term_->choice.verdict().awaits_turn;
    s_.may_hand_over = now_ >= transfer_allowed_at();
    if (!s_.may_hand_over) recheck_at_ = transfer_allowed_at();
    if (review.spares_block) log(only_copy_line(s_.head->number));
    if (review.spares_block) s_.sequencer.make_query_due();  // op-node may hang too
    if (review.timed_out && !s_.has_successor) watch_.give_up(now_, s_.term, Overdue::commit);
}

// An action continues only while the state table still asks for one of its kind.
void Policy::cancel_outdated_action(LoopAction chosen) {
    if (runs<Starting>() && chosen != LoopAction::start) abort_action();
    // The start counts as begun in the present state, which op-conductor's table asks about afterwards.
    if (runs<Starting>()) chosen_.began_in.healthy = s_.health.healthy;
    if (chosen != LoopAction::follow) feed_.abandon();
    // If a leader has something else to do, its stop does not get the full `node_limit`.
    const bool stops = chosen == LoopAction::stop || chosen == LoopAction::stop_sibling;
    if (term_ && runs<Stopping>() && !stops) calls_.shorten(CallTarget::node, now_ + stop_wait(s_));
}

void Policy::begin(LoopAction chosen) {
    chosen_ = {chosen, s_.loop_state()};
    switch (chosen) {
        case LoopAction::follow:
            return follow();
        case LoopAction::sequence:
            if (s_.health.healthy) {
                action_succeeded();
            } else if (!s_.health.only_partial) {
                const auto* error = "waiting for sequencing to become healthy by itself";
                if (auto line = retries_.failure_line(now_, error, "waiting", chosen_.began_in)) log(*line);
            }
            [[fallthrough]];
        case LoopAction::wait:
            return query_if_due();
        case LoopAction::ask_active:
            if (!calls_.has<AskActive>()) issue(AskActive{});
            return;
        case LoopAction::stop:
        case LoopAction::stop_sibling:
            return begin_stop(chosen);
        case LoopAction::start:
            action_ = Starting{};
            chosen_.began_in.active = false;
            log(entering_line(chosen_.began_in));
            return carry_out(term_->start.begin(start_inputs()));
        case LoopAction::hand_over:
            if (!settings_.strategy_binds || term_->choice.verdict().motive != Motive::planned)
                return transfer_by_verdict();
            action_ = Consulting{};
            return issue(RankTargets{Cause::policy, failed_targets_.recent(now_)});
    }
}

// ---- the actions --------------------------------------------------------------------------------------------

void Policy::follow() {
    const LogField server{"server", settings_.self.text()};
    if (!s_.health.healthy && s_.health_is_new)
        log({Level::error, "server (follower) is not healthy", "follower_unhealthy", {server}});
    action_succeeded();
    const bool feeds = may_feed({now_, settings_, s_, at_head_}, feed_.node_head());
    if (!feeds) feed_.abandon();
    // The post goes first, because on a slow node the next query is always due.
    auto task =
        feeds && !calls_.busy(CallTarget::node) ? feed_.next(now_, head_is_published(s_)) : std::nullopt;
    if (!task) return query_if_due();
    if (const auto* post = std::get_if<PostPayload>(&*task)) {
        count({Counter::fed, true});
        if (auto line = feed_.line_for(now_, *post)) log(*line);
    }
    action_ = Feeding{};
    issue(std::move(*task));
}

void Policy::begin_stop(LoopAction action) {
    action_ = Stopping{};
    chosen_.action = action;
    log(entering_line(chosen_.began_in));
    issue(StopSequencer{});
}

std::string Policy::note_stop(const Answer& answer) {
    if (const auto* failed = std::get_if<Failed>(&answer)) {
        s_.sequencer.stop_failed(failed->kind);
        count({Counter::stop_failures, false});
        return "failed to stop sequencer: " + failed->text;
    }
    CONDUCTOR_CHECK(std::holds_alternative<Done>(answer));
    s_.sequencer.stopped(now_, s_.leads, s_.spares_polls());
    s_.sibling = false;
    count({Counter::stops, !std::get<Done>(answer).already});
    log(stopped_line(std::get<Done>(answer)));
    return {};
}

void Policy::carry_out(StartStep step) {
    for (auto& line : step.lines) log(std::move(line));
    if (const auto* task = std::get_if<Task>(&step.action)) {
        // A start takes several calls. If the turn ended between them, slow nodes would each be left half
        // started. A call that fails ends this, and so does a node that is known to be dead.
        if ((s_.node_is_slow || s_.engine_is_slow) && !term_->starts.failure())
            watch_.extend_turn(now_ + settings_.node_limit);
        issue(*task);
    } else if (const auto* wait = std::get_if<WaitUntil>(&step.action)) {
        action_ = Starting{wait->when};
    } else if (const auto* refusal = std::get_if<StartFailure>(&step.action)) {
        start_refused(*refusal);
    } else if (const auto* ahead = std::get_if<HandOver>(&step.action)) {
        term_->starts.failed(now_, ahead->because);
        term_->choice.set_verdict({Motive::unable, {{ahead->target}}});
        transfer_by_verdict();
    } else {
        const auto& started = std::get<Started>(step.action);
        action_ = NoAction{};
        s_.sequencer.started(now_);
        s_.sibling = false;
        if (!started.already) watch_.begin_anew(now_);
        at_head_.started(started);
        term_->starts.succeeded();
        count({Counter::starts, !started.already});
        log(started_line(started, s_.term));
        action_succeeded();
    }
}

void Policy::start_refused(const StartFailure& refusal) {
    action_ = NoAction{};
    term_->starts.failed(now_, refusal);
    at_head_.start_failed(now_, refusal);
    if (refusal.outcome_unknown) s_.sequencer.outcome_unknown();
    if (block_not_taken(refusal.why)) feed_.refused(now_);
    count({Counter::start_failures, false});
    // op-conductor transfers leadership if it fails to start an unhealthy sequencer.
    const bool gives_way = settings_.rules.go_table && !s_.health.healthy && now_ >= transfer_allowed_at();
    if (!gives_way) return action_failed(refusal.text, "start", name_of(refusal.why));
    term_->choice.set_verdict({});
    transfer_by_verdict();
}

void Policy::transfer_by_verdict() {
    chosen_.action = LoopAction::hand_over;
    auto plan = plan_transfer(leader_inputs(), term_->choice, chosen_.began_in);
    for (auto& line : plan.lines) log(std::move(line));
    if (plan.gives_up) watch_.give_up(now_, s_.term, term_->choice.verdict().overdue);
    rate_limit_.transfer_began(now_, s_.health);
    begin_transfer(std::move(plan.request), plan.stop_wait);
}

void Policy::begin_transfer(HandOverRequest request, Duration wait, bool idle) {
    request.failed = failed_targets_.recent(now_);
    request.merit = merit_of_best(s_.peers, request.successors);
    request.strategy_binds = settings_.strategy_binds;
    action_ = Transferring{{settings_.self, std::move(request), wait}, idle};
    carry_out(std::get<Transferring>(action_).run.begin(now_));
}

void Policy::carry_out(HandOverStep step) {
    for (auto& line : step.lines) log(std::move(line));
    for (const auto& one : step.counts) count(one);
    for (const auto& id : step.failed) failed_targets_.failed(now_, id);
    if (step.node) issue(std::move(*step.node));
    if (!step.raft) return;
    if (const auto* call = std::get_if<TransferLeadership>(&*step.raft)) {
        failed_targets_.transfer_sent(call->target);
        const auto* row = s_.peers.find(call->target);
        if (row && term_ && term_->choice.verdict().motive == Motive::out_of_turn)
            watch_.pass_turn_on(s_.term, *row);
    }
    issue(std::move(*step.raft));
}

void Policy::end_transfer() {
    const auto [run, idle] = std::get<Transferring>(std::exchange(action_, NoAction{}));
    if (run.transferred() && term_) term_->settle_until = now_ + settings_.settle_limit;
    if (s_.stopping) {
        // Leadership may end during the wait for a commit. The stop is still due then.
        shutdown_.finished = s_.sequencer.active() == Active::no;
        if (run.stop_failed()) action_failed(run.error(), "stop", "failed");
    }
    if (s_.stopping || idle) return;
    if (term_ && !run.transferred()) {
        for (const auto& group : term_->choice.verdict().successors)
            for (const auto& id : group) failed_targets_.failed(now_, id);
        term_->starts.transfer_failed();
    }
    if (run.error().empty()) return action_succeeded();
    action_failed(run.error(), run.stop_failed() ? "stop" : "transfer", "failed");
}

void Policy::abort_action() {
    if (calls_.has<StartSequencer>() || stop_in_flight()) {
        s_.sequencer.outcome_unknown();
        s_.sequencer.make_query_due();
        const LogField call{"action", std::string{stop_in_flight() ? "stop" : "start"}};
        log({Level::warn, "call to the sequencer was given up, its outcome is unknown", "", {call}});
    }
    for (const auto target : {CallTarget::node, CallTarget::raft}) calls_.abandon(target);
    action_ = NoAction{};
}

void Policy::action_succeeded() {
    retries_.reset();
    if (chosen_.began_in == s_.prev) return;
    const LogField previous{"prev_state", to_text(std::exchange(s_.prev, chosen_.began_in))};
    s_.prev_presumed = false;
    log({Level::info, "state changed", "state_changed", {previous, {"new_state", to_text(s_.prev)}}});
    count({.counter = Counter::state_changes, .loop_state = s_.prev});
}

void Policy::action_failed(const std::string& error, const char* action, const char* reason) {
    const bool chain_runs = term_ ? s_.health.healthy && s_.sequencer.active() == Active::yes : s_.hears_leader;
    retries_.back_off(now_, chain_runs && !s_.stopping ? Urgency::tolerable : Urgency::halted);
    count({.counter = Counter::failures, .success = false, .action = action, .reason = reason});
    const LogField status{"status", to_text(chosen_.began_in)};
    log({Level::debug, "exiting action with status and error", "", {status, {"err", error}}});
    if (auto line = retries_.failure_line(now_, error, "step_failed", chosen_.began_in)) log(*line);
}

// ---- output -------------------------------------------------------------------------------------------------

void Policy::issue(Task task) {
    const bool starts = std::holds_alternative<StartSequencer>(task);
    const bool stops = std::holds_alternative<StopSequencer>(task);
    if (starts || stops) CONDUCTOR_CHECK(!s_.is_idle());  // invariant "quiet pause"
    if (starts) CONDUCTOR_CHECK(s_.leads);                // invariant "confirmed start"
    if (starts) s_.sequencer.start_sent();
    if (std::holds_alternative<AskActive>(task)) s_.sequencer.query_sent();
    if (auto line = call_line(task, settings_, s_.loop_state())) log(*line);
    auto limit = time_limit(settings_, task);
    if (stops) limit = std::max(limit, s_.protections.stop_wait);
    if (std::holds_alternative<AwaitCommit>(task)) limit = commit_wait().value_or(Duration::zero());
    calls_.issue(now_, std::move(task), limit);
}

void Policy::query_if_due() {
    if (s_.sequencer.query_is_due() && !calls_.busy(CallTarget::node)) issue(AskActive{});
}

void Policy::answer_resumes(const std::string& error) {
    for (const auto request : std::exchange(waiting_.resumes, {})) reply(request, error);
}

}  // namespace conductor::control
