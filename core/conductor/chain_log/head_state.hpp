// The conductor's Raft state machine: the unsafe head, and the number, hash and parent of every payload in the
// log. These three fields tell which entry becomes the head, and where the head's ancestors are, without
// reading a payload. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/payload/unsafe_head.hpp"
#include "core/raft/node/state_machine.hpp"

namespace conductor::chain_log {

struct PayloadPosition {
    BlockNumber number;
    BlockHash hash;
    BlockHash parent;
    LogIndex index;  ///< of the payload's entry, or of the last entry that its snapshot covers
    std::uint64_t timestamp_s{0};
};

class HeadState : public raft_node::StateMachine {
public:
    /// How many former heads can be posted to a lagging sequencer: more than an hour of one-second blocks.
    static constexpr std::uint64_t history_limit = 4096;

    using HeadMoved = std::function<void(const payload::Envelope&)>;
    explicit HeadState(HeadMoved head_moved = {}) : head_moved_{std::move(head_moved)} {}

    [[nodiscard]] const payload::UnsafeHead& head() const noexcept { return head_; }
    [[nodiscard]] const std::optional<PayloadPosition>& head_position() const noexcept { return position_; }
    /// The newest payload in the log that has this number and has been the head. If a reset has gone back to
    /// it, this is its earlier entry, because only that one has the unknown keys of the node's commit.
    [[nodiscard]] std::optional<PayloadPosition> former_head(BlockNumber number) const;
    /// The lowest block from which former heads in the log form an unbroken chain up to the head.
    [[nodiscard]] std::optional<BlockNumber> oldest_ancestor() const;
    /// The chain that ends at the head. Valid until this object changes, as is the next one.
    [[nodiscard]] control::StoredChain applied_chain() const;
    /// The chain once every entry after `applied` is applied too, committed or not.
    [[nodiscard]] control::StoredChain logged_chain(LogIndex applied) const;
    /// The block with this number in logged_chain(), unless applied_chain() has it too.
    [[nodiscard]] std::optional<PayloadPosition> unapplied_block(LogIndex applied, BlockNumber number) const;

    [[nodiscard]] std::size_t prefix_bytes() const override;
    void entry_stored(LogIndex index, ByteSpan command) override;
    void log_truncated(LogIndex from) override;
    void log_compacted(LogIndex first_kept) override;
    [[nodiscard]] std::optional<LogIndex> last_effective(LogIndex applied, LogIndex to) const override;
    [[nodiscard]] Result<void, ErrorText> apply(LogIndex index, const Bytes& command) override;
    void ignore(LogIndex index) override;
    [[nodiscard]] Bytes snapshot() const override { return head_.snapshot(); }
    [[nodiscard]] Result<void, ErrorText> check_snapshot(const Bytes& state) const override;
    [[nodiscard]] Result<void, ErrorText> restore(LogIndex last, const Bytes& state) override;

private:
    struct Indexed : PayloadPosition {
        bool reset{false};  ///< becomes the head regardless of its number
        bool was_head{false};
        [[nodiscard]] bool replaces(const std::optional<PayloadPosition>& current) const {
            return reset || !current || number > current->number;
        }
    };
    /// The head once the entries in (applied, to] are applied.
    [[nodiscard]] std::optional<PayloadPosition> head_after(LogIndex applied, LogIndex to) const;
    [[nodiscard]] std::optional<BlockHash> ancestor(std::optional<PayloadPosition> from,
                                                    BlockNumber number) const;
    [[nodiscard]] bool gave_up(const std::optional<PayloadPosition>& head, const control::Head& block) const;
    void advance_position(LogIndex to);

    HeadMoved head_moved_;
    payload::UnsafeHead head_;
    std::optional<PayloadPosition> position_;
    std::deque<Indexed> payloads_;  // sorted by index; omits entries without a decodable payload
};

}  // namespace conductor::chain_log
