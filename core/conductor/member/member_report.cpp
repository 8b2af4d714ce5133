// What a member tells about itself: `conductor_peerStatus` for the other members, and `conductor_status` for
// operators.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/conductor/member/member.hpp"
#include "core/conductor/member/relapses.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::member {

namespace {

constexpr Duration stranded_after = std::chrono::seconds{3};
constexpr std::int64_t tolerated_clock_skew_ms = 2000;

report::CheckState state_of(const control::CheckReport& check, Instant now, std::int64_t now_unix_ms) {
    report::CheckState out{check.instance, check.role == control::CheckRole::gate,
                           report::ReportedVerdict{to_text(check.status)},
                           check.detail.empty() ? check.reason : check.detail, check.broken_since.has_value()};
    out.cause = check.instance + "/" + check.reason;
    if (check.fault == control::FaultClass::stale) out.cause = report::CheckState::old_head;
    if (check.fault == control::FaultClass::node_down) out.cause = report::CheckState::node_down;
    if (out.broken) out.reason = check.error.empty() ? "no result" : "no result: " + check.error;
    if (const auto since = out.broken ? check.broken_since : check.since)
        out.since_ms = now_unix_ms - std::chrono::floor<std::chrono::milliseconds>(now - *since).count();
    return out;
}

std::string failing_gates(const std::vector<report::CheckState>& checks) {
    std::vector<std::string> gates;
    for (const auto& check : checks)
        if (check.gate && check.fails())
            gates.push_back(check.name + ": " + (check.reason.empty() ? check.verdict.text() : check.reason));
    return text::join(gates, "; ");
}

std::string start_error_text(const control::StartFailure& failure) {
    std::string members;
    for (const auto& id : failure.blocked_by) members += " " + id.text();
    return failure.text + " (" + name_of(failure.why) + (members.empty() ? "" : ":" + members) + ")";
}

report::StartBlocker reported_blocker(const control::StartFailure& failure) {
    report::StartBlocker out{failure.why};
    for (const auto& id : failure.blocked_by) out.members.push_back(id.text());
    return out;
}

std::optional<std::int64_t> unix_ms(const std::optional<control::OrderRecord::Wall>& when) {
    return when ? std::optional<std::int64_t>{when->time_since_epoch().count()} : std::nullopt;
}

}  // namespace

void Member::with_facts(std::function<void(const report::Facts&)> done) {
    watch_.glance([this, done = std::move(done)] {
        // The control loop takes the result of the look in its next turn.
        ports_.clock.post([this, done] { done(current_facts()); });
    });
}

void Member::own_status(std::function<void(peer_status::Status)> done) {
    with_facts([this, done = std::move(done)](const report::Facts& facts) {
        if (facts.overridden == peer_status::Tristate::yes) reported_override_at_ = now();
        done(status_of(facts));
    });
}

void Member::report(std::function<void(report::Report)> done) {
    with_facts([this, done = std::move(done)](const report::Facts& facts) { done(full_report(facts)); });
}

control::OrderFacts Member::order_facts() const {
    const control::OrderRecord::Wall wall{std::chrono::floor<std::chrono::milliseconds>(ports_.clock.wall())};
    return control::order_facts(now(), wall, loop_.policy().situation(), node().node_head(),
                                node().stored_head(), publishes_unstored());
}

report::Event Member::event_stamp() const {
    return {.unix_ms = std::chrono::floor<std::chrono::milliseconds>(ports_.clock.wall()).count(),
            .term = raft_runs() ? raft().term().value() : 0,
            .member = self_.text()};
}

// A sound leader's node lacks the replicated head for a moment after each commit, hence the standstill.
bool Member::stranded() const {
    const auto& policy = loop_.policy();
    const auto& situation = policy.situation();
    const auto& stored = node().stored_head();
    if (!ports_.raft.holds_lease() || has_foreign_node() || !stored || !node().node_head()) return false;
    peer_status::Status own;
    policy.fill(now(), own);
    const bool gave_up = own.continuation == peer_status::Continuation::cannot || policy.start_refusal() ||
                         policy.head_refusal();
    auto keepers = situation.peers;
    std::erase_if(keepers.rows, [](const auto& row) { return row.status.drops_head; });
    return gave_up && node().standstill(now()) >= stranded_after &&
           !control::any_node_has(keepers, *stored, node().has_stored_head() && !own.drops_head);
}

// The loop assumes health until the first check has ended. Others must see "unknown" instead.
peer_status::Health Member::checked_health() const {
    if (!loop_.health_since()) return peer_status::Health::unknown;
    const auto head = node().node_head();
    auto needed = node().stored_head();
    // After an override all nodes are above the replicated head, or beside it if the override has replaced that
    // block. If that made them unfit, a chain that has stood still for a while would find no member to continue
    // it. The branch is reported on its own.
    if (needed && head && head->number >= needed->number && loop_.policy().added_rules().judges_ancestry)
        needed = head;
    return control::own_health(loop_.policy().situation().health, head, needed);
}

