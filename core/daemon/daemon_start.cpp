// The order of the start (docs/design/process.md#start).
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <cstdio>
#include <random>
#include <utility>

#include "core/conductor/rpc/pending.hpp"
#include "core/daemon/control/control_settings.hpp"
#include "core/daemon/daemon.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/daemon/startup/takeover_check.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/takeover/takeover.hpp"
#include "core/tools/diagnostics/diagnostics.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

/// How long both ports stay closed while this member asks the others for their membership. They may be starting
/// too and asking this one, and they wait only for `peers.poll-timeout`.
constexpr auto membership_query_wait = 100ms;
constexpr auto founding_poll = 10ms;

asio::awaitable<void> arrival_of(rpc::Pending<bool> event) {
    co_await event.wait();
}

[[noreturn]] void exit_at_once(const ErrorText& error) {
    logging::crit("Application failed", {{"message", "failed to setup: " + error.text}});
    std::fflush(nullptr);
    ::_exit(exit_failed);  // a refused library may have started threads
}

/// Logs the failure, and words it for the last log line, both as op-conductor does.
ErrorText setup_failure(const std::string& message) {
    logging::error("failed to initialize OpConductor", {{"err", message}});
    return {"failed to setup: failed to create conductor: " + message};
}

ErrorText consensus_failure(const std::string& message) {
    return setup_failure("failed to initialize consensus: failed to create raft consensus: " + message);
}

}  // namespace

// A signal or a failed plugin may begin the shutdown during any wait. The start then goes no further.
asio::awaitable<void> Daemon::start() {
    logging::info("initializing OpConductor", {{"version", version_}});
    prepare_stop();
    service_manager_.open([this] { return status(); });

    if (const auto locked = load_locks(); !locked) exit_at_once(locked.error());
    if (const auto loaded = load_plugins(); !loaded) exit_at_once(loaded.error());
    if (const auto created = create_control(); !created) exit_at_once(created.error());

    const auto owner = takeover::owner_of(files_, settings_.raft.data_directory());
    const bool takes_over = owner && *owner == takeover::Owner::op_conductor;
    if (takes_over) {
        const auto exited = co_await await_exit_of_op_conductor();
        if (stopping_) co_return;
        if (!exited) co_return fail(consensus_failure(exited.error().text));
    }

    // The ports open before all slow steps, so that clients get a response early.
    logging::info("starting OpConductor");
    if (const auto rpc = start_rpc(); !rpc) co_return fail(rpc.error());
    if (const auto relay = start_flashblocks(); !relay) co_return fail(relay.error());
    if (const auto metrics = start_metrics(); !metrics) co_return fail(metrics.error());
    update_gauges();  // also without metrics, because the reports need its look at the payloads

    const rpc::Pending<bool> plugins{core_.get_executor()};
    start_plugins_and_probe_node([plugins] { plugins.give(true); });  // in parallel with the following steps

    // After a wrong setting op-conductor must be able to start again, so all that can refuse one comes first.
    if (takes_over) {
        co_await plugins.wait();
        if (stopping_) co_return;
        const auto usable = co_await try_raft_port();
        if (stopping_) co_return;
        if (!usable) co_return fail(consensus_failure(usable.error().text));
    }

    auto store = co_await open_store();
    if (stopping_) co_return;
    if (!store) co_return fail(consensus_failure(store.error().text));
    restore_member();

    const auto address = co_await ask_members_and_open_raft_port(**store);
    if (stopping_) co_return;
    if (!address) co_return fail(consensus_failure(address.error().text));

    co_await start_raft(std::move(*store), *address);
    if (stopping_) co_return;
    co_await await_founding();
    if (stopping_) co_return;

    metrics_->up.set(1);
    admit_clients();
    service_manager_.ready();
    logging::info("OpConductor started");
    control_->member().started();
}

void Daemon::fail(ErrorText reason) {
    failure_ = std::move(reason);
    stop(exit_failed);
}

Daemon::Started Daemon::load_plugins() {
    auto plugins = PluginManager::load(core_, settings_, metrics_);
    if (!plugins) {
        for (const auto& problem : plugins.error()) logging::error("plugin refused", {{"err", problem}});
        return ErrorText{"failed to load plugins: " + plugins.error().front()};
    }
    plugins_ = std::move(*plugins);
    reloader_.emplace(
        DaemonReloader::Dependencies{core_, *plugins_, context_.read, context_.effective, settings_.network,
                                     [this] { service_manager_.reloading(); },
                                     [this](const control::ReloadReport& report, bool only_files) {
                                         reload_state_.reloaded(report, only_files);
                                         service_manager_.reloaded();
                                     },
                                     [this](LockFiles files) { return apply_locks(std::move(files)); },
                                     [this] { return shortages_.look(); }});
    shortages_.watch();
    return {};
}

