// Creates the parts of the daemon, connects them, and stops them in order (docs/design/process.md#start). The
// RPC port opens first, then the store, then the Raft port; Raft starts last. Runs until a signal or a failure
// of the store. Core thread.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/rpc/commit_handler.hpp"
#include "core/conductor/rpc/methods.hpp"
#include "core/conductor/rpc/metrics_observer.hpp"
#include "core/conductor/rpc/metrics_route.hpp"
#include "core/conductor/rpc/routes.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/cluster/hash_check.hpp"
#include "core/daemon/cluster/payload_watch.hpp"
#include "core/daemon/cluster/raft_node_gate.hpp"
#include "core/daemon/cluster/raft_port.hpp"
#include "core/daemon/cluster/report_exchange.hpp"
#include "core/daemon/control/control_runtime.hpp"
#include "core/daemon/plugins/announcer.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/daemon/plugins/reload_state.hpp"
#include "core/daemon/plugins/reloader.hpp"
#include "core/daemon/rpc_log.hpp"
#include "core/daemon/security/locks.hpp"
#include "core/daemon/security/public_watch.hpp"
#include "core/daemon/security/renewal_watch.hpp"
#include "core/daemon/shortage_watch.hpp"
#include "core/daemon/startup/service_manager.hpp"
#include "core/daemon/startup/store_opener.hpp"
#include "core/lib/http/server.hpp"
#include "core/lib/runtime/io_threads.hpp"
#include "core/opstack/bindings/flashblocks.hpp"
#include "core/opstack/bindings/node_admin.hpp"
#include "core/opstack/proxy/node_upstream.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "core/tools/cluster_view/live_page.hpp"

namespace conductor::diagnostics {
struct LockState;
}

namespace conductor::daemon {

/// Exit codes (docs/design/process.md#exit-codes).
constexpr int exit_ok = 0;
constexpr int exit_failed = 1;
constexpr int exit_store_failed = 74;

class Daemon {
public:
    /// Passed in by main().
    struct StartContext {
        ServiceSocket service_socket;  ///< systemd's notification socket, if there is one
        ConfigReader read;             ///< reads the configuration again
        std::string effective;         ///< the effective configuration as JSON
    };
    Daemon(config::Settings settings, std::string version, StartContext context);
    ~Daemon();
    Daemon(const Daemon&) = delete;
    Daemon& operator=(const Daemon&) = delete;

    /// Runs until shutdown and returns the exit code. Errors have been logged.
    [[nodiscard]] int run();

private:
    // RPC clients wait until the Raft port is open, but not longer than this. The limit is higher at the first
    // start, because a new member is added as soon as its RPC responds.
    static constexpr std::chrono::seconds recovery_wait{1};
    static constexpr std::chrono::seconds first_start_wait{5};

    /// Any thread.
    [[nodiscard]] bool acts_as_leader() {
        return raft_gate_.holds_lease() || control_->member().loop().leader_overridden();
    }

    /// An error is the text of the last log line.
    using Started = Result<void, ErrorText>;

    // daemon_start.cpp
    boost::asio::awaitable<void> start();
    void fail(ErrorText reason);
    [[nodiscard]] Started load_plugins();
    [[nodiscard]] Started create_control();
    [[nodiscard]] Started start_flashblocks();
    [[nodiscard]] Started start_metrics();
    boost::asio::awaitable<Started> await_exit_of_op_conductor();
    void start_plugins_and_probe_node(std::function<void()> plugins_started);
    boost::asio::awaitable<Started> try_raft_port();
    boost::asio::awaitable<StoreOpener::Opened> open_store();
    boost::asio::awaitable<Result<RaftAddress, ErrorText>> ask_members_and_open_raft_port(
        const storage::LogStore& store);
    boost::asio::awaitable<void> await_founding();
    void restore_member();
    void create_identity(const storage::LogStore& store, chain_log::Events& events);
    boost::asio::awaitable<void> start_raft(std::unique_ptr<storage::LogStore> store, RaftAddress address);