// A member that is handed leadership and cannot ask for votes only deposes the leader, again and again.
bool Member::reaches_majority() const {
    std::size_t voters = 1, reached = 1;
    for (const auto& row : peers().rows) {
        if (!row.member.voter && !row.witness) continue;
        ++voters;
        // The leader's Raft port is not tried, so one closed port of a living member casts doubt on all.
        if (row.known && std::ranges::count(cannot_dial_, row.member.id.text()) > 0) return false;
        reached += row.known ? 1 : 0;
    }
    return 2 * reached > voters;
}

report::Facts Member::current_facts() const {
    const auto& policy = loop_.policy();
    const auto& situation = policy.situation();
    report::Facts out;
    out.id = self_;
    out.protocol = peer_status::Protocol::conductord;
    out.version = settings_.version;
    out.lease_timeout = settings_.peers.lease_timeout;
    out.founding = rejoin_.founding();
    out.genesis = watch_.genesis();
    if (open_) out.cluster_id = ports_.raft.cluster_id();
    out.ready = peer_status::tristate(ports_.raft.not_ready().empty() && !loop_.stopped() &&
                                      !readiness_.node_lacks_conductor());
    out.peer_id = peer_id_;
    out.unix_ms = event_stamp().unix_ms;

    out.paused = peer_status::tristate(situation.paused);
    const auto& pause = orders_.orders().state().paused;
    out.drained = situation.paused && pause && pause->drained;
    // The control loop learns of an override one turn later.
    const auto& record = orders_.orders().state().overridden;
    out.overridden = peer_status::tristate(situation.overridden || loop_.leader_overridden() || record);
    if (record) out.override_since_ms = static_cast<std::uint64_t>(unix_ms(record->since).value_or(0));
    out.seen_overrides = table_.seen_overrides();

    out.health = checked_health();
    if (const auto passed_at = loop_.certificates_passed_at()) out.certificates_passed = now() - *passed_at;
    out.failing_gates = situation.health.failing;
    if (const auto failed_at = situation.health.failed_at) out.failing = now() - *failed_at;
    out.unheard = watch_.hearing().unheard(now());
    out.has_peers = node_has_peers();
    out.unproven_gate = loop_.has_unproven_gate();
    if (situation.sequencer.active() == control::Active::no || situation.sequencing())
        out.active = situation.sequencer.active();
    // A stop has a long time limit. Until it ends, a frozen node would look like a second sequencer.
    const bool stop_hangs = policy.stop_in_flight() && watch_.node_is_silent();
    out.node_answers = !situation.sequencer.silent() && !watch_.node_hangs() && !stop_hangs;
    out.witness = policy.witness();
    out.guards_commits = policy.protections().guards_commits && !out.witness;
    out.builder = peer_status::tristate(settings_.peers.builder);
    out.compat_go = !policy.added_rules().judges_ancestry;
    out.relapse_wait = wait_after_relapses(history_.events(), event_stamp().unix_ms);
    if (!out.compat_go) out.node_seen = now() - watch_.seen_at();
    policy.fill(now(), out);
    if (out.priority != 0 && !reaches_majority()) out.priority = 0;
    node().fill(now(), out);
    out.chain = chain_.claim().chain;
    out.chain_proven = chain_.claim().proven;
    if (has_foreign_node()) disown_node(out, keeps_off_node());
    return out;
}

report::Report Member::full_report(const report::Facts& facts) const {
    const auto& policy = loop_.policy();
    const auto& situation = policy.situation();
    auto out = report_of(facts);
    out.events = history_.events();
    out.node = traits_;
    add_cluster(out);
    add_orders(out);

    for (const auto& check : loop_.health_report())
        out.checks.push_back(state_of(check, now(), out.unix_ms.value_or(0)));
    out.health_reason = failing_gates(out.checks);
    if (const auto time = policy.block_watch().block_time())
        out.block_time_ms = *time / std::chrono::milliseconds{1};
    const bool refused = policy.start_refusal() && situation.sequencer.active() != control::Active::yes;
    if (const auto failure = refused ? policy.start_refusal() : policy.head_refusal()) {
        out.start.blocker = reported_blocker(*failure);
        out.start.error = start_error_text(*failure);
    }
    out.waits_for = policy.wait_reason(now());
    if (now() < refusal_counts_until_) out.refused_commit = refused_commit_;
    out.stray_caller = stray_caller();
    out.starts_sequencer = policy.starts_sequencer();
    out.spares_only_copy = policy.spares_only_copy();
    out.awaits_certificate = policy.awaits_certificate();
    node().add_details(now(), out);
    if (out.node_blocker.text.empty()) out.node_blocker.text = situation.node_misconfigured;
    // Such a node has the newest block and passes its gates, so nothing else shows that it cannot be started.
    const bool looks_fit = (situation.health.healthy || situation.health.only_stale) && !situation.sequencing();
    if (out.node_blocker.text.empty() && looks_fit) out.node_blocker.text = node().lasting_refusal(now());
    out.stop_failed = situation.sequencer.resists_stop();
    out.publishes_unstored = publishes_unstored();
    out.stranded = stranded();
    out.awaits_chain = node_confirmed_ && !out.witness && !chain_.has_asked_node();
    return out;
}

