// Judges this member's node against this member's log (docs/design/control-loop.md#ancestry): which branch it
// is on, whether it has left stored blocks, whether it keeps offering rivals, and whether it may have published
// or received blocks that the log lacks. It also knows when each head last moved. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/state_table.hpp"
#include "core/conductor/member/ports.hpp"
#include "core/conductor/report/facts.hpp"

namespace conductor::member {

/// The node had a stored block, and has dropped it. A node that has lost blocks shows no such thing.
struct Departure {
    control::Head block;  ///< the lowest one that is known
    Instant since;
    bool replaced{false};      ///< by a block that the protocol has derived
    BlockNumber common{};      ///< the search for the first such block has found none up to here
    bool exact{false};         ///< the node is known to keep `common`; otherwise the log ends there
    control::Head stored{};    ///< the replicated head at the last look
    bool engine_asked{false};  ///< for `block`, before the search
    bool returns{false};       ///< the derived block is one that a reset has given up

    /// The first stored block that the node has dropped. Its hash is zero if it may be a lower one.
    [[nodiscard]] control::Head first() const { return {block.number, exact ? block.hash : BlockHash{}}; }
};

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
    /// Call it after the two above. `newest` is the block about which the driver was asked.
    void evidence_read(Instant now, const control::Head& newest, const Evidence& evidence,
                       const control::StoredChain& chain);
    void evidence_failed(std::string obstacle = {}) {
        testifies_ = false;
        obstacle_ = std::move(obstacle);
        refusal_.reset();
    }
    /// As evidence_failed(), if the node has answered, but is not ready.
    void evidence_refused(Instant now, std::string why);
    /// As report::NodeBlocker::text, once that has lasted longer than an ordinary start.
    [[nodiscard]] std::string lasting_refusal(Instant now) const;
    /// Call it after evidence_read(). While it returns a block, ask the node for its block of that number and
    /// call compared().
    [[nodiscard]] std::optional<control::Head> next_to_compare(const control::StoredChain& chain);
    void compared(const control::Head& stored, bool same);
    /// The node has offered a block, to a leader or not. Returns true if the control loop must hear of a rival.
    [[nodiscard]] bool offered(Instant now, bool rival);
    /// Call it about once a second, and before standing() is passed on. Save standing().unstored if it changes.
    void follow(const control::Situation& situation);
    /// The previous process has saved that.
    void restore_unstored() { unstored_ = true; }

    [[nodiscard]] control::Standing standing(Instant now) const;
    /// The block on which the node would build. Empty if the last query failed.
    [[nodiscard]] std::optional<control::Head> node_head() const;
    [[nodiscard]] const std::optional<control::Head>& stored_head() const { return stored_; }
    /// Empty unless the chain's protocol is the reason, the node has just answered, and the first block is
    /// known.
    [[nodiscard]] std::optional<Departure> proven_departure() const;
    /// The node is forked, and its head or its safe head is a block that a reset has given up.
    [[nodiscard]] bool on_abandoned_branch() const;
    /// The node is known to be at the replicated head, or at a descendant.
    [[nodiscard]] bool has_stored_head() const { return stored_ && contained() == stored_; }
    /// For how long the replicated head has not moved, as far as this process has seen.
    [[nodiscard]] Duration standstill(Instant now) const { return now - stored_moved_at_.value_or(began_); }
    [[nodiscard]] Duration watched(Instant now) const { return now - began_; }
    /// Sets `head` and the member's judgement of its node.
    void fill(Instant now, report::Facts& facts) const;
    /// Sets the two heads, their ages, `watched_ms` and the same judgement.
    void add_details(Instant now, report::Report& report) const;

private:
    /// Rivals that were offered without a long gap, and without a good block between them.
    struct Rivals {
        Instant first;
        Instant last;
        Instant reported;  ///< to the control loop
        std::uint64_t count{0};
    };
    /// The node's own head, while its execution client still shows blocks that the node has left.
    struct OwnHead {
        control::Head block;
        report::Branch branch{report::Branch::unknown};
    };
    struct Heights {
        BlockNumber newest, settled;
    };
    [[nodiscard]] std::optional<control::Head> place_newest(const control::Link& node, bool moved,
                                                            const control::StoredChain& chain);
    void judge(bool on_chain, const std::optional<control::Head>& against);
    void review_departure(const control::StoredChain& chain);
    [[nodiscard]] std::optional<Departure> find_departure(Instant now, const Evidence& evidence,
                                                          const control::StoredChain& chain) const;
    [[nodiscard]] bool settled_contradicts(const control::StoredChain& chain) const;
    [[nodiscard]] report::Branch own_branch() const;
    [[nodiscard]] report::Branch branch() const;
    [[nodiscard]] std::optional<control::Head> contained() const;
    [[nodiscard]] bool offers_rival(Instant now) const;
    [[nodiscard]] bool receives_blocks(Instant now) const;

    Instant began_;
    std::optional<control::Head> stored_;
    std::optional<Instant> stored_moved_at_;
    std::optional<control::Head> node_;  ///< the newest block of the execution client, as last seen
    std::optional<Instant> node_moved_at_;
    bool answers_{false};
    report::Branch branch_{report::Branch::unknown};  ///< of `node_`
    std::optional<control::Head>
        against_;  ///< the replicated head that `branch_` is about, if `node_` reaches it
    std::optional<OwnHead> own_;
    std::optional<control::Head> settled_;  ///< as in the last evidence
    bool head_given_up_{false};
    bool of_protocol_{true};  ///< as in the last evidence
    Instant evidence_at_{};
    std::optional<Heights> last_settled_;  ///< at the last evidence with a settled block
    bool testifies_{true};                 ///< the last query for evidence has not failed
    std::string obstacle_;                 ///< of the last query that has failed
    struct Refusal {
        Instant since;
        std::string why;
    };
    std::optional<Refusal> refusal_;  ///< of each query since then
    std::optional<Departure> departure_;
    std::optional<Rivals> rivals_;
    std::optional<Instant> fit_offered_at_;  ///< a block that fits the log, since the last one was stored
    bool unstored_{false};
    bool sequenced_{false};           ///< at the last look
    std::optional<Instant> arrived_;  ///< as control::Sighting::arrived
};

}  // namespace conductor::member
