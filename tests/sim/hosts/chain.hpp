// One chain as the outside world sees it: every block that was built, and the ledger of those that were
// published. Nothing here asks a member what it believes.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/conductor/payload/envelope.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "tests/sim/cluster/schedule.hpp"
#include "tests/support/ledger.hpp"

namespace conductor::sim::hosts {

/// Of every story that does not set Chain::slot_time.
constexpr Duration block_time = std::chrono::seconds{1};

/// The wall clock of all hosts when a run begins.
constexpr std::chrono::seconds first_unix_time{1'800'000'000};

struct Block : payload::Envelope {
    Instant built{};
    bool published{false};
    bool orphaned{false};      ///< L1 has dropped it, or an ancestor
    bool unnoticed{false};     ///< it is orphaned, but a node learns that only by deriving the replacement
    bool invalid{false};       ///< every engine refuses it
    bool gossiped{false};      ///< its builder has signed and sent it
    bool doomed{false};        ///< no conductor could have let its builder bring it to the users
    bool without_fork{false};  ///< its builder lacks the fork of Chain::fork_at
    [[nodiscard]] peer_status::Head head() const { return {number, hash}; }
};

class Chain {
public:
    Chain(const Schedule& schedule, std::uint64_t chain_id);

    [[nodiscard]] const Block& genesis() const { return *genesis_; }
    /// No two calls give the same block.
    [[nodiscard]] const Block& build_on(const Block& parent);
    /// The same with the timestamp that follows the parent's, as a sequencer that catches up builds it.
    [[nodiscard]] const Block& rebuild_on(const Block& parent);
    /// L1 no longer allows `block`, nor anything that is built on it.
    void orphan(const Block& block, bool unnoticed = false);
    /// Null for a block of another chain.
    [[nodiscard]] const Block* find(const BlockHash& hash) const;
    [[nodiscard]] const Block* find(const std::string& hex) const;
    void built_without_fork(const Block& block) { blocks_.at(block.hash).without_fork = true; }
    void doom(const Block& block) { blocks_.at(block.hash).doomed = true; }
    /// Whether the block is valid for a node that has the fork, or for one that lacks it.
    [[nodiscard]] bool fits(const Block& block, bool lacks_fork) const {
        return !fork_at || block.built < *fork_at || block.without_fork == lacks_fork;
    }
    /// The node has made it its head, and serves it.
    void publish(const std::string& node, const Block& block);
    void gossip(const Block& block) { blocks_.at(block.hash).gossiped = true; }
    /// Gossip has carried a published block to the nodes outside the cluster.
    void reaches_users(const Block& block);
    /// The blocks that the users have missed, and that a living sequencer has never published.
    [[nodiscard]] unsigned unpublished() const;
    /// What the users of the chain have seen.
    struct Audience {
        Instant last_block_at{};  ///< in the future while they wait for the blocks of a gap
        Duration longest_gap{};   ///< between two blocks; a story resets it
        Duration lag{};           ///< of the last block behind the clock
        BlockNumber highest{};
        unsigned replaced{0};  ///< blocks that did not come above all earlier ones
    };
    Audience audience;
    /// When gossip last brought a valid block to the users or to a standby.
    Instant gossip_arrived_at{};
    /// Whether a block was published in the last two block times.
    [[nodiscard]] bool runs() const { return schedule_.now() - published_at_ <= 2 * block_time; }
    [[nodiscard]] Instant published_at() const { return published_at_; }
    [[nodiscard]] const Block* last_published() const { return last_published_; }

    /// That member, as leader, has put a block into its log.
    void stored(const std::string& member, const BlockHash& hash) {
        if (find(hash) == nullptr && foreign_block_.empty()) foreign_block_ = member;
    }
    /// The first member whose log has taken a block of another chain; empty if there is none.
    [[nodiscard]] const std::string& took_foreign_block() const { return foreign_block_; }

    /// A diagnosis from `asked_at` has said that the chain has stopped. The next block decides whether that was
    /// true.
    void called_stopped(Instant asked_at, const std::string& words);
    /// The last block has reached no log, so the members need not count it.
    void block_was_not_stored() { on_time_since_ = Instant::max(); }
    /// The first such claim between blocks that came on time; empty if there is none.
    [[nodiscard]] const std::string& false_alarm() const { return false_alarm_; }

    // An override is an accepted risk only as far as the others really run unseen. So the chain follows who
    // could know of it, from the messages that have arrived.
    void override_began(const std::string& member) { told_[member] = {member}; }
    /// `listener` has received the status of `speaker`.
    void status_arrived(const std::string& speaker, const std::string& listener);
    /// That member's node starts, or publishes a block.
    void sequencer_works(const std::string& member);

    std::string id;  ///< as its nodes name it
    test::Ledger ledger;
    /// If set, this is the block time, and every block has its slot. Nodes then build missed slots at full
    /// speed.
    std::optional<Duration> slot_time;
    std::optional<Instant> fork_at;               ///< of a hard fork; the users' nodes have it
    std::map<BlockNumber, Duration> slow_blocks;  ///< these need so long on any node
    bool spoils_next_block{false};                ///< the next block that is built is invalid

private:
    Block& add(BlockNumber number, const BlockHash& parent, Instant slot);
    const Block& add_child(const Block& parent, Instant slot);

    const Schedule& schedule_;
    std::uint64_t salt_;
    std::map<BlockHash, Block> blocks_;
    const Block* genesis_;
    Instant published_at_{};
    const Block* last_published_{nullptr};
    Instant on_time_since_{Instant::max()};  // of the first block on time after the last late one
    std::string alarm_;                      // since the last block
    std::string false_alarm_;
    std::string foreign_block_;
    std::set<const Block*> missed_;                      // the users have got these from their engines' peers
    std::map<std::string, std::set<std::string>> told_;  // by overridden member: who could know
};

}  // namespace conductor::sim::hosts
