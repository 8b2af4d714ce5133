// What a simulated conductor tells about itself, and how it asks the others.
#include "conductor.hpp"
#include "core/daemon/operator/order_report.hpp"
#include "core/lib/raft/consensus/membership.hpp"

namespace conductor::sim::hosts {

daemon::MemberParts Conductor::parts() const {
    return {self_, version_, loop_, standing(), raft_, readiness_, now()};
}

void Conductor::own_status(const Respond<peer_status::Status>& respond) {
    watch_.look([this, respond] {
        auto status = daemon::member_status(parts(), settings_.raft.lease_timeout);
        daemon::add_orders(status, orders_, table_);
        status.founding = rejoin_.founding();
        status.cluster_id = to_text(raft_.admission().mark(raft()));
        respond(std::move(status));
    });
}

void Conductor::report(const Respond<cluster_view::Report>& respond) {
    watch_.look([this, respond] { respond(current_report()); });
}

cluster_view::Report Conductor::current_report() {
    readiness_.object(sole_voter_.objection());
    auto out = daemon::member_report(parts(), [this](const ServerId& id) {
        return id == self_ ? std::string{} : "http://" + rpc_host(id) + ":8547";
    });
    out.unix_ms = world.unix_ms();
    out.term = raft().term().value();
    out.address = readiness_.advertised();
    out.address_moved = readiness_.address_moved();
    out.publishes_unstored = reminders_.publishes_unstored();
    daemon::add_orders(out, orders_, table_);
    out.cluster_id = to_text(raft_.admission().mark(raft()));
    out.awaited_peers = sole_voter_.awaited();
    out.vote_held = raft().vote_hold() == consensus::VoteHold::held;
    out.refused_leader = raft_.refused_leader();
    out.events = history_.events();
    return out;
}

const Host* Conductor::peer_host(const ServerId& id) const {
    const auto found = std::ranges::find(host.peers, id.text(), &Host::id);
    return found == host.peers.end() ? nullptr : *found;
}

// From `peers.rpc`, or else guessed from the Raft address.
std::string Conductor::rpc_host(const ServerId& id) const {
    if (const auto* peer = peer_host(id)) return peer->ip;
    const auto* server = consensus::find_server(raft().latest_configuration(), id);
    return server == nullptr ? "" : server->address.substr(0, server->address.find(':'));
}

void Conductor::poll() {
    const auto& peers = settings_.local.settings.peers;
    later(peers.poll_interval, [this, round = ++poll_] {
        if (round == poll_) poll();
    });
    // A round ends when all have answered, or at its time limit. An answer that comes later still counts.
    const auto awaited = std::make_shared<std::set<ServerId>>();
    for (const auto& server : raft().latest_configuration().servers) {
        if (server.id == self_) continue;
        awaited->insert(server.id);
        call<peer_status::Status>(
            world.loses_reports ? nullptr : world.at(rpc_host(server.id)), peers.poll_interval,
            [](Conductor& other, const Respond<peer_status::Status>& respond) { other.own_status(respond); },
            [this, awaited, id = server.id](Result<peer_status::Status, Loss> status) {
                table_.set_cluster(to_text(identity().cluster));
                if (status) host.chain.status_arrived(status->id.text(), host.id);
                (void)(status ? table_.answered(now(), id, std::move(*status)) : table_.silent(now(), id));
                awaited->erase(id);
                if (awaited->empty()) publish_view();
            });
    }
    if (awaited->empty()) return publish_view();
    later(peers.poll_timeout + 2 * world.distance, [this, awaited] {
        if (awaited->empty()) return;
        for (const auto& id : std::exchange(*awaited, {})) (void)table_.silent(now(), id);
        publish_view();
    });
}

void Conductor::publish_view() {
    host.data.seen_overrides = table_.seen_overrides();
    auto view = table_.view(now());
    for (const auto& row : view.rows)
        if (row.known) fast_failover_peers_.insert(row.member.id);
    raft_.raft().set_fast_failover_peers(fast_failover_peers_);
    loop_.peers_seen(std::move(view));
    follower_.consider();
}

peer_status::PeerAnswer Conductor::answer_membership(const Host& asking) {
    using peer_status::MembershipAnswer;
    peer_status::PeerAnswer answer;
    answer.membership = MembershipAnswer::no_cluster;
    answer.version = raft().latest_configuration_index();
    for (const auto& server : raft().latest_configuration().servers) {
        const bool is_asking = server.id.text() == asking.id || server.address == asking.raft_address();
        if (answer.membership != MembershipAnswer::listed)
            answer.membership = is_asking ? MembershipAnswer::listed : MembershipAnswer::not_listed;
        if (!is_asking && server.suffrage == consensus::Suffrage::voter) answer.other_voters = true;
    }
    answer.answers_as = self_;
    answer.cluster_id = to_text(raft_.admission().mark(raft()));
    answer.founding = rejoin_.founding();
    return answer;
}

void Conductor::ask(Purpose /*purpose*/, Answered done) {
    using peer_status::PeerAnswer;
    const auto answers = std::make_shared<daemon::PeerAnswers>();
    for (const auto* peer : host.peers) {
        if (peer == &host) continue;
        call<PeerAnswer>(
            world.at(peer->ip), settings_.local.settings.peers.poll_timeout + 2 * world.distance,
            [&asking = host](Conductor& other, const Respond<PeerAnswer>& respond) {
                respond(other.answer_membership(asking));
            },
            [this, answers, peer, done](Result<PeerAnswer, Loss> answer) {
                answers->push_back(answer ? std::move(*answer) : PeerAnswer{});
                answers->back().id = ServerId{peer->id};
                if (answers->size() + 1 == host.peers.size()) done(*answers);
            });
    }
}

void Conductor::log(const daemon::MembershipLine& line) {
    world.trace.line(now(), host.id + " logs: " + line.message + " " + line.value);
}

}  // namespace conductor::sim::hosts
