// The cluster of tests/sim, driven by a script. Time advances only on request. The simulator's rules are
// checked after every step.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tests/sim/group/world.hpp"

namespace conductor::scenario {

/// The cluster's settings.
struct ClusterSetup {
    unsigned voters{3};  ///< a, b, c …: members from the beginning
    unsigned spares{0};  ///< further members, empty and not added yet
    bool real_store{false};
    bool busy_go_leader{false};
    bool fast_failover{false};
    bool votes_at_once{false};             ///< as Go: no catching up before the vote
    bool control{false};                   ///< the real control loop beside each, with a sequencer to lead
    std::optional<std::uint64_t> compact;  ///< a snapshot after so many entries
};

class Stage : private sim::World {
public:
    using MemberIndex = std::size_t;
    explicit Stage(const ClusterSetup& cast);

    /// Advances time until `so` is true, at most by `limit`. Returns `so`.
    bool until(Duration limit, const std::function<bool()>& so);
    void pass(Duration span) { run_for(span); }

    // ---- actions ----
    void elect(MemberIndex who);
    /// Named blocks, each committed before the next is made.
    void commit(MemberIndex who, unsigned blocks);
    void propose(MemberIndex who, const std::string& name);  ///< on that member's head
    void propose_beside(MemberIndex who, const std::string& name, const std::string& other);
    void propose_on(MemberIndex who, const std::string& name, const std::string& parent);
    void cut(MemberIndex from, MemberIndex to) { network_.cut(from, to); }
    void swallow_large(MemberIndex from, MemberIndex to) { network_.swallow_large(from, to); }
    void isolate(MemberIndex who);
    void heal() { network_.heal(); }
    void stop(MemberIndex who, bool power);
    void start(MemberIndex who) { World::start(who); }
    void restart_empty(MemberIndex who);
    /// Expects that the member's disk prevents its start.
    void fail_to_start(MemberIndex who);
    enum class Slot : std::uint8_t { first, second };
    void spoil_vote(MemberIndex who, Slot slot);
    void freeze(MemberIndex who, Duration span) { node(who).freeze(span); }
    sim::DiskFaults& disk(MemberIndex who) { return node(who).disk_faults; }
    void ask(MemberIndex who, consensus::Change change, MemberIndex whom);
    void hand_over(MemberIndex who, const ServerId& target);
    void tell(MemberIndex who, const consensus::Input& input) { node(who).step(input); }
    void pause(MemberIndex who, bool on);
    void override_leader(MemberIndex who, bool on) { station(who).override_leader(on); }
    /// The sequencer builds a block under an override, without commit or gossip.
    void make_alone(MemberIndex who, const std::string& name);
    void deafen(MemberIndex who, bool on) { station(who).sequencer.deaf = on; }

    // ---- observations ----
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool running(MemberIndex who) { return node(who).running(); }
    [[nodiscard]] const consensus::Raft& raft(MemberIndex who);
    [[nodiscard]] bool leads(MemberIndex who);
    [[nodiscard]] bool produces(MemberIndex who);
    [[nodiscard]] std::uint64_t blocks(MemberIndex who);
    [[nodiscard]] bool has(MemberIndex who, const std::string& name);
    /// Nothing: no answer yet.
    [[nodiscard]] std::optional<bool> answer(const std::string& name) const;
    [[nodiscard]] std::optional<bool> hand_over_worked() const { return handed_over_; }
    [[nodiscard]] std::string text();

private:
    void propose(MemberIndex who, const std::string& name, BlockNumber number, const BlockHash& parent);
    [[nodiscard]] sim::Sequencer::Known make(const std::string& name, BlockNumber number,
                                             const BlockHash& parent);
    [[nodiscard]] const sim::Checker::Block& block(const std::string& name) const;
    [[nodiscard]] sim::Station& station(MemberIndex who);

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
