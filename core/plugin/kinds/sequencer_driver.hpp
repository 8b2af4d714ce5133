// Calls a sequencer driver plugin; sdk/include/conductor/plugin.h has the contract of each call. A second call
// while one is running fails with `busy`. After an error of start() or stop() the sequencer's state is unknown,
// and the caller must query active(). Core thread; calls back through Post.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/protections.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/plugin/kinds/instance.hpp"

namespace conductor::plugin {

struct Block {
    BlockNumber number;
    BlockHash hash;
    BlockHash parent;
    std::uint64_t timestamp_s{0};  ///< unix seconds
    friend bool operator==(const Block&, const Block&) = default;
};

/// What the chain's protocol has decided about a node's blocks.
struct Reorganisation {
    std::optional<Block> head;     ///< the node has dropped its newest block, and would build on this ancestor
    std::optional<Block> settled;  ///< the newest block that the protocol itself has derived
};

class SequencerDriver {
public:
    using Limit = Instance::Limit;
    template <class T>
    using Done = std::function<void(Result<T, CallError>)>;

    /// With `lane`, call only active(), unsafe_head(), block_at(), chain_facts(), node_status(),
    /// reorganisation(), node_traits() and has_override_conductor().
    explicit SequencerDriver(Instance& instance, QueryLane lane = {}) : instance_{instance}, lane_{lane} {}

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
    void has_override_conductor(Limit limit, Done<bool> done);
    /// These three fail with the status UNSUPPORTED if the driver lacks them.
    void override_conductor(Limit limit, Done<control::Done> done);
    void chain_facts(Limit limit, Done<std::string> done);
    void node_status(Limit limit, Done<std::string> done);
    /// `newest` is what unsafe_head() has just returned. Fails with the status UNSUPPORTED if the driver lacks
    /// the function.
    void reorganisation(const Block& newest, Limit limit, Done<Reorganisation> done);
    /// Fails with the status UNSUPPORTED if the driver lacks that table.
    void node_traits(Limit limit, Done<control::NodeTraits> done);

private:
    Instance& instance_;
    QueryLane lane_;
};

/// What a call from outside the control loop does. The first four are status queries, each with its own
/// QueryLane, so that a report that hangs does not hide the head.
enum class DriverUse : std::uint8_t { head, state, report, traits, command, stop };
static_assert(static_cast<std::size_t>(DriverUse::command) == query_lanes);

/// One such call.
struct DriverTurn {
    /// Call it with the outcome. If it returns false, drop the result: the call was interrupted, and `begin`
    /// runs again.
    using Ended = std::function<bool(bool succeeded)>;
    DriverUse use{DriverUse::command};
    Duration limit{};  ///< a call that has not begun by then is dropped
    std::function<void(SequencerDriver&, Duration left, const Ended&)> begin;
};

/// Shares the driver between the control loop and other callers.
class DriverTurns {
public:
    virtual ~DriverTurns() = default;
    /// False if too many calls wait.
    [[nodiscard]] virtual bool take_turn(DriverTurn turn) = 0;
};

}  // namespace conductor::plugin
