// Judges this member's node against this member's log (docs/design/control-loop.md#ancestry): which branch it
// is on, whether it keeps offering rivals, and whether it may have published blocks that the log lacks. It also
// knows when each head last moved. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/state_table.hpp"
#include "core/tools/cluster_view/report.hpp"

namespace conductor::daemon {

class NodeStanding {
public:
    explicit NodeStanding(Instant now) : began_{now} {}

    /// The replicated head, as applied here.
    void stored_moved(Instant now, const control::Head& head);
    /// The result of a query of the node's newest block; empty if it failed. `chain` ends at the applied head.
    /// If this returns a block, ask the node for its block of that number and call block_read().
    [[nodiscard]] std::optional<control::Head> node_seen(Instant now, const std::optional<control::Link>& node,
                                                         const control::StoredChain& chain);
    /// `stored` is what node_seen() has returned, and `node_block` the result of AskBlock.
    void block_read(const control::Head& stored, const control::Answer& node_block);
    /// The node has offered a block, to a leader or not. Returns true if the control loop must hear of a rival.
    [[nodiscard]] bool offered(Instant now, bool rival);
    /// Call it about once a second, and before standing() is passed on. Save standing().unstored if it changes.
    void follow(const control::Situation& situation);
    /// The previous process has saved that.
    void restore_unstored() { unstored_ = true; }

    [[nodiscard]] control::Standing standing(Instant now) const;
    /// Empty if the last query failed.
    [[nodiscard]] std::optional<control::Head> node_head() const { return answers_ ? node_ : std::nullopt; }
    [[nodiscard]] const std::optional<control::Head>& stored_head() const { return stored_; }
    /// Sets `head`, `forked`, `contains`, `offers_rival` and `unstored`.
    void fill(Instant now, peer_status::Status& status) const;
    /// Sets the two heads, their ages, `watched_ms`, `branch` and `offers_rival`.
    void fill(Instant now, cluster_view::Report& report) const;

private:
    /// Rivals that were offered without a long gap, and without a good block between them.
    struct Rivals {
        Instant first;
        Instant last;
        Instant reported;  ///< to the control loop
        std::uint64_t count{0};
    };
    void judge(bool on_chain, const std::optional<control::Head>& contains);
    [[nodiscard]] cluster_view::Branch branch() const;
    [[nodiscard]] bool offers_rival(Instant now) const;

    Instant began_;
    std::optional<control::Head> stored_;
    std::optional<Instant> stored_moved_at_;
    std::optional<control::Head> node_;  ///< as last seen
    std::optional<Instant> node_moved_at_;
    bool answers_{false};
    cluster_view::Branch branch_{cluster_view::Branch::unknown};
    std::optional<control::Head> contains_;  ///< the replicated head that `node_` is or descends from
    std::optional<Rivals> rivals_;
    bool unstored_{false};
};

}  // namespace conductor::daemon
