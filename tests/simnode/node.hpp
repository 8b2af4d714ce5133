// The simulated op-node and execution client, without their HTTP ports. While it sequences, the node seals one
// block per block time, commits it through the conductor, then makes it the head and gossips it. It also
// imports the blocks of its peers. One thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "core/conductor/rpc/methods.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "tests/simnode/chain.hpp"
#include "tests/simnode/conductor_client.hpp"
#include "tests/simnode/first_reset.hpp"
#include "tests/simnode/fork_times.hpp"
#include "tests/simnode/gossip.hpp"
#include "tests/simnode/head_log.hpp"
#include "tests/simnode/journal.hpp"

namespace conductor::simnode {

/// The answer of a call that has no result.
inline rpc::Answer done() {
    return std::string{"null"};
}

/// Whose conduct towards the conductor the node copies.
enum class Flavour : std::uint8_t {
    op_node,
    kona,  ///< v1.19: starts unchecked; publishes after a failed commit; passes an override on to its conductor
    kona_next,  ///< the same, but its start needs the hash of its head
    base,  ///< repeats a failed commit for ever, also when stopped; passes an override on, and still commits
};

/// As `--like` names them.
[[nodiscard]] std::optional<Flavour> flavour_named(std::string_view name);

struct NodeSettings {
    std::chrono::milliseconds block_time{1000};
    std::uint64_t seed{1};
    std::uint64_t genesis_time_s{1'700'000'000};
    std::size_t padding{0};
    std::uint64_t safe_distance{5};  ///< of the safe head from the newest stored block
    Flavour flavour{Flavour::op_node};
    /// Not 0: no block that is built here equals another one, whether built here or with another salt.
    std::uint32_t salt{0};
};

/// How a node learns that L1 has dropped a block.
enum class Notice : std::uint8_t {
    now,          ///< op-node goes back, and the engine keeps its head
    with_engine,  ///< the engine goes back too
    later,        ///< when the node builds a block or restarts
};

/// Of op-node or of the engine. The node builds and imports only while both run.
enum class ProgramState : std::uint8_t { running, frozen, dead };

class Node {
public:
    Node(boost::asio::any_io_executor executor, NodeSettings settings);

    ConductorClient conductor;
    Gossip gossip;
    Journal journal;
    /// Faults of the node's behaviour. Faults of responses are in faults.hpp.
    struct Misbehaviour {
        bool lagging{false};  ///< imports no gossip
        bool stalled{false};  ///< active, but seals nothing
        bool syncs{true};     ///< asks peers for the blocks between its head and a gossiped one
        std::chrono::milliseconds insert_delay{0};  ///< between a posted payload's answer and its insertion
        std::uint64_t unsafe_skew_s{0};             ///< by which the unsafe head seems older
        std::uint64_t safe_skew_s{0};
        std::optional<std::uint64_t> peers;  ///< reported instead of the true number
        std::optional<bool> conductor_enabled;
        bool false_blocks{false};    ///< the execution layer's blocks do not hash to the hash they claim
        bool builds_invalid{false};  ///< the next block that is built is one that every engine refuses
        bool engine_ahead{false};    ///< gossiped blocks reach only the engine
        bool hides_l1{false};        ///< its status names no recent block of L1
        std::optional<std::uint64_t> derived_until{};  ///< its `current_l1` stays at this block
        bool behind_l1{false};                         ///< its derivation is far below the head of L1
        bool headless{false};  ///< a reset does not end: the node has no head, and builds nothing
        std::chrono::milliseconds build_time{0};  ///< of each block; a stop discards the work
        bool unstarted{
            false};         ///< it shows its head, but has no safe head, derives nothing, and refuses a start
        bool light{false};  ///< accepts a request to reset, and does nothing
        bool safe_at_head{false};  ///< its safe head is its own head, even if the engine lacks that block
        std::string sync_claim{"false"};  ///< the result of eth_syncing
        std::pair<std::string, std::string>
            block_claim;               ///< a parameter of eth_getBlockByNumber, and its result
        std::uint64_t heavy_every{0};  ///< blocks whose number is a multiple take `heavy_time` to build
        std::chrono::milliseconds heavy_time{0};
        std::chrono::milliseconds import_time{0};      ///< of each block that another node has built
        std::chrono::milliseconds own_import_time{0};  ///< of each own block, after it has been gossiped
        std::chrono::milliseconds gossip_delay{0};
        std::chrono::milliseconds reset_time{0};     ///< of Base's node, at its next restart
        bool engine_dies_in_import{false};           ///< once, just after a commit
        bool signer_fails{false};                    ///< blocks are committed and inserted, but not gossiped
        std::chrono::milliseconds publish_limit{0};  ///< older blocks are not gossiped; 0: no limit
    } misbehaviour;
    struct Schedule {
        HardFork change{HardFork::none};
        std::uint64_t first_block{0};
        bool engine_shows_fields{true};
    } hard_fork;
    ForkTimes fork_times;
    std::function<boost::asio::awaitable<rpc::Answer>()> engine_dies;  ///< closes the engine's port too
    std::string peer_id;
    bool has_conductor_flags{true};  ///< takes effect at the next restart
    /// The engine shows this block as its head, with its ancestors, until the node gets a new head.
    std::optional<Envelope> engine_shows;
    FirstReset first_reset;
    std::optional<std::uint64_t> azul_time;  ///< of a fork that Base's node lists in an object of its own
    bool imports_first{false};  ///< op-node publishes a block only after its engine has imported it
    bool follows_forks{false};  ///< leaves its branch for a longer one of a peer
    struct Counts {
        std::uint64_t sealed{0}, commits_failed{0}, imported{0}, refused{0}, ignored{0}, flashblocks{0},
            unpublished{0};
        std::string last_commit_error;
    } counts;

