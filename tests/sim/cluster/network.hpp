// The simulated network. A connection delivers messages in order, at the speed of the link, and responses in
// request order. Packet loss delays a message; it is lost only if its connection breaks.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/random.hpp"
#include "schedule.hpp"

namespace conductor::sim {

/// The current faults of all links.
struct LinkFaults {
    unsigned loss_per_mille{0};
    Duration delay{std::chrono::microseconds{500}};  ///< of a message, at most
    unsigned duplicates_per_mille{0};
    unsigned reordered_per_mille{0};
    std::uint64_t bytes_per_s{1'000'000'000};
};

class Network {
public:
    using MemberIndex = std::size_t;
    using Incarnation = std::uint64_t;
    /// The network's access to the members.
    struct Members {
        std::function<std::optional<Incarnation>(MemberIndex)> incarnation;  ///< empty if the member is down
        std::function<const consensus::Sender&(MemberIndex)> sender;
        std::function<void(MemberIndex, Incarnation, const consensus::Input&)> deliver;
    };

    Network(Schedule& schedule, std::size_t members, std::uint64_t seed, Members ports);

    /// Sends a request whose size on the wire is `bytes`.
    void ask(MemberIndex from, MemberIndex to, consensus::OutgoingMessage&& outgoing, std::uint64_t bytes);
    void answer(MemberIndex from, consensus::OutgoingMessage&& outgoing);
    void close_connection(consensus::Exchange exchange);
    void reopen_bulk(MemberIndex from, MemberIndex to);
    /// Fails a request that cannot be sent.
    void lose(MemberIndex from, MemberIndex to, consensus::Exchange exchange);

    /// The process has ended. `silent`: its host has too, so its connections are not reset.
    void died(MemberIndex member_index, bool silent);
    void cut(MemberIndex from, MemberIndex to) { cuts_.insert({from, to}); }
    void restore_link(MemberIndex from, MemberIndex to) { cuts_.erase({from, to}); }
    void drop_large(MemberIndex from, MemberIndex to) { drops_large_.insert({from, to}); }
    void reset_one(MemberIndex member_index);
    void half_open_one(MemberIndex member_index);
    void heal() { cuts_.clear(), drops_large_.clear(); }
    [[nodiscard]] bool reaches(MemberIndex from, MemberIndex to) const { return cuts_.count({from, to}) == 0; }
    LinkFaults link_faults;
    Duration latency{};  ///< of every message, on top of the faults

private:
    enum Channel : std::uint8_t { heartbeats, elections, bulk, snapshots, channels };
    struct Pending {
        consensus::Exchange asked;
        consensus::Exchange served;
        Instant until;
        std::optional<consensus::Message> answer;
        bool returning{false};
    };
    struct Direction {
        Instant free_at{};                                            ///< when earlier messages have passed
        std::deque<std::pair<std::uint64_t, Schedule::Run>> blocked;  ///< size and arrival handler
    };
    struct Connection {
        consensus::Connection id;
        MemberIndex client;
        MemberIndex server;
        Incarnation client_incarnation;
        Incarnation server_incarnation;
        Channel channel;
        std::deque<Pending> pending;
        Direction forth, back;
        bool open{true};
        bool dead{false};  ///< half open
        bool watched{false};
    };
    using Handle = std::shared_ptr<Connection>;

    [[nodiscard]] static Channel channel_of(const consensus::Message& message);
    [[nodiscard]] Handle& slot(MemberIndex from, MemberIndex to, Channel channel) {
        return table_[(from * size_ + to) * channels + channel];
    }
    /// With `in_order`, no later message overtakes this one.
    void travel(const Handle& connection, bool forth, std::uint64_t bytes, Schedule::Run arrive,
                bool in_order = false);
    void arrive(const Handle& connection, bool forth, std::uint64_t bytes, Schedule::Run then);
    void retry_blocked(const Handle& connection, bool forth);
    void serve(const Handle& connection, consensus::Exchange asked,
               const std::shared_ptr<consensus::Message>& message);
    void send_responses(const Handle& connection);
    void deliver_response(const Handle& connection, consensus::Exchange asked);
    void close(Connection& connection, Duration noticed);
    void watch(const Handle& connection);
    [[nodiscard]] std::vector<Handle> open_at(MemberIndex member_index) const;
    [[nodiscard]] std::uint64_t below(std::uint64_t limit) { return random_.next() % limit; }

    Schedule& schedule_;
    std::size_t size_;
    consensus::Random random_;
    Members ports_;
    std::vector<Handle> table_;
    std::map<consensus::Exchange, std::weak_ptr<Connection>> served_;
    std::set<std::pair<MemberIndex, MemberIndex>> cuts_;
    std::set<std::pair<MemberIndex, MemberIndex>> drops_large_;
    std::uint64_t next_connection_{1};
    std::uint64_t next_exchange_{1};
};

}  // namespace conductor::sim
