#include "conductor.hpp"

#include <sstream>

#include "core/lib/raft/consensus/describe.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration node_latency = 500us;

consensus::Settings seeded(consensus::Settings settings, World& world) {
    settings.seed = world.random.next();
    return settings;
}

control::PolicySettings seeded(control::PolicySettings settings, World& world) {
    settings.backoff.seed = world.random.next();
    return settings;
}

daemon::MembershipSettings membership_settings(const Host& host) {
    return {.self = ServerId{host.id}, .has_peers = true};
}

control::Failed failure_of(const consensus::Refused& refused) {
    using consensus::RejectReason;
    auto kind = control::FailureKind::other;
    if (refused.why == RejectReason::not_leader || refused.why == RejectReason::leadership_lost)
        kind = control::FailureKind::not_leader;
    if (refused.why == RejectReason::transfer_in_progress) kind = control::FailureKind::transfer_in_progress;
    if (refused.why == RejectReason::transfer_timeout) kind = control::FailureKind::timed_out;
    return {kind, consensus::client_text(refused)};
}

}  // namespace

// ---- the start, in the order of core/daemon/daemon_start.cpp ----

std::string Conductor::open_directory(Host& its_host) {
    auto& stamp = its_host.data.identity;
    if (!stamp) stamp = consensus::Identity{ServerId{its_host.id}};
    return consensus::wrong_member(*stamp, ServerId{its_host.id}).value_or("");
}

Conductor::Conductor(Host& its_host)
    : Process{its_host},
      self_{its_host.id},
      settings_{settings_of(its_host)},
      raft_{*this,
            seeded(settings_.raft, world),
            {[this](const consensus::Output& out) { stepped(out); },
             [this](const payload::Envelope& head) { head_moved({head.number, head.hash}); },
             [this] { post([this] { members_changed(); }); }}},
      readiness_{raft_, self_},
      loop_{seeded(settings_.policy, world),
            settings_.health,
            {*this,
             *this,
             *this,
             *this,
             {this},
             [this](const control::Eligibility& is) {
                 raft_.step(consensus::EligibilityChanged{is.eligible, is.other_eligible, is.why});
             },
             [] {},
             [this]() -> std::optional<Instant> {
                 const auto contacts = raft().contacts();
                 if (raft().role() == consensus::Role::leader || contacts.empty()) return std::nullopt;
                 const auto heard = std::ranges::max(contacts, {}, &consensus::Contact::at).at;
                 return heard == Instant::min() ? std::nullopt : std::optional{heard};
             }}},
      table_{{self_, settings_.local.settings.peers.poll_interval, settings_.raft.lease_timeout}},
      orders_{{.keep_pause = settings_.local.settings.values.flag("paused.persist")}},
      watch_{{*this, *this, loop_, [this] { return raft_.state().applied_chain(); },
              [this](bool unstored) { host.data.unstored = unstored; }, [this] { follower_.consider(); }},
             settings_.local.settings.peers.poll_timeout / 2},
      follower_{{*this, *this, watch_, *this, raft_, [this] { return raft_.state().applied_chain(); },
                 [this] { return table_.view(now()); }, [this] { poll(); },
                 [this](const payload::Envelope& head, const control::CommitDone& done) {
                     propose(payload::reset_entry(head), [done](const std::string& error) {
                         error.empty() ? done({}) : done(control::CommitError{error});
                     });
                 }}},
      rejoin_{membership_settings(its_host), *this},
      sole_voter_{membership_settings(its_host), *this} {}

void Conductor::begin() {
    loop_.membership_changed(false);
    carry_out(orders_.restore(order_facts(), control::SavedOrders{host.data.orders}));
    if (host.data.started_by_hand) loop_.started_by_hand();
    table_.restore(host.data.seen_overrides);
    readiness_.advertise(host.raft_address(), host.raft_address());
    sole_voter_.prepare();
    if (!rejoin_.asks_before_listening(RaftLoop::stored_state(host.data))) return start_raft(std::nullopt);
    ask(Purpose::rejoin, [this](const daemon::PeerAnswers& answers) { start_raft(answers); });
}