// A leader has applied all earlier terms. So an entry of its own term that it has not applied is one that it
// has not acknowledged. Any other member, and any later process, must assume that the block was published.
void Member::add_log_end(report::Report& report) const {
    const auto chain = ports_.raft.logged_chain();
    if (!chain.head) return;
    const auto number = chain.head->number.value();
    const auto parent = number > 0 ? chain.hash_at(BlockNumber{number - 1}) : std::nullopt;
    report.log_end = report::LogEnd{{number, to_hex(chain.head->hash)},
                                    to_hex(parent.value_or(BlockHash{})),
                                    raft().last().term == led_in_ && chain.head != node().stored_head(),
                                    chain.head_timestamp_s};
    const auto head = node().node_head();
    if (!head || has_foreign_node() || head->number >= chain.head->number || head->hash == BlockHash{}) return;
    const bool has_dropped_blocks = node().standing(now()).rewind.has_value();
    report.log_end->node_has_left =
        has_dropped_blocks || chain.hash_at(head->number).value_or(head->hash) != head->hash;
}

void Member::add_cluster(report::Report& report) const {
    const auto& cluster = ports_.raft;
    report.leader = cluster.holds_lease();
    report.leader_id = cluster.leader().id.text();
    const auto membership = cluster.membership();
    for (const auto& server : membership.servers)
        report.servers.push_back({server.id.text(), server.address,
                                  server.suffrage == consensus::Suffrage::voter,
                                  ports_.peers.rpc_url(server.id)});
    report.membership_version = membership.version.value();
    report.not_ready.text = loop_.stopped() ? "stopped" : readiness_.not_ready();
    report.address = readiness_.advertised();
    report.address_moved = !loop_.stopped() && readiness_.address_moved();
    auto& drained = report.peers.drained.emplace();
    for (const auto& row : peers().rows) {
        if (!row.known && row.asked) report.peers.unknown.push_back(row.member.id.text());
        if (row.was_drained) drained.push_back(row.member.id.text());
        if (row.node_link) report.peers.linked.push_back(row.member.id.text());
        if (row.lacked_gossip)
            report.peers.lacked_gossip_ms[row.member.id.text()] =
                *row.lacked_gossip / std::chrono::milliseconds{1};
        if (!row.status.unix_ms || !row.asked_at) continue;
        // It has read its clock after it was asked, so no delay makes that clock seem to be behind.
        const auto asked_ms = event_stamp().unix_ms - (now() - *row.asked_at) / std::chrono::milliseconds{1};
        const auto behind_ms = asked_ms - std::max<std::int64_t>(*row.status.unix_ms, 0);
        if (behind_ms > tolerated_clock_skew_ms) report.peers.clock_behind_ms[row.member.id.text()] = behind_ms;
    }
    if (!open_) return;
    report.refused_leader = cluster.refused_leader();
    report.displaced = sole_voter_.displaced_by().has_value();
    report.peers.awaited = rejoin_.awaited().empty() ? sole_voter_.awaited() : rejoin_.awaited();
    if (!raft_runs()) return;
    report.term = raft().term().value();
    if (report.leader_id.empty()) add_log_end(report);
    report.vote_held = raft().vote_hold() == consensus::VoteHold::held;
    const auto committed = raft().commit_index();
    for (const auto& contact : raft().contacts()) {
        auto& out = report.contacts.emplace_back(report::RaftContact{contact.id.text()});
        if (contact.at == Instant::min()) continue;
        out.age_ms = std::chrono::floor<std::chrono::milliseconds>(now() - contact.at).count();
        if (contact.match && *contact.match != LogIndex{})
            out.lag = committed.value() - std::min(committed, *contact.match).value();
    }
}

void Member::add_orders(report::Report& report) const {
    const auto& state = orders_.orders().state();
    if (const auto& pause = state.paused; pause && report.paused) {
        report.pause = {.since_ms = unix_ms(pause->since),
                        .by = pause->by,
                        .reason = shown_reason(*pause),
                        .drained = pause->drained,
                        .kept = pause->lasts == control::PauseLasts::until_resume,
                        .held = pause->held,
                        .unsaved = ports_.saved.lacks(saved_name::paused)};
        if (const auto& own = pause->own_pause) report.pause->own = {own->reason, own->drained};
    }
    if (state.overridden) report.own_override.until_ms = unix_ms(state.overridden->until);
    if (const auto block = state.overridden.value_or(state.ended.value_or(control::OrderRecord{})).highest)
        report.own_override.head = report::Block{block->number.value(), to_hex(block->hash)};
    report.own_override.ending = orders_.orders().ending();
    report.own_override.ended = state.ended.has_value();
    for (const auto& id : table_.held_overrides()) report.peers.overridden.push_back(id.text());
}

}  // namespace conductor::member
