#include "core/daemon/daemon.hpp"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <csignal>
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr unsigned net_threads = 2;
constexpr unsigned worker_threads = 1;
constexpr auto gauge_interval = 1s;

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
      payloads_{*metrics_, make_hash_check(), side_.next()},
      rpc_observer_{*metrics_, rpc_log_},
      commits_{committer(), rpc_observer_, commit_rules(settings_.values),
               std::bind_front(&PayloadWatch::refused, &payloads_)} {}

HashCheck* Daemon::make_hash_check() {
    return settings_.values.text("commit.check-hash") == "off" ? nullptr : &hash_check_.emplace(raft_gate_);
}

control::Committer& Daemon::committer() {
    if (settings_.values.text("commit.check-hash") != "async") return raft_gate_;
    return *hash_check_;
}

Daemon::~Daemon() {
    for (auto* threads : {&net_, &lane_, &side_, &workers_}) {
        threads->stop();
        threads->join();
    }
}

int Daemon::run() {
    start_task_.spawn(core_.get_executor(), start());
    const auto keep_running = boost::asio::make_work_guard(core_);
    core_.run();
    if (failure_ && opener_ && !thread_stuck_) opener_->remove_unused_directory();
    // As in op-conductor, the last log line gives the reason.
    if (failure_) logging::crit("Application failed", {{"message", failure_->text}});
    if (thread_stuck_) {
        std::fflush(nullptr);
        ::_exit(exit_code_);  // destructors would free objects that the stuck thread uses
    }
    return exit_code_;
}

void Daemon::update_gauges() {
    control_->update_gauges();
    if (raft_node_) payloads_.look(*raft_node_);
    gauge_timer_.expires_after(gauge_interval);
    gauge_timer_.async_wait([this](const auto& error) {
        if (!error) update_gauges();
    });
}

// One line for `systemctl status`.
std::string Daemon::status() {
    if (!control_) return "starting";
    const auto& loop = control_->member().loop();
    const auto waits_for = control_->member().readiness().not_ready();
    std::string out = raft_gate_.holds_lease() ? "leads" : "follows";
    if (loop.paused()) out += ", paused";
    if (loop.leader_overridden()) out += ", overridden";
    out += loop.sequencer_healthy() ? ", sequencer healthy" : ", sequencer not healthy";
    if (!shortages_.last_seen().empty()) out += "; out of " + shortages_.last_seen();
    if (!waits_for.empty()) out += "; not ready: " + waits_for;
    return out;
}

void Daemon::reload() {
    logging::info("reading the configuration again", {{"signal", "SIGHUP"}});
    if (reloader_) reloader_->reload([](const control::ReloadReport&) {});
}

}  // namespace conductor::daemon
