// Runs one seed: the cluster under the faults of its plan, then a calm phase in which it must elect a leader
// and commit blocks.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "checker.hpp"
#include "network.hpp"
#include "node.hpp"
#include "plan.hpp"
#include "schedule.hpp"
#include "sequencer_host.hpp"
#include "trace.hpp"

namespace conductor::sim {

struct Result {
    std::uint64_t trace{0};
    std::uint64_t steps{0};
    std::uint64_t blocks{0};  ///< acknowledged
    std::uint64_t elections{0};
    std::uint64_t snapshots{0};
    std::uint64_t troubles{0};  ///< the number of injected troubles
    Duration span{};            ///< of simulated time
};

class World {
public:
    explicit World(Plan plan, std::ostream* trace_output = nullptr);
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    /// Throws Violation, with the state of all members.
    [[nodiscard]] Result run();
    /// The simulated time so far.
    [[nodiscard]] Duration elapsed() const noexcept { return schedule_.now() - began_; }
    /// How many troubles of a kind there were, skipped ones too.
    [[nodiscard]] std::uint64_t drawn(Trouble trouble) const {
        return drawn_[static_cast<std::size_t>(trouble)];
    }

protected:  // tests/scenario drives the same cluster by a script
    using MemberIndex = std::size_t;

    void bootstrap_cluster();
    void calm();
    bool blocks_flow();
    void run_for(Duration span);
    void keep_producing();
    void keep_polling();
    void gossip(MemberIndex from, const Sequencer::FullBlock& block);
    [[nodiscard]] peer_status::View view_of(MemberIndex member_index, bool asked) const;
    void share_blocks();
    void stepped(MemberIndex member_index);
    [[nodiscard]] std::pair<std::size_t, std::size_t> copies(const consensus::Configuration& members,
                                                             consensus::Position position) const;
    void start(MemberIndex member_index);
    void ask_about_vote(MemberIndex member_index, std::uint64_t incarnation);
    [[nodiscard]] std::optional<MemberIndex> leader() const;
    [[nodiscard]] bool settled() const;
    [[nodiscard]] Node& node(MemberIndex member_index) { return *nodes_[member_index]; }

    // ---- nemesis.cpp ----
    void start_faults();
    void keep_injecting(Trouble trouble);
    void inject(Trouble trouble, consensus::Random& draw);
    void inject_at_host(Trouble trouble, consensus::Random& draw);
    void crash(MemberIndex member_index, consensus::Random& draw, bool soon);
    void operate(Trouble trouble, consensus::Random& draw);
    void obey_late(MemberIndex member_index, MemberIndex leader_index, Duration span);
    void draw_link_faults(consensus::Random& draw);
    void replace_disk(MemberIndex member_index);
    void replace_member(consensus::Random& draw);
    void wipe_removed_members(const consensus::Configuration& members, consensus::Random& draw);
    void corrupt_log(MemberIndex member_index, consensus::Random& draw);
    [[nodiscard]] bool all_intact() const;
    void freeze(MemberIndex member_index, Duration span);
    void check_single_leader() const;
    [[nodiscard]] bool is_majority_without(const std::set<MemberIndex>& absent) const;
    [[nodiscard]] bool can_spare(const std::set<MemberIndex>& absent) const;
    void keep_some_away();
    void bring_back();

    Plan plan_;
    Schedule schedule_;
    Trace trace_;
    consensus::Random random_;
    std::size_t size_;
    Checker checker_;
    Network network_;
    Environment environment_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::vector<std::unique_ptr<SequencerHost>> hosts_;                    ///< empty: no control loops
    std::map<MemberIndex, std::vector<consensus::Server>> known_members_;  ///< as each control loop knows them
    std::vector<consensus::Random> generators_;  ///< one per kind of trouble, so the kinds are independent
    bool troubled_{true};
    std::optional<MemberIndex> wiped_;
    std::set<MemberIndex> ever_wiped_;
    std::set<MemberIndex> away_;     ///< members that start() leaves down
    std::set<MemberIndex> removed_;  ///< removal requested, disk not yet wiped
    std::array<std::uint64_t, trouble_count> drawn_{};
    std::uint64_t troubles_injected_{0};
    Instant began_;
    std::uint64_t salt_{0};
};

}  // namespace conductor::sim