Daemon::Started Daemon::create_control() {
    auto peers = address_book(settings_);
    if (!peers) return peers.error();
    peers->present(locks_.credentials());
    const auto chain = facts_for(settings_.network, settings_.network.facts);
    const auto read_chain = [this](Duration limit, std::function<void(opstack::ChainReport)> done) {
        control_->node_calls().read_chain(limit, std::move(done));
    };
    const auto read_locks = [this](std::function<void(diagnostics::LockState)> done) {
        asio::post(core_, [this, done = std::move(done)] { done(lock_state()); });
    };
    diagnostics::add_diagnostics_method(
        methods_, raft_gate_,
        {settings_, *peers, chain, read_chain, read_locks, locks_.tls(), plugins_->libraries(),
         locks_.callers(),
         [this](std::function<void(report::Report)> done) { control_->report(std::move(done)); }});
    const auto worker = [this](std::function<void()> work) { asio::post(workers_.next(), std::move(work)); };
    control_.emplace(settings_, ControlRuntime::Dependencies{core_, *plugins_, *metrics_, raft_gate_, files_,
                                                             node_probes_, std::move(*peers), chain, version_,
                                                             worker, [this] { stop(exit_ok); },
                                                             [this] { return relay_ && relay_->relays(); }});
    return {};
}

Daemon::Started Daemon::start_flashblocks() {
    auto started = opstack::start_flashblocks_relay(
        settings_, [this] { return acts_as_leader() && !control_->member().loop().leaves_office(); }, *metrics_,
        locks_.tls(), locks_.callers());
    if (!started)
        return ErrorText{"failed to start: failed to start flashblocks handler: " + started.error().text};
    relay_ = std::move(*started);
    return {};
}

Daemon::Started Daemon::start_metrics() {
    if (!settings_.values.flag("metrics.enabled")) return {};
    logging::info("starting metrics server",
                  {{"addr", settings_.metrics.addr}, {"port", settings_.metrics.port}});
    metrics_route_.emplace(*metrics_, locks_.tls(), locks_.callers());
    auto options = metrics_server_options(settings_.metrics);
    options.max_connections = descriptor_plan(settings_).metrics;
    options.tls = locks_.tls();
    metrics_server_.emplace([this] { return net_.next(); }, *metrics_route_, rpc_log_, std::move(options));
    const auto port = metrics_server_->listen();
    if (!port) {
        const auto* hint = port.error().text.ends_with("address already in use")
                               ? "; op-node may have the port, because its metrics use 7300 by default: choose "
                                 "a free port in OP_NODE_METRICS_PORT or OP_CONDUCTOR_METRICS_PORT"
                               : "";
        return ErrorText{"failed to start: failed to start metrics server: " + port.error().text + hint};
    }
    logging::info("started metrics server",
                  {{"endpoint", "http://" + settings_.metrics.addr + ":" + std::to_string(*port)}});
    return {};
}

// This comes before the ports, because op-conductor has the same ones.
asio::awaitable<Daemon::Started> Daemon::await_exit_of_op_conductor() {
    const auto directory = settings_.raft.data_directory();
    ErrorText error{takeover_permission_problem(directory)};
    if (!error.text.empty()) co_return error;
    const auto until = now() + settings_.values.duration("storage.lock-wait");
    for (bool first = true;; first = false) {
        const auto stopped = takeover::check_op_conductor_stopped(files_, directory);
        if (stopped) co_return Started{};
        error.text = stopped.error().text;
        if (stopped.error().code != storage::StoreErrc::locked || now() >= until || stopping_) co_return error;
        if (first)
            logging::warn("storage directory is held by another process, waiting", {{"err", error.text}});
        co_await pause_for(100ms);
    }
}

asio::awaitable<Daemon::Started> Daemon::try_raft_port() {
    links_.emplace(core_, ServerId{settings_.raft.server_id}, link_options(settings_.raft));
    const auto address = co_await open_raft_port(settings_.consensus, settings_.compat_go, *links_);
    co_await links_->stop();
    if (!address) co_return address.error();
    co_return Started{};
}

void Daemon::start_plugins_and_probe_node(std::function<void()> plugins_started) {
    plugins_->open([this, started = std::move(plugins_started)](const Problems& problems) {
        if (stopping_) return;
        for (const auto& problem : problems) logging::error("plugin does not start", {{"err", problem}});
        if (!problems.empty()) return fail(setup_failure("failed to load plugins: " + problems.front()));
        started();
        reloader_->allow();
        control_->probe_node([this](const std::string& why) {
            if (!why.empty()) return fail(setup_failure(why));
            raft_gate_.node_answered();
        });
    });
}

