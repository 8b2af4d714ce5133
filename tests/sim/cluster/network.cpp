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

void Network::ask(MemberIndex from, MemberIndex to, consensus::OutgoingMessage&& envelope,
                  std::uint64_t bytes) {
    const auto client = ports_.life(from);
    const auto server = ports_.life(to);
    const auto channel = channel_of(envelope.message);
    auto& line = slot(from, to, channel);
    if (!client) return;
    if (!line || !line->open || line->client_life != *client || channel == snapshots) {
        if (line && line->open) close(*line, reset_noticed);
        if (!server && reaches(from, to) && reaches(to, from)) return lose(from, to, envelope.exchange);
        line = std::make_shared<Connection>();
        line->id = consensus::Connection{next_connection_++};
        line->client = from;
        line->server = to;
        line->client_life = *client;
        line->server_life = server.value_or(0);
        line->channel = channel;
    }
    const auto time_limit = answer_limits[channel] + std::chrono::seconds{bytes / 1'000'000};
    line->pending.push_back({envelope.exchange, {}, schedule_.now() + time_limit, std::nullopt, false});
    watch(line);

    const auto message = std::make_shared<consensus::Message>(std::move(envelope.message));
    const auto asked = envelope.exchange;
    const bool twice = below(1000) < link_faults.twice_per_mille;
    // Later entries must not overtake TimeoutNow, which TCP guarantees.
    const bool in_order = std::holds_alternative<consensus::TimeoutNowRequest>(*message);
    for (int copy = twice ? 2 : 1; copy > 0; --copy)
        travel(line, true, bytes, [this, line, asked, message] { serve(line, asked, message); }, in_order);
}

void Network::travel(const Handle& line, bool forth, std::uint64_t bytes, Schedule::Run arriving,
                     bool in_order) {
    auto& way = forth ? line->forth : line->back;
    const auto start = std::max(schedule_.now(), way.free_at);
    const auto passing = std::chrono::nanoseconds{static_cast<std::int64_t>(bytes) * 1'000'000'000 /
                                                  static_cast<std::int64_t>(link_faults.bytes_per_s)};
    way.free_at = start + passing;
    auto when = way.free_at + random_.between(50us, std::max<Duration>(link_faults.delay, 51us));
    if (below(1000) < link_faults.loss_per_mille) {
        when += random_.between(200ms, 2s);
        if (below(8) == 0) schedule_.at(when, [this, line] { close(*line, reset_noticed); });
    }
    const bool overtaken = below(1000) < link_faults.overtaken_per_mille && !in_order;
    if (!overtaken) way.free_at = std::max(way.free_at, when - passing);
    if (overtaken) when += random_.between(1ms, 400ms);
    schedule_.at(when, [this, line, forth, bytes, run = std::move(arriving)]() mutable {
        arrive(line, forth, bytes, std::move(run));
    });
}

// A blocked message is retried, and later messages wait behind it.
void Network::arrive(const Handle& line, bool forth, std::uint64_t bytes, Schedule::Run then) {
    auto& stuck = (forth ? line->forth : line->back).stuck;
    stuck.emplace_back(bytes, std::move(then));
    if (stuck.size() == 1) push_on(line, forth);
}

void Network::push_on(const Handle& line, bool forth) {
    auto& stuck = (forth ? line->forth : line->back).stuck;
    const auto from = forth ? line->client : line->server;
    const auto to = forth ? line->server : line->client;
    while (line->open && !stuck.empty()) {
        const bool swallowed = stuck.front().first > large && holes_.count({from, to}) != 0;
        if (line->dead || swallowed || !reaches(from, to)) {
            schedule_.after(random_.between(200ms, 400ms), [this, line, forth] { push_on(line, forth); });
            return;
        }
        const auto then = std::move(stuck.front().second);
        stuck.pop_front();
        then();
    }
    stuck.clear();
}

