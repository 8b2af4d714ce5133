#include "peer_calls.hpp"

#include "conductor.hpp"
#include "core/conductor/peer_status/status_json.hpp"

namespace conductor::sim::hosts {

namespace {

void give_status(Conductor& conductor, const Respond<peer_status::Status>& respond) {
    if (const auto reports = conductor.host.reports; reports != Reports::op_conductor)
        return conductor.member().own_status([reports, respond](peer_status::Status status) {
            if (reports == Reports::last_release) {
                status.turns.clear();
                status.passed_on_in = {};
                status.failing_gates.clear();
                status.failing = status.unheard = std::nullopt;
                status.has_peers = peer_status::Tristate::unknown;
            }
            respond(std::move(status));
        });
    using peer_status::Health;
    const auto& loop = conductor.member().loop();
    peer_status::Status status;
    status.protocol = peer_status::Protocol::go;
    status.health = loop.sequencer_healthy() ? Health::healthy : Health::unhealthy;
    status.paused = peer_status::tristate(loop.paused());
    status.overridden = peer_status::tristate(loop.leader_overridden());
    respond(status);
}

}  // namespace

member::Member& PeerCalls::member() const {
    return process_.host.conductor->member();
}

const Host* PeerCalls::listed(const ServerId& id) const {
    if (settings_.peers.rpc.empty()) return nullptr;
    const auto& peers = process_.host.peers;
    const auto found = std::ranges::find(peers, id.text(), &Host::id);
    return found == peers.end() ? nullptr : *found;
}

// From `peers.rpc`, or else guessed from the Raft address.
std::string PeerCalls::rpc_host(const ServerId& id) const {
    if (const auto* peer = listed(id)) return peer->ip;
    const auto server = std::ranges::find(others_, id, &consensus::Server::id);
    return server == others_.end() ? "" : server->address.substr(0, server->address.find(':'));
}

std::string PeerCalls::rpc_url(const ServerId& id) const {
    return id.text() == process_.host.id ? std::string{} : "http://" + rpc_host(id) + ":8547";
}

Host* PeerCalls::reporter(const consensus::Server& server) const {
    const auto& world = process_.world;
    auto* other = world.at(server.address);
    if (other == nullptr || other->mute || process_.host.mute || world.loses_reports) return nullptr;
    return other;
}

void PeerCalls::poll(const control::MembershipView& membership) {
    others_.clear();
    std::vector<peer_status::Member> members;
    for (const auto& server : membership.servers) {
        if (server.id.text() == process_.host.id) continue;
        others_.push_back(server);
        members.push_back(
            {server.id, server.suffrage == consensus::Suffrage::voter,
             listed(server.id) != nullptr ? peer_status::Reach::configured : peer_status::Reach::guessed});
    }
    member().table().set_members(members);
    poll_again();
}

// A round ends when all have answered, or at its time limit. An answer that comes later still counts.
void PeerCalls::poll_again() {
    auto& world = process_.world;
    process_.later(settings_.peers.poll_interval, [this, round = ++round_] {
        if (round == round_) poll_again();
    });
    const auto asked = world.schedule.now();
    const auto awaited = std::make_shared<std::set<ServerId>>();
    for (const auto& server : others_) {
        awaited->insert(server.id);
        process_.call<peer_status::Status>(
            reporter(server), settings_.peers.poll_interval, give_status,
            [this, &world, asked, awaited, id = server.id](Result<peer_status::Status, Loss> status) {
                auto& host = process_.host;
                auto& table = member().table();
                table.set_cluster(to_text(host.conductor->identity().cluster));
                if (status) host.chain.status_arrived(status->id.text(), host.id);
                if (status && world.hashes_texts) world.hash_text(status_json(*status));
                const auto now = world.schedule.now();
                (void)(status ? table.answered(asked, id, std::move(*status)) : table.silent(now, id));
                awaited->erase(id);
                if (awaited->empty()) member().peers_polled();
            });
    }
    process_.later(limit(), [this, &world, awaited] {
        if (awaited->empty()) return;
        for (const auto& id : std::exchange(*awaited, {}))
            (void)member().table().silent(world.schedule.now(), id);
        member().peers_polled();
    });
}

void PeerCalls::ask_stranger(const consensus::Sender& server, Reported done) {
    process_.call<peer_status::Status>(reporter({server.id, server.address}), settings_.peers.poll_interval,
                                       give_status, [done](Result<peer_status::Status, Loss> status) {
                                           done(status ? std::optional{*status} : std::nullopt);
                                       });
}

void PeerCalls::ask_host_of(const consensus::Sender& candidate, Answered done) {
    using peer_status::PeerAnswer;
    const auto& host = process_.host;
    process_.call<PeerAnswer>(
        process_.world.at(candidate.address), limit(),
        [&host](Conductor& other, const Respond<PeerAnswer>& respond) {
            other.answer_membership(host, respond);
        },
        [done, id = candidate.id](Result<PeerAnswer, Loss> answer) {
            done({{.id = id,
                   .membership = answer ? answer->membership : peer_status::MembershipAnswer::silent,
                   .raft_port_silent = !answer}});
        });
}

void PeerCalls::ask(member::MembershipPorts::Purpose /*purpose*/, Answered done) {
    using peer_status::PeerAnswer;
    const auto& host = process_.host;
    if (settings_.peers.rpc.empty()) return process_.later({}, [done] { done({}); });
    const auto answers = std::make_shared<member::PeerAnswers>();
    for (const auto* peer : host.peers) {
        if (peer == &host) continue;
        process_.call<PeerAnswer>(
            process_.world.at(peer->ip), limit(),
            [&host](Conductor& other, const Respond<PeerAnswer>& respond) {
                other.answer_membership(host, respond);
            },
            [&host, answers, peer, done](Result<PeerAnswer, Loss> answer) {
                answers->push_back(
                    answer ? std::move(*answer)
                           : PeerAnswer{.id = {}, .out_of_reach = answer.error() == Loss::timed_out});
                answers->back().id = ServerId{peer->id};
                if (answers->size() + 1 == host.peers.size()) done(*answers);
            });
    }
}

}  // namespace conductor::sim::hosts