    // daemon.cpp
    [[nodiscard]] HashCheck* make_hash_check();
    [[nodiscard]] control::Committer& committer();
    void update_gauges();
    [[nodiscard]] std::string status();
    void reload();

    // daemon_locks.cpp
    [[nodiscard]] Started load_locks();
    std::vector<std::string> apply_locks(LockFiles files, bool renewal = false);
    [[nodiscard]] RenewalWatch::Events renewal_events();
    [[nodiscard]] diagnostics::LockState lock_state() const;

    // daemon_rpc.cpp
    [[nodiscard]] Started start_rpc();
    void gather_reports(const ReportExchange::Done& done);
    void add_conductorctl_methods();
    /// The response of `conductor_status`. Any thread; `done` runs on the core thread.
    void report(std::function<void(report::Report)> done);
    [[nodiscard]] opstack::NodeAdmin node_admin();
    [[nodiscard]] Started add_proxy(const boost::asio::any_io_executor& thread,
                                    std::shared_ptr<http::MemoryBudget> answers);
    void admit_clients_after(Duration limit);
    void admit_clients();

    // daemon_raft_events.cpp
    [[nodiscard]] chain_log::Events raft_events();

    // daemon_shutdown.cpp
    void prepare_stop();
    void wait_for_signal();
    void stop(int code);
    boost::asio::awaitable<void> stop_parts();

    const config::Settings settings_;
    const std::string version_;
    int exit_code_{exit_ok};
    std::optional<ErrorText> failure_;  ///< the reason for a failed start
    bool stopping_{false};
    bool thread_stuck_{false};  ///< a thread is stuck in a plugin or in a disk call
    StartContext context_;

    std::atomic<int> node_probes_{0};  // under way; before core_, whose coroutines count in it
    storage::PosixFiles files_;        // before core_, whose handlers may own the open store
    boost::asio::io_context core_{1};  // one thread runs it
    IoThreads net_;
    IoThreads lane_{1};  // serves the connections that commit
    IoThreads side_{3};  // of low priority, for RPC work that would hold up `net_`
    IoThreads workers_;  // converts and hashes payloads from the node, which would block connections
    boost::asio::signal_set signals_;
    ServiceManager service_manager_;
    boost::asio::steady_timer gauge_timer_;
    boost::asio::steady_timer admission_timer_;

    TaskGroup start_task_;

    std::optional<raft_node::RaftLinks> links_;
    std::shared_ptr<metrics::Metrics> metrics_;
    Locks locks_{core_, *metrics_};
    ShortageWatch shortages_{core_};
    ReloadState reload_state_{*metrics_};
    RenewalWatch renewals_{core_, renewal_events()};
    std::unique_ptr<PluginManager> plugins_;
    std::optional<StoreOpener> opener_;
    std::optional<raft_node::IdentityGuard> identity_;
    std::optional<chain_log::ChainLog> raft_node_;
    RaftNodeGate raft_gate_;
    PublicWatch public_watch_{core_, settings_, raft_gate_};
    std::optional<HashCheck> hash_check_;  ///< empty if `commit.check-hash` is `off`
    PayloadWatch payloads_;
    std::optional<ControlRuntime> control_;
    std::optional<DaemonReloader> reloader_;

    RpcLog rpc_log_;
    rpc::MetricsObserver rpc_observer_;
    rpc::CommitHandler commits_;
    std::unique_ptr<rpc::Upstream> upstream_;
    std::optional<cluster_view::LivePage> page_;
    std::optional<Announcer> announcer_;
    ReportExchange reports_{core_, ServerId{settings_.raft.server_id}, locks_.auth(),
                            std::bind_front(&Daemon::report, this)};
    rpc::MethodTable methods_;
    std::optional<rpc::Routes> routes_;
    std::optional<http::HttpServer> server_;
    bool admitted_{false};  ///< `server_` accepts clients
    std::optional<rpc::MetricsRoute> metrics_route_;
    std::optional<http::HttpServer> metrics_server_;
    std::unique_ptr<relay::Relay> relay_;
};

}  // namespace conductor::daemon