void Conductor::start_raft(const std::optional<daemon::PeerAnswers>& early) {
    raft_runs_ = true;
    raft_.step(consensus::Tick{});
    sole_voter_.begin();
    rejoin_.begin({host.raft_address()}, early, [] {});
    watch_.open(host.data.unstored);
    carry_out(orders_.open(order_facts()));
    later(1ms, [this] { every_second(); });
}

void Conductor::every_second() {
    later(1s, [this] { every_second(); });
    raft_.node_answered = raft_.node_answered || host.witness;
    if (host.node.up() && !std::exchange(raft_.node_answered, true)) loop_.node_ready();
    watch_.look([this] { check_reminders(); });
}

void Conductor::check_reminders() {
    const auto& situation = loop_.policy().situation();
    const control::ReminderFacts facts{raft().term(), raft().leader().id, standing().node_head(),
                                       standing().stored_head(), readiness_.address_mismatch()};
    for (const auto& line : reminders_.check(now(), situation, facts)) write_log(line);
    host.data.started_by_hand = readiness_.listed() && !situation.hears_leader &&
                                situation.started_by == control::StartedBy::other &&
                                situation.active != control::Active::no;
}

// ---- events of Raft ----

void Conductor::receive(const consensus::Sender& from, const consensus::Message& request,
                        const Respond<RaftLoop::Reply>& respond) {
    raft_runs_ ? raft_.receive(from, request, respond) : respond({});
}

void Conductor::connection_closed(const std::string& member) {
    later(60ms, [this, member, term = raft().term()] {
        const auto* leader = world.at(raft().leader().address);
        if (raft().leader().id.text() == member && raft().term() == term && leader != nullptr &&
            !leader->conductor)
            raft_.step(consensus::LeaderGone{});
    });
}

void Conductor::stepped(const consensus::Output& out) {
    if (out.stepped_down) history_.stepped_down(out.stepped_down->term, out.stepped_down->why);
    if (out.stepped_down) loop_.stepped_down(out.stepped_down->term);
    if (out.leader) {
        const auto& leader = out.leader->leader.id;
        const bool known = !leader.empty() && leader != self_;
        if (known) readiness_.reached_by_leader();
        history_.leader_changed(leader);
        loop_.leader_changed(known);
    }
    for (const auto& candidate : out.votes_waiting)
        post([this, candidate] { rejoin_.vote_requested(candidate); });
    if (std::exchange(vote_hold_, raft().vote_hold()) != raft().vote_hold())
        rejoin_.vote_hold_changed(vote_hold_);
    if (!out.elected) return;
    host.say("leads in term " + std::to_string(out.elected->term.value()));
    history_.elected(raft().elected_by_transfer());
    loop_.elected(out.elected->term);
}

void Conductor::head_moved(const control::Head& head) {
    loop_.head_moved(head);
    watch_.stored_moved(head);
}

void Conductor::members_changed() {
    loop_.membership_changed(readiness_.listed().has_value());
    std::vector<peer_status::Member> members;
    for (const auto& server : raft().latest_configuration().servers)
        members.push_back(
            {server.id, server.suffrage == consensus::Suffrage::voter,
             peer_host(server.id) != nullptr ? peer_status::Reach::configured : peer_status::Reach::guessed});
    table_.set_members(members);
    publish_view();
    poll();
    rejoin_.members_changed();
    sole_voter_.members_changed();
}

// ---- the node and its commits, as core/daemon/node/driver_queries.cpp and ChainLog::judge() ----

void Conductor::read_head(Duration /*limit*/, std::function<void(std::optional<control::Link>)> done) {
    later(node_latency, [&node = host.node, done = std::move(done)] {
        done(node.up() ? std::optional{control::Link{node.newest().head(), node.newest().parent}}
                       : std::nullopt);
    });
}

void Conductor::read_block(BlockNumber number, TakeAnswer done) {
    later(node_latency,
          [this, number, done = std::move(done)] { done(node_answer(control::AskBlock{number})); });
}