    void run(TaskGroup& tasks);

    [[nodiscard]] const Chain& chain() const noexcept { return chain_; }
    [[nodiscard]] const NodeSettings& settings() const noexcept { return settings_; }
    [[nodiscard]] bool is_kona() const {
        return settings_.flavour == Flavour::kona || settings_.flavour == Flavour::kona_next;
    }
    [[nodiscard]] bool is_base() const { return settings_.flavour == Flavour::base; }
    [[nodiscard]] bool active() const noexcept { return active_; }
    /// op-node reports zeros for its heads meanwhile.
    [[nodiscard]] bool resetting() const;
    /// Tells the versions of this node's L1 at that height apart; 0 until a block is dropped.
    [[nodiscard]] std::uint64_t l1_branch(std::uint64_t height) const;
    /// As op-node reports it. The engine may have lost that block.
    [[nodiscard]] const Envelope& own_head() const {
        return above_engine_ ? *above_engine_ : chain_.own_head();
    }
    [[nodiscard]] const Envelope& engine_head() const { return engine_shows ? *engine_shows : chain_.head(); }
    /// Null if the engine has no block of that number, with or without its state.
    [[nodiscard]] const Envelope* engine_block(std::uint64_t number) const;
    [[nodiscard]] bool committing() const { return committing_; }
    [[nodiscard]] std::uint64_t peer_count() const { return misbehaviour.peers.value_or(gossip.peer_count()); }
    [[nodiscard]] const HeadLog& produced() const noexcept { return produced_; }
    [[nodiscard]] const HeadLog& imported() const noexcept { return imported_; }
    /// The number of blocks that the node has left for a peer's branch.
    [[nodiscard]] std::size_t replaced() const noexcept { return replaced_.size(); }
    [[nodiscard]] ProgramState consensus_state() const noexcept { return consensus_; }
    [[nodiscard]] bool programs_run() const {
        return consensus_ == ProgramState::running && engine_ == ProgramState::running;
    }

    // As op-node's admin namespace, with its texts.
    boost::asio::awaitable<rpc::Answer> start(BlockHash head);
    boost::asio::awaitable<rpc::Answer> stop();
    boost::asio::awaitable<rpc::Answer> override_leader();
    boost::asio::awaitable<rpc::Answer> post(Envelope block);
    boost::asio::awaitable<rpc::Answer> reset();
    /// Imports a gossiped block.
    [[nodiscard]] Result<Imported, ErrorText> receive(const Envelope& block, Stored stored);

    // Actions of the control port.
    /// From now on block N has the time `first_slot_ms` plus N block times, and is not sealed earlier.
    void keep_slots(std::uint64_t first_slot_ms);
    void become(Flavour flavour) { settings_.flavour = flavour; }
    void set_consensus_state(ProgramState state);
    void set_engine_state(ProgramState state);
    /// The node neither builds nor imports meanwhile.
    void pause_until(Instant end) { paused_until_ = std::max(paused_until_, end); }
    void stop_sequencing();
    void restarted(std::uint64_t lost_blocks);  ///< stops sequencing and clears the override
    /// op-node runs on. With `keeps_blocks` the engine loses only their state, and calls them known.
    void engine_restarted(std::uint64_t lost_blocks, bool keeps_blocks);
    void discard_blocks_without_state() { without_state_.clear(); }
    void start_unasked();  ///< sequences without asking the conductor
    /// Replaces the last `depth` blocks by `count` others, which are neither committed nor gossiped.
    void fork(std::uint64_t depth, std::uint64_t count);
    /// On this node's L1 the origin of `block` is gone. The node need not have the block yet.
    boost::asio::awaitable<rpc::Answer> drop_by_l1(BlockHash block, Notice notice);
    /// Derives `count` blocks on the ancestor `parent`, equal on every node. They become the safe chain, and
    /// replace what was there. Answers with the hash of the last one.
    boost::asio::awaitable<rpc::Answer> derive(std::uint64_t parent, std::uint64_t count);
    /// A late source calls this known block safe. The node goes to its branch.
    [[nodiscard]] rpc::Answer follow_source(const BlockHash& safe);

private:
    /// A sequencer that was set back gives its blocks the times of the slots that follow this one.
    struct Slot {
        std::uint64_t number, unix_ms;
    };

