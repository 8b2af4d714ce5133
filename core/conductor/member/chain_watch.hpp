// Remembers which chain this member's node has named, and whether the Raft log has proven it
// (docs/design/control-loop.md#node-of-another-chain). Pure; core thread.
#pragma once

#include <optional>

#include "core/conductor/control/situation.hpp"
#include "core/conductor/member/ports.hpp"

namespace conductor::member {

class ChainWatch {
public:
    /// The driver has answered, or has failed to. A node that does not answer keeps its last chain.
    void node_asked(const ChainAnswer& answer);
    [[nodiscard]] bool has_asked_node() const { return asked_; }
    /// `genesis` is block 0 of the engine.
    void engine_seen(const std::optional<control::Head>& genesis);
    /// The engine has the head of the Raft log. Returns whether that is a new proof(), which must be saved.
    [[nodiscard]] bool has_log_head();
    /// An earlier process has saved this proof().
    void restore(peer_status::ChainIdentity proof) { proof_ = std::move(proof); }

    [[nodiscard]] const peer_status::ChainIdentity& proof() const { return proof_; }
    [[nodiscard]] peer_status::ChainClaim claim() const;
    /// The engine names another chain than the consensus node.
    [[nodiscard]] bool has_other_engine() const {
        return engine_differs_ || engine_.differs_from(told_.known() ? told_ : proof_);
    }
    /// A leader's verdict is `awaited` for at most control::silence_limit in a row. `forked`: the engine is on
    /// another branch than the log.
    [[nodiscard]] control::NodeChain judge(Instant now, const peer_status::View& peers, bool log_has_block,
                                           bool leads, bool forked);
    /// The last verdict waits for a first answer.
    [[nodiscard]] bool awaits_answer(Instant now) const {
        return awaited_since_ && now < *awaited_since_ + control::silence_limit;
    }

private:
    peer_status::ChainIdentity told_;
    peer_status::ChainIdentity engine_;
    peer_status::ChainIdentity profile_;
    peer_status::ChainIdentity proof_;
    bool asked_{false};
    bool engine_agrees_{false};   ///< in the node's last answer
    bool engine_differs_{false};  ///< in the last answer that had the engine's chain
    std::optional<Instant> awaited_since_;
};

}  // namespace conductor::member
