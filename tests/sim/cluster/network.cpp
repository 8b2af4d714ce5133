#include "network.hpp"

#include <algorithm>

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration answer_limits[] = {1s, 2s, 5s, 5s};  // by channel, as in PeerLink
constexpr Duration reset_noticed = 1ms;
constexpr std::uint64_t large = 1400;  // the payload of one frame

}  // namespace

Network::Network(Schedule& schedule, std::size_t members, std::uint64_t seed, Members ports)
    : schedule_{schedule},
      size_{members},
      random_{seed},
      ports_{std::move(ports)},
      table_(members * members * channels) {}

Network::Channel Network::channel_of(const consensus::Message& message) {
    if (const auto* append = std::get_if<consensus::AppendRequest>(&message))
        return append->heartbeat ? heartbeats : bulk;
    if (std::holds_alternative<consensus::TimeoutNowRequest>(message)) return bulk;
    return std::holds_alternative<consensus::SnapshotRequest>(message) ? snapshots : elections;
}

void Network::ask(MemberIndex from, MemberIndex to, consensus::OutgoingMessage&& outgoing,
                  std::uint64_t bytes) {
    const auto client = ports_.incarnation(from);
    const auto server = ports_.incarnation(to);
    const auto channel = channel_of(outgoing.message);
    auto& connection = slot(from, to, channel);
    if (!client) return;
    if (!connection || !connection->open || connection->client_incarnation != *client || channel == snapshots) {
        if (connection && connection->open) close(*connection, reset_noticed);
        if (!server && reaches(from, to) && reaches(to, from)) return lose(from, to, outgoing.exchange);
        connection = std::make_shared<Connection>();
        connection->id = consensus::Connection{next_connection_++};
        connection->client = from;
        connection->server = to;
        connection->client_incarnation = *client;
        connection->server_incarnation = server.value_or(0);
        connection->channel = channel;
    }
    const auto time_limit = answer_limits[channel] + std::chrono::seconds{bytes / 1'000'000};
    connection->pending.push_back({outgoing.exchange, {}, schedule_.now() + time_limit, std::nullopt, false});
    watch(connection);

    const auto message = std::make_shared<consensus::Message>(std::move(outgoing.message));
    const auto asked = outgoing.exchange;
    const bool twice = below(1000) < link_faults.duplicates_per_mille;
    // Later entries must not overtake TimeoutNow, which TCP guarantees.
    const bool in_order = std::holds_alternative<consensus::TimeoutNowRequest>(*message);
    for (int copy = twice ? 2 : 1; copy > 0; --copy)
        travel(
            connection, true, bytes, [this, connection, asked, message] { serve(connection, asked, message); },
            in_order);
}

void Network::travel(const Handle& connection, bool forth, std::uint64_t bytes, Schedule::Run arriving,
                     bool in_order) {
    auto& direction = forth ? connection->forth : connection->back;
    const auto start = std::max(schedule_.now(), direction.free_at);
    const auto passing = std::chrono::nanoseconds{static_cast<std::int64_t>(bytes) * 1'000'000'000 /
                                                  static_cast<std::int64_t>(link_faults.bytes_per_s)};
    direction.free_at = start + passing;
    auto when = direction.free_at + random_.between(50us, std::max<Duration>(link_faults.delay, 51us));
    if (below(1000) < link_faults.loss_per_mille) {
        when += random_.between(200ms, 2s);
        if (below(8) == 0) schedule_.at(when, [this, connection] { close(*connection, reset_noticed); });
    }
    const bool overtaken = below(1000) < link_faults.reordered_per_mille && !in_order;
    if (!overtaken) direction.free_at = std::max(direction.free_at, when - passing);
    if (overtaken) when += random_.between(1ms, 400ms);
    schedule_.at(when + latency, [this, connection, forth, bytes, run = std::move(arriving)]() mutable {
        arrive(connection, forth, bytes, std::move(run));
    });
}

// A blocked message is retried, and later messages wait behind it.
void Network::arrive(const Handle& connection, bool forth, std::uint64_t bytes, Schedule::Run then) {
    auto& blocked = (forth ? connection->forth : connection->back).blocked;
    blocked.emplace_back(bytes, std::move(then));
    if (blocked.size() == 1) retry_blocked(connection, forth);
}

void Network::retry_blocked(const Handle& connection, bool forth) {
    auto& blocked = (forth ? connection->forth : connection->back).blocked;
    const auto from = forth ? connection->client : connection->server;
    const auto to = forth ? connection->server : connection->client;
    while (connection->open && !blocked.empty()) {
        const bool dropped = blocked.front().first > large && drops_large_.count({from, to}) != 0;
        if (connection->dead || dropped || !reaches(from, to)) {
            schedule_.after(random_.between(200ms, 400ms),
                            [this, connection, forth] { retry_blocked(connection, forth); });
            return;
        }
        const auto then = std::move(blocked.front().second);
        blocked.pop_front();
        then();
    }
    blocked.clear();
}

