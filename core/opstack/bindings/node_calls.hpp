// The calls to this member's node that do not come from the control loop: status queries and an operator's
// commands. All go through the sequencer driver. If the driver lacks an optional function, op-node's method is
// tried at `node.rpc`, as plugin.h promises every driver. Core thread, unless stated otherwise.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/rpc/methods.hpp"
#include "core/config/settings.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/chain_facts.hpp"
#include "core/plugin/kinds/sequencer_driver.hpp"

namespace conductor::opstack {

/// Each coroutine ends within its time limit, and throws `operation_aborted` if it is cancelled.
class NodeCalls {
public:
    template <class T>
    using Asked = boost::asio::awaitable<Result<T, plugin::CallError>>;
    static constexpr Duration call_limit = std::chrono::seconds{10};  ///< op-conductor's timeout for op-node

    /// `driver` outlives this object. Reads the CA files of https endpoints.
    NodeCalls(boost::asio::any_io_executor core, plugin::DriverTurns& driver, const config::Settings& settings);

    [[nodiscard]] const boost::asio::any_io_executor& executor() const { return core_; }

    Asked<plugin::Block> head(Duration limit);
    /// The node's own block of that height. Empty if it is above the node's head or pruned.
    Asked<std::optional<plugin::Block>> block_at(BlockNumber number);
    Asked<plugin::Reorganisation> reorganisation(plugin::Block newest, Duration limit);
    /// The block on which the node would build, from its status. Empty if it does not tell.
    boost::asio::awaitable<std::optional<control::Head>> own_head(Duration limit);
    Asked<bool> active();
    Asked<control::NodeTraits> traits(Duration limit);
    Asked<control::Done> start_sequencer(std::optional<BlockHash> head);
    Asked<control::Done> stop_sequencer();
    Asked<control::Done> override_conductor();
    /// False if the driver lacks override_conductor, and `node.rpc` does not stand in for it. Changes nothing.
    boost::asio::awaitable<bool> may_override();
    /// The driver's JSON object, unchecked.
    Asked<std::string> status();
    boost::asio::awaitable<ChainReport> chain(Duration limit);
    /// As chain(), from any thread. `done` runs on the core thread; after stop() it is dropped.
    void read_chain(Duration limit, std::function<void(ChainReport)> done);

    /// Calls op-node past the driver. Only for what the driver cannot do.
    boost::asio::awaitable<rpc::Answer> ask_op_node(std::string method, std::string params = "[]");

    /// Must complete before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Target = Result<http::Endpoint, ErrorText>;
    using Reply = Result<std::string, http::RpcFailure>;
    template <class T>
    using Begin = std::function<void(plugin::SequencerDriver&, Duration, plugin::SequencerDriver::Done<T>)>;

    template <class T>
    Asked<T> ask(plugin::DriverUse use, Duration limit, Begin<T> begin);
    boost::asio::awaitable<Reply> call(const Target& target, std::string method, std::string params,
                                       Duration limit);
    boost::asio::awaitable<ChainReport> chain_of_op_node(Duration limit);
    boost::asio::awaitable<void> pass_chain(Duration limit, std::function<void(ChainReport)> done);

    boost::asio::any_io_executor core_;
    plugin::DriverTurns& driver_;
    bool witness_;
    Target consensus_;
    Target execution_;
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    TaskGroup tasks_;
};

}  // namespace conductor::opstack
