// The hosts of one run, the network between them, and the chains that they serve.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors.hpp"
#include "chain.hpp"
#include "conditions.hpp"
#include "core/raft/consensus/random.hpp"
#include "data_directory.hpp"
#include "liveness_judge.hpp"
#include "node.hpp"
#include "setup.hpp"
#include "tests/sim/cluster/trace.hpp"
#include "verifier.hpp"

namespace conductor::sim::hosts {

class Conductor;
class World;

/// The outgoing connections that a host drops. It accepts incoming ones.
enum class Firewall : std::uint8_t { none, raft, all };

/// How much a member tells of itself.
enum class Reports : std::uint8_t {
    whole,
    last_release,
    op_conductor,  ///< the other members learn only its health, its pause and its override
};

struct Host {
    Host(World& its_world, Chain& its_chain, std::string member, std::string address, NodeKind kind);
    Host(const Host&) = delete;
    Host& operator=(const Host&) = delete;

    /// Switches the host on if it is off, and starts conductord unless it runs. The daemon may refuse.
    void start();
    /// Ends conductord with SIGKILL.
    void kill();
    /// Sends SIGTERM, and waits for the exit.
    void shut_down();
    void power_off();
    void freeze(Duration time);

    [[nodiscard]] bool awake() const;
    [[nodiscard]] bool opens_log() const;
    [[nodiscard]] bool has_wrong_port() const { return node_rpc != &node || execution_rpc != &node; }
    /// The other members cannot learn the state of its node.
    [[nodiscard]] bool hides_its_node() const { return mute || reports == Reports::op_conductor; }
    [[nodiscard]] std::string raft_address() const { return ip + ":50050"; }
    void say(const std::string& text) const;

    World& world;
    Chain& chain;
    const std::string id;
    const std::string ip;
    std::vector<Host*> peers;  ///< `peers.rpc`, with this host itself
    DataDirectory data;
    bool witness{false};        ///< set it before the first start; its node is then never up
    std::uint64_t priority{0};  ///< set it before the first start
    bool founds{false};         ///< `raft.bootstrap`
    bool starts_paused{false};  ///< `paused`
    bool powered{true};
    bool mute{false};  ///< it neither gives nor gets reports, as an older version behind a firewall
    Reports reports{Reports::whole};
    bool has_stray_caller{false};        ///< a sequencer of another chain has its conductor's URL
    bool has_signer_gate{false};         ///< the signer has a gate of its own
    bool has_certificate_gate{false};    ///< a gate asks the signer with a client certificate
    bool has_certificate_advice{false};  ///< an advisory check asks some other server with one
    Firewall firewall{Firewall::none};
    bool saves_fail{false};  ///< of its saved state; the log is not affected
    Instant frozen_until{};  ///< of conductord
    Instant log_opens_at{};  ///< a conductor that starts earlier answers RPC, and has no Raft until then
    Duration entry_time{};   ///< that its link needs for each entry of the leader
    Instant link_free_at{};
    Node node;
    Node* node_rpc{&node};                 ///< where that option leads at the next start
    Node* execution_rpc{&node};            ///< the same
    std::string profile{chain.id};         ///< the chain id of its profile; empty without one
    std::shared_ptr<Conductor> conductor;  ///< null while conductord does not run
};

/// Why a call has no response.
enum class Loss : std::uint8_t { refused, timed_out };
template <class Reply>
using Respond = std::function<void(Reply)>;

class World {
public:
    World(std::uint64_t seed, Setup its_setup);

    /// Adds hosts that serve a new chain and know each other. Their conductors do not run yet.
    std::vector<Host*> add_cluster(const std::vector<std::string>& ids, NodeKind kind);
    /// Adds a host for the chain of `beside`.
    Host& add_host(const std::string& id, Host& beside);

    /// The host that an address, with or without a port, leads to; null if there is none.
    [[nodiscard]] Host* at(const std::string& address) const;
    /// From now on the address of `owner` leads to `other`.
    void redirect(const Host& owner, Host& other) {
        routes_[owner.ip] = &other;
        disturb();
    }
    /// Drops the packets between two hosts. Gossip takes other ways.
    void cut(const Host& one, const Host& other);
    void isolate(const Host& host);
    /// Ends all cuts and redirections.
    void heal();
    [[nodiscard]] bool reaches(const Host& from, const Host* to) const;
    [[nodiscard]] bool has_cuts() const { return !cuts_.empty(); }
    [[nodiscard]] bool rejects(const Host& from, const Host* to) const {
        return cuts_reject && cuts_.contains({&from, to});
    }

