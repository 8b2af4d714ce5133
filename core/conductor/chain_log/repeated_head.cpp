#include "core/conductor/chain_log/repeated_head.hpp"

namespace conductor::chain_log {

bool repeats_head(const payload::Envelope& envelope, const HeadState& state, LogIndex applied,
                  const consensus::Raft& raft) {
    // The hash is only claimed, so the bytes decide. The number spares a new block that comparison.
    const auto& head = state.head().head();
    if (!head || head->number != envelope.number || head->ssz != envelope.ssz) return false;
    // A pending entry, such as a reset, is about to replace the head. The commit must be ordered behind it.
    if (state.last_effective(applied, raft.last().index)) return false;
    // Raft refuses entries during a leadership transfer, but not reads.
    return raft.transfer_refusal({}) != consensus::RejectReason::transfer_in_progress;
}

}  // namespace conductor::chain_log
