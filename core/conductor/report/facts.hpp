// What a member knows about itself and tells both to the other members and to operators. It fills this record
// once, and both answers are made from it here, so every difference between them stands in one file. Pure.
#pragma once

#include "core/conductor/peer_status/table.hpp"
#include "core/conductor/report/report.hpp"

namespace conductor::report {

/// Here `health` is the result of the checks alone.
struct Facts : peer_status::Status {
    bool unproven_gate{false};  ///< a gate has had no result yet
    bool node_answers{true};    ///< in time, so `active` is up to date
    bool departed{false};  ///< its node has left the replicated head, even without the proof that `left` needs
    bool compat_go{false};
    bool foreign_node{false};  ///< its node is on another chain than its cluster
};

/// Removes what a node of another chain has told, so that no member and no advice takes its blocks for those
/// of this chain. The same goes for its sequencer, if the conductor `keeps_off` that.
void disown_node(Facts& facts, bool keeps_off);

/// For `conductor_peerStatus`.
[[nodiscard]] peer_status::Status status_of(const Facts& facts);
/// For `conductor_status`, which has further keys.
[[nodiscard]] Report report_of(const Facts& facts);
/// The way back, as far as the choice of a successor needs it.
[[nodiscard]] Facts facts_of(const Report& report);

}  // namespace conductor::report
