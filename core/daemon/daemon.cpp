#include "core/daemon/daemon.hpp"

#include <signal.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <cstdlib>

#include <filesystem>
#include <utility>
#include "core/daemon/operator/diagnostics.hpp"
#include "core/daemon/operator/tool_methods.hpp"
#include "core/daemon/part_options.hpp"
#include "core/plugin/network_lookup.hpp"
#include "core/raft/consensus/describe.hpp"
#include "core/rpc/conductor_methods.hpp"
#include "core/rpc/operator_methods.hpp"
#include "core/rpc/peer_methods.hpp"
#include "core/runtime/clock.hpp"
#include "core/runtime/logging.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr unsigned net_threads = 2;
constexpr unsigned worker_threads = 1;
constexpr auto levels_period = 1s;
// RPC clients wait until the Raft port is open, but not longer than this.
constexpr auto recovery_wait = 1s;
constexpr auto first_start_wait = 5s;  ///< longer, because a new member is added as soon as its RPC responds
/// How long both ports stay closed while this member asks the others for their membership. They may be starting
/// too and asking this one, and they wait only for `peers.poll-timeout`.
constexpr auto membership_query_wait = 100ms;
constexpr auto store_close_limit = 3s;
// After a failure of the store the process must exit within 5 s, even if other parts hang.
constexpr auto failed_store_limit = 4s;
constexpr auto stop_limit = 15s;

/// Exits with `code` after `limit`, so that a shutdown cannot hang.
void end_within(std::chrono::seconds limit, int code) {
    std::thread{[limit, code] {
        std::this_thread::sleep_for(limit);
        logging::error("shutdown took too long, exiting", {{"limit", limit}});
        ::_exit(code);
    }}.detach();  // tidy: the process ends before or with it
}

std::unique_ptr<HashCheck> hash_check(const config::CommitSettings& commit, control::Committer& next) {
    if (commit.check_hash != config::CheckHash::async) return nullptr;
    return std::make_unique<HashCheck>(next);
}

control::Committer& committer(HashCheck* check, RaftNodeGate& gate) {
    if (check != nullptr) return *check;
    return gate;
}

/// The facts of the network profile. Its defaults are in the settings already, so a failure here only skips the
/// comparison with the node.
ChainFacts chain_of(const std::string& network) {
    if (network.empty()) return {};
    const auto facts = plugin::network_facts(network, plugin::network_providers());
    return facts ? *facts : ChainFacts{};
}

/// This member first, then the conductors of `peers.rpc`.
std::vector<cluster_view::Contact> page_contacts(const config::Settings& settings, std::uint16_t port,
                                                 const peer_status::AddressBook& book) {
    http::Url own{settings.rpc.addr, port, "/", {}};
    if (own.host.empty() || own.host == "0.0.0.0") own.host = "127.0.0.1";
    if (own.host == "::") own.host = "::1";
    std::vector<cluster_view::Contact> contacts;
    contacts.push_back({settings.raft.server_id, {own}});
    for (auto& peer : book.listed()) {
        if (!peer.token.empty()) peer.url.authorization = "Bearer " + peer.token;
        contacts.push_back({peer.member.id.text(), {peer.url, peer.trust}});
    }
    return contacts;
}

boost::asio::awaitable<void> stop_then_clear(NodeAdmin admin, std::function<void()> clear) {
    auto stopping = stop_overridden_sequencer(admin);
    co_await std::move(stopping);
    clear();
}

rpc::CommitRules commit_rules(const config::CommitSettings& commit) {
    return {payload::Strictness{commit.strict}, commit.check_hash == config::CheckHash::sync};
}

}  // namespace