void Network::serve(const Handle& line, consensus::Exchange asked,
                    const std::shared_ptr<consensus::Message>& message) {
    const auto life = ports_.life(line->server);
    if (!life || (line->server_life != 0 && *life != line->server_life)) return close(*line, reset_noticed);
    line->server_life = *life;
    const consensus::Exchange served{next_exchange_++};
    const auto waits = std::ranges::find_if(line->pending, [&](const Pending& one) {
        return one.asked == asked && one.served == consensus::Exchange{};
    });
    if (waits != line->pending.end()) {
        waits->served = served;
        served_.emplace(served, line);
    }
    // A message that arrives once is not copied.
    auto content = message.use_count() == 1 ? std::move(*message) : *message;
    ports_.give(line->server, *life,
                consensus::Received{served, ports_.sender(line->client), std::move(content), line->id});
}

void Network::answer(MemberIndex /*from*/, consensus::OutgoingMessage&& envelope) {
    const auto found = served_.find(envelope.exchange);
    if (found == served_.end()) return;
    const auto line = found->second.lock();
    served_.erase(found);
    if (!line || !line->open) return;
    for (auto& one : line->pending)
        if (one.served == envelope.exchange) one.answer = std::move(envelope.message);
    send_back(line);
}

// Answers leave in the order of the requests.
void Network::send_back(const Handle& line) {
    for (auto& one : line->pending) {
        if (one.returning) continue;
        if (!one.answer) return;
        one.returning = true;
        travel(line, false, 100, [this, line, asked = one.asked] { come_back(line, asked); });
    }
}

void Network::come_back(const Handle& line, consensus::Exchange asked) {
    const auto found =
        std::ranges::find_if(line->pending, [&](const Pending& one) { return one.asked == asked; });
    if (found == line->pending.end()) return;
    consensus::Received reply{asked, ports_.sender(line->server), std::move(*found->answer), {}};
    line->pending.erase(found);
    if (line->channel == snapshots) line->open = false;
    ports_.give(line->client, line->client_life, std::move(reply));
}

void Network::close_connection(consensus::Exchange exchange) {
    const auto found = served_.find(exchange);
    if (found == served_.end()) return;
    const auto line = found->second.lock();
    served_.erase(found);
    if (line) close(*line, reset_noticed);
}

void Network::reopen_bulk(MemberIndex from, MemberIndex to) {
    if (auto& line = slot(from, to, bulk)) close(*line, reset_noticed);
}

void Network::lose(MemberIndex from, MemberIndex to, consensus::Exchange exchange) {
    const auto life = ports_.life(from);
    if (!life) return;
    schedule_.after(reset_noticed, [this, from, to, life = *life, exchange] {
        ports_.give(from, life, consensus::Unanswered{ports_.sender(to).id, exchange, "refused"});
    });
}

void Network::close(Connection& line, Duration noticed) {
    if (!line.open) return;
    line.open = false;
    for (const auto& one : line.pending) {
        served_.erase(one.served);
        const consensus::Unanswered lost{ports_.sender(line.server).id, one.asked, "lost"};
        schedule_.after(noticed, [this, member_index = line.client, life = line.client_life, lost] {
            ports_.give(member_index, life, lost);
        });
    }
    line.pending.clear();
}

void Network::watch(const Handle& line) {
    if (line->watched || line->pending.empty()) return;
    line->watched = true;
    schedule_.at(line->pending.front().until, [this, line] {
        line->watched = false;
        if (!line->open || line->pending.empty()) return;
        if (line->pending.front().until <= schedule_.now()) return close(*line, reset_noticed);
        watch(line);
    });
}

std::vector<Network::Handle> Network::open_at(MemberIndex member_index) const {
    std::vector<Handle> found;
    for (const auto& line : table_)
        if (line && line->open && (line->client == member_index || line->server == member_index))
            found.push_back(line);
    return found;
}

void Network::died(MemberIndex member_index, bool silent) {
    for (const auto& line : open_at(member_index)) {
        if (line->client == member_index) {
            line->open = false;
        } else if (silent) {
            line->dead = true;
        } else {
            close(*line, reset_noticed);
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
