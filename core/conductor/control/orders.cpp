#include "core/conductor/control/orders.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/peer_status/ranking.hpp"
#include "core/lib/base/go_duration.hpp"

namespace conductor::control {

namespace {

/// The file may contain any time, and the timer must not overflow.
constexpr std::chrono::milliseconds longest_override = std::chrono::hours{24 * 366};
constexpr Duration transfer_retry = std::chrono::seconds{2};
constexpr const char* stop_unconfirmed{
    "the override holds until the node confirms that its sequencer is stopped"};

/// Zero if the record has no start time or the clock has been set back.
LogField age_field(const OrderFacts& facts, const OrderRecord& record) {
    const auto age = std::chrono::floor<std::chrono::seconds>(facts.wall - record.since.value_or(facts.wall));
    return {"for", go_duration(std::max(age, std::chrono::seconds{0}))};
}

std::optional<OrderRecord::OwnPause> own_pause_of(const std::optional<OrderRecord>& pause) {
    if (!pause) return std::nullopt;
    if (pause->held) return pause->own_pause;
    return OrderRecord::OwnPause{pause->since, pause->by, pause->reason, pause->drained};
}

/// The record of that pause alone, which lasts as long as `before`.
OrderRecord with_own_pause(const OrderRecord& before, const OrderRecord::OwnPause& own) {
    return {.since = own.since,
            .by = own.by,
            .reason = own.reason,
            .drained = own.drained,
            .after_override = before.after_override,
            .lasts = before.lasts};
}

}  // namespace

OrderFacts order_facts(Instant now, OrderRecord::Wall wall, const Situation& situation,
                       const std::optional<peer_status::Head>& node_head,
                       const std::optional<peer_status::Head>& stored_head, bool publishes_unstored) {
    OrderFacts facts{now, wall, situation.leads, situation.paused, situation.sequencing()};
    facts.publishes_unstored = publishes_unstored;
    facts.node_met = situation.ready() || situation.sequencer.active() != Active::unknown;
    // kona-node moves its head before it commits.
    facts.commits = facts.leads && !facts.paused && facts.sequencing && !publishes_unstored && node_head &&
                    stored_head && node_head->number <= stored_head->number.next();
    if (node_head && node_head->number > stored_head.value_or(Head{}).number) facts.unstored_head = node_head;
    facts.sole_voter = facts.leads;
    for (const auto& row : situation.peers.rows) {
        if (row.member.voter) facts.sole_voter = false;
        if (row.member.voter && row.status.paused != peer_status::Tristate::yes) facts.others_may_start = true;
    }
    // A node that has the override's last block comes first, because no log has that block.
    auto members = candidates(situation.peers);
    std::erase_if(
        members, [](const auto& member) { return member.bar != peer_status::Bar::none || !member.eligible(); });
    const auto at_head =
        std::ranges::find_if(members, [&](const auto& member) { return member.row->status.head == node_head; });
    if (!members.empty()) facts.successor = (at_head != members.end() ? *at_head : members.front()).id();
    return facts;
}

// A pause is often all that keeps a second sequencer from starting, or a halted chain from going on.
bool Orders::survives_restart(const OrderRecord& pause) const {
    return settings_.keep_pause || pause.after_override || pause.lasts != PauseLasts::until_restart;
}

void Orders::save(std::optional<OrderRecord> SavedOrders::* file, std::optional<OrderRecord> record) {
    state_.*file = record;
    const bool in_memory = file == &SavedOrders::paused && record && !survives_restart(*record);
    if (!in_memory) out_.emplace_back(order::Save{file, std::move(record)});
}

Orders::Effects Orders::restore(const OrderFacts& facts, const SavedOrders& saved) {
    if (saved.paused && !state_.paused && survives_restart(*saved.paused)) {
        state_.paused = saved.paused;
        out_.emplace_back(Line{saved.paused->drained ? Level::info : Level::warn,
                               "still paused by an operator, from before the restart",
                               "pause_stands",
                               {age_field(facts, *saved.paused), {"by", saved.paused->by}}});
        pause_loop(std::nullopt);
    }
    if (!changed_here_) state_.ended = saved.ended;
    if (changed_here_ || state_.overridden == saved.overridden) return advance(facts);
    state_.overridden = saved.overridden;
    ending_.reset();
    if (!saved.overridden) {
        out_.emplace_back(LeaderOverride{});
        return advance(facts);
    }
    // An override that has expired meanwhile is reported too, because the node may still be publishing.
    activate(facts, *saved.overridden);
    if (!expires_ || *expires_ > facts.now) remind(facts);
    return advance(facts);
}

Orders::Effects Orders::open(const OrderFacts& facts) {
    open_ = true;
    return advance(facts);
}

Orders::Effects Orders::tick(const OrderFacts& facts) {
    return advance(facts);
}

Instant Orders::next_tick(Instant now) const {
    if (!state_.overridden) return now + std::chrono::milliseconds{500};
    const Instant next = now + std::chrono::milliseconds{100};
    return expires_ && *expires_ > now ? std::min(next, *expires_) : next;
}

// ---- pause and resume ---------------------------------------------------------------------------------------

Orders::Effects Orders::pause(const OrderFacts& facts, OperatorRequestId request, const PauseOrder& order) {
    auto record = state_.paused.value_or(OrderRecord{});
    const auto lasts = std::max(record.lasts, order.lasts);
    auto own = own_pause_of(state_.paused);
    if (order.hold) {
        // The option `paused` leaves no record. It applies at each start, so it counts only before the hold.
        if (!record.held && !own && facts.paused) own = OrderRecord::OwnPause{};
        if (!record.held) record = with_own_pause(record, {facts.wall, order.by, order.reason, true});
        record.held = true;
    } else if (!own || (order.described && (order.reason != own->reason || order.drain != own->drained))) {
        // A plain or repeated call must not erase the caller and the time of a drain.
        own = {facts.wall, order.by, order.reason, order.drain};
    }
    if (record.held)
        record.own_pause = own;
    else
        record = with_own_pause(record, *own);
    record.lasts = lasts;
    save(&SavedOrders::paused, std::move(record));
    pause_loop(request);
    return advance(facts);
}

Orders::Effects Orders::block_stored(const OrderFacts& facts) {
    if (awaits_first_block()) {
        state_.paused->lasts = PauseLasts::until_restart;
        const auto on_disk = survives_restart(*state_.paused) ? state_.paused : std::nullopt;
        out_.emplace_back(order::Save{&SavedOrders::paused, on_disk});
    }
    return advance(facts);
}

void Orders::pause_loop(std::optional<OperatorRequestId> request) {
    ++pauses_under_way_;
    resumes_.clear();  // the loop takes requests in order, so this pause outlasts them
    out_.emplace_back(order::PauseLoop{request});
}

Orders::Effects Orders::loop_paused(const OrderFacts& facts, std::optional<OperatorRequestId> request) {
    --pauses_under_way_;
    if (request) out_.emplace_back(Reply{*request, {}});
    return advance(facts);
}

// No second sequencer can start beside a sole voter. `facts.sequencing` proves nothing: it lags behind a stop.
bool Orders::needs_probe(const OrderFacts& facts) const {
    const bool exempt = facts.sole_voter || !settings_.guards_overrides;
    return state_.ended && state_.ended->needs_probe && !exempt;
}

Orders::Effects Orders::resume(const OrderFacts& facts, OperatorRequestId request, Ends ends) {
    const bool held = state_.paused && state_.paused->held;
    // A host's undrain must not start a chain that its customer has halted, and the customer's resume must not
    // give leadership to a host that is about to reboot.
    const bool stays = ends == Ends::hold ? !held || state_.paused->own_pause : ends == Ends::own_pause && held;
    if (stays) {
        if (held) {
            auto record = *state_.paused;
            const auto own = std::exchange(record.own_pause, std::nullopt);
            save(&SavedOrders::paused, ends == Ends::hold ? with_own_pause(record, *own) : record);
        }
        out_.emplace_back(Reply{request, {}});
    } else if (!needs_probe(facts)) {
        resume_loop(request);
    } else if (open_) {
        out_.emplace_back(order::ProbeNode{request});
    } else {
        out_.emplace_back(Reply{request, "cannot resume because the conductor is still starting"});
    }
    return advance(facts);
}

Orders::Effects Orders::node_probed(const OrderFacts& facts, std::optional<OperatorRequestId> request,
                                    bool overridden) {
    if (!request) {
        if (!overridden && state_.ended && !state_.ended->sequenced && !facts.paused)
            save(&SavedOrders::ended, std::nullopt);
        return advance(facts);
    }
    // As leader this member would start a node that publishes without commits. If the conductor then failed,
    // the next leader would start a second sequencer.
    if (overridden && !state_.overridden) {
        out_.emplace_back(Reply{
            *request, "cannot resume because the node still has its override or did not respond; restart it"});
    } else {
        resume_loop(*request);
    }
    return advance(facts);
}

void Orders::resume_loop(OperatorRequestId request) {
    if (ending_) {
        out_.emplace_back(Reply{request, std::string{"cannot resume because "} + stop_unconfirmed});
        return;
    }
    resumes_.push_back(request);
    out_.emplace_back(order::ResumeLoop{request});
}

Orders::Effects Orders::loop_resumed(const OrderFacts& facts, OperatorRequestId request,
                                     const std::string& error) {
    if (std::erase(resumes_, request) != 0 && error.empty()) {
        if (state_.ended) save(&SavedOrders::ended, std::nullopt);
        save(&SavedOrders::paused, std::nullopt);
    }
    out_.emplace_back(Reply{request, error});
    return advance(facts);
}

// ---- override -----------------------------------------------------------------------------------------------

Orders::Effects Orders::override_leader(const OrderFacts& facts, OperatorRequestId request,
                                        const LeaderOverride& order) {
    changed_here_ = true;
    if (order.on) {
        begin_override(facts, request, order);
    } else if (!state_.overridden) {
        save(&SavedOrders::overridden, std::nullopt);
        out_.emplace_back(Reply{request, {}});
    } else {
        waiting_.push_back({request, facts.now + end_limit});
        if (ending_) {
            ending_->retry_at = facts.now;
        } else if (!settings_.guards_overrides) {
            finish_end(facts, order.by);
        } else {
            begin_end(facts, {true, order.by});
        }
    }
    return advance(facts);
}

void Orders::begin_override(const OrderFacts& facts, OperatorRequestId request, const LeaderOverride& order) {
    // kona-node and Base's node repeat the call without arguments. That must not lift the operator's limit.
    if (ending_ && !order.lasts && (!ending_->on_request || order.from_node)) {
        out_.emplace_back(Reply{request, std::string{"the time is over, and "} + stop_unconfirmed});
        return;
    }
    const bool repeated = state_.overridden && !ending_ && !order.lasts;
    if (order.only_repeats && !repeated) {
        out_.emplace_back(Reply{request, "the override has ended, and only an operator may begin one"});
        return;
    }
    const auto before = state_.overridden.value_or(state_.ended.value_or(OrderRecord{}));
    auto record = repeated ? before : OrderRecord{facts.wall, std::nullopt, order.by};
    if (order.lasts) record.until = facts.wall + *order.lasts;
    record.sequenced = before.sequenced;
    record.highest = before.highest;
    record.called_back = order.from_node || (state_.overridden && before.called_back);
    save(&SavedOrders::overridden, record);
    if (state_.ended) save(&SavedOrders::ended, std::nullopt);
    if (!repeated) activate(facts, record);
    answer_waiting("the override was set again meanwhile");
    out_.emplace_back(Reply{request, {}});
}

void Orders::activate(const OrderFacts& facts, const OrderRecord& record) {
    ending_.reset();
    expires_.reset();
    stop_outdated_ = stopping_node_;
    remind_at_ = facts.now + settings_.reminder;
    LeaderOverride order{true, std::nullopt, record.by};
    if (record.until) {
        // A clock that was set back must not prolong the override.
        const auto from = std::max(facts.wall, record.since.value_or(facts.wall));
        const auto left = std::clamp(*record.until - from, std::chrono::milliseconds{0}, longest_override);
        expires_ = facts.now + left;
        order.lasts = std::chrono::ceil<std::chrono::seconds>(left);
    }
    out_.emplace_back(std::move(order));
}

// The reported override is all that keeps other leaders from starting, so it outlasts the node's sequencer.
void Orders::begin_end(const OrderFacts& facts, Ending ending) {
    changed_here_ = true;
    // A node that commits has no override of its own, and a stop would halt a sound chain.
    if (facts.commits) {
        state_.overridden->sequenced = false;
        return finish_end(facts, ending.by);
    }
    auto record = *state_.overridden;
    if (ending.on_request) record.until = std::min(record.since.value_or(facts.wall), facts.wall);
    record.sequenced = record.sequenced || facts.sequencing;
    // A script that has never paused the member will not resume it.
    if (!ending.on_request || record.sequenced || facts.paused) hold_back_node(facts);
    save(&SavedOrders::overridden, std::move(record));  // a restart continues here
    stop_errors_.reset();
    ending_ = std::move(ending);
}

// op-node keeps its own override until it restarts, so the control loop must not start it again.
void Orders::hold_back_node(const OrderFacts& facts) {
    const OrderRecord::OwnPause own{facts.wall, {}, "an override has ended"};
    auto record = state_.paused.value_or(with_own_pause({}, own));
    if (record.held && !record.own_pause) record.own_pause = own;
    record.after_override = true;
    save(&SavedOrders::paused, std::move(record));
    pause_loop(std::nullopt);
}

Orders::Effects Orders::node_stopped(const OrderFacts& facts, bool was_running, const std::string& error) {
    stopping_node_ = false;
    if (std::exchange(stop_outdated_, false) || !ending_) return advance(facts);
    // A conductor that has never had a node cannot wait for one. The operator's word is enough then.
    const bool without_node = ending_->on_request && !facts.node_met && !state_.overridden->sequenced;
    if (!error.empty() && !without_node) {
        ending_->retry_at = facts.now + stop_retry;
        if (stop_errors_.pass(facts.now, error))
            out_.emplace_back(
                Line{Level::error,
                     "the sequencer could not be stopped, so the override holds; restart the node",
                     "override_stop_failed",
                     {{"err", error}}});
        answer_waiting(stop_unconfirmed + (": " + error));
        return advance(facts);
    }
    if (was_running) {
        out_.emplace_back(
            Line{Level::warn,
                 "stopped the sequencer because the override ends; restart the node before resuming",
                 "override_sequencer_stopped",
                 {}});
        if (!std::exchange(state_.overridden->sequenced, true)) hold_back_node(facts);
    }
    // No resume will come for a standby that a script has overridden without a pause, so the node is asked now.
    const bool probes = error.empty() && !facts.paused && !facts.leads && !state_.overridden->sequenced &&
                        !state_.overridden->called_back;
    finish_end(facts, std::string{ending_->by});
    if (probes) {
        auto ended = *state_.ended;
        ended.needs_probe = true;
        save(&SavedOrders::ended, std::move(ended));
        out_.emplace_back(order::ProbeNode{});
    }
    return advance(facts);
}

void Orders::finish_end(const OrderFacts& facts, const std::string& by) {
    note_highest_block(facts);
    OrderRecord ended{facts.wall};
    ended.highest = state_.overridden->highest;
    ended.sequenced = state_.overridden->sequenced;
    ended.needs_probe = (ended.sequenced || facts.paused) && !state_.overridden->called_back;
    save(&SavedOrders::ended, std::move(ended));
    save(&SavedOrders::overridden, std::nullopt);
    ending_.reset();
    out_.emplace_back(LeaderOverride{false, std::nullopt, by});
    answer_waiting({});
}

void Orders::answer_waiting(const std::string& error) {
    for (const auto& waiting : std::exchange(waiting_, {})) out_.emplace_back(Reply{waiting.request, error});
}

void Orders::remind(const OrderFacts& facts) {
    remind_at_ = facts.now + settings_.reminder;
    Line line{Level::warn,
              "leadership is still overridden by an operator",
              "override_stands",
              {age_field(facts, *state_.overridden), {"by", state_.overridden->by}}};
    if (expires_ && *expires_ > facts.now) {
        const LogField rest{"ends_in",
                            go_duration(std::chrono::ceil<std::chrono::seconds>(*expires_ - facts.now))};
        line.fields.push_back(rest);
    }
    out_.emplace_back(std::move(line));
}

void Orders::note_highest_block(const OrderFacts& facts) {
    auto record = *state_.overridden;
    const auto& head = facts.unstored_head;
    if (!open_ || !head || (record.highest && record.highest->number >= head->number)) return;
    record.highest = head;
    save(&SavedOrders::overridden, std::move(record));
}

void Orders::watch_override(const OrderFacts& facts) {
    if (facts.now >= remind_at_) remind(facts);
    note_highest_block(facts);
    if (!open_ || ending_) return;
    auto record = *state_.overridden;
    if (facts.sequencing && !facts.commits && !std::exchange(record.sequenced, true))
        save(&SavedOrders::overridden, record);
    if (!expires_ || facts.now < *expires_) return;
    out_.emplace_back(Line{Level::warn,
                           "leadership override has expired",
                           "override_ran_out",
                           {age_field(facts, record), {"by", record.by}}});
    begin_end(facts, {});
}

Orders::Effects Orders::advance(const OrderFacts& facts) {
    const bool held_back = state_.paused && state_.paused->after_override;
    // The node has an override that no member reports. If this conductor failed, the next leader would start a
    // second sequencer. So it counts as an override that ends now. The facts lag behind a stop, hence the
    // delay.
    if (open_ && !state_.overridden && facts.publishes_unstored && facts.sequencing && facts.others_may_start &&
        settings_.guards_overrides && facts.now >= unstored_at_) {
        out_.emplace_back(
            Line{Level::error,
                 "stopping a node that publishes blocks without committing them; restart the node",
                 "unstored_stopped",
                 {}});
        state_.overridden = OrderRecord{facts.wall, facts.wall};
        activate(facts, *state_.overridden);
        begin_end(facts, {});
    }
    if (state_.overridden) watch_override(facts);
    if (ending_) unstored_at_ = facts.now + transfer_retry;
    if (!waiting_.empty() && facts.now >= waiting_.front().until) answer_waiting(stop_unconfirmed);
    // The pause comes first, or the loop could start the node again.
    if (ending_ && open_ && !stopping_node_ && pauses_under_way_ == 0 && facts.now >= ending_->retry_at) {
        stopping_node_ = true;
        out_.emplace_back(order::StopNode{});
    }
    // The chain stands still for as long as this member leads.
    if (held_back && !state_.overridden && resumes_.empty() && facts.leads && facts.paused &&
        !facts.sequencing && !facts.successor.empty() && facts.now >= transfer_at_) {
        transfer_at_ = facts.now + transfer_retry;
        out_.emplace_back(order::Transfer{facts.successor});
    }
    return std::exchange(out_, {});
}

}  // namespace conductor::control
