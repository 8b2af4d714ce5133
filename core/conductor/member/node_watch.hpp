// Keeps the judgement of this member's node up to date: it asks for the node's blocks, listens to the commits,
// and tells the control loop. NodeStanding decides. Pure; core thread.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/conductor/control/control_loop.hpp"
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
    /// `limit` is the longest time that look() takes. The references outlive this object.
    NodeWatch(Dependencies deps, Duration limit);

    /// Call it when this process owns the data directory. `unstored` is what an earlier process has saved.
    void open(bool unstored);
    /// Asks the node, and calls `done` when standing() has the result. Concurrent callers share one query.
    void look(std::function<void()> done);
    [[nodiscard]] const NodeStanding& standing() const { return standing_; }

    void stored_moved(const control::Head& head);
    /// The node has offered a block to this member, as leader or not.
    void offered(bool rival);
    /// An offered block skips numbers above `stored`. `done` gets the result of control::may_skip().
    void check_skip(const control::Head& stored, std::function<void(bool)> done);

private:
    void head_read(const std::optional<control::Link>& head, Instant until);
    void ask_for_evidence(const control::Link& newest);
    void find_first_left();
    void end_look();
    void pass_on();

    Dependencies deps_;
    Duration limit_;
    NodeStanding standing_;
    control::Standing passed_on_;
    std::optional<bool> saved_unstored_;  ///< empty until open()
    std::vector<std::function<void()>> waiting_;
    std::uint64_t looks_{0};
    bool reading_head_{false};
    bool reading_ancestor_{false};
    bool reading_evidence_{false};
};

}  // namespace conductor::member