asio::awaitable<StoreOpener::Opened> Daemon::open_store() {
    const rpc::Pending<StoreOpener::Opened> opened{core_.get_executor()};
    opener_.emplace(core_, files_, store_options(settings_), ServerId{settings_.raft.server_id},
                    settings_.values.duration("storage.lock-wait"), [this, opened](StoreOpener::Opened store) {
                        if (!stopping_) opened.give(std::move(store));
                    });
    auto store = co_await opened.wait();
    if (!store) co_return nullptr;  // cancelled by the shutdown
    co_return std::move(*store);
}

asio::awaitable<Result<RaftAddress, ErrorText>> Daemon::ask_members_and_open_raft_port(
    const storage::LogStore& store) {
    auto options = link_options(settings_.raft);
    options.tls = locks_.tls();
    options.inbound.public_access = public_watch_.access();
    options.inbound.max_connections = descriptor_plan(settings_).raft;
    links_.emplace(core_, ServerId{settings_.raft.server_id}, std::move(options));
    control_->exchange_reports(*links_);
    reports_.open(*links_);
    const rpc::Pending<bool> responses{core_.get_executor()};
    bool asking = control_->member().asks_before_listening(store.recovered());
    if (asking) {
        raft_gate_.membership_read();  // only a member with an empty directory asks
        control_->peer_watch().queries().ask_early([responses] { responses.give(true); });
        admit_clients_after(first_start_wait);
        const auto responded = co_await within(membership_query_wait, arrival_of(responses));
        asking = !responded;
    }

    auto address = co_await open_raft_port(settings_.consensus, settings_.compat_go, *links_);
    if (!address) co_return address;
    control_->member().readiness().advertise(address->configured, address->header);

    if (asking) {
        admit_clients();  // the members that have not responded may be waiting for this one's response
        co_await responses.wait();
    }
    co_return address;
}

// Runs under the directory's lock, and before the control loop acts.
void Daemon::restore_member() {
    control_->member().restore();
}

void Daemon::create_identity(const storage::LogStore& store, chain_log::Events& events) {
    std::random_device device;
    const auto random = std::uniform_int_distribution<std::uint64_t>{}(device);
    identity_.emplace(consensus::Admission{opener_->identity(), store.recovered(), random}, files_,
                      settings_.raft.data_directory(), [this](const consensus::ClusterId& id) {
                          control_->member().table().set_cluster(consensus::to_text(id));
                      });
    events.elected = [this, next = std::move(events.elected)](Term term) {
        identity_->elected();
        next(term);
    };
}

asio::awaitable<void> Daemon::start_raft(std::unique_ptr<storage::LogStore> store, RaftAddress address) {
    auto events = raft_events();
    control_->listen_to(events);
    public_watch_.follow(control_->member(), [this] { return control_->block_time(); });
    // Posted, because these run inside a Raft step.
    const auto judge_addresses = [this] { asio::post(core_, [this] { public_watch_.update(); }); };
    events.members_changed = [judge_addresses, next = std::move(events.members_changed)] {
        judge_addresses();
        next();
    };
    events.leader_changed = [judge_addresses, next = std::move(events.leader_changed)](const auto& change) {
        judge_addresses();
        next(change);
    };
    create_identity(*store, events);
    raft_node_.emplace(core_, raft_node_options(settings_, address.header), std::move(store), *links_,
                       std::move(events));
    identity_->open(*raft_node_);
    links_->open(*raft_node_, &*identity_);
    control_->open(*raft_node_, *identity_);
    raft_gate_.open(*raft_node_, control_->member());

    const rpc::Pending<bool> log_read{core_.get_executor()};
    raft_node_->start([this, address, log_read] {
        raft_gate_.membership_read();
        public_watch_.update();
        // Not after the wait: Raft could grant a vote in between, before the check has held it.
        control_->member().begin({address.configured, address.header},
                                 control_->peer_watch().queries().introduce(address));
        log_read.give(true);
    });
    co_await log_read.wait();
}

// Scripts resume a founder, or add members, as soon as it has started. So the start includes the founding. The
// RPC clients wait as well, unless they may be other founders.
asio::awaitable<void> Daemon::await_founding() {
    const auto& member = control_->member();
    if (!member.may_yet_found()) co_return;
    const auto membership = membership_settings(settings_);
    const auto founding_wait = 4 * membership.listening_time();  // it takes three beside a lone candidate
    membership.has_peers ? admit_clients() : admit_clients_after(founding_wait);
    asio::steady_timer timer{core_};
    for (const auto until = now() + founding_wait; !stopping_ && member.may_yet_found() && now() < until;) {
        timer.expires_after(founding_poll);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

}  // namespace conductor::daemon