void Conductor::read_evidence(const control::Link& newest,
                              std::function<void(std::optional<daemon::Evidence>)> done) {
    later(node_latency, [&node = host.node, newest, done = std::move(done)] {
        if (!node.up() || node.newest().head() != newest.block) return done(std::nullopt);
        daemon::Evidence evidence{.of_protocol = node.gives_evidence};
        if (&node.head() != &node.newest()) evidence.own_head = node.head().head();
        if (node.gives_evidence) evidence.settled = node.safe_head().head();
        done(evidence);
    });
}

void Conductor::read_payload(const control::Head& block, PayloadDone done) {
    later(node_latency, [&node = host.node, block, done = std::move(done)] {
        const auto* found = node.up() ? node.at(block.number) : nullptr;
        if (found == nullptr || found->hash != block.hash) return done(ErrorText{"not found"});
        done(static_cast<const payload::Envelope&>(*found));
    });
}

void Conductor::commit(const payload::Envelope& block, const Respond<bool>& respond,
                       const std::optional<control::Head>& checked) {
    const auto chain = raft_.state().logged_chain(raft_.applied());
    const auto descent = control::judge_commit({{block.number, block.hash}, block.parent}, chain);
    const bool unproven = descent == control::Descent::skips && chain.head != checked;
    if (!unproven) watch_.offered(descent == control::Descent::rival);
    if (raft().role() != consensus::Role::leader || descent == control::Descent::rival) return respond(false);
    if (unproven && chain.head) {
        const auto below = node_answer(control::AskBlock{chain.head->number});
        if (control::may_skip(*chain.head, below, loop_.policy().situation().active))
            return commit(block, respond, chain.head);
        watch_.offered(true);
        return respond(false);
    }
    if (!loop_.admits(raft().term(), {block.number, block.hash}, chain.head)) return respond(false);
    propose(block.ssz, [respond](const std::string& error) { respond(error.empty()); });
}

void Conductor::propose(const Bytes& command, const Done& done) {
    raft_.submit(consensus::Proposed{{}, command}, [done](const std::optional<consensus::Refused>& refused) {
        done(refused ? consensus::client_text(*refused) : "");
    });
}

// ---- the ports of the control loop ----

std::chrono::nanoseconds Conductor::wall() const {
    return std::chrono::milliseconds{world.unix_ms()};
}

void Conductor::wake_at(Instant when, std::function<void()> work) {
    later(std::max(when, now()) - now() + 1us, [this, alarm = ++alarm_, work = std::move(work)] {
        if (alarm == alarm_) work();
    });
}

void Conductor::write_log(const control::Line& line) {
    history_.observe(line, loop_.policy().situation());
    if (!world.trace.enabled() || line.level < control::Level::info) return;
    std::ostringstream text;
    text << host.id << " logs: " << line.message;
    for (const auto& field : line.fields)
        std::visit([&](const auto& value) { text << ' ' << field.key << '=' << value; }, field.value);
    world.trace.line(now(), text.str());
}

void Conductor::judge(Duration /*limit*/, std::function<void(std::optional<control::Finding>)> done) {
    later(node_latency, [this, done = std::move(done)] {
        const auto& node = host.node;
        const bool stale = now() - node.head().built > settings_.local.settings.health.unsafe_interval;
        control::Finding finding;
        finding.status = node.up() && !node.unhealthy && !stale ? control::CheckStatus::healthy
                                                                : control::CheckStatus::unhealthy;
        if (host.witness) finding.status = control::CheckStatus::healthy;
        if (!node.up()) {
            finding.fault = control::FaultClass::node_down;
        } else if (stale && !node.unhealthy) {
            finding.fault = control::FaultClass::stale;
        }
        done(finding);
    });
}

void Conductor::make(const control::Action& action, TakeAnswer done) {
    if (control::target_of(action.task) == control::CallTarget::node)
        return ask_node(action.task, action.limit, done);
    ask_raft(action.task, done);
}

