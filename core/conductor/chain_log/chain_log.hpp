// The Raft node of a conductor: the generic node loop with the unsafe head as its state machine. It commits
// payloads, and reads payloads back for a lagging sequencer. The
// methods of RaftView are thread-safe. All others run on the core thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/conductor/chain_log/head_state.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/raft/node/node_loop.hpp"

namespace conductor::chain_log {

using Options = raft_node::NodeOptions;

struct Events : raft_node::NodeEvents {
    HeadState::HeadMoved head_moved = [](const auto&) {};
    /// A committed entry is no payload that this program knows, so the replicated head stays behind.
    std::function<void(const std::string& why)> undecodable = [](const auto&) {};
};

/// The replicated head at a moment when a quorum confirmed this node as leader.
struct ConfirmedHead {
    Term term;
    std::optional<PayloadPosition> head;       ///< empty if no payload was ever committed
    std::optional<BlockNumber> postable_from;  ///< payload_json() can return every block from here to `head`
};

// HeadState is the first base because it must outlive the loop's disk thread.
class ChainLog final : private HeadState, public raft_node::NodeLoop, public control::RaftView {
public:
    ChainLog(boost::asio::io_context& core, const Options& options, std::unique_ptr<storage::LogStore> store,
             raft_node::Links& links, const Events& events);

    /// Stores the payload without comparing it with the log; member::CommitJudge does that.
    void append(const payload::Envelope& envelope, control::CommitDone done);
    /// Why append() would fail at once.
    [[nodiscard]] std::optional<control::CommitError> refusal(const payload::Envelope& envelope) const;
    /// Commits the newest block of this member's node. The caller has compared that node with the replicated
    /// head, which the block may supersede (docs/design/control-loop.md#repairing-the-nodes-head).
    void commit_compared(const payload::Envelope& envelope, control::CommitDone done);
    /// Makes `envelope` the head regardless of its number. op-conductor does not understand the entry, and
    /// keeps the old head.
    void reset_head(const payload::Envelope& envelope, control::CommitDone done);
    /// Confirms the leadership and returns a head that includes every earlier commit.
    void confirm(std::function<void(Result<ConfirmedHead, raft_node::RequestError>)> done);
    /// Returns the head, a former head or a block of postable_hash() as a JSON envelope. The disk thread reads
    /// and converts it.
    void payload_json(BlockNumber number, std::function<void(Result<std::string, ErrorText>)> done);

    // These two are empty until the start has ended, because the disk thread builds their index meanwhile. A
    // node that outlives its conductor sends commits during that time; refusal() rejects them.
    [[nodiscard]] control::StoredChain logged_chain() const;
    [[nodiscard]] std::optional<PayloadPosition> former_head(BlockNumber number) const;

    /// The head with its unknown keys. Empty unless its entry is in memory, as it is from its commit on.
    [[nodiscard]] std::optional<payload::Envelope> whole_head() const;
    /// False if a leader's snapshot has brought the head. A snapshot has no unknown keys.
    [[nodiscard]] bool has_entry_of_head() const { return !head_position() || entry_of_head(); }

    /// Empty unless the log has this block and each later one up to the head. While no leader is known, the
    /// entries that are not applied count too: after a restart these are all since the last snapshot.
    [[nodiscard]] std::optional<BlockHash> postable_hash(BlockNumber number) const;
    [[nodiscard]] bool has_postable_blocks() const;

    using HeadState::applied_chain;
    using HeadState::head;
    using HeadState::head_position;

    [[nodiscard]] bool holds_lease() const override { return NodeLoop::holds_lease(); }
    [[nodiscard]] std::string not_ready() const override { return NodeLoop::not_ready(); }
    [[nodiscard]] control::LeaderView leader() const override;
    [[nodiscard]] control::MembershipView membership() const override;

private:
    [[nodiscard]] std::optional<PayloadPosition> block_awaiting_leader(BlockNumber number) const;
    [[nodiscard]] std::optional<PayloadPosition> entry_of_head() const;
    [[nodiscard]] Result<void, ErrorText> apply(LogIndex index, const Bytes& command) override;

    std::function<void(const std::string&)> undecodable_;
    boost::asio::io_context::executor_type executor_;
};

}  // namespace conductor::chain_log
