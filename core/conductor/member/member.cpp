#include "core/conductor/member/member.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/member/saved_state.hpp"
#include "core/conductor/peer_status/status_json.hpp"

namespace conductor::member {

namespace {

constexpr Duration tick_period = std::chrono::seconds{1};
constexpr Duration override_look_period = std::chrono::milliseconds{250};
constexpr Duration contact_lasts = std::chrono::seconds{2};  // several heartbeats, also on a slow link
constexpr Duration shortest_poll_pause = std::chrono::milliseconds{250};
constexpr Duration farewell_limit = std::chrono::seconds{4};  // a shutdown may take 5 s

std::optional<std::string> marker(bool set) {
    return set ? std::optional{std::string{}} : std::nullopt;
}

}  // namespace

// ---- the parts ----------------------------------------------------------------------------------------------

Member::Member(Settings settings, Ports ports)
    : settings_{std::move(settings)},
      ports_{std::move(ports)},
      loop_{settings_.policy, settings_.health, loop_dependencies()},
      watch_{{ports_.clock, ports_.node, loop_, [this] { return applied_chain(); },
              [this](bool unstored) { ports_.saved.store(saved_name::unstored, marker(unstored)); },
              [this] {
                  judge_chain();
                  follower_.consider();
              }},
             settings_.look_limit,
             control::Feed::grace_for(settings_.policy.block_timeout)} {
    loop_.membership_changed(false);  // until the log has been read
    auto saved = read_orders(ports_.saved);
    // The process that holds the directory may still resume, so until restore() the pause is only reported.
    const auto pause = std::exchange(saved.paused, std::nullopt);
    loop_.expect_pause(pause && orders_.orders().survives_restart(*pause));
    orders_.restore(saved);
}

control::ControlLoop::Dependencies Member::loop_dependencies() {
    return {ports_.clock,
            ports_.node.node_calls(),
            ports_.raft.raft_calls(),
            *this,
            ports_.checks,
            [this](const control::Eligibility& eligibility) { ports_.raft.set_eligibility(eligibility); },
            ports_.request_exit,
            [this] { return open_ ? ports_.raft.leader_contact() : std::nullopt; },
            [this] { return contacts_within(contact_lasts); },
            [this] {
                if (!stopped_) ports_.peers.poll_again();
            },
            [this] { after({}, [this] { watch_.look({}); }); }};
}

std::vector<control::Contact> Member::contacts_within(Duration time) const {
    std::vector<control::Contact> out;
    if (!raft_runs()) return out;
    for (const auto& contact : raft().contacts())
        if (contact.at > now() - time)
            out.push_back({contact.id, contact.match > LogIndex{} && contact.match < committed_before_});
    return out;
}

OrderKeeper::Dependencies Member::order_dependencies() {
    return {ports_.clock,
            loop_,
            ports_.saved,
            [this] { return order_facts(); },
            [this](const control::Line& line) { write_log(line); },
            [this](const NodeQueries::StopConfirmed& done) { stop_node(done); },
            [this](std::function<void(bool)> done) {
                const bool probes =
                    !loop_.stopped() && !has_foreign_node() && loop_.policy().protections().probes_override;
                probes ? ports_.node.probe_override(std::move(done)) : done(false);
            },
            std::bind_front(&Member::hand_over, this),
            [this] {
                table_.waive_overrides(now());
                peers_polled();
            },
            [this] {
                const bool waived = sole_voter_.waive();
                if (waived) readiness_.object(sole_voter_.objection());
                return waived;
            },
            settings_.policy.witness};
}

ReorganisationFollower::Dependencies Member::follower_dependencies() {
    return {ports_.clock, ports_.node, ports_.raft, ports_.peers, watch_, *this, [this] { return peers(); }};
}

control::StoredChain Member::applied_chain() const {
    return open_ ? ports_.raft.applied_chain() : control::StoredChain{};
}

// ---- the start and the end ----------------------------------------------------------------------------------

void Member::restore() {
    auto& saved = ports_.saved;
    orders_.restore(read_orders(saved));
    const auto& pause = orders_.orders().state().paused;
    if (!pause) loop_.expect_pause(false);
    if (pause && pause->reason == report::founding_pause) loop_.founded();
    history_.restore(saved.read(saved_name::history).value_or(""));
    saved_by_hand_ = saved.read(saved_name::started_by_hand).has_value();
    if (saved_by_hand_) loop_.started_by_hand();
    saved_overrides_ = peer_status::read_seen_overrides(saved.read(saved_name::overrides_seen).value_or(""));
    table_.restore(saved_overrides_);
    chain_.restore(peer_status::read_chain(saved.read(saved_name::proven_chain).value_or("")));
}

bool Member::asks_before_listening(const consensus::StoredState& stored) {
    return rejoin_.asks_before_listening(stored);
}

void Member::open() {
    open_ = true;
    sole_voter_.prepare(ports_.saved.read(saved_name::displaced));
    watch_.open(ports_.saved.read(saved_name::unstored).has_value());
    if (!settings_.policy.witness) watch_traits();
    tick();
    enable_loop_if_ready();
}

void Member::begin(std::vector<std::string> own_addresses, const std::optional<PeerAnswers>& early) {
    const bool was_displaced = sole_voter_.displaced_by().has_value();
    sole_voter_.begin();
    if (was_displaced && !sole_voter_.displaced_by()) ports_.saved.store(saved_name::displaced, std::nullopt);
    readiness_.object(sole_voter_.objection());
    rejoin_.begin(std::move(own_addresses), early, [this] { create_cluster([](const std::string&) {}); });
}

void Member::node_confirmed() {
    node_confirmed_ = true;
    judge_chain();
    enable_loop_if_ready();
    if (!settings_.policy.witness) watch_chain();
}

// The loop also waits for the store. A process that still holds the directory may be leading with the same
// node, and its sequencer must not be stopped.
void Member::enable_loop_if_ready() {
    if (node_confirmed_ && open_ && !settings_.policy.witness) loop_.node_ready();
}

void Member::shut_down(std::function<void()> finished) {
    if (const auto line = control::Reminders::at_shutdown(loop_.policy().situation(), settings_.policy.paused))
        write_log(*line);
    check_reminders();
    const auto until =
        now() + std::min(2 * settings_.peers.poll_interval + 2 * shortest_poll_pause, farewell_limit);
    loop_.shut_down([this, until, finished = std::move(finished)] { await_end_of_hold(until, finished); });
}

// The others learn of the end of an override only by their next poll. If this process exited first, they would
// hold back every start until it returns (docs/design/overrides.md#overrides-of-other-members).
void Member::await_end_of_hold(Instant until, const std::function<void()>& finished) {
    const auto holds = [this](const peer_status::PeerEntry& row) {
        const auto seen = std::ranges::find(row.status.seen_overrides, self_, &peer_status::SeenOverride::id);
        // Its report may be older than its knowledge of the override.
        const bool is_outdated =
            reported_override_at_ && row.asked_at < *reported_override_at_ + shortest_poll_pause;
        return row.known && (is_outdated || (seen != row.status.seen_overrides.end() && seen->held()));
    };
    if (now() >= until || orders_.orders().state().overridden || std::ranges::none_of(peers().rows, holds))
        return finished();
    ports_.peers.poll_again();
    after(shortest_poll_pause, [this, until, finished] { await_end_of_hold(until, finished); });
}

void Member::stop() {
    stopped_ = true;
    moves_.stop();
    rejoin_.stop();
    sole_voter_.stop();
    save_history();
}

// ---- events of Raft -----------------------------------------------------------------------------------------

void Member::elected(Term term) {
    led_in_ = term;
    const auto logged = ports_.raft.logged_chain();
    history_.elected(raft().elected_by_transfer(), logged.head_timestamp_s);
    const auto& pause = orders_.orders().state().paused;
    loop_.elected(term, !raft().elected_by_transfer(), pause && pause->drained,
                  logged.head.value_or(control::Head{}).number);
    if (node_chain_ == control::NodeChain::awaited) after({}, [this] { judge_chain(); });
}

void Member::stepped_down(const consensus::SteppedDown& down) {
    history_.stepped_down(down.term, down.why);
    // As a follower, the loop must leave such a node alone from its first step on.
    if (node_chain_ == control::NodeChain::disputed)
        loop_.chain_judged(node_chain_ = control::NodeChain::awaited);
    loop_.stepped_down(down.term);
}

// This member's own leadership is reported later, by elected(). If it counted as a known leader now, the loop
// would act as a follower and stop the sequencer that it found running after a restart.
void Member::leader_changed(const consensus::LeaderChanged& change) {
    const auto& leader = change.leader.id;
    if (change.handed_over) history_.leader_handed_over();
    const bool known = !leader.empty() && leader != self_;
    if (known) readiness_.reached_by_leader();
    // Less than a lease is the usual gap between heartbeats.
    const auto silence = now() - ports_.raft.leader_contact().value_or(now());
    history_.leader_changed(leader, silence < settings_.peers.lease_timeout ? Duration::zero() : silence);
    loop_.leader_changed(known, raft().term(), known ? leader : ServerId{});
}

void Member::head_moved(const payload::Envelope& block) {
    const control::Head head{block.number, block.hash};
    gossip_.block_stored(block.timestamp_s, ports_.clock.wall());
    loop_.head_moved(head, block.timestamp_s);
    watch_.stored_moved(head);
    orders_.block_stored();
    refusal_counts_until_ = {};
    watch_import(head, 2 * shortest_poll_pause);
}

// Posted, because the caller is inside a Raft step, and membership() changes only when the step ends.
void Member::members_changed() {
    ports_.clock.post([this] {
        if (stopped_) return;
        loop_.membership_changed(readiness_.listed().has_value());
        const auto membership = ports_.raft.membership();
        std::set<std::string> ids;
        for (const auto& server : membership.servers) ids.insert(server.id.text());
        history_.members_changed(std::move(ids), loop_.policy().situation().leads);
        ports_.peers.poll(membership);
        peers_polled();
        rejoin_.members_changed();
        sole_voter_.members_changed();
        readiness_.object(sole_voter_.objection());
    });
}

void Member::vote_requested(const consensus::Sender& candidate) {
    ports_.clock.post([this, candidate] { rejoin_.vote_requested(candidate); });
}

// ---- the other members --------------------------------------------------------------------------------------

peer_status::View Member::peers() const {
    auto view = table_.view(now());
    gossip_.add_to(view);
    view.own_node_has_peers = node_has_peers();
    return view;
}

// A gate that fails or passes anew may count the peers, so an older list says nothing.
peer_status::Tristate Member::node_has_peers() const {
    const auto& health = loop_.policy().situation().health;
    return health.failing == failing_at_listing_ ? gossip_.has_peers(health.failed_at)
                                                 : peer_status::Tristate::unknown;
}

void Member::peers_polled() {
    if (saved_overrides_ != table_.seen_overrides()) {
        saved_overrides_ = table_.seen_overrides();
        ports_.saved.store(saved_name::overrides_seen,
                           peer_status::seen_overrides_json(saved_overrides_) + "\n");
    }
    auto view = peers();
    if (settings_.fast_failover) update_fast_failover(view);
    judge_chain();
    loop_.peers_seen(std::move(view));
    follower_.consider();
    poll_sooner();
}

// A standby looks at its node when it is polled, and it takes four looks to see that gossip is lost.
void Member::poll_sooner() {
    const auto pause = std::max(settings_.policy.block_timeout / 4, shortest_poll_pause);
    const auto& policy = loop_.policy();
    if (settings_.policy.block_timeout == Duration::zero() || pause >= settings_.peers.poll_interval ||
        !policy.situation().leads || !policy.added_rules().polls_for_gossip)
        return;
    after(pause, [this, poll = ++polls_] {
        if (poll == polls_) ports_.peers.poll_again();
    });
}

// A hung import shows in the leader's own head and in the standbys' reports. The usual pace of both would add
// two seconds to the failover.
void Member::watch_import(const control::Head& block, Duration delay) {
    const auto lacks_it = [this, block] {
        return control::ImportWatch::applies(loop_.policy().situation(), settings_.policy.rules) &&
               node().stored_head() == block && node().node_head() && node().node_head()->number < block.number;
    };
    if (!lacks_it()) return;
    after(delay, [this, block, lacks_it] {
        if (!lacks_it()) return;
        watch_.look([this, block, lacks_it] {
            if (stopped_ || !lacks_it()) return;
            ports_.peers.poll_again();
            watch_import(block, shortest_poll_pause);
        });
    });
}

// A fast failover relies on the end of the old leader's lease, so that must be as long as this member's. A
// silent member keeps its last known state: a frozen leader does not answer RPC either.
void Member::update_fast_failover(const peer_status::View& view) {
    const auto before = std::exchange(fast_failover_peers_, {});
    const auto guarded_before = std::exchange(guarding_peers_, {});
    std::set<ServerId> spared;
    for (const auto& row : view.rows) {
        const auto& id = row.member.id;
        const bool matches = row.status.protocol == peer_status::Protocol::conductord &&
                             row.status.lease_timeout == settings_.peers.lease_timeout;
        if (row.known ? matches : before.contains(id)) fast_failover_peers_.insert(id);
        const bool guards = row.known ? row.status.guards_commits : guarded_before.contains(id);
        if (guards) guarding_peers_.insert(id);
        if (is_patient_with_leader(loop_.policy().protections(), guards, settings_.policy.protection))
            spared.insert(id);
    }
    if (open_) ports_.raft.set_fast_failover_peers(fast_failover_peers_, std::move(spared));
}

void Member::ask(Purpose purpose, Answered done) {
    ports_.peers.ask(purpose, [this, purpose, done = std::move(done)](const PeerAnswers& answers) {
        done(answers);
        if (purpose == Purpose::sole_voter) readiness_.object(sole_voter_.objection());
    });
}

void Member::ask_host_of(const consensus::Sender& candidate, Answered done) {
    ports_.peers.ask_host_of(candidate, std::move(done));
}

// ---- the node -----------------------------------------------------------------------------------------------

// Once the shutdown has begun no call is made. The next process finds the saved order and continues.
void Member::stop_node(const NodeQueries::StopConfirmed& done) {
    if (loop_.stopped()) return;
    ports_.node.confirm_stop([this, done](bool was_running, const std::string& error) {
        if (loop_.stopped()) return;
        // The status that denies the override must have the node's last block, or a leader could start below
        // it. The first look may have begun before the stop.
        const auto reported = [done, was_running, error] { done(was_running, error); };
        watch_.look([this, reported] { watch_.look(reported); });
    });
}

// ---- once a second ------------------------------------------------------------------------------------------

void Member::after(Duration delay, std::function<void()> action) {
    ports_.clock.after(delay, [this, action = std::move(action)] {
        if (!stopped_) action();
    });
}

void Member::tick() {
    after(tick_period, [this] { tick(); });
    note_wait();
    save_history();
    check_catch_up();
    if (raft_runs()) committed_before_ = std::exchange(committed_at_last_tick_, raft().commit_index());
    const auto& policy = loop_.policy();
    const bool paced = policy.situation().sequencing() && policy.added_rules().tells_raft_block_time;
    if (raft_runs())
        ports_.raft.set_proposal_interval(paced ? policy.block_watch().block_time() : std::nullopt);
    watch_.glance([this] { check_reminders(); });
    watch_conductor_flag();
    // A crash of the node can lose a block of an override unnoticed, unless a look has shown that block.
    if (!orders_.orders().state().overridden) return;
    for (auto delay = override_look_period; delay < tick_period; delay += override_look_period)
        after(delay, [this] { watch_.look({}); });
}

// Not with each event, because the flush would compete with those of the election.
void Member::save_history() {
    if (!open_) return;  // another process may own the directory
    if (auto text = history_.take_unsaved()) ports_.saved.store(saved_name::history, std::move(text));
}

void Member::check_reminders() {
    if (!raft_runs() || stopped_) return;
    const auto& situation = loop_.policy().situation();
    const control::ReminderFacts facts{raft().term(), readiness_.leader().id, node().node_head(),
                                       node().stored_head(), readiness_.address_mismatch()};
    for (const auto& line : reminders_.check(now(), situation, facts)) write_log(line);

    // The next process must not stop a sequencer that an operator has started in an emergency.
    const bool by_hand = readiness_.listed().has_value() && !situation.hears_leader &&
                         situation.sequencer.started_by() == control::StartedBy::other &&
                         situation.sequencer.active() != control::Active::no;
    if (std::exchange(saved_by_hand_, by_hand) == by_hand) return;
    ports_.saved.store(saved_name::started_by_hand,
                       by_hand ? std::optional{to_text(OrderRecord{order_facts().wall})} : std::nullopt);
}

// ---- the log ------------------------------------------------------------------------------------------------

void Member::write_log(const control::Line& line) {
    history_.observe(line, loop_.policy().situation());
    ports_.observer.write_log(line);
}

}  // namespace conductor::member