Daemon::Daemon(config::Settings settings, std::string version, Origin origin)
    : settings_{std::move(settings)},
      version_{std::move(version)},
      origin_{std::move(origin)},
      net_{net_threads},
      workers_{worker_threads},
      signals_{core_, SIGINT, SIGTERM, SIGHUP},
      supervisor_{core_, std::move(origin_.supervisor)},
      levels_timer_{core_},
      admission_timer_{core_},
      work_{core_.get_executor()},
      metrics_{std::make_shared<metrics::Metrics>(version_)},
      hash_check_{hash_check(settings_.commit, gate_)},
      rpc_observer_{*metrics_, rpc_log_},
      commits_{committer(hash_check_.get(), gate_), rpc_observer_, commit_rules(settings_.commit)} {}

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
    supervisor_.open([this] { return status(); });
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
    core_.run();
    if (!failure_.empty() && opener_ && !runs_on_) opener_->remove_unused_directory();
    // As in op-conductor, the last log line gives the reason.
    if (!failure_.empty()) logging::crit("Application failed", {{"message", failure_}});
    if (runs_on_) {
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
    const auto profile = chain_of(settings_.network.profile);
    add_diagnostics_method(methods_, settings_, gate_, *peers, profile);
    const auto worker = [this](std::function<void()> work) {
        boost::asio::post(workers_.next(), std::move(work));
    };
    vote_question_.emplace(core_, settings_, *peers);
    control_.emplace(settings_, ControlRuntime::Dependencies{
                                    core_, *plugins_, *metrics_, gate_, std::move(*peers), profile, version_,
                                    worker, [this] { stop(exit_ok); },
                                    [this](bool started) { orders_->save_started_by_hand(started); }});
    resume_orders();
    reloader_.emplace(DaemonReloader::Dependencies{core_, *plugins_, origin_.read, origin_.effective,
                                                   [this] { supervisor_.reloading(); },
                                                   [this] { supervisor_.reloaded(); }});
    return true;
}

// Restores a saved override before RPC opens, so that other members never miss it. store_opened() restores a
// saved pause, before the control loop acts.
void Daemon::resume_orders() {
    const auto directory = store_options(settings_).directory;
    const auto keep = settings_.control.paused_persist ? KeepPause::yes : KeepPause::no;
    orders_.emplace(core_, control_->conductor(), files_, directory, keep);
    orders_->before_expiry([this](const std::function<void()>& clear) { override_expires(clear); });
    orders_->restore({read_overrides(files_, directory).overridden, std::nullopt});
    if (!plugins_->gate_missing()) return;
    logging::warn("starting paused: a gate health check is disabled", {{"event", "paused_without_gate"}});
    control_->conductor().pause({}, [](const auto&) {});
}

