// Connects the control loop to the sequencer node, Raft, the other conductors, the operator's RPC methods, the
// log and the metrics. It makes no decisions. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/config/settings.hpp"
#include "core/conductor/control/control_loop.hpp"
#include "core/conductor/control/orders.hpp"
#include "core/conductor/control/reminders.hpp"
#include "core/conductor/control/status_provider.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/daemon/cluster/cluster_admin.hpp"
#include "core/daemon/cluster/cluster_port.hpp"
#include "core/daemon/cluster/link_watch.hpp"
#include "core/daemon/cluster/outage_watch.hpp"
#include "core/daemon/cluster/peer_watch.hpp"
#include "core/daemon/cluster/readiness.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/control/control_log.hpp"
#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/node/driver_queries.hpp"
#include "core/daemon/node/fetched_payload.hpp"
#include "core/daemon/node/no_node.hpp"
#include "core/daemon/node/node_port.hpp"
#include "core/daemon/node/node_probe.hpp"
#include "core/daemon/operator/leadership_history.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/daemon/rules/member_report.hpp"
#include "core/daemon/rules/reorganisation_follower.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"

namespace conductor::daemon {

class ControlRuntime final : public control::StatusProvider {
public:
    struct Dependencies {
        boost::asio::io_context& core;
        PluginManager& plugins;
        metrics::Metrics& metrics;
        const control::RaftView& cluster;
        peer_status::AddressBook peers;
        opstack::ChainFacts chain;  ///< of the configured network; empty if there is none
        std::string version;
        std::function<void(std::function<void()>)> worker;  ///< as NodePort::Dependencies::worker
        std::function<void()> request_exit;                 ///< an operator asks the process to stop
        std::function<void(bool)> save_started_by_hand;     ///< keeps that fact across a restart
        std::function<void(std::string)> save_history;
        std::function<void(bool)> save_unstored;
    };
    /// `settings` and all references in `deps` outlive this object.
    ControlRuntime(const config::Settings& settings, Dependencies deps);
    ControlRuntime(const ControlRuntime&) = delete;
    ControlRuntime& operator=(const ControlRuntime&) = delete;

    [[nodiscard]] control::ControlLoop& control_loop() { return control_loop_; }
    [[nodiscard]] const control::ControlLoop& control_loop() const { return control_loop_; }
    [[nodiscard]] ClusterAdmin& cluster_admin() { return cluster_admin_; }
    [[nodiscard]] opstack::NodeCalls& node_calls() { return node_calls_; }
    [[nodiscard]] Readiness& readiness() { return readiness_; }
    [[nodiscard]] const Readiness& readiness() const { return readiness_; }
    [[nodiscard]] const peer_status::AddressBook& peer_addresses() const { return peers_.book(); }

    [[nodiscard]] LeadershipHistory& history() { return history_; }
    [[nodiscard]] PeerWatch& peer_watch() { return peers_; }
    [[nodiscard]] control::OrderFacts order_facts() const;
    /// `done` runs after a query of the node's head that began after this call. The first query may be older.
    void read_node_head(const std::function<void()>& done) {
        node_watch_.look([this, done] { node_watch_.look(done); });
    }
    void write_log(const control::Line& line) { log_.write_log(line); }
    /// `complete` adds to each response of `conductor_peerStatus`.
    void on_own_status(std::function<void(peer_status::Status&)> complete) {
        complete_status_ = std::move(complete);
    }

    /// The response of `conductor_status`. Any thread; `done` runs on the core thread.
    void report(std::function<void(cluster_view::Report)> done);
    void own_status(std::function<void(peer_status::Status)> done) override;
    void peers(std::function<void(peer_status::View)> done) override;
    void health(std::function<void(control::HealthReport)> done) override;
    void plugins(std::function<void(std::vector<control::PluginRow>)> done) override;

    /// Forwards Raft's events to the loop.
    void listen_to(chain_log::Events& events);
    /// `raft_node` outlives this object. `unstored` is what `save_unstored` has kept.
    void open(chain_log::ChainLog& raft_node, bool unstored);
    /// Probes the node; the driver must be open. `done` receives a fatal error or an empty text. The loop
    /// begins to act once the probe has succeeded and open() has been called.
    void probe_node(std::function<void(std::string)> done);
    /// The previous process left a sequencer running that it had not started. Call it before open().
    void restore_started_by_hand();
    /// Begins the shutdown of the control loop; `finished` follows.
    void shut_down(std::function<void()> finished);
    void update_gauges();
    /// Ends all background tasks. Pending status requests get no response.
    boost::asio::awaitable<void> stop();

private:
    [[nodiscard]] bool raft_runs() const { return raft_node_ != nullptr && raft_node_->started(); }
    [[nodiscard]] cluster_view::Event event_stamp() const;
    [[nodiscard]] MemberParts parts() const;
    [[nodiscard]] cluster_view::Report current_report() const;
    [[nodiscard]] control::HealthReport health_report() const;
    [[nodiscard]] std::vector<control::PluginRow> plugin_rows() const;
    [[nodiscard]] std::unique_ptr<NodePort> make_node_port();
    [[nodiscard]] control::StoredChain applied_chain() const;
    void read_own_head(BlockHash hash, ClusterAdmin::PayloadDone done);
    void add_contacts(cluster_view::Report& report) const;
    void save_history();
    void enable_loop_if_ready();
    void update_members();
    void update_chain_gauges();
    void tick();
    [[nodiscard]] std::optional<Instant> leader_contact() const;
    [[nodiscard]] Duration leader_silence() const;
    void check_reminders();

    const config::Settings& settings_;
    const ServerId self_{settings_.raft.server_id};
    Dependencies deps_;
    chain_log::ChainLog* raft_node_{nullptr};
    bool stopping_{false};
    bool probe_succeeded_{false};
    const bool has_builder_{opstack::checks_builder(settings_)};
    Readiness readiness_{deps_.cluster, self_};
    LeadershipHistory history_{[this] { return event_stamp(); }};
    // Each has one alarm: for the control loop, for the probe, and for tick().
    AsioLoop core_loop_;
    AsioLoop probe_loop_;
    AsioLoop tick_loop_;
    ControlLog log_;
    FetchedPayload fetched_payload_;
    NoNode no_node_;
    std::unique_ptr<NodePort> node_;  ///< null on a witness
    opstack::NodeCalls node_calls_{deps_.core.get_executor(),
                                   node_ ? static_cast<plugin::DriverTurns&>(*node_) : no_node_, settings_};
    ClusterPort cluster_port_;
    ClusterAdmin cluster_admin_;
    control::ControlLoop control_loop_;
    PeerWatch peers_;
    LinkWatch links_{deps_.core, self_, !settings_.compat_go};
    AsioClock clock_{deps_.core};
    DriverQueries node_queries_{node_calls_, node_.get(), settings_.node.timeout};
    NodeWatch node_watch_;
    ReorganisationFollower follower_;
    std::optional<NodeProbe> probe_;
    ChainCheck chain_;
    std::function<void(peer_status::Status&)> complete_status_;
    OutageWatch outage_;
    control::Reminders reminders_;
    bool started_by_hand_{false};   ///< the value that was last saved
    bool node_seen_lately_{false};  ///< a status request has made `node_watch_` look since the last tick()
};

}  // namespace conductor::daemon
