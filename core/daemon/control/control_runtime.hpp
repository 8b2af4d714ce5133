// Gives the member its ports, and shows its state as metrics and as responses of the status methods. It makes
// no decisions. Core thread.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/status_provider.hpp"
#include "core/conductor/member/member.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/cluster/cluster_admin.hpp"
#include "core/daemon/cluster/disk_watch.hpp"
#include "core/daemon/cluster/link_watch.hpp"
#include "core/daemon/cluster/outage_watch.hpp"
#include "core/daemon/cluster/peer_watch.hpp"
#include "core/daemon/cluster/raft_node_port.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/control/control_log.hpp"
#include "core/daemon/control/state_files.hpp"
#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/node/driver_queries.hpp"
#include "core/daemon/node/node_probe.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"

namespace conductor::daemon {

class ControlRuntime final : public control::StatusProvider {
public:
    struct Dependencies {
        boost::asio::io_context& core;
        PluginManager& plugins;
        metrics::Metrics& metrics;
        const control::RaftView& cluster;
        storage::FileSystem& files;
        std::atomic<int>& node_probes;  ///< as in DriverQueries
        peer_status::AddressBook peers;
        opstack::ChainFacts chain;  ///< of the configured network; empty if there is none
        std::string version;
        std::function<void(std::function<void()>)> worker;  ///< as NodePort::Dependencies::worker
        std::function<void()> request_exit;                 ///< an operator asks the process to stop
        std::function<bool()> relays;                       ///< flashblocks are being relayed
    };
    /// `settings` and all references in `deps` outlive this object.
    ControlRuntime(const config::Settings& settings, Dependencies deps);
    ControlRuntime(const ControlRuntime&) = delete;
    ControlRuntime& operator=(const ControlRuntime&) = delete;

    [[nodiscard]] member::Member& member() { return member_; }
    /// By the latest blocks, or else as the node tells it.
    [[nodiscard]] std::optional<Duration> block_time() const {
        const auto measured = member_.loop().policy().block_watch().block_time();
        return measured ? measured : chain_.block_time();
    }
    [[nodiscard]] ClusterAdmin& cluster_admin() { return cluster_admin_; }
    [[nodiscard]] opstack::NodeCalls& node_calls() { return node_calls_; }
    void post_stored(BlockNumber number, std::function<void(control::Answer)> done);
    [[nodiscard]] PeerWatch& peer_watch() { return peers_; }
    [[nodiscard]] member::SavedState& saved_state() { return saved_; }

    /// The response of `conductor_status`. Any thread; `done` runs on the core thread.
    void report(std::function<void(report::Report)> done);
    void own_status(std::function<void(peer_status::Status)> done) override;
    void peers(std::function<void(peer_status::View)> done) override;
    void health(std::function<void(control::HealthReport)> done) override;
    void plugins(std::function<void(std::vector<control::PluginRow>)> done) override;

    /// Forwards Raft's events to the member and to the metrics.
    void listen_to(chain_log::Events& events);
    /// The port of the RPC server, which the other members are told.
    void rpc_bound(std::uint16_t port) { rpc_address_ = settings_.rpc.addr + ":" + std::to_string(port); }
    /// The members give each other their reports through `links`, which outlives stop().
    void exchange_reports(raft_node::RaftLinks& links);
    /// The arguments outlive this object.
    void open(chain_log::ChainLog& raft_node, raft_node::IdentityGuard& identity);
    /// Probes the node; the driver must be open. `done` receives a fatal error or an empty text.
    void probe_node(std::function<void(std::string)> done);
    void update_gauges();
    /// Ends all background tasks. Pending status requests get no response.
    boost::asio::awaitable<void> stop();

private:
    [[nodiscard]] control::HealthReport health_report() const;
    [[nodiscard]] std::vector<control::PluginRow> plugin_rows() const;
    [[nodiscard]] std::unique_ptr<NodePort> make_node_port();
    void read_stored(BlockNumber number, bool with_envelope,
                     const std::function<void(plugin::StoredBlocks::Found)>& done);
    void check_links();
    void tick();
    void update_raft_gauges();

    const config::Settings& settings_;
    const ServerId self_{settings_.raft.server_id};
    Dependencies deps_;
    chain_log::ChainLog* raft_node_{nullptr};
    std::string rpc_address_;
    std::optional<LogIndex> elected_at_;  ///< the end of the log at the election, while this member leads
    bool stopping_{false};
    bool probe_succeeded_{false};
    AsioLoop clock_{deps_.core};
    AsioLoop probe_loop_{deps_.core};
    ControlLog log_{settings_.log.compat, deps_.metrics};
    StateFiles saved_{deps_.files, settings_.raft.data_directory()};
    FetchedPayload fetched_payload_;
    NoNode no_node_;
    std::unique_ptr<NodePort> node_{make_node_port()};  ///< null on a witness
    opstack::NodeCalls node_calls_{deps_.core.get_executor(),
                                   node_ ? static_cast<plugin::DriverTurns&>(*node_) : no_node_, settings_};
    ChainCheck chain_{node_calls_, settings_, deps_.chain};
    DriverQueries node_queries_{node_calls_, node_.get(), chain_, deps_.node_probes, settings_};
    ClusterPort cluster_port_{self_, fetched_payload_};
    RaftNodePort raft_{self_, deps_.cluster, cluster_port_};
    PeerWatch peers_{deps_.core, settings_, deps_.peers};
    member::Member member_;
    ClusterAdmin cluster_admin_{deps_.core, self_, member_.moves(), [this] { return member_.peers(); }};
    LinkWatch links_{deps_.core, self_, !settings_.compat_go};
    std::optional<NodeProbe> probe_;
    OutageWatch outage_;
    DiskWatch disk_{settings_.raft.heartbeat_timeout};
};

}  // namespace conductor::daemon