NodeAdmin Daemon::node_admin() {
    return {*upstream_, gate_, control_->conductor(), settings_.rpc.enable_admin};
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

bool Daemon::start_rpc() {
    auto& conductor = control_->conductor();
    rpc::add_read_methods(methods_, gate_, conductor);
    rpc::add_commit_method(methods_, commits_);
    rpc::add_control_methods(methods_, *orders_);
    rpc::add_group_methods(methods_, control_->cluster_admin(), settings_.compat_go);
    rpc::add_peer_methods(methods_, control_->node_status());
    add_status_method(methods_, *control_);
    add_bootstrap_method(methods_, [this](const control::OperatorDone& done) {
        boost::asio::post(core_, [this, done] { bootstrap_on_request(done); });
    });
    if (settings_.rpc.enable_admin) {
        rpc::add_reload_method(methods_, *reloader_);
        rpc::add_config_method(methods_, origin_.effective);
        rpc::add_reset_method(methods_, control_->cluster_admin());
    }
    if (!add_proxy()) return false;
    rpc::add_server_methods(methods_, version_);
    metrics_->rpc_served(methods_.names());
    say_what_is_served();

    auto options = route_options(settings_, version_);
    if (settings_.rpc.status_page) options.status_page = [this] { return page_->html(); };
    routes_.emplace(rpc::Routes::Parts{methods_, commits_, control_->readiness(), conductor, rpc_observer_},
                    std::move(options));
    logging::info("starting JSON-RPC server");
    server_.emplace([this] { return net_.next(); }, *routes_, rpc_observer_, rpc_server_options(settings_.rpc));
    const auto port = server_->bind();
    if (!port) {
        failure_ = "failed to start: failed to start JSON-RPC server: " + port.error().text;
        return false;
    }
    logging::info("Started RPC server",
                  {{"endpoint", "http://" + settings_.rpc.addr + ":" + std::to_string(*port)}});
    page_.emplace(page_contacts(settings_, *port, control_->peers().book()));
    std::error_code ignored;
    admit_clients_after(std::filesystem::exists(store_options(settings_).directory, ignored)
                            ? recovery_wait
                            : first_start_wait);
    return true;
}

// RPC clients wait for the Raft port: operators add a member as soon as its RPC responds, and the leader then
// dials that port.
void Daemon::admit_clients_after(Duration limit) {
    admission_timer_.expires_after(limit);
    admission_timer_.async_wait([this](const auto& error) {
        if (!error) admit_clients();
    });
}

void Daemon::admit_clients() {
    if (admitted_ || stopping_) return;
    admitted_ = true;
    admission_timer_.cancel();
    server_->admit();
}

void Daemon::say_what_is_served() {
    const auto names = methods_.names();
    for (const std::string space : {"conductor", "eth", "miner", "optimism", "admin"}) {
        const auto serves = [&](const std::string& name) { return name.starts_with(space + "_"); };
        if (std::ranges::any_of(names, serves))
            logging::info("registered API", {{"route", ""}, {"namespace", space}});
    }
}

bool Daemon::add_proxy() {
    const auto nodes = proxied_nodes(settings_);
    if (nodes) {
        upstream_.emplace(net_.next(), *nodes);
        add_node_admin_method(methods_, node_admin());
    }
    if (!settings_.rpc.enable_proxy) return true;
    auto added = Result<void, ErrorText>{};
    if (!nodes) {
        added = nodes.error();
    } else {
        added = rpc::add_proxied_methods(
            methods_, settings_.rpc.proxy_methods,
            {[this] { return gate_.holds_lease() || control_->conductor().leader_overridden(); }, *upstream_});
    }
    if (added) return true;
    failure_ = "failed to setup: failed to initialize rpc server: " + added.error().text;
    return false;
}

bool Daemon::start_flashblocks() {
    const auto leads = [this] { return gate_.holds_lease() || control_->conductor().leader_overridden(); };
    const auto started = flashblocks_.start(settings_, leads, *metrics_);
    if (!started) failure_ = "failed to start: failed to start flashblocks handler: " + started.error().text;
    return started.has_value();
}

bool Daemon::start_metrics() {
    if (!settings_.metrics.enabled) return true;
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
    show_levels();
    return true;
}

void Daemon::show_levels() {
    control_->show_levels();
    levels_timer_.expires_after(levels_period);
    levels_timer_.async_wait([this](const auto& error) {
        if (!error) show_levels();
    });
}

// One line for `systemctl status`.
std::string Daemon::status() const {
    if (!control_) return "starting";
    const auto& conductor = control_->conductor();
    const auto waits_for = control_->readiness().not_ready();
    std::string out = gate_.holds_lease() ? "leads" : "follows";
    if (conductor.paused()) out += ", paused";
    if (conductor.leader_overridden()) out += ", overridden";
    out += conductor.sequencer_healthy() ? ", sequencer healthy" : ", sequencer not healthy";
    if (!waits_for.empty()) out += "; not ready: " + waits_for;
    return out;
}

void Daemon::open_plugins() {
    plugins_->open([this](const Problems& problems) {
        if (stopping_) return;
        for (const auto& problem : problems) logging::error("plugin does not start", {{"err", problem}});
        if (!problems.empty()) return fail(exit_failed, "failed to load plugins: " + problems.front());
        reloader_->allow();
        control_->ask_node([this](const std::string& why) {
            if (!why.empty()) return fail(exit_failed, why);
            gate_.node_answered();
        });
    });
}

void Daemon::open_store() {
    opener_.emplace(core_, files_, store_options(settings_), settings_.storage.lock_wait,
                    [this](StoreOpener::Opened opened) { store_opened(std::move(opened)); });
}

void Daemon::store_opened(StoreOpener::Opened opened) {
    if (stopping_) return;
    if (!opened)
        return fail(exit_failed,
                    "failed to initialize consensus: failed to create raft consensus: " + opened.error().text);

    const auto saved = read_overrides(files_, store_options(settings_).directory);
    orders_->restore(saved);
    if (saved.started_by_hand) control_->restore_started_by_hand();
    links_.emplace(core_, ServerId{settings_.raft.server_id}, link_options(settings_.raft));
    store_ = std::move(*opened);
    const bool asks = vote_question_->ask_first(store_->recovered(), [this] {
        peers_asked_ = true;
        open_port();
        start_replica();
    });
    if (!asks) return;
    admission_timer_.expires_after(membership_query_wait);
    admission_timer_.async_wait([this](const auto& error) {
        if (error) return;
        admit_clients_after(first_start_wait);
        open_port();
    });
}

void Daemon::open_port() {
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
            start_replica();
        });
}

