// Answers the RPC methods about this member's state, the other members, health checks and plugins, from the
// current state of the control loop. Called on any thread; runs on the core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>
#include <vector>

#include "core/chain_log/chain_log.hpp"
#include "core/config/settings.hpp"
#include "core/control/control_loop.hpp"
#include "core/control/status_provider.hpp"
#include "core/daemon/node/execution_head.hpp"

namespace conductor::daemon {

class NodeStatus final : public control::StatusProvider {
public:
    struct Sources {
        const control::ControlLoop& conductor;
        const control::GroupView& group;
        std::function<peer_status::View()> peers;
        std::vector<std::string> plugins;  ///< ids of the health checks' plugins, in configured order
        std::function<std::vector<control::PluginRow>()> plugin_rows;
        std::string version;
    };
    /// All references in `sources` outlive this object.
    NodeStatus(boost::asio::io_context& core, const config::Settings& settings, Sources sources);

    /// Asks the execution client for its newest block. The result is empty after a timeout. Core thread.
    void ask_head(ExecutionHead::Done done) { head_.ask(std::move(done)); }
    void open(const chain_log::ChainLog& raft_node) { raft_node_ = &raft_node; }
    /// Call it on the core thread before destruction. Pending requests get no response.
    boost::asio::awaitable<void> stop() { return head_.stop(); }

    /// The replicated head, as far as this member has applied the log. Core thread.
    [[nodiscard]] std::optional<peer_status::Head> stored_head() const;

    void own_status(std::function<void(peer_status::Status)> done) override;
    void peers(std::function<void(peer_status::View)> done) override;
    void health(std::function<void(control::HealthReport)> done) override;
    void plugins(std::function<void(std::vector<control::PluginRow>)> done) override;

private:
    [[nodiscard]] peer_status::Status status(const std::optional<peer_status::Head>& el_head) const;
    [[nodiscard]] control::HealthReport report() const;
    [[nodiscard]] std::vector<control::PluginRow> plugin_rows() const;

    boost::asio::io_context& core_;
    Sources sources_;
    ServerId self_;
    Duration lease_timeout_;
    const chain_log::ChainLog* raft_node_{nullptr};
    ExecutionHead head_;
};

}  // namespace conductor::daemon
