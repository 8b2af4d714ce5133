// Notices that a leader's engine hangs in the import of its own block
// (docs/design/control-loop.md#a-hung-import). One object serves one term. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "core/conductor/control/state_table.hpp"

namespace conductor::control {

class ImportWatch {
public:
    /// op-node begins no block before it has imported the last one, so a transfer discards nothing. Other nodes
    /// may, and a refused commit harms them.
    [[nodiscard]] static bool applies(const Situation& s, const LoopRules& rules) {
        return s.acts_as_leader() && s.sequencer.active() == Active::yes && !s.overridden &&
               !s.node.left_since && !s.protections.guards_commits && !rules.go_table;
    }

    /// `node_head` is the result of a question from `seen_at`. `block_is_due`: the users are waiting.
    void review(const Situation& s, const LoopRules& rules, std::optional<BlockNumber> node_head,
                Instant seen_at, bool block_is_due) {
        if (std::exchange(head_, s.head) != s.head) others_have_it_since_.reset();
        for (const auto& row : s.peers.rows)
            if (s.head && row.status.contains == s.head && !others_have_it_since_)
                others_have_it_since_ = row.asked_at;
        // A block that is slow on all nodes keeps every standby below it too.
        hangs_ = applies(s, rules) && block_is_due && others_have_it_since_ &&
                 seen_at >= *others_have_it_since_ + head_start && node_head &&
                 node_head->next() == s.head->number;
    }
    [[nodiscard]] bool hangs() const { return hangs_; }

    static constexpr Duration head_start = std::chrono::seconds{2};

private:
    std::optional<Head> head_;
    std::optional<Instant> others_have_it_since_;
    bool hangs_{false};
};

}  // namespace conductor::control