void Daemon::start_replica() {
    if (stopping_ || !peers_asked_ || !address_ || !store_) return;
    const auto address = *address_;
    auto events = replica_events();
    control_->listen_to(events);
    vote_question_->listen_to(events);
    raft_node_.emplace(core_, raft_node_options(settings_, address.header), std::move(store_), *links_,
                       std::move(events));
    links_->open(*raft_node_);
    gate_.open(*raft_node_);
    control_->open(*raft_node_);
    raft_node_->start([this, address] { replica_ready(address); });
}

raft_node::Events Daemon::replica_events() {
    raft_node::Events events;
    // The control loop logs the change of leadership. This line adds Raft's reason.
    events.stepped_down = [](const consensus::SteppedDown& down) {
        logging::info("stepped down", {{"term", down.term}, {"why", down.why}, {"event", "stepped_down"}});
    };
    events.head_moved = [](const payload::Envelope& head) {
        logging::debug("applying new unsafe head", {{"number", head.number}, {"hash", head.hash}});
    };
    events.stalled = [](bool stalled) {
        if (stalled) {
            logging::error("storage hangs, giving up leadership", {{"event", "storage_stalled"}});
        } else {
            logging::info("storage answers again", {{"event", "storage_well"}});
        }
    };
    events.lost_log = [](const ServerId& member) {
        logging::error("member lost acknowledged log entries, its vote is suspended until it has caught up",
                       {{"id", member}, {"event", "member_forgetful"}});
    };
    events.starved = [](const ServerId& leader) {
        logging::warn("the leader sends heartbeats and no entries, call conductor_transferLeader on it",
                      {{"leader", leader}, {"event", "starved"}});
    };
    events.vote_refused = [](const consensus::VoteRefused& refused) {
        logging::debug("vote refused",
                       {{"candidate", refused.candidate.id}, {"why", consensus::name_of(refused.why)}});
    };
    events.unreadable = [given_up = settings_.storage.give_up_unreadable](LogIndex index,
                                                                          const storage::StoreError& error) {
        if (given_up)
            return logging::error(
                "an entry of the log cannot be read and counts as lost, as storage.give-up-unreadable says",
                {{"index", index}, {"err", error.text}, {"event", "log_given_up"}});
        logging::warn("an entry of the log cannot be read, it is fetched again from the leader",
                      {{"index", index}, {"err", error.text}, {"event", "log_damaged"}});
    };
    events.store_failed = [this](const storage::StoreError& error) {
        logging::error("storage failed, leaving", {{"err", error.text}, {"event", "storage_failed"}});
        // Posted, because this runs inside a Raft step.
        boost::asio::post(core_, [this] { stop(exit_store_failed); });
    };
    return events;
}

void Daemon::replica_ready(const RaftAddress& address) {
    metrics_->started();
    admit_clients();
    supervisor_.ready();
    logging::info("OpConductor started");
    vote_question_->begin(*raft_node_, address, [this] { found_group([](const std::string&) {}); });
    if (expired_override_) override_expires(std::exchange(expired_override_, {}));
}

