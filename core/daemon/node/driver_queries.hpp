// Answers the questions of the rules that watch the node, through the sequencer driver. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <optional>

#include "core/daemon/node/node_port.hpp"
#include "core/daemon/rules/node_ports.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

class DriverQueries final : public NodeQueries {
public:
    /// `port` is null on a witness. Both outlive this object. `limit` is `node.rpc-timeout`.
    DriverQueries(opstack::NodeCalls& node, NodePort* port, Duration limit)
        : node_{node}, port_{port}, limit_{limit} {}

    void read_head(Duration limit, std::function<void(std::optional<control::Link>)> done) override;
    void read_block(BlockNumber number, std::function<void(control::Answer)> done) override;
    void read_evidence(const control::Link& newest, std::function<void(std::optional<Evidence>)> done) override;
    void read_payload(const control::Head& block, PayloadDone done) override;
    /// Must complete before this object is destroyed. Only read_block() still calls back then.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Task = boost::asio::awaitable<void>;
    Task head(Duration limit, std::function<void(std::optional<control::Link>)> done);
    Task block(BlockNumber number, std::function<void(control::Answer)> done);
    Task evidence(plugin::Block newest, std::function<void(std::optional<Evidence>)> done);

    opstack::NodeCalls& node_;
    NodePort* port_;
    Duration limit_;
    plugin::Block newest_;
    Instant newest_since_{};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
