#include "core/daemon/daemon.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <csignal>
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/raft/consensus/describe.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/plugin/network_lookup.hpp"
#include "core/tools/diagnostics/diagnostics.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr unsigned net_threads = 2;
constexpr unsigned worker_threads = 1;
constexpr auto gauge_interval = 1s;
/// How long both ports stay closed while this member asks the others for their membership. They may be starting
/// too and asking this one, and they wait only for `peers.poll-timeout`.
constexpr auto membership_query_wait = 100ms;

/// The facts of the network profile. Its defaults are in the settings already, so a failure here only skips the
/// comparison with the node.
opstack::ChainFacts chain_of(const std::string& network) {
    if (network.empty()) return {};
    const auto facts = plugin::network_facts(network, plugin::network_providers());
    return facts ? *facts : opstack::ChainFacts{};
}

boost::asio::awaitable<void> stop_then_clear(NodeAdmin admin, std::function<void()> clear) {
    auto stopping = stop_overridden_sequencer(admin);
    co_await std::move(stopping);
    clear();
}

rpc::CommitRules commit_rules(const config::Resolved& values) {
    return {payload::Strictness{values.flag("commit.strict")}, values.text("commit.check-hash") == "sync"};
}

}  // namespace

Daemon::Daemon(config::Settings settings, std::string version, StartContext context)
    : settings_{std::move(settings)},
      version_{std::move(version)},
      context_{std::move(context)},
      net_{net_threads},
      workers_{worker_threads},
      signals_{core_, SIGINT, SIGTERM, SIGHUP},
      service_manager_{core_, std::move(context_.service_socket)},
      gauge_timer_{core_},
      admission_timer_{core_},
      metrics_{std::make_shared<metrics::Metrics>(version_)},
      rpc_observer_{*metrics_, rpc_log_},
      commits_{committer(), rpc_observer_, commit_rules(settings_.values)} {}

control::Committer& Daemon::committer() {
    if (settings_.values.text("commit.check-hash") != "async") return raft_gate_;
    return hash_check_.emplace(raft_gate_);
}

Daemon::~Daemon() {
    for (auto* threads : {&net_, &workers_}) {
        threads->stop();
        threads->join();
    }
}

// RPC and metrics open before all slow steps, so that clients get a response early.
int Daemon::run() {
    logging::info("initializing OpConductor", {{"version", version_}});
    wait_for_signal();
    service_manager_.open([this] { return status(); });
    if (!load_plugins()) {
        std::fflush(nullptr);
        ::_exit(exit_failed);  // a refused library may have started threads
    }
    logging::info("starting OpConductor");
    if (start_rpc() && start_flashblocks() && start_metrics()) {
        open_plugins();
        open_store();
    } else {
        stop(exit_failed);
    }
    const auto keep_running = boost::asio::make_work_guard(core_);
    core_.run();
    if (!failure_.empty() && opener_ && !thread_stuck_) opener_->remove_unused_directory();
    // As in op-conductor, the last log line gives the reason.
    if (!failure_.empty()) logging::crit("Application failed", {{"message", failure_}});
    if (thread_stuck_) {
        std::fflush(nullptr);
        ::_exit(exit_code_);  // destructors would free objects that the stuck thread uses
    }
    return exit_code_;
}

bool Daemon::load_plugins() {
    auto plugins = PluginManager::load(core_, settings_, metrics_);
    if (!plugins) {
        for (const auto& problem : plugins.error()) logging::error("plugin refused", {{"err", problem}});
        logging::crit("Application failed",
                      {{"message", "failed to setup: failed to load plugins: " + plugins.error().front()}});
        return false;
    }
    plugins_ = std::move(*plugins);
    auto peers = address_book(settings_);
    if (!peers) {
        logging::crit("Application failed", {{"message", "failed to setup: " + peers.error().text}});
        return false;
    }
    const auto chain = facts_for(settings_.network, chain_of(settings_.network.profile));
    diagnostics::add_diagnostics_method(methods_, raft_gate_, {settings_, *peers, chain});
    const auto worker = [this](std::function<void()> work) {
        boost::asio::post(workers_.next(), std::move(work));
    };
    rejoin_check_.emplace(core_, settings_, *peers);
    control_.emplace(settings_, ControlRuntime::Dependencies{
                                    core_, *plugins_, *metrics_, raft_gate_, std::move(*peers), chain, version_,
                                    worker, [this] { stop(exit_ok); },
                                    [this](bool started) { overrides_->save_started_by_hand(started); }});
    restore_overrides();
    reloader_.emplace(DaemonReloader::Dependencies{core_, *plugins_, context_.read, context_.effective,
                                                   [this] { service_manager_.reloading(); },
                                                   [this] { service_manager_.reloaded(); }});
    return true;
}

