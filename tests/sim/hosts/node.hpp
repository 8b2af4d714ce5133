// A sequencer node with its execution client, as its driver shows it (docs/design/sequencer-node.md). It lives
// on when its conductor ends.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "chain.hpp"
#include "core/conductor/control/action.hpp"

namespace conductor::sim::hosts {

struct Host;

enum class NodeKind : std::uint8_t {
    op_node,  ///< publishes after its commit; when overridden, without one, until it restarts
    kona,     ///< never asks who leads, and publishes even if its commit fails
    base,     ///< repeats a failed commit for ever, even when stopped; an override changes nothing in it
};

/// libp2p sends a keepalive after 30 s of silence, and waits 10 s for the answer.
inline constexpr Duration keepalive_time = std::chrono::seconds{40};

/// How a node loses its gossip links.
enum class GossipCut : std::uint8_t {
    closed,  ///< the connections end
    silent,  ///< their packets vanish, so both ends list them until a keepalive fails
};

/// How op-node or the engine answers its conductor.
struct Program {
    Duration delay{};           ///< of each call
    Duration standing_delay{};  ///< the same, as a standing condition; the greater one counts
    Instant frozen_until{};     ///< it neither answers nor works meanwhile
    bool errs{false};           ///< its port answers with HTTP 429, while it works as usual
};

class Node {
public:
    Node(Host& host, NodeKind node_kind);

    void kill();
    /// `lost`: its execution client comes back without that many blocks.
    void restart(bool sequencing = false, std::size_t lost = 0);
    /// Only its engine restarts, and loses that many blocks.
    void restart_engine(std::size_t lost);
    /// Its engine is away for that long, and returns without that many blocks.
    void interrupt_engine(Duration time, std::size_t lost);
    /// Its signer is down, which a gate notices.
    void lose_signer() { signer_fails = signer_down = true; }
    /// Replaces its newest `back` blocks by `length` others, which nobody has published.
    void branch_off(std::size_t back, std::size_t length);
    /// Replaces its chain by that which ends in `last`.
    void resync(const Block& last);
    /// Makes it a sequencer that has no conductor.
    void run_alone() { active_ = overridden_ = true; }

    /// It loses the users and all nodes that are not split off too.
    void split_off(GossipCut cut);
    void rejoin() { split_at_.reset(); }
    /// Its next blocks get the times of the slots after its head, as after every standstill of op-node.
    void build_missed_slots() { rebuilds_ = true; }

    /// op-node resets: it goes back to the last block that its L1 allows. A sequencer does so by itself.
    void notice_l1();
    /// It derives these blocks from L1, in place of those that it has of their numbers.
    void derive(const std::vector<const Block*>& derived);
    /// Its source calls this block safe, so it goes to that block's branch.
    void follow_source(const Block& safe);
    /// It seals and commits a block that it had begun on `parent`.
    void seal_late(const Block& parent);

    // The calls of the driver.
    [[nodiscard]] control::Answer start(const BlockHash& on);
    [[nodiscard]] control::Answer stop();
    [[nodiscard]] control::Answer override_conductor();
    /// Ignores a block that does not follow the head.
    void insert(const Block& block);
    /// Whether it lists the other node among its connected peers.
    [[nodiscard]] bool lists(const Host& other) const;

    /// The block on which op-node builds.
    [[nodiscard]] const Block& head() const { return rewound_to_ != nullptr ? *rewound_to_ : newest(); }
    /// The head of the engine. After a reset it stays where it was, until a block is inserted.
    [[nodiscard]] const Block& newest() const { return *blocks_.back(); }
    [[nodiscard]] const Block& safe_head() const { return *blocks_[std::min(safe_, head().number.value())]; }
    [[nodiscard]] const Block* at(BlockNumber number) const;
    /// The same as the engine shows it.
    [[nodiscard]] const Block* shown_at(BlockNumber number) const;
    [[nodiscard]] const Chain& chain() const;
    [[nodiscard]] const Host& host() const { return host_; }
    [[nodiscard]] bool up() const { return up_; }
    [[nodiscard]] bool active() const { return active_; }
    [[nodiscard]] bool overridden() const { return overridden_; }
    /// Its programs work, on whatever branch.
    [[nodiscard]] bool sound() const;
    /// It would produce if it were started.
    [[nodiscard]] bool builds() const;
    /// It keeps offering a block whose number another node has published.
    [[nodiscard]] bool offers_rival() const;
    /// The longest time that a call takes by a standing condition.
    [[nodiscard]] Duration standing_delay() const {
        return std::max(op_node.standing_delay, engine.standing_delay);
    }
    [[nodiscard]] bool is_split_off() const { return split_at_.has_value(); }
    /// When its conductor last acknowledged a block.
    [[nodiscard]] Instant committed_at() const { return committed_at_; }
    /// Calls that change it wait meanwhile.
    [[nodiscard]] bool committing() const { return committing_ || imports_unpublished(); }
    /// With `imports_first`: the import of its own block is running.
    [[nodiscard]] bool imports_unpublished() const { return unpublished_ != nullptr && imports_own_; }
    /// That import has failed, and a stop waits for its repetition while the conductor claims to lead.
    [[nodiscard]] bool holds_stop() const;

