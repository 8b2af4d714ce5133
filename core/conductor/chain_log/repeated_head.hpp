// Recognises a commit that needs no entry, because its payload is the replicated head already
// (docs/design/rpc.md#repeated-commits). Pure.
#pragma once

#include "core/conductor/chain_log/head_state.hpp"
#include "core/raft/consensus/raft.hpp"

namespace conductor::chain_log {

/// If true, an entry for `envelope` would change nothing. The caller must still confirm its leadership with a
/// majority before it acknowledges the commit, because a later leader may have replaced the head.
[[nodiscard]] bool repeats_head(const payload::Envelope& envelope, const HeadState& state, LogIndex applied,
                                const consensus::Raft& raft);

}  // namespace conductor::chain_log