    /// Runs `serve` in the conductor of `to`. `done` runs exactly once, within `limit`.
    template <class Reply>
    void call(const Host& from, Host* to, Duration limit,
              std::function<void(Conductor&, const Respond<Reply>&)> serve,
              std::function<void(Result<Reply, Loss>)> done);

    [[nodiscard]] std::uint64_t below(std::uint64_t limit) { return random.next() % limit; }
    [[nodiscard]] bool one_in(std::uint64_t cases) { return below(cases) == 0; }
    [[nodiscard]] std::int64_t unix_ms() const;
    void say(const std::string& text);
    /// Adds a text that the product shows to the outside to the hash of the run. Call it only if
    /// `hashes_texts`.
    void hash_text(const std::string& text);
    /// A fault or a command explains the elections of the next seconds.
    void disturb() { disturbed_at = std::max(disturbed_at, schedule.now()); }
    [[nodiscard]] LivenessJudge& judge_of(const Host& host);

    const Setup setup;
    Schedule schedule;
    Actors actors{schedule};
    consensus::Random random;
    Trace trace;
    std::deque<Chain> chains;
    std::deque<LivenessJudge> judges;  ///< one for each chain
    std::deque<Verifier> verifiers;    ///< one for each chain
    std::deque<Host> hosts;
    Instant disturbed_at{};
    Instant transfer_asked_at{};  ///< by an operator
    unsigned elections{0};
    Instant reset_asked_at{Instant::min()};  ///< by an operator
    bool cuts_reject{false};    ///< a cut is a firewall that refuses connections, and no silent loss
    bool loses_reports{false};  ///< Raft works, but no member gets the status of another
    Duration distance{};        ///< the time that a message between two hosts takes in addition; set it first
    Duration block_timeout{};   ///< `control.block-timeout` of all members; set it first
    std::optional<Duration>
        slot_time;  ///< for Chain::slot_time; set it first. No LivenessJudge watches such a chain
    std::optional<std::chrono::seconds> unsafe_interval;  ///< in place of that of the setup; set it first
    bool hashes_texts{false};  ///< the run is to be compared, so the time for rendering all texts is spent
    unsigned hashed_sights{0};
    Conditions conditions;       ///< for found_cluster_with_conditions(); set it first
    bool follows_manual{false};  ///< the members have the settings that docs/nodes.md gives for their node

private:
    void deliver(Host& to, std::function<void(Conductor&)> work);

    const Duration latency_;  // the same for all messages, so that they keep their order
    std::map<std::string, Host*, std::less<>> routes_;
    std::set<std::pair<const Host*, const Host*>> cuts_;
};

template <class Reply>
void World::call(const Host& from, Host* to, Duration limit,
                 std::function<void(Conductor&, const Respond<Reply>&)> serve,
                 std::function<void(Result<Reply, Loss>)> done) {
    using Outcome = Result<Reply, Loss>;
    const auto waiting = std::make_shared<decltype(done)>(std::move(done));
    const auto end = [waiting](Outcome outcome) {
        if (*waiting) std::exchange(*waiting, nullptr)(std::move(outcome));
    };
    const auto latency = latency_ + (to == &from ? Duration{} : distance);
    if (rejects(from, to))
        return schedule.after(latency_, [end] { end(Outcome{boost::system::in_place_error, Loss::refused}); });
    schedule.after(limit, [end] { end(Outcome{boost::system::in_place_error, Loss::timed_out}); });
    if (!reaches(from, to) || (from.firewall == Firewall::all && to != &from)) return;
    schedule.after(latency, [this, &from, to, end, latency, serve = std::move(serve)]() mutable {
        if (!to->powered) return;
        if (!to->conductor) return end(Outcome{boost::system::in_place_error, Loss::refused});
        deliver(*to, [this, &from, to, end, latency, serve = std::move(serve)](Conductor& conductor) {
            serve(conductor, [this, &from, to, end, latency](Reply reply) {
                if (!reaches(*to, &from)) return;
                schedule.after(latency, [end, reply = std::move(reply)]() mutable {
                    end(Outcome{boost::system::in_place_value, std::move(reply)});
                });
            });
        });
    });
}

}  // namespace conductor::sim::hosts