// Restores a saved override before RPC opens, so that other members never miss it. store_opened() restores a
// saved pause, before the control loop acts.
void Daemon::restore_overrides() {
    const auto directory = store_options(settings_).directory;
    const auto keep = settings_.values.flag("paused.persist") ? KeepPause::yes : KeepPause::no;
    overrides_.emplace(core_, control_->control_loop(), files_, directory, keep);
    overrides_->before_expiry([this](const std::function<void()>& clear) { override_expires(clear); });
    auto saved = read_overrides(files_, directory);
    saved.paused.reset();
    overrides_->restore(saved);
    if (!plugins_->gate_missing()) return;
    logging::warn("starting paused: a gate health check is disabled", {{"event", "paused_without_gate"}});
    control_->control_loop().pause({}, [](const auto&) {});
}

NodeAdmin Daemon::node_admin() {
    return {*upstream_, raft_gate_, control_->control_loop(), settings_.values.flag("rpc.enable-admin")};
}

void Daemon::override_expires(const std::function<void()>& clear) {
    if (!upstream_) return clear();
    if (stopping_) return;  // the next process finds the expired file
    if (raft_node_) {
        expiry_tasks_.spawn(core_.get_executor(), stop_then_clear(node_admin(), clear));
    } else {
        expired_override_ = clear;  // a saved pause has not been restored yet
    }
}

bool Daemon::start_flashblocks() {
    auto started = opstack::start_flashblocks_relay(settings_, [this] { return acts_as_leader(); }, *metrics_);
    if (!started) {
        failure_ = "failed to start: failed to start flashblocks handler: " + started.error().text;
        return false;
    }
    relay_ = std::move(*started);
    return true;
}

bool Daemon::start_metrics() {
    if (!settings_.values.flag("metrics.enabled")) return true;
    logging::info("starting metrics server",
                  {{"addr", settings_.metrics.addr}, {"port", settings_.metrics.port}});
    metrics_route_.emplace(*metrics_);
    metrics_server_.emplace([this] { return net_.next(); }, *metrics_route_, rpc_log_,
                            metrics_server_options(settings_.metrics));
    const auto port = metrics_server_->listen();
    if (!port) {
        failure_ = "failed to start: failed to start metrics server: " + port.error().text;
        return false;
    }
    logging::info("started metrics server",
                  {{"endpoint", "http://" + settings_.metrics.addr + ":" + std::to_string(*port)}});
    update_gauges();
    return true;
}

void Daemon::update_gauges() {
    control_->update_gauges();
    gauge_timer_.expires_after(gauge_interval);
    gauge_timer_.async_wait([this](const auto& error) {
        if (!error) update_gauges();
    });
}

// One line for `systemctl status`.
std::string Daemon::status() const {
    if (!control_) return "starting";
    const auto& loop = control_->control_loop();
    const auto waits_for = control_->readiness().not_ready();
    std::string out = raft_gate_.holds_lease() ? "leads" : "follows";
    if (loop.paused()) out += ", paused";
    if (loop.leader_overridden()) out += ", overridden";
    out += loop.sequencer_healthy() ? ", sequencer healthy" : ", sequencer not healthy";
    if (!waits_for.empty()) out += "; not ready: " + waits_for;
    return out;
}

void Daemon::open_plugins() {
    plugins_->open([this](const Problems& problems) {
        if (stopping_) return;
        for (const auto& problem : problems) logging::error("plugin does not start", {{"err", problem}});
        if (!problems.empty()) return fail(exit_failed, "failed to load plugins: " + problems.front());
        reloader_->allow();
        control_->probe_node([this](const std::string& why) {
            if (!why.empty()) return fail(exit_failed, why);
            raft_gate_.node_answered();
        });
    });
}

void Daemon::open_store() {
    opener_.emplace(core_, files_, store_options(settings_), settings_.values.duration("storage.lock-wait"),
                    [this](StoreOpener::Opened opened) { store_opened(std::move(opened)); });
}