void Conductor::ask_node(const control::Task& task, Duration limit, const TakeAnswer& done) {
    later(node_latency, [this, task, limit, done] {
        const bool changes = std::holds_alternative<control::StartSequencer>(task) ||
                             std::holds_alternative<control::StopSequencer>(task);
        if (changes && host.node.committing())
            return later(5ms, [this, task, limit, done] { ask_node(task, limit, done); });
        const auto answer = node_answer(task);
        const auto* failed = std::get_if<control::Failed>(&answer);
        const bool hangs = failed != nullptr && failed->kind == control::FailureKind::timed_out;
        later(hangs ? limit : node_latency, [done, answer] { done(answer); });
    });
}

control::Answer Conductor::node_answer(const control::Task& task) {
    using control::FailureKind;
    auto& node = host.node;
    if (host.witness && std::holds_alternative<control::AskActive>(task)) return control::ActiveIs{false};
    if (!node.up()) return control::Failed{FailureKind::unreachable, "connection refused"};
    if (std::holds_alternative<control::AskActive>(task)) return control::ActiveIs{node.active()};
    if (std::holds_alternative<control::AskHead>(task)) return control::HeadIs{node.newest().head()};
    if (std::holds_alternative<control::StopSequencer>(task)) return node.stop();
    if (const auto* start = std::get_if<control::StartSequencer>(&task)) return node.start(start->head);
    if (const auto* wanted = std::get_if<control::AskBlock>(&task)) {
        if (const auto* block = node.at(wanted->number)) return control::HeadIs{block->head()};
    } else if (const auto* fetch = std::get_if<control::FetchPayload>(&task)) {
        fetched_ = node.at(fetch->block.number);
        if (fetched_ != nullptr && fetched_->hash == fetch->block.hash) return control::Done{};
    } else {
        const auto number = std::get<control::PostPayload>(task).number;
        auto stored = raft_.state().head_position();
        if (!stored || stored->number != number) stored = raft_.state().former_head(number);
        if (!stored) return control::Failed{FailureKind::other, "the payload is not in the log"};
        if (const auto* block = host.chain.find(stored->hash)) node.insert(*block);
        return control::Done{};
    }
    return control::Failed{FailureKind::not_found, "not found"};
}

void Conductor::ask_raft(const control::Task& task, const TakeAnswer& done) {
    using Refusal = std::optional<consensus::Refused>;
    if (std::holds_alternative<control::RankTargets>(task)) return done(rank());
    if (const auto* handover = std::get_if<control::TransferLeadership>(&task))
        return raft_.submit(
            consensus::TransferLeadershipRequest{{}, handover->target},
            [done](const Refusal& refused) { refused ? done(failure_of(*refused)) : done(control::Done{}); });
    if (std::holds_alternative<control::ConfirmLeadership>(task))
        return raft_.submit(consensus::ReadIndexRequest{}, [this, done](const Refusal& refused) {
            if (refused) return done(failure_of(*refused));
            control::Confirmed confirmed{raft().term(), raft_.state().applied_chain().head,
                                         raft_.state().oldest_ancestor()};
            for (const auto& contact : raft().contacts())
                if (contact.at > now() - control::quiet_span) confirmed.in_contact.push_back(contact.id);
            done(confirmed);
        });
    const auto* block = std::exchange(fetched_, nullptr);
    if (block == nullptr || !control::may_supersede(block->head(), raft_.state().logged_chain(raft_.applied())))
        return done(control::Failed{control::FailureKind::other, "conflicting payload at head"});
    propose(block->ssz, [done](const std::string& error) {
        error.empty() ? done(control::Done{}) : done(control::Failed{control::FailureKind::other, error});
    });
}

// In place of the transfer strategy, which is a plugin.
control::Ranked Conductor::rank() const {
    control::Ranked ranked;
    const auto view = table_.view(now());
    for (const bool healthy : {true, false})
        for (const auto& row : view.rows)
            if (peer_status::candidate(row) && peer_status::healthy_candidate(row) == healthy)
                ranked.targets.push_back(row.member.id);
    return ranked;
}

}  // namespace conductor::sim::hosts
