// Calls a sequencer driver plugin; sdk/include/conductor/plugin.h has the contract of each call. A second call
// while one is running fails with `busy`. After an error of start() or stop() the sequencer's state is unknown,
// and the caller must query active(). Core thread; calls back through Post.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/conductor/control/action.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/plugin/instance.hpp"

namespace conductor::plugin {

struct Block {
    BlockNumber number;
    BlockHash hash;
    BlockHash parent;
    std::uint64_t timestamp_s{0};  ///< unix seconds
    friend bool operator==(const Block&, const Block&) = default;
};

class SequencerDriver {
public:
    using Limit = Instance::Limit;
    template <class T>
    using Done = std::function<void(Result<T, CallError>)>;

    explicit SequencerDriver(Instance& instance) : instance_{instance} {}

    /// Without `head` the sequencer starts on the node's own head. Only an operator may request that.
    void start(std::optional<BlockHash> head, Limit limit, Done<control::Done> done);
    void stop(Limit limit, Done<control::Done> done);
    void active(Limit limit, Done<bool> done);
    void conductor_enabled(Limit limit, Done<bool> done);
    void unsafe_head(Limit limit, Done<Block> done);
    void block_at(BlockNumber number, Limit limit, Done<Block> done);
    void post_payload(std::string json_envelope, Limit limit, Done<control::Done> done);
    /// Returns the JSON envelope. The caller must verify its block hash.
    void payload_at(BlockNumber number, Limit limit, Done<std::string> done);

private:
    Instance& instance_;
};

}  // namespace conductor::plugin
