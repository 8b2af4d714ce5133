#include "conductor.hpp"

#include <sstream>

#include "core/lib/base/go_duration.hpp"
#include "core/tools/cluster_view/sentences.hpp"
#include "tests/sim/cluster/loop_hash.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

consensus::Settings seeded(consensus::Settings settings, World& world) {
    settings.seed = world.random.next();
    return settings;
}

member::Settings seeded(member::Settings settings, World& world) {
    settings.policy.backoff.seed = world.random.next();
    return settings;
}

// The keys that the last release lacks.
void drop_newer_keys(report::Report& report) {
    report.unheard_ms.reset();
    report.stray_caller.clear();
    report.awaits_certificate = report.starts_sequencer = report.spares_only_copy = false;
}

}  // namespace

std::string Conductor::open_directory(Host& its_host) {
    auto& stamp = its_host.data.identity;
    if (!stamp) stamp = consensus::Identity{ServerId{its_host.id}};
    return consensus::wrong_member(*stamp, ServerId{its_host.id}).value_or("");
}

Conductor::Conductor(Host& its_host)
    : Process{its_host},
      raft_{*this, seeded(settings_.raft, world), raft_events()},
      member_{seeded(settings_.member, world),
              {*this, raft_, driver_, peers_, saved_, *this, {&driver_, &gate_}, [] {}, [] { return false; }}} {
}

RaftLoop::Events Conductor::raft_events() {
    const auto stepped = [this](const consensus::Output& out) {
        if (out.stepped_down) member_.stepped_down(*out.stepped_down);
        if (out.leader) member_.leader_changed(*out.leader);
        for (const auto& candidate : out.votes_waiting) member_.vote_requested(candidate);
        if (const auto hold = raft_.raft().vote_hold(); std::exchange(vote_hold_, hold) != hold)
            member_.vote_hold_changed(hold);
        if (!out.elected) return;
        host.say("leads in term " + std::to_string(out.elected->term.value()));
        ++world.elections;
        world.judge_of(host).elected(host);
        member_.elected(out.elected->term);
    };
    return {stepped, [this](const payload::Envelope& head) { member_.head_moved(head); },
            [this] { member_.members_changed(); }, [this] { return member_.peers(); }};
}

void Conductor::reload_checks() {
    auto plans = settings_.member.health.checks;
    std::vector<control::HealthCheck*> checks{&driver_, &gate_};
    const auto add = [&](const char* name, control::CheckRole role, CustomCheck& check, bool certificate) {
        plans.push_back({.settings = {.instance = name, .role = role, .tests_certificate = certificate}});
        checks.push_back(&check);
    };
    if (host.has_signer_gate || host.has_certificate_gate)
        add("signer", control::CheckRole::gate, signer_gate_, host.has_certificate_gate);
    if (host.has_certificate_advice) add("archive", control::CheckRole::advice, certificate_advice_, true);
    member_.replace_checks(plans, std::move(checks));
}

void Conductor::begin() {
    if (host.has_signer_gate || host.has_certificate_gate || host.has_certificate_advice) reload_checks();
    later(1ms, [this] { probe_node(); });
    open_log();
}

void Conductor::open_log() {
    world.disturb();
    if (host.opens_log()) return later(100ms, [this] { open_log(); });
    member_.restore();
    member_.readiness().advertise(host.raft_address(), host.raft_address());
    if (!member_.asks_before_listening(RaftLoop::stored_state(host.data))) return start_raft(std::nullopt);
    peers_.ask(member::MembershipPorts::Purpose::rejoin, [this](const auto& answers) { start_raft(answers); });
}

void Conductor::shut_down() {
    member_.shut_down([this] {
        member_.stop();
        exit_when_saved();
    });
}

void Conductor::exit_when_saved() {
    later(5ms, [this] { saved_.idle() ? host.kill() : exit_when_saved(); });
}

void Conductor::start_raft(const std::optional<member::PeerAnswers>& early) {
    member_.open();
    raft_.start();
    member_.begin({host.raft_address()}, early);
    member_.started();
    later(2s, [this] { watch_links(); });
}

