// The daemon registers its RPC methods, opens the RPC port, and decides when clients are admitted.
#include <sys/resource.h>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <filesystem>
#include <utility>

#include "core/conductor/rpc/conductor_methods.hpp"
#include "core/conductor/rpc/operator_methods.hpp"
#include "core/conductor/rpc/status_methods.hpp"
#include "core/daemon/daemon.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/bindings/node_admin.hpp"
#include "core/opstack/bindings/node_call_facts.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/opstack/bindings/proxy_log.hpp"
#include "core/tools/cluster_view/disclosure.hpp"
#include "core/tools/cluster_view/failed_diagnosis.hpp"

namespace conductor::daemon {

namespace {

/// This member first, then the conductors of `peers.rpc`.
std::vector<cluster_view::Contact> page_contacts(const config::Settings& settings, std::uint16_t port,
                                                 const peer_status::AddressBook& book, const Locks& locks) {
    http::Url own{settings.rpc.addr, port, "/", {}};
    if (own.host.empty() || own.host == "0.0.0.0") own.host = "127.0.0.1";
    if (own.host == "::") own.host = "::1";
    std::vector<cluster_view::Contact> contacts;
    contacts.push_back(
        {settings.raft.server_id, {own, nullptr, {locks.credentials(), settings.raft.server_id, true}}});
    for (auto& peer : book.listed()) {
        if (!peer.token.empty()) peer.url.authorization = "Bearer " + peer.token;
        contacts.push_back({peer.member.id.text(), {peer.url, peer.trust, peer.access}});
    }
    return contacts;
}

boost::asio::awaitable<std::string> page_or_error(cluster_view::LivePage& page, auth::Reader reader) {
    try {
        co_return co_await page.html(std::move(reader));
    } catch (const std::exception& error) {
        cluster_view::log_failed_diagnosis(error);
    }
    co_return std::string{
        "<!doctype html><title>conductord</title><p>The diagnosis has failed; see this member's log."};
}

constexpr std::size_t uncounted_answer = std::size_t{64} << 10U;

/// With full transactions, the JSON of a block is about three times the JSON of its commit.
std::size_t answer_limit(const config::Settings& settings) {
    return 3 * rpc_server_options(settings.rpc).largest_body;
}

/// On Linux each thread has its own nice value.
boost::asio::any_io_executor with_low_priority(boost::asio::any_io_executor thread) {
    boost::asio::post(thread, [] {
        const auto id = static_cast<id_t>(::gettid());
        static_cast<void>(::setpriority(PRIO_PROCESS, id, ::getpriority(PRIO_PROCESS, id) + 10));
    });
    return thread;
}

std::string as_it_is(const std::string& json) {
    return json;
}

/// Runs a method without parameters, and lets `cut` take out of its answer what the caller may not read.
boost::asio::awaitable<rpc::Answer> disclosed(rpc::Params params, auth::Reader reader,
                                              boost::asio::awaitable<rpc::Answer> asking,
                                              std::string (*cut)(const auth::Reader&, std::string_view)) {
    if (const auto none = rpc::decode_params<>(params); !none) co_return none.error();
    const auto answer = co_await std::move(asking);
    if (!answer) co_return answer;
    co_return cut(reader, *answer);
}

rpc::Answer bootstrap_response(const std::string& error) {
    if (!error.empty()) return rpc::application_error(error);
    return std::string{"null"};
}

}  // namespace

Daemon::Started Daemon::start_rpc() {
    auto& member = control_->member();
    const auto& loop = member.loop();
    rpc::add_read_methods(
        methods_, raft_gate_, loop, [&member] { return member.denies_leadership(); },
        [this] { return !raft_gate_.knows_membership(); });
    rpc::add_commit_method(methods_, commits_);
    rpc::add_control_methods(methods_, member.orders(), loop);
    rpc::add_cluster_methods(methods_, control_->cluster_admin(), settings_.compat_go);
    rpc::add_status_methods(methods_, *control_);
    add_conductorctl_methods();
    if (settings_.values.flag("rpc.enable-admin")) {
        rpc::add_reload_method(methods_, *reloader_);
        rpc::add_config_method(methods_, context_.effective);
        rpc::add_reset_method(methods_, control_->cluster_admin());
    } else if (!settings_.compat_go) {
        // Only a reset ends this standstill, and enabling the admin API would need a restart of every member.
        rpc::add_reset_method(
            methods_, control_->cluster_admin(), [this](const std::function<void(bool)>& done) {
                control_->report([done](const report::Report& state) { done(serves_reset(state)); });
            });
    }
    const auto answers = std::make_shared<http::MemoryBudget>(2 * answer_limit(settings_), uncounted_answer);
    const auto answer_thread = with_low_priority(side_.next());
    if (auto added = add_proxy(answer_thread, answers); !added) return added;
    rpc_log_.on_change([this](std::string method, std::string params, std::string by) {
        boost::asio::post(core_,
                          [this, method = std::move(method), params = std::move(params), by = std::move(by)] {
                              auto& history = control_->member().history();
                              if (opstack::stops_sequencer(method, params)) history.sequencer_stopped_by(by);
                              history.operator_call(method, params, by);
                          });
    });
    rpc::add_server_methods(methods_, version_);
    rpc_observer_.create_series(methods_.names());
    opstack::log_namespaces(methods_.names());

    auto options = route_options(settings_, version_);
    options.for_odd_commits = with_low_priority(side_.next());
    options.for_large_calls = with_low_priority(side_.next());
    options.batches.answer_bytes = answer_limit(settings_);
    options.for_answers = answer_thread;
    options.not_caught_up = [&member] { return member.readiness().not_caught_up(); };
    options.auth = locks_.auth();
    options.tls = locks_.tls();
    options.public_access = public_watch_.access();
    options.commit_refused = std::bind_front(&member::Member::caller_refused, &member);
    options.callers = locks_.callers();
    if (settings_.values.flag("rpc.status-page"))
        options.status_page = [this](auth::Reader reader) { return page_or_error(*page_, std::move(reader)); };
    routes_.emplace(rpc::Routes::Parts{methods_, commits_, member.readiness(), loop, rpc_observer_},
                    std::move(options));
    logging::info("starting JSON-RPC server");
    auto server_options = rpc_server_options(settings_.rpc);
    server_options.max_connections = descriptor_plan(settings_).rpc;
    server_options.answers = answers;
    server_options.lane = lane_.next();
    server_options.tls = locks_.tls();
    server_.emplace([this] { return net_.next(); }, *routes_, rpc_observer_, std::move(server_options));
    const auto port = server_->bind();
    if (!port) return ErrorText{"failed to start: failed to start JSON-RPC server: " + port.error().text};
    logging::info("Started RPC server",
                  {{"endpoint", "http://" + settings_.rpc.addr + ":" + std::to_string(*port)}});
    control_->rpc_bound(*port);
    const auto contacts = page_contacts(settings_, *port, control_->peer_watch().book(), locks_);
    page_.emplace(contacts, locks_.credentials());
    announcer_.emplace(Announcer::Dependencies{core_.get_executor(),
                                               answer_thread,
                                               settings_,
                                               *plugins_,
                                               member.history(),
                                               control_->saved_state(),
                                               [this] { return raft_node_.has_value(); },
                                               *metrics_,
                                               {.contacts = contacts, .credentials = locks_.credentials()},
                                               std::bind_front(&Daemon::gather_reports, this)});
    std::error_code ignored;
    admit_clients_after(std::filesystem::exists(settings_.raft.data_directory(), ignored) ? recovery_wait
                                                                                          : first_start_wait);
    return {};
}

void Daemon::report(std::function<void(report::Report)> done) {
    control_->report([this, done = std::move(done)](report::Report state) {
        if (relay_) state.relay_connected = relay_->builder_connected();
        locks_.fill(state);
        reload_state_.fill(state);
        state.payloads.keeps_unknown_keys = true;
        if (raft_node_) payloads_.fill(*raft_node_, state);
        state.exhausted = shortages_.last_seen();
        announcer_->fill(state);
        done(std::move(state));
    });
}

void Daemon::gather_reports(const ReportExchange::Done& done) {
    control_->peers([this, done](const peer_status::View& view) {
        std::vector<ServerId> others;
        for (const auto& row : view.rows)
            if (row.known || !row.asked) others.push_back(row.member.id);
        reports_.gather(std::move(others), done);
    });
}

// `conductor_status` returns everything that conductorctl shows about one member, and `conductor_clusterStatus`
// the same of all members that report to this one. `conductor_bootstrap` creates a cluster without a restart.
void Daemon::add_conductorctl_methods() {
    opstack::add_node_admin_method(methods_, node_admin());
    const auto readers = rpc::Access::read(auth::Role::monitor | auth::Role::member);
    methods_.add_with_caller(
        "conductor_status", readers, [this](const rpc::Params& params, const rpc::Caller& caller) {
            auto asking = rpc::answer_from_callback(std::bind_front(&Daemon::report, this), &report::to_json);
            return disclosed(params, caller.pass.reader(), std::move(asking), &cluster_view::report_for);
        });
    const auto gather = std::bind_front(&Daemon::gather_reports, this);
    methods_.add_with_caller(
        "conductor_clusterStatus", readers, [gather](const rpc::Params& params, const rpc::Caller& caller) {
            return disclosed(params, caller.pass.reader(), rpc::answer_from_callback(gather, &as_it_is),
                             &cluster_view::reports_for);
        });
    const auto config = [this](const auto& done) {
        boost::asio::post(core_, [this, done] { done(reloader_->options_in_effect()); });
    };
    methods_.add<>("conductor_config", rpc::Access::read(auth::Role::monitor),
                   [config] { return rpc::answer_from_callback(config, &as_it_is); });
    const auto bootstrap = [this](const control::OperatorDone& done) {
        boost::asio::post(core_, [this, done] { control_->member().bootstrap(done); });
    };
    methods_.add<>("conductor_bootstrap", rpc::operator_only,
                   [bootstrap] { return rpc::answer_from_callback(bootstrap, &bootstrap_response); });
}

opstack::NodeAdmin Daemon::node_admin() {
    const auto facts = [this] {
        auto found = opstack::node_call_facts(control_->member());
        found.admin_enabled = settings_.values.flag("rpc.enable-admin");
        found.needs_probe = found.needs_probe && opstack::can_probe_override(settings_);
        return found;
    };
    return {control_->node_calls(), facts, node_probes_,
            std::bind_front(&ControlRuntime::post_stored, &*control_)};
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

Daemon::Started Daemon::add_proxy(const boost::asio::any_io_executor& thread,
                                  std::shared_ptr<http::MemoryBudget> answers) {
    const auto nodes = opstack::proxied_nodes(settings_);
    if (settings_.witness)
        upstream_ = std::make_unique<rpc::NoUpstream>();
    else if (nodes)
        upstream_ = std::make_unique<rpc::NodeUpstream>(
            thread, *nodes, std::move(answers), descriptor_plan(settings_).proxy, answer_limit(settings_));
    if (!settings_.values.flag("rpc.enable-proxy")) return {};
    const auto leads = [this] { return !settings_.witness && acts_as_leader(); };
    const auto added = upstream_ ? rpc::add_proxied_methods(methods_, settings_.values.list("proxy.methods"),
                                                            {leads, *upstream_})
                                 : Result<void, ErrorText>{nodes.error()};
    if (!added) return ErrorText{"failed to setup: failed to initialize rpc server: " + added.error().text};
    return {};
}

}  // namespace conductor::daemon
