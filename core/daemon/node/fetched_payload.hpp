// Holds one payload between NodePort, which fetches it from the node, and its commit to the Raft log. Core
// thread.
#pragma once

#include <optional>
#include <utility>

#include "core/conductor/payload/envelope.hpp"
#include "core/conductor/peer_status/table.hpp"

namespace conductor::daemon {

class FetchedPayload {
public:
    void put(payload::Envelope envelope) { envelope_ = std::move(envelope); }
    /// Removes the stored payload, and returns it if it belongs to `block`.
    [[nodiscard]] std::optional<payload::Envelope> take(const peer_status::Head& block) {
        auto envelope = std::exchange(envelope_, std::nullopt);
        if (envelope && (envelope->number != block.number || envelope->hash != block.hash)) envelope.reset();
        return envelope;
    }

private:
    std::optional<payload::Envelope> envelope_;
};

}  // namespace conductor::daemon