// As LinkWatch: a voter that follows tries the Raft ports of the other followers that vote.
void Conductor::watch_links() {
    later(2s, [this] { watch_links(); });
    std::vector<std::string> closed;
    bool votes = false;
    for (const auto& server : raft_.membership().servers) {
        if (server.suffrage != consensus::Suffrage::voter || server.id == raft_.leader().id) continue;
        const auto* other = world.at(server.address);
        if (server.id.text() == host.id)
            votes = true;
        else if (host.firewall != Firewall::none || !world.reaches(host, other) || !other->conductor)
            closed.push_back(server.id.text());
    }
    if (!votes) closed.clear();
    member_.cannot_dial(std::move(closed));
}

void Conductor::probe_node() {
    if (!host.witness && !host.node_rpc->up()) return later(1s, [this] { probe_node(); });
    raft_.node_answered = true;
    member_.node_confirmed();
}

// ---- calls ----

void Conductor::commit(const payload::Envelope& block, const Respond<bool>& respond) {
    if (!raft_.runs()) return respond(false);
    member_.commit(block, "127.0.0.1:40000", [respond](const Result<void, control::CommitError>& stored) {
        respond(stored.has_value());
    });
}

// The daemon adds its settings to a report. Without this one the diagnosis assumes the packaged value.
void Conductor::report(const Respond<report::Report>& respond) {
    member_.report(
        [&its_world = world, reports = host.reports, facts = driver_.chain_facts(), respond](auto state) {
            if (reports != Reports::whole) drop_newer_keys(state);
            state.chain = facts;
            if (const auto interval = its_world.unsafe_interval)
                state.settings["healthcheck.unsafe-interval"] = go_duration(*interval);
            if (its_world.hashes_texts) its_world.hash_text(to_json(state));
            cluster_view::read_sentences(
                state);  // as the receiver's reader would; the simulated network parses nothing
            respond(std::move(state));
        });
}

void Conductor::node_calls_back() {
    member_.orders().override_leader({.on = true, .from_node = true}, [](const std::string&) {});
}

void Conductor::receive(const consensus::Sender& from, const consensus::Message& request,
                        const Respond<RaftLoop::Reply>& respond) {
    if (raft_.runs() && std::holds_alternative<consensus::AppendRequest>(request) &&
        raft_.raft().is_sole_voter())
        member_.leader_called(from);
    raft_.runs() ? raft_.receive(from, request, respond) : respond({});
}

void Conductor::answer_membership(const Host& asking, const Respond<peer_status::PeerAnswer>& respond) {
    using peer_status::MembershipAnswer;
    if (!raft_.runs() && !host.data.log.empty()) return;
    const auto membership = raft_.membership();
    peer_status::PeerAnswer answer;
    answer.membership = MembershipAnswer::no_cluster;
    answer.version = membership.version;
    for (const auto& server : membership.servers) {
        const bool is_asking = server.id.text() == asking.id || server.address == asking.raft_address();
        if (answer.membership != MembershipAnswer::listed)
            answer.membership = is_asking ? MembershipAnswer::listed : MembershipAnswer::not_listed;
        if (!is_asking && server.suffrage == consensus::Suffrage::voter) answer.other_voters = true;
    }
    member_.own_status([answer, respond](const peer_status::Status& status) mutable {
        answer.answers_as = status.id;
        answer.cluster_id = status.cluster_id;
        answer.founding = status.founding;
        respond(answer);
    });
}

void Conductor::connection_closed(const std::string& other) {
    if (!settings_.member.fast_failover) return;  // as in RaftLinks
    const auto& raft = raft_.raft();
    later(60ms, [this, &raft, other, term = raft.term()] {
        const auto* leader = world.at(raft.leader().address);
        if (raft.leader().id.text() == other && raft.term() == term && leader != nullptr && !leader->conductor)
            raft_.step(consensus::LeaderGone{});
    });
}

// ---- clock and log ----

std::chrono::nanoseconds Conductor::wall() const {
    return std::chrono::milliseconds{world.unix_ms()};
}

void Conductor::wake_at(Instant when, std::function<void()> work) {
    later(std::max(when, now()) - now() + 1us, [this, alarm = ++alarm_, work = std::move(work)] {
        if (alarm == alarm_) work();
    });
}

void Conductor::write_log(const control::Line& line) {
    hash_line(now(), line);
    if (!world.trace.enabled() || line.level < control::Level::info) return;
    std::ostringstream text;
    text << host.id << " logs: " << line.message;
    for (const auto& field : line.fields)
        std::visit([&](const auto& value) { text << ' ' << field.key << '=' << value; }, field.value);
    world.trace.line(now(), text.str());
}

}  // namespace conductor::sim::hosts