void Network::serve(const Handle& connection, consensus::Exchange asked,
                    const std::shared_ptr<consensus::Message>& message) {
    const auto incarnation = ports_.incarnation(connection->server);
    if (!incarnation || (connection->server_incarnation != 0 && *incarnation != connection->server_incarnation))
        return close(*connection, reset_noticed);
    connection->server_incarnation = *incarnation;
    const consensus::Exchange served{next_exchange_++};
    const auto waits = std::ranges::find_if(connection->pending, [&](const Pending& one) {
        return one.asked == asked && one.served == consensus::Exchange{};
    });
    if (waits != connection->pending.end()) {
        waits->served = served;
        served_.emplace(served, connection);
    }
    // A message that arrives once is not copied.
    auto content = message.use_count() == 1 ? std::move(*message) : *message;
    ports_.deliver(
        connection->server, *incarnation,
        consensus::Received{served, ports_.sender(connection->client), std::move(content), connection->id});
}

void Network::answer(MemberIndex /*from*/, consensus::OutgoingMessage&& outgoing) {
    const auto found = served_.find(outgoing.exchange);
    if (found == served_.end()) return;
    const auto connection = found->second.lock();
    served_.erase(found);
    if (!connection || !connection->open) return;
    for (auto& one : connection->pending)
        if (one.served == outgoing.exchange) one.answer = std::move(outgoing.message);
    send_responses(connection);
}

// Answers leave in the order of the requests.
void Network::send_responses(const Handle& connection) {
    for (auto& one : connection->pending) {
        if (one.returning) continue;
        if (!one.answer) return;
        one.returning = true;
        travel(connection, false, 100,
               [this, connection, asked = one.asked] { deliver_response(connection, asked); });
    }
}

void Network::deliver_response(const Handle& connection, consensus::Exchange asked) {
    const auto found =
        std::ranges::find_if(connection->pending, [&](const Pending& one) { return one.asked == asked; });
    if (found == connection->pending.end()) return;
    consensus::Received reply{asked, ports_.sender(connection->server), std::move(*found->answer), {}};
    connection->pending.erase(found);
    if (connection->channel == snapshots) connection->open = false;
    ports_.deliver(connection->client, connection->client_incarnation, std::move(reply));
}

void Network::close_connection(consensus::Exchange exchange) {
    const auto found = served_.find(exchange);
    if (found == served_.end()) return;
    const auto connection = found->second.lock();
    served_.erase(found);
    if (connection) close(*connection, reset_noticed);
}

void Network::reopen_bulk(MemberIndex from, MemberIndex to) {
    if (auto& connection = slot(from, to, bulk)) close(*connection, reset_noticed);
}

void Network::lose(MemberIndex from, MemberIndex to, consensus::Exchange exchange) {
    const auto incarnation = ports_.incarnation(from);
    if (!incarnation) return;
    schedule_.after(reset_noticed, [this, from, to, incarnation = *incarnation, exchange] {
        ports_.deliver(from, incarnation, consensus::Unanswered{ports_.sender(to).id, exchange, "refused"});
    });
}

void Network::close(Connection& connection, Duration noticed) {
    if (!connection.open) return;
    connection.open = false;
    for (const auto& one : connection.pending) {
        served_.erase(one.served);
        const consensus::Unanswered lost{ports_.sender(connection.server).id, one.asked, "lost"};
        schedule_.after(noticed,
                        [this, member_index = connection.client, incarnation = connection.client_incarnation,
                         lost] { ports_.deliver(member_index, incarnation, lost); });
    }
    connection.pending.clear();
}

void Network::watch(const Handle& connection) {
    if (connection->watched || connection->pending.empty()) return;
    connection->watched = true;
    schedule_.at(connection->pending.front().until, [this, connection] {
        connection->watched = false;
        if (!connection->open || connection->pending.empty()) return;
        if (connection->pending.front().until <= schedule_.now()) return close(*connection, reset_noticed);
        watch(connection);
    });
}

std::vector<Network::Handle> Network::open_at(MemberIndex member_index) const {
    std::vector<Handle> found;
    for (const auto& connection : table_)
        if (connection && connection->open &&
            (connection->client == member_index || connection->server == member_index))
            found.push_back(connection);
    return found;
}

void Network::died(MemberIndex member_index, bool silent) {
    for (const auto& connection : open_at(member_index)) {
        if (connection->client == member_index) {
            connection->open = false;
        } else if (silent) {
            connection->dead = true;
        } else {
            close(*connection, reset_noticed);
        }
    }
}

void Network::reset_one(MemberIndex member_index) {
    const auto open = open_at(member_index);
    if (!open.empty()) close(*open[below(open.size())], reset_noticed);
}

void Network::half_open_one(MemberIndex member_index) {
    const auto open = open_at(member_index);
    if (!open.empty()) open[below(open.size())]->dead = true;
}

}  // namespace conductor::sim