    const NodeKind kind;
    bool gossips{true};               ///< it sends and receives blocks
    bool signer_fails{false};         ///< it commits and inserts its blocks, and gossips none
    bool misses_key_change{false};    ///< it refuses all gossip, also its own blocks, and stays connected
    bool publishes_old_blocks{true};  ///< unlike op-node, it gossips blocks that are older than a minute
    bool lacks_fork{false};           ///< see Chain::fork_at
    bool lists_peers{true};           ///< its driver can ask for the connected peers
    bool uses_conductor{true};        ///< otherwise it publishes without a commit
    /// Once: its last block under an override reaches no other node, until it sequences again or restarts.
    bool loses_last_gossip{false};
    bool engine_rewinds{false};        ///< its engine goes back with op-node, so only the log keeps the blocks
    bool gives_evidence{true};         ///< its driver has `reorganisation`, and reports traits
    const Block* distrusted{nullptr};  ///< its L1 endpoint wrongly lacks the origin of this block
    const Block* engine_shows{nullptr};  ///< the head of a replaced branch, until the node gets a new head
    bool tells_own_head{true};           ///< its driver then reports op-node's head, as the bundled ones do
    bool imports_first{false};           ///< an op-node publishes a block only after its engine has imported it
    bool engine_syncs{false};       ///< its engine makes its first sync, and shows block 0 below op-node's head
    bool builder_down{false};       ///< its rollup-boost is partially healthy
    bool imports_nothing{false};    ///< its engine takes no block of another node
    bool stalled{false};            ///< it responds, but builds nothing
    bool unhealthy{false};          ///< its health check fails
    bool engine_down{false};        ///< op-node responds, and its engine does not
    bool headless{false};           ///< op-node is in a reset that does not end
    bool gate_fails{false};         ///< as `unhealthy`, for a reason outside of the node
    bool looks_stale{false};        ///< its safe head is old, or the clock of its host is ahead
    bool custom_gate_fails{false};  ///< a second check fails, which does not hide an old head
    bool fails_standing_gate{false};  ///< the same, as a standing condition
    bool gate_asks_engine{false};     ///< that gate also fails while the engine is away
    bool signer_down{false};          ///< see lose_signer()
    bool advice_fails{false};         ///< see Host::has_certificate_advice
    bool lacks_l1{false};             ///< it builds nothing, and its check calls it degraded
    bool dies_after_commit{false};    ///< once, before it has published that block
    Duration next_import_time{};      ///< once, in place of `own_import_time`
    bool imports_late{false};         ///< it needs 3 s for every tenth block of another node
    bool imports_own_late{false};     ///< and 4 s for every tenth of its own
    bool has_heavy_blocks{false};     ///< every sixth block needs three block times
    bool seals_alike{false};          ///< after a failed commit it always seals the same block again
    Duration own_import_time{};       ///< of each own block
    Duration gossip_delay{};          ///< blocks of other nodes reach it so much later
    Program op_node, engine;
    const Duration import_time;
    Duration build_time;                ///< of each block; a stop discards the work
    bool above_engine{false};           ///< op-node neither builds nor imports until it is reset
    unsigned failing_stops{0};          ///< so many calls to stop it get an error
    unsigned commands_of_strangers{0};  ///< starts, stops and blocks from the conductor of another chain
    unsigned starts{0};                 ///< counts the starts of its sequencer

private:
    void tick();
    void keep_slots();
    void seal_in_stalled_engine();
    [[nodiscard]] Duration slot_time() const;
    void seal();
    [[nodiscard]] bool frozen() const;
    [[nodiscard]] Duration next_build_time() const;
    [[nodiscard]] bool is_busy_with(const Block& block);
    void commit();
    [[nodiscard]] Duration take_import_time(const Block& block);
    void import_own(const Block& block);
    void import_unpublished(Instant done_at);
    void await_import(Instant done_at, Instant given_up_at);
    void announce(const Block& block);
    void gossip(const Block& block);
    void committed(bool stored);
    void repeat_commit();
    void publish(const Block& block);
    void catch_up(const Node& other);
    [[nodiscard]] bool hears(const Host& other) const;
    [[nodiscard]] bool allows(const Block& block) const;
    void works();

    Host& host_;
    std::vector<const Block*> blocks_;   // by number
    const Block* sealed_{nullptr};       // built, and not published yet
    const Block* unpublished_{nullptr};  // committed, and waiting for its import
    const Block* rewound_to_{nullptr};
    const Block* importing_{nullptr};
    Instant imported_at_{};
    std::uint64_t safe_{0};
    std::optional<Instant> split_at_;
    Duration listed_after_split_{};
    Instant committed_at_{};
    Instant overridden_at_{};
    Instant building_since_{};
    Instant retry_at_{};      ///< after a failed commit
    Instant busy_until_{};    ///< with the block that a stop has discarded
    bool rebuilds_{false};    ///< its head has fallen, and it has not caught up with the clock
    bool stop_waits_{false};  ///< its head has fallen since it last sealed a block
    unsigned refusals_{0};    ///< of `sealed_`
    std::uint64_t run_{0};    // counts its ends
    bool up_{true};
    bool active_{false};
    bool overridden_{false};
    bool withholds_{false};  ///< see `loses_last_gossip`
    bool committing_{false};
    bool imports_own_{false};
};

}  // namespace conductor::sim::hosts
