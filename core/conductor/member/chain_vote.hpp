// Decides whether this member's node is on the chain of its cluster
// (docs/design/control-loop.md#node-of-another-chain). Pure; core thread.
#pragma once

#include <optional>

#include "core/conductor/control/situation.hpp"

namespace conductor::member {

class ChainVote {
public:
    /// The driver has answered, or has failed to. A node that does not answer keeps its last chain.
    void node_asked(const std::optional<peer_status::ChainIdentity>& told, peer_status::ChainIdentity profile);
    [[nodiscard]] bool has_asked_node() const { return asked_; }

    /// `genesis` is block 0 of the node's engine. It counts only if the node does not name that block, because
    /// starts and stops do not go to the engine.
    [[nodiscard]] peer_status::ChainIdentity own(const std::optional<control::Head>& genesis) const;
    /// The verdict is `awaited` for at most control::silence_limit in a row.
    [[nodiscard]] control::NodeChain judge(Instant now, const std::optional<control::Head>& genesis,
                                           const peer_status::View& peers);

private:
    peer_status::ChainIdentity told_;
    peer_status::ChainIdentity profile_;
    bool asked_{false};
    std::optional<Instant> awaited_since_;
};

}  // namespace conductor::member