    /// A committed block that waits for its import, with `imports_first`.
    struct Unpublished {
        Envelope block;
        Stored stored;
        std::chrono::microseconds commit_time;
    };

    struct Arrival {
        Envelope block;
        std::optional<Stored> gossiped;  ///< empty: it was posted
    };

    /// The lowest block that L1 has dropped among the own head and its ancestors, or null.
    [[nodiscard]] const Envelope* first_dropped() const;
    /// False if there is no dropped block to leave.
    bool leave_dropped_blocks();
    /// Base's node gives no reason, unless its conductor does not lead.
    [[nodiscard]] rpc::RpcError start_refusal(std::string text) const;
    void set_back(Slot slot);
    void lose(std::uint64_t blocks);
    void batch_up_to(std::uint64_t stored);
    /// The time of the next block, which is before the clock's while the node rebuilds.
    [[nodiscard]] std::uint64_t next_slot_ms() const;
    [[nodiscard]] Duration pace();
    [[nodiscard]] Duration build_time() const;  ///< of the next block
    void plan_next_block();
    [[nodiscard]] Instant busy_until() const { return std::max(paused_until_, first_reset.ends()); }
    [[nodiscard]] bool can_work() const { return programs_run() && now() >= busy_until(); }
    /// False if the wait has reached its limit.
    boost::asio::awaitable<bool> await_last_sealed();
    boost::asio::awaitable<void> sequence();
    boost::asio::awaitable<bool> produce();
    boost::asio::awaitable<bool> import_and_publish();
    void announce(const Envelope& block, Stored stored, std::chrono::microseconds commit_time, bool refused);
    boost::asio::awaitable<void> catch_up(Instant until);
    boost::asio::awaitable<void> insert_later(Envelope block);
    [[nodiscard]] bool clings_to_block() const { return is_base() && sealed_; }
    [[nodiscard]] HardFork hard_fork_after(const Envelope& parent) const {
        return parent.number.next().value() >= hard_fork.first_block ? hard_fork.change : HardFork::none;
    }
    [[nodiscard]] Envelope next_block(std::uint64_t salt) const;
    void publish(const Envelope& block, Stored stored);
    Imported import(const Envelope& block);
    Imported import_gossip(const Envelope& block, Stored stored);
    [[nodiscard]] bool imports_at_once() const;
    void enqueue(Instant ready, Arrival arrival);
    boost::asio::awaitable<void> import_inbox();
    boost::asio::awaitable<bool> leave_replaced_head();

    boost::asio::any_io_executor executor_;
    NodeSettings settings_;
    Chain chain_;
    TaskGroup* tasks_{nullptr};
    boost::asio::steady_timer wake_;
    boost::asio::steady_timer inbox_wake_;
    std::multimap<Instant, Arrival> inbox_;  ///< blocks that wait for their import, by its earliest time
    Instant head_since_;  ///< the head's arrival here: the next block is due one block time later
    Instant due_;
    Instant started_at_;
    Instant retry_at_;
    Instant paused_until_;
    std::optional<std::uint64_t> first_slot_ms_;
    ProgramState consensus_{ProgramState::running};
    ProgramState engine_{ProgramState::running};
    std::optional<Envelope> sealed_;  ///< built, and not head yet
    std::optional<Unpublished> unpublished_;
    bool committing_{false};         ///< the commit of sealed_ is running
    BlockHash last_sealed_;          ///< the last block whose commit was acknowledged
    bool was_set_back_{false};       ///< since it last inserted a block of its own
    std::uint64_t fork_choices_{0};  ///< counts the events that wake a waiting stop
    std::set<BlockHash> dropped_;    ///< by this node's L1
    std::optional<Envelope> above_engine_;
    std::map<std::uint64_t, Envelope> without_state_;
    std::optional<Envelope> failed_insertion_;  ///< it stays in op-node's queue
    bool engine_goes_back_{false};
    Instant reset_ends_;
    std::optional<Slot> rebuilds_from_;
    HeadLog produced_;
    HeadLog imported_;
    std::set<BlockHash> replaced_;
    std::uint64_t salt_{0};
    std::uint64_t restarts_{0};  ///< counts restarts; a commit from before a restart is ignored
    int stopping_{0};            ///< stop calls that wait for a commit; no block is started meanwhile
    bool active_{false};
    bool catching_up_{false};
};

}  // namespace conductor::simnode
