// The cluster of tests/sim, driven by a script. Time advances only on request. The simulator's rules are
// checked after every step.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tests/sim/cluster/world.hpp"

namespace conductor::scenario {

/// The cluster's settings.
struct ClusterSetup {
    unsigned voters{3};  ///< a, b, c …: members from the beginning
    unsigned spares{0};  ///< further members, empty and not added yet
    bool real_store{false};
    bool busy_go_leader{false};
    bool fast_failover{false};
    bool votes_at_once{false};  ///< a new voter need not catch up first, as in hashicorp/raft
    bool control{false};        ///< each member has the real control loop and a simulated sequencer
    Duration flush{};           ///< of every member, at least
    Duration round_trip{};      ///< between any two members, at least
    std::optional<std::uint64_t> snapshot_threshold;  ///< the number of entries that triggers a snapshot
};

class ScriptedCluster : private sim::World {
public:
    using MemberIndex = std::size_t;
    explicit ScriptedCluster(const ClusterSetup& setup);

    /// Advances time until `holds` is true, at most by `limit`. Returns `holds`.
    bool until(Duration limit, const std::function<bool()>& holds);
    void pass(Duration span) { run_for(span); }

    // ---- actions ----
    void elect(MemberIndex member);
    /// Commits this number of unnamed blocks, one after the other.
    void commit(MemberIndex member, unsigned blocks);
    void propose(MemberIndex member, const std::string& name);  ///< on that member's head
    void propose_beside(MemberIndex member, const std::string& name, const std::string& other);
    void propose_on(MemberIndex member, const std::string& name, const std::string& parent);
    void cut(MemberIndex from, MemberIndex to) { network_.cut(from, to); }
    void drop_large(MemberIndex from, MemberIndex to) { network_.drop_large(from, to); }
    void isolate(MemberIndex member);
    void heal() { network_.heal(); }
    void stop(MemberIndex member, bool power);
    void start(MemberIndex member) { World::start(member); }
    void restart_empty(MemberIndex member);
    /// Expects that the member's disk prevents its start.
    void fail_to_start(MemberIndex member);
    enum class Slot : std::uint8_t { first, second };
    void corrupt_vote(MemberIndex member, Slot slot);
    void freeze(MemberIndex member, Duration span) { node(member).freeze(span); }
    sim::DiskFaults& disk(MemberIndex member) { return node(member).disk_faults; }
    void ask(MemberIndex member, consensus::Change change, MemberIndex subject);
    void hand_over(MemberIndex member, const ServerId& target);
    void inject(MemberIndex member, const consensus::Input& input) { node(member).step(input); }
    void pause(MemberIndex member, bool on);
    void override_leader(MemberIndex member, bool on) { host(member).override_leader(on); }
    /// The sequencer builds a block under an override, without commit or gossip.
    void make_alone(MemberIndex member, const std::string& name);
    void deafen(MemberIndex member, bool on) { host(member).sequencer.deaf = on; }

    // ---- observations ----
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool running(MemberIndex member) { return node(member).running(); }
    [[nodiscard]] const consensus::Raft& raft(MemberIndex member);
    [[nodiscard]] bool leads(MemberIndex member);
    [[nodiscard]] bool produces(MemberIndex member);
    [[nodiscard]] std::uint64_t blocks(MemberIndex member);
    [[nodiscard]] bool has(MemberIndex member, const std::string& name);
    /// Whether the commit of this block succeeded. Empty while it has no result.
    [[nodiscard]] std::optional<bool> answer(const std::string& name) const;
    [[nodiscard]] std::optional<bool> hand_over_worked() const { return handed_over_; }
    [[nodiscard]] std::string text();

private:
    void propose(MemberIndex member, const std::string& name, BlockNumber number, const BlockHash& parent);
    [[nodiscard]] sim::Sequencer::FullBlock make(const std::string& name, BlockNumber number,
                                                 const BlockHash& parent);
    [[nodiscard]] const sim::Checker::Block& block(const std::string& name) const;
    [[nodiscard]] sim::SequencerHost& host(MemberIndex member);

    std::map<std::string, sim::Checker::Block> blocks_;
    std::map<std::string, bool> answers_;
    std::optional<bool> handed_over_;
    unsigned unnamed_{0};
};

/// A step of the script has failed.
class StepFailed : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

}  // namespace conductor::scenario
