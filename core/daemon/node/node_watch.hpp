// Keeps the judgement of this member's node up to date: it asks the driver for the node's blocks, listens to
// the commits, tells the control loop, and saves what must outlive the process. NodeStanding decides. Core
// thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/control_loop.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/operator/override_record.hpp"
#include "core/daemon/rules/node_standing.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

class NodeWatch {
public:
    /// `limit` is the longest time that look() takes. The references outlive this object.
    NodeWatch(boost::asio::io_context& core, opstack::NodeCalls& node, control::ControlLoop& loop,
              Duration limit);

    void listen_to(chain_log::Events& events);
    /// `log` outlives this object. `directory` is the data directory, which this process has locked.
    void open(const chain_log::ChainLog& log, const std::string& directory);
    /// Asks the node, and calls `done` when standing() has the result. Concurrent callers share one query.
    void look(std::function<void()> done);
    [[nodiscard]] const NodeStanding& standing() const { return standing_; }
    /// Must complete before this object is destroyed. Waiting callers get no callback.
    boost::asio::awaitable<void> stop();

private:
    boost::asio::awaitable<void> read_head();
    boost::asio::awaitable<void> read_ancestor(control::Head stored);
    boost::asio::awaitable<void> check_skip(control::Head stored, std::function<void(bool)> done);
    boost::asio::awaitable<control::Answer> block_at(BlockNumber number);
    void end_look();
    void pass_on();

    opstack::NodeCalls& node_;
    control::ControlLoop& loop_;
    Duration limit_;
    AsioLoop alarm_;
    const chain_log::ChainLog* log_{nullptr};
    std::shared_ptr<OverrideWriter> writer_;
    NodeStanding standing_;
    control::Standing passed_on_;
    bool saved_unstored_{false};
    std::vector<std::function<void()>> waiting_;
    bool reading_head_{false};
    bool reading_ancestor_{false};
    bool stopping_{false};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
