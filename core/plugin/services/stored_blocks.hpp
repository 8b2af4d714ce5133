// Lets a driver's thread read blocks from the log, which belongs to the core thread
// (conductor/draft/stored_blocks.h). Any thread.
#pragma once

#include <conductor/plugin.h>

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "core/lib/base/ordinal.hpp"

namespace conductor::plugin {

class StoredBlocks {
public:
    struct Found {
        conductor_status status{CONDUCTOR_UNREACHABLE};
        BlockHash hash{};
        std::string envelope{};
    };
    /// Must not block. It calls its last argument at most once, on any thread.
    using Reader = std::function<void(BlockNumber, bool with_envelope, std::function<void(Found)>)>;

    /// An empty reader ends the service. The former one is not called after this has returned.
    void serve(Reader reader);
    /// Blocks until the reader has answered, or `call` has ended.
    [[nodiscard]] Found read(const conductor_call& call, BlockNumber number, bool with_envelope);

private:
    std::mutex mutex_;
    Reader reader_;
};

}  // namespace conductor::plugin