void Daemon::bootstrap_on_request(const control::OperatorDone& done) {
    vote_question_->allow_bootstrap([this, done](const std::string& refusal) {
        if (!refusal.empty()) return done(refusal);
        // The pause comes first, so that the new member does not stop a running sequencer before its election.
        control_->conductor().pause({}, [this, done](const std::string&) { found_group(done); });
    });
}

void Daemon::found_group(const control::OperatorDone& done) {
    const auto address = control_->readiness().advertised();
    logging::info("Bootstrapping raft consensus cluster with self", {{"addr", address}});
    consensus::Configuration self{{{ServerId{settings_.raft.server_id}, address, consensus::Suffrage::voter}}};
    raft_node_->bootstrap(std::move(self), [this, done](std::optional<consensus::RejectReason> refusal) {
        if (!refusal) {
            control_->conductor().pause({}, [](const std::string&) {});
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

// A second SIGINT or SIGTERM ends the process at once.
void Daemon::wait_for_signal() {
    signals_.async_wait([this](const auto& error, int number) {
        if (error) return;
        if (number == SIGHUP) {
            if (!stopping_) reload();
            return wait_for_signal();
        }
        if (stopping_) {
            logging::warn("second signal, exiting at once", {{"signal", number}});
            ::_exit(exit_failed);
        }
        stop(exit_ok);
        wait_for_signal();
    });
}

void Daemon::reload() {
    logging::info("reading the configuration again", {{"signal", "SIGHUP"}});
    if (reloader_) reloader_->reload([](const control::ReloadReport&) {});
}

// The control loop stops first, because it needs the other parts to transfer leadership. RPC follows, while
// Raft can still complete pending commits. Then Raft, the store and the Raft connections stop, and the plugins
// last.
void Daemon::stop(int code) {
    if (stopping_) return;
    stopping_ = true;
    if (reloader_) reloader_->stop();
    exit_code_ = code;
    supervisor_.stopping();
    logging::info("stopping OpConductor");
    if (code == exit_store_failed) {
        end_within(failed_store_limit, code);
        return control_over();
    }
    end_within(stop_limit, exit_failed);
    control_->shut_down([this] { control_over(); });
}

void Daemon::control_over() {
    flashblocks_.stop();
    if (!server_) return rpc_stopped();
    boost::asio::co_spawn(net_.next(), server_->stop(), [this](const std::exception_ptr&) {
        logging::info("Stopped RPC server");
        boost::asio::post(core_, [this] { rpc_stopped(); });
    });
}

void Daemon::rpc_stopped() {
    // A thread that hangs in a disk call is abandoned; run() then exits without destructors.
    if (opener_ && !opener_->stop(store_close_limit)) runs_on_ = true;
    control_->stop([this] { control_stopped(); });
}

void Daemon::control_stopped() {
    store_.reset();  // if Raft never started
    if (raft_node_ && !raft_node_->stop(store_close_limit)) runs_on_ = true;
    if (!links_) return group_left();
    boost::asio::co_spawn(core_, leave_group(), [this](const std::exception_ptr&) { group_left(); });
}

boost::asio::awaitable<void> Daemon::leave_group() {
    co_await expiry_tasks_.stop();
    co_await vote_question_->stop();
    co_await links_->stop();
}

void Daemon::group_left() {
    plugins_->close([this](bool all_ended) {
        runs_on_ = runs_on_ || !all_ended;
        if (!metrics_server_) return end();
        boost::asio::co_spawn(net_.next(), metrics_server_->stop(), [this](const std::exception_ptr&) {
            boost::asio::post(core_, [this] { end(); });
        });
    });
}

void Daemon::end() {
    logging::info("OpConductor stopped");
    signals_.cancel();
    supervisor_.end();
    work_.reset();
    core_.stop();
}

}  // namespace conductor::daemon
