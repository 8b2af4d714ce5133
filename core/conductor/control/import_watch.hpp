// Notices that a leader's engine hangs in the import of its own block
// (docs/design/control-loop.md#a-hung-import). One object serves one term. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "core/conductor/control/situation.hpp"

namespace conductor::control {

class ImportWatch {
public:
    /// `node_head` is the result of a question from `seen_at`.
    void review(const Situation& s, std::optional<BlockNumber> node_head, Instant seen_at) {
        if (std::exchange(head_, s.head) != s.head) others_have_it_since_.reset();
        for (const auto& row : s.peers.rows)
            if (s.head && row.status.contains == s.head && !others_have_it_since_)
                others_have_it_since_ = row.asked_at;
        // A block that is slow on all nodes keeps every standby below it too. And op-node begins no block
        // before it has imported this one, so a transfer discards nothing. Other nodes may, and a refusal harms
        // them.
        hangs_ = others_have_it_since_ && seen_at >= *others_have_it_since_ + head_start && node_head &&
                 node_head->next() == s.head->number && s.sequencer.active() == Active::yes &&
                 !s.node.left_since && !s.protections.guards_commits;
    }
    [[nodiscard]] bool hangs() const { return hangs_; }

    static constexpr Duration head_start = std::chrono::seconds{2};

private:
    std::optional<Head> head_;
    std::optional<Instant> others_have_it_since_;
    bool hangs_{false};
};

}  // namespace conductor::control
