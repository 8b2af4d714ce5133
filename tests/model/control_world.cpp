#include "tests/model/control_world.hpp"

#include <algorithm>

namespace conductor::control::model {

namespace {

using namespace std::chrono_literals;

const ServerId self{"a"};
const ServerId other{"b"};
constexpr auto least_wait = 1s;

PolicySettings settings(const InitialState& initial) {
    PolicySettings made;
    made.self = self;
    made.paused = initial.paused;
    made.active = peer_status::tristate(initial.producing);
    made.rules.startup_grace_span = 2s;
    made.succession = {.settle = 1s, .priority_wait = 1s, .pace = 2s};
    made.recovery_grace = made.catchup_timeout = made.long_turn = 2s;
    made.turn = 1s;
    made.election_refill = 2s;
    made.start.insert_limit = 2s;
    made.start.poll_period = 1s;
    made.backoff = {.min = least_wait, .max = 2s, .tolerable_min = 1s, .tolerable_max = 2s, .jitter = false};
    made.node_limit = 2s;
    made.confirm_limit = 1s;
    made.transfer_limit = 1s;
    made.rank_limit = 1s;
    made.settle_limit = 1s;
    made.shutdown_limit = 2s;
    made.wedged_after = 2s;
    made.target_memory = 2s;
    if (initial.go) apply_go_compat(made);
    switch (initial.planted) {
        case Planted::none:
            break;
        case Planted::no_backoff:
            made.backoff.min = made.backoff.tolerable_min = 0s;
            break;
        case Planted::no_bound:
            made.confirm_limit = 1h;
            break;
        case Planted::ignores_override:
        case Planted::ignores_silence:
            made.start.waits_for_peers = false;
            break;
        case Planted::no_repair:
            made.start.repairs = false;
            break;
    }
    return made;
}

HealthStatus health_of(NodeHealth node_health) {
    HealthStatus health;
    if (node_health == NodeHealth::healthy) return health;
    health.healthy = false;
    health.fault = node_health == NodeHealth::stale  ? FaultClass::stale
                   : node_health == NodeHealth::hard ? FaultClass::hard
                                                     : FaultClass::node_down;
    health.only_stale = node_health == NodeHealth::stale;
    health.text = error_text(health.fault, "");
    return health;
}

Head block(std::uint64_t number, bool forked) {
    Head head{BlockNumber{number}, {}};
    head.hash.bytes.fill(static_cast<std::uint8_t>(number + (forked ? 100 : 0)));
    return head;
}

bool is_call(Turn::Kind kind) {
    return kind == Turn::Kind::answer || kind == Turn::Kind::refuse || kind == Turn::Kind::lose_answer ||
           kind == Turn::Kind::false_success;
}

}  // namespace

std::string to_text(const Turn& turn) {
    constexpr const char* names[] = {"time",          "cycle",       "answer", "refuse", "lose-answer",
                                     "false-success", "late-effect", "elect",  "depose", "health",
                                     "peers",         "crash",       "revive", "block",  "sibling",
                                     "pause",         "resume",      "waive",  "stop"};
    std::string text = names[static_cast<std::size_t>(turn.kind)];
    if (is_call(turn.kind)) text += turn.callee == CallTarget::node ? " node" : " cluster";
    constexpr const char* health[] = {"healthy", "stale", "hard", "node-down"};
    constexpr const char* peers[] = {"unasked", "silent", "fine", "stalled", "overridden"};
    if (turn.kind == Turn::Kind::health) text += std::string{" "} + health[turn.argument];
    if (turn.kind == Turn::Kind::peers) text += std::string{" "} + peers[turn.argument];
    return text;
}

World::World(const InitialState& initial)
    : policy_{settings(initial), now_},
      producing_{initial.producing},
      paused_{initial.paused},
      empty_{initial.empty},
      postable_{initial.postable},
      go_{initial.go} {
    switch (initial.node_head) {
        case NodeHead::at_head:
            break;
        case NodeHead::one_behind:
            el_number_ = 4;
            break;
        case NodeHead::two_behind:
            el_number_ = 3;
            break;
        case NodeHead::ahead:
            el_number_ = 6;
            break;
        case NodeHead::forked:
            forked_ = true;
            break;
    }
    see_peers(initial.peers);
    if (!empty_) send(HeadMoved{fsm()});
    if (!initial.fed) return;
    carry_out(CallTarget::node, true, true);
    send(NodeSeen{el().number});
    now_ += 2s;
    send(NodeSeen{el().number});
    if (!pending(CallTarget::node)) violate("the node is not fed");
}

Head World::fsm() const {
    return block(fsm_number_, false);
}
Head World::el() const {
    return block(el_number_, forked_);
}

const Action* World::pending(CallTarget callee) const {
    for (const auto& action : in_flight_)
        if (target_of(action.task) == callee) return &action;
    return nullptr;
}

std::vector<Turn> World::turns() const {
    using Kind = Turn::Kind;
    std::vector<Turn> turns;
    if (finished_) return turns;
    if (policy_.next_deadline()) turns.push_back({Kind::time});
    for (const auto callee : {CallTarget::node, CallTarget::raft}) {
        const auto* action = pending(callee);
        if (!action) continue;
        turns.push_back({Kind::answer, callee});
        // A fault of a call is an external event and uses up budget.
        if (budget <= 0) continue;
        turns.push_back({Kind::refuse, callee});
        const auto& task = action->task;
        if (std::holds_alternative<StartSequencer>(task) || std::holds_alternative<StopSequencer>(task) ||
            std::holds_alternative<CommitPayload>(task) || std::holds_alternative<TransferLeadership>(task))
            turns.push_back({Kind::lose_answer, callee});
        if (std::holds_alternative<TransferLeadership>(task)) turns.push_back({Kind::false_success, callee});
    }
    turns.push_back({Kind::cycle});
    if (abandoned_call_) turns.push_back({Kind::late_effect});
    if (budget <= 0) return turns;

    turns.push_back({leads_ ? Kind::depose : Kind::elect});
    if (leads_) turns.push_back({Kind::elect});  // deposed and elected again, unseen
    for (std::uint8_t node_health = 0; node_health < 4; ++node_health)
        if (node_health != static_cast<std::uint8_t>(node_health_))
            turns.push_back({Kind::health, CallTarget::node, node_health});
    for (std::uint8_t peers = 1; peers < 5; ++peers)
        if (peers != static_cast<std::uint8_t>(peers_)) turns.push_back({Kind::peers, CallTarget::node, peers});
    turns.push_back({up_ ? Kind::crash : Kind::revive});
    if (leads_ && producing_ && up_) {
        if (fsm_number_ < 7) turns.push_back({Kind::block});
        turns.push_back({Kind::sibling});
    }
    turns.push_back({paused_ ? Kind::resume : Kind::pause});
    if (leads_ && !waived_) turns.push_back({Kind::waive});
    if (!stopping_) turns.push_back({Kind::stop});
    return turns;
}

void World::take(const Turn& turn) {
    using Kind = Turn::Kind;
    if (turn.kind != Kind::time && turn.kind != Kind::cycle && turn.kind != Kind::answer &&
        turn.kind != Kind::late_effect)
        --budget;
    switch (turn.kind) {
        case Kind::time: {
            const auto due = policy_.next_deadline();
            if (due && *due > now_) {
                now_ = *due;
                at_this_instant_ = 0;
            }
            send(Tick{});
            if (const auto next = policy_.next_deadline(); next && *next <= now_)
                violate("a deadline in the past, so the loop would spin");
            return;
        }
        case Kind::cycle:
            return send(HealthReported{health_of(node_health_)});
        case Kind::answer:
            return carry_out(turn.callee, true, true);
        case Kind::refuse:
            return carry_out(turn.callee, false, false);
        case Kind::lose_answer:
            return carry_out(turn.callee, true, false);
        case Kind::false_success: {
            const auto call = pending(turn.callee)->call;
            std::erase_if(in_flight_, [&](const Action& action) { return action.call == call; });
            return send(Answered{call, Done{}});
        }
        case Kind::late_effect: {
            const auto task = *std::exchange(abandoned_call_, std::nullopt);
            (void)perform(task);
            return;
        }
        case Kind::elect:
            leads_ = true;
            term_ = term_.next();
            yields_ = 0;
            waived_ = false;
            forget_failures();
            return send(RoleChanged{true, term_, true});
        case Kind::depose:
            leads_ = false;
            waived_ = false;
            term_ = term_.next();
            forget_failures();
            return send(RoleChanged{false, term_, true});
        case Kind::health:
            node_health_ = static_cast<NodeHealth>(turn.argument);
            forget_failures();
            return send(HealthReported{health_of(node_health_)});
        case Kind::peers:
            return see_peers(static_cast<Peers>(turn.argument));
        case Kind::crash:
            up_ = producing_ = false;
            return;
        case Kind::revive:
            up_ = true;
            return;
        case Kind::block:
            el_number_ = ++fsm_number_;
            empty_ = forked_ = false;
            forget_failures();
            return send(HeadMoved{fsm()});
        case Kind::sibling:
            return send(SiblingRefused{});
        case Kind::pause:
            paused_ = true;
            asked_to_resume_ = false;
            forget_failures();
            return send(PauseRequest{OperatorRequestId{1}});
        case Kind::resume:
            asked_to_resume_ = true;
            return send(ResumeRequest{OperatorRequestId{2}});
        case Kind::waive:
            waived_ = true;
            forget_failures();
            return send(WaivePeerCheckRequest{OperatorRequestId{3}});
        case Kind::stop:
            stopping_ = true;
            forget_failures();
            return send(StopRequest{});
    }
}

// The effect and the result of a successful call.
Answer World::perform(const Task& task) {
    if (target_of(task) == CallTarget::node && !up_) return Failed{FailureKind::unreachable, "down"};
    if (std::holds_alternative<AskActive>(task)) return ActiveIs{producing_};
    if (std::holds_alternative<AskHead>(task)) return HeadIs{el()};
    if (const auto* ask = std::get_if<AskBlock>(&task)) {
        if (ask->number > el().number) return Failed{FailureKind::not_found, "not found"};
        return HeadIs{block(ask->number.value(), forked_)};
    }
    if (const auto* post = std::get_if<PostPayload>(&task)) {
        el_number_ = std::max(el_number_, post->number.value());
        return Done{};
    }
    if (std::holds_alternative<FetchPayload>(task)) return Done{};
    if (const auto* start = std::get_if<StartSequencer>(&task)) {
        if (producing_) return Done{true, {}};
        if (start->head != el().hash) return Failed{FailureKind::remote_error, "block hash does not match"};
        producing_ = true;
        return Done{};
    }
    if (std::holds_alternative<StopSequencer>(task)) {
        const bool was = std::exchange(producing_, false);
        return Done{!was, el().hash};
    }
    if (std::holds_alternative<ConfirmLeadership>(task)) {
        if (!leads_) return Failed{FailureKind::not_leader, "node is not the leader"};
        confirmed_term_ = term_;
        confirmed_head_ = empty_ ? std::nullopt : std::optional{fsm()};
        return Confirmed{term_, confirmed_head_,
                         postable_ && !empty_ ? std::optional{BlockNumber{3}} : std::nullopt};
    }
    if (std::holds_alternative<CommitPayload>(task)) {
        if (!leads_) return Failed{FailureKind::not_leader, "node is not the leader"};
        fsm_number_ = el_number_;
        empty_ = false;
        return Done{};
    }
    if (std::holds_alternative<RankTargets>(task)) return peers_ == Peers::fine ? Ranked{{other}} : Ranked{};
    // A successful transfer ends leadership before its response arrives.
    leads_ = false;
    waived_ = false;
    term_ = term_.next();
    return Done{};
}

void World::carry_out(CallTarget callee, bool effect, bool respond) {
    const auto action = *pending(callee);
    std::erase_if(in_flight_, [&](const Action& other_action) { return other_action.call == action.call; });
    const bool led = leads_;
    Answer answer = Failed{FailureKind::remote_error, "refused"};
    const auto head_before = fsm_number_;
    if (effect) answer = perform(action.task);
    if (effect && !respond) answer = Failed{FailureKind::timed_out, "lost"};

    const auto* failed = std::get_if<Failed>(&answer);
    if (failed && std::holds_alternative<ConfirmLeadership>(action.task)) failed_confirm_ = now_;
    if (failed && std::holds_alternative<StopSequencer>(action.task)) failed_stop_ = now_;
    if (std::holds_alternative<StartSequencer>(action.task) && !failed) waived_ = false;
    if (const auto* reported = std::get_if<ActiveIs>(&answer)) {
        if (peer_status::tristate(reported->active) != policy_.situation().sequencer.active())
            forget_failures();
    }
    if (led && !leads_) {
        forget_failures();
        send(RoleChanged{false, term_, true});
    }
    if (fsm_number_ != head_before) send(HeadMoved{fsm()});
    send(Answered{action.call, answer});
}

void World::see_peers(Peers peers) {
    peers_ = peers;
    peer_status::PeerEntry row;
    row.member = {other, true, peer_status::Reach::configured};
    row.asked = peers != Peers::unasked;
    row.known = peers == Peers::fine || peers == Peers::stalled || peers == Peers::overridden;
    if (row.known) {
        row.status.health = peers == Peers::fine ? peer_status::Health::healthy : peer_status::Health::stalled;
        row.status.paused = row.status.active = peer_status::Tristate::no;
        row.status.overridden = peer_status::tristate(peers == Peers::overridden);
        row.status.ready = peer_status::Tristate::yes;
        row.status.head = block(3, false);
    }
    forget_failures();
    send(PeersSeen{{{row}}});
}

void World::forget_failures() {
    failed_confirm_.reset();
    failed_stop_.reset();
}

void World::send(const Event& event) {
    check_invariants(policy_.step(now_, event));
}

void World::violate(const std::string& what) {
    if (violation_.empty()) violation_ = what;
}

void World::check_invariants(const Decision& decision) {
    for (const auto call : decision.abandon) {
        const auto found = std::find_if(in_flight_.begin(), in_flight_.end(),
                                        [&](const Action& action) { return action.call == call; });
        if (found == in_flight_.end()) continue;
        if (std::holds_alternative<StartSequencer>(found->task) ||
            std::holds_alternative<StopSequencer>(found->task))
            abandoned_call_ = found->task;
        in_flight_.erase(found);
    }
    for (const auto& reply : decision.replies)
        if (reply.request_id == OperatorRequestId{2}) {
            asked_to_resume_ = false;
            if (reply.error.empty()) paused_ = false;
        }
    if (policy_.situation().paused != paused_) violate("the conductor is paused against its orders");
    for (const auto& action : decision.actions) {
        check_invariants(action);
        in_flight_.push_back(action);
    }
    finished_ = finished_ || decision.finished;
    if (finished_ && !decision.actions.empty()) violate("an action after the end");
    if (policy_.situation().leads != leads_ && !decision.actions.empty() && leads_)
        violate("the policy and Raft disagree about leadership");
    const auto node_calls = std::count_if(in_flight_.begin(), in_flight_.end(), [](const Action& action) {
        return target_of(action.task) == CallTarget::node;
    });
    if (node_calls > 1 || std::ssize(in_flight_) - node_calls > 1) violate("two calls to one callee");
    const auto due = policy_.next_deadline();
    if (!in_flight_.empty() && !due) violate("a call without a bound");
    at_this_instant_ += static_cast<int>(decision.actions.size());
    if (at_this_instant_ > 60) violate("work without end in one instant");
}

void World::check_invariants(const Action& action) {
    const auto& task = action.task;
    const bool starts = std::holds_alternative<StartSequencer>(task);
    const bool stops = std::holds_alternative<StopSequencer>(task);
    const bool transfers = std::holds_alternative<TransferLeadership>(task);

    if (action.limit > 2s) violate("a call without a bound");
    if (paused_ && (starts || stops)) violate("quiet pause: start or stop while paused");
    if (paused_ && transfers && ++yields_ > 1) violate("quiet pause: a second yield in one term");
    if (paused_ && std::holds_alternative<RankTargets>(task) && peers_ != Peers::fine &&
        peers_ != Peers::stalled)
        violate("silence is not consent: yield to a member that is not known to be fit");
    if (paused_ && std::holds_alternative<PostPayload>(task)) violate("quiet pause: a post while paused");
    if (starts) {
        const auto head = std::get<StartSequencer>(task).head;
        if (confirmed_term_ != term_ || !leads_) violate("fresh start: not confirmed in this term");
        if (confirmed_head_ && head != confirmed_head_->hash) violate("fresh start: another head");
        if (confirmed_head_ && *confirmed_head_ != fsm()) violate("fresh start: the head has moved");
        if (!confirmed_head_ && !empty_) violate("fresh start: a payload was committed meanwhile");
        if (!go_ && peers_ == Peers::overridden) violate("a start beside an overridden conductor");
        if (!go_ && peers_ == Peers::unasked) violate("a start before the peers were asked");
        if (empty_ && (go_ || (peers_ == Peers::silent && !waived_)))
            violate("silence is not consent: an empty cluster was started without reports from all voters");
        if (go_ && node_health_ == NodeHealth::node_down)
            violate("a start although the node is known to be down");
    }
    const auto& situation = policy_.situation();
    if (stops && leads_ && !stopping_ && !situation.sibling) {
        if (node_health_ == NodeHealth::healthy && !policy_.start_refusal())
            violate("a healthy leader was stopped");
        if (!go_ && peers_ == Peers::overridden) violate("a leader was stopped without a successor");
    }
    // No failing action is repeated before its back-off has passed.
    if (std::holds_alternative<ConfirmLeadership>(task) && failed_confirm_ &&
        now_ - *failed_confirm_ < least_wait)
        violate("back-off: leadership is confirmed again at once");
    // A transfer does not wait for the back-off of the stop after a conflicting payload.
    if (stops && !(situation.sibling && situation.has_successor) && failed_stop_ &&
        now_ - *failed_stop_ < least_wait)
        violate("back-off: the sequencer is stopped again at once");
}

bool World::settled(bool as_leader) const {
    if (stopping_) return finished_;
    if (!in_flight_.empty()) return false;
    const auto& s = policy_.situation();
    if (as_leader)
        return producing_ && s.sequencer.active() == Active::yes && s.prev == LoopState{true, true, true};
    return !producing_ && s.sequencer.active() == Active::no && s.prev == LoopState{false, true, false};
}

std::string World::liveness_error(bool as_leader) const {
    auto calm = *this;
    calm.budget = 1000000;
    calm.up_ = true;
    calm.forked_ = false;
    calm.abandoned_call_.reset();
    if (calm.el_number_ < calm.fsm_number_ && !calm.postable_) calm.el_number_ = calm.fsm_number_;  // gossip
    if (calm.go_) calm.el_number_ = calm.fsm_number_;
    calm.take({Turn::Kind::health, CallTarget::node, static_cast<std::uint8_t>(NodeHealth::healthy)});
    calm.see_peers(Peers::fine);
    if (as_leader != calm.leads_) calm.take({as_leader ? Turn::Kind::elect : Turn::Kind::depose});
    if (calm.paused_ && !calm.asked_to_resume_ && !calm.stopping_) calm.take({Turn::Kind::resume});

    const auto until = calm.now_ + 30s;
    auto cycle_at = calm.now_ + 1s;
    for (int guard = 0; guard < 2000 && calm.now_ < until; ++guard) {
        if (calm.settled(as_leader)) return {};
        if (calm.pending(CallTarget::node))
            calm.take({Turn::Kind::answer, CallTarget::node});
        else if (calm.pending(CallTarget::raft))
            calm.take({Turn::Kind::answer, CallTarget::raft});
        else if (const auto due = calm.policy_.next_deadline(); due && *due < cycle_at)
            calm.take({Turn::Kind::time});
        else {
            calm.now_ = cycle_at;
            calm.at_this_instant_ = 0;
            cycle_at += 1s;
            calm.take({Turn::Kind::cycle});
        }
        // A pending transfer may still succeed once. The cluster then elects this member again.
        if (as_leader && !calm.leads_ && !calm.stopping_) calm.take({Turn::Kind::elect});
        if (!calm.violation_.empty()) return calm.violation_;
    }
    return calm.settled(as_leader) ? std::string{} : "progress: " + calm.fingerprint();
}

std::string World::fingerprint() const {
    std::string text = policy_.fingerprint(now_);
    for (const bool flag : {leads_, up_, producing_, paused_, asked_to_resume_, empty_, stopping_, finished_,
                            waived_, forked_, confirmed_term_ == term_, yields_ > 0})
        text += flag ? '1' : '0';
    for (const auto value : {fsm_number_, el_number_, static_cast<std::uint64_t>(node_health_),
                             static_cast<std::uint64_t>(peers_), static_cast<std::uint64_t>(budget)})
        text += std::to_string(value) + ",";
    if (confirmed_head_) text += std::to_string(confirmed_head_->number.value());
    if (abandoned_call_) text += name_of(*abandoned_call_);
    for (const auto& failed : {failed_confirm_, failed_stop_})
        text += failed && now_ - *failed < least_wait ? 'f' : '-';
    return text;
}

}  // namespace conductor::control::model
