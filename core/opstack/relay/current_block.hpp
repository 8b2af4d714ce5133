// The flashblocks of the block that is being built, kept for clients that connect in the middle of it
// (`websocket.replay-block`). This is the only part of the relay that looks into a message. One thread.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "core/opstack/relay/message.hpp"

namespace conductor::relay {

class CurrentBlock {
public:
    /// `"index": 0` or another `payload_id` begins a new block. A message without an index is not kept. A block
    /// of more than 256 flashblocks or 32 MiB is not kept either, because a replay must have no gap.
    void add(Message message);
    void clear();
    /// Oldest first.
    [[nodiscard]] std::span<Message> flashblocks() { return flashblocks_; }

private:
    std::vector<Message> flashblocks_;
    std::string payload_id_;
    std::size_t count_{0};
    std::size_t bytes_{0};
};

}  // namespace conductor::relay