void Daemon::store_opened(StoreOpener::Opened opened) {
    if (stopping_) return;
    if (!opened)
        return fail(exit_failed,
                    "failed to initialize consensus: failed to create raft consensus: " + opened.error().text);

    const auto saved = read_overrides(files_, store_options(settings_).directory);
    overrides_->restore(saved);
    if (saved.started_by_hand) control_->restore_started_by_hand();
    links_.emplace(core_, ServerId{settings_.raft.server_id}, link_options(settings_.raft));
    store_ = std::move(*opened);
    const bool querying = rejoin_check_->query_before_listening(store_->recovered(), [this] {
        peers_asked_ = true;
        listen_for_raft();
        start_raft();
    });
    if (!querying) return;
    admission_timer_.expires_after(membership_query_wait);
    admission_timer_.async_wait([this](const auto& error) {
        if (error) return;
        admit_clients_after(first_start_wait);
        listen_for_raft();
    });
}

void Daemon::listen_for_raft() {
    if (stopping_ || std::exchange(port_requested_, true)) return;
    boost::asio::co_spawn(
        core_, open_raft_port(settings_.consensus, settings_.compat_go, *links_),
        [this](const std::exception_ptr& failure, Result<RaftAddress, ErrorText> address) {
            if (failure) std::rethrow_exception(failure);
            if (stopping_) return;
            if (!address)
                return fail(exit_failed, "failed to initialize consensus: failed to create raft consensus: " +
                                             address.error().text);
            control_->readiness().advertise(address->configured, address->header);
            address_ = std::move(*address);
            if (!peers_asked_) admit_clients();
            start_raft();
        });
}

void Daemon::start_raft() {
    if (stopping_ || !peers_asked_ || !address_ || !store_) return;
    auto events = raft_events();
    control_->listen_to(events);
    rejoin_check_->listen_to(events);
    raft_node_.emplace(core_, raft_node_options(settings_, address_->header), std::move(store_), *links_,
                       std::move(events));
    links_->open(*raft_node_);
    raft_gate_.open(*raft_node_);
    control_->open(*raft_node_);
    raft_node_->start([this] { raft_ready(); });
}

void Daemon::raft_ready() {
    metrics_->up.set(1);
    admit_clients();
    service_manager_.ready();
    logging::info("OpConductor started");
    rejoin_check_->begin(*raft_node_, *address_, [this] { bootstrap_cluster([](const std::string&) {}); });
    if (expired_override_) override_expires(std::exchange(expired_override_, {}));
}

void Daemon::bootstrap_on_request(const control::OperatorDone& done) {
    rejoin_check_->allow_bootstrap([this, done](const std::string& refusal) {
        if (!refusal.empty()) return done(refusal);
        // The pause comes first, so that the new member does not stop a running sequencer before its election.
        control_->control_loop().pause({}, [this, done](const std::string&) { bootstrap_cluster(done); });
    });
}

void Daemon::bootstrap_cluster(const control::OperatorDone& done) {
    const auto address = control_->readiness().advertised();
    logging::info("Bootstrapping raft consensus cluster with self", {{"addr", address}});
    consensus::Configuration self{{{ServerId{settings_.raft.server_id}, address, consensus::Suffrage::voter}}};
    raft_node_->bootstrap(std::move(self), [this, done](std::optional<consensus::RejectReason> refusal) {
        if (!refusal) {
            control_->control_loop().pause({}, [](const std::string&) {});
            logging::warn("Raft cluster bootstrapped, pausing conductor.");
        } else if (refusal == consensus::RejectReason::already_bootstrapped) {
            logging::warn("Raft cluster already exists, skipping bootstrap");
        } else {
            logging::error("bootstrap refused", {{"err", consensus::client_text(*refusal, {})}});
        }
        done(refusal ? consensus::client_text(*refusal, {}) : std::string{});
    });
}

void Daemon::fail(int code, const std::string& message) {
    logging::error("failed to initialize OpConductor", {{"err", message}});
    failure_ = "failed to setup: failed to create conductor: " + message;
    stop(code);
}

void Daemon::reload() {
    logging::info("reading the configuration again", {{"signal", "SIGHUP"}});
    if (reloader_) reloader_->reload([](const control::ReloadReport&) {});
}

}  // namespace conductor::daemon
