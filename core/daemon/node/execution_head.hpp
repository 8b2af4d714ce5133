// Asks the driver for the node's latest block, for status responses. After an error or timeout the head is
// unknown. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <optional>
#include <vector>

#include "core/conductor/peer_status/table.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

class ExecutionHead {
public:
    using Done = std::function<void(std::optional<peer_status::Head>)>;

    /// `limit` is the timeout of each query.
    ExecutionHead(opstack::NodeCalls& node, Duration limit) : node_{node}, limit_{limit} {}

    /// Concurrent callers share one query.
    void ask(Done done);
    /// Must complete before this object is destroyed. Waiting callers get no callback.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> query();

    opstack::NodeCalls& node_;
    Duration limit_;
    std::vector<Done> waiting_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
