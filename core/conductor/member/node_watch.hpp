// Keeps the judgement of this member's node up to date: it asks for the node's blocks, listens to the commits,
// and tells the control loop. NodeStanding decides. Pure; core thread.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/conductor/control/control_loop.hpp"
#include "core/conductor/member/gossip_hearing.hpp"
#include "core/conductor/member/node_standing.hpp"
#include "core/conductor/member/ports.hpp"

namespace conductor::member {

class NodeWatch {
public:
    struct Dependencies {
        Clock& clock;
        NodeQueries& node;
        control::ControlLoop& loop;
        std::function<control::StoredChain()> applied_chain;
        std::function<void(bool)> save_unstored;  ///< keeps Standing::unstored across a restart
        std::function<void()> looked;             ///< standing() has a new result
    };
    /// `limit` is the longest time that glance() takes, and `grace` is that of control::Feed. The references
    /// outlive this object.
    NodeWatch(Dependencies deps, Duration limit, Duration grace);

    /// Call it when this process owns the data directory. `unstored` is what an earlier process has saved.
    void open(bool unstored);
    /// Asks the node, and calls `done` when standing() has the result. Concurrent callers share one query.
    void look(std::function<void()> done);
    /// The same, but a slow node gets only the short limit. Its answer counts when it arrives.
    void glance(std::function<void()> done);
    /// When the last look began that the node has answered in full.
    [[nodiscard]] Instant seen_at() const { return seen_at_; }
    [[nodiscard]] bool node_hangs() const { return evidence_.open && is_old(*evidence_.open); }
    /// A program refuses connections, or has told no head for control::silence_limit.
    [[nodiscard]] bool node_is_silent() const { return is_silent(head_) || is_silent(evidence_); }
    [[nodiscard]] const NodeStanding& standing() const { return standing_; }
    [[nodiscard]] const GossipHearing& hearing() const { return hearing_; }
    /// Empty if the node does not tell.
    [[nodiscard]] const std::optional<control::Head>& genesis() const { return genesis_; }

    void stored_moved(const control::Head& head);
    /// The node has offered a block to this member, as leader or not.
    void offered(bool rival);

private:
    /// The questions to one of the node's two programs.
    struct Questions {
        std::optional<Instant> open;  ///< since when the present one is
        std::optional<Instant> unanswered_since;
        bool refused{false};                 ///< the last one
        std::optional<Instant> missed_from;  ///< an answer was due by then, and none has come in good time
        Duration usual{};                    ///< the time that the last timely answer took
        void end(Instant now, const std::optional<control::Failed>& failure);
    };
    void ask(Questions& questions);
    [[nodiscard]] bool is_old(Instant asked) const {
        return deps_.clock.now() >= asked + control::silence_limit;
    }
    [[nodiscard]] bool is_silent(const Questions& questions) const;
    void head_read(const control::Link& head);
    void head_lost();
    void read_genesis();
    void ask_for_evidence(const control::Link& newest);
    void find_first_left();
    void note_hearing();
    void end_look();
    void pass_on();

    Dependencies deps_;
    Duration limit_;
    NodeStanding standing_;
    GossipHearing hearing_;
    control::Standing passed_on_;
    std::optional<bool> saved_unstored_;  ///< empty until open()
    std::vector<std::function<void()>> looks_, glances_;
    std::optional<Instant> look_began_;  ///< empty between two looks
    Instant seen_at_{deps_.clock.now()};
    Instant built_at_{Instant::min()};  ///< when the last block of this node was stored
    Questions head_, evidence_;
    std::optional<control::Head> genesis_;
    unsigned genesis_tries_{3};  ///< that are left; an engine may have pruned that block
};

}  // namespace conductor::member
