// Signals and the order of shutdown (docs/design/process.md#shutdown).
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>

#include "core/conductor/rpc/pending.hpp"
#include "core/daemon/daemon.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr auto store_close_limit = 3s;
// After a failure of the store the process must exit within 5 s, even if other parts hang.
constexpr auto failed_store_limit = 4s;
constexpr auto stop_limit = 15s;

// Never destroyed, because it also limits the destructors.
plugin::TimerThread& exit_timer() {
    static auto& timer = *new plugin::TimerThread;
    return timer;
}

/// Exits with `code` after `limit`, so that a shutdown cannot hang.
void exit_after(std::chrono::seconds limit, int code) {
    exit_timer().at(std::chrono::steady_clock::now() + limit, [limit, code]() -> plugin::TimerThread::Time {
        logging::error("shutdown took too long, exiting", {{"limit", limit}});
        ::_exit(code);
    });
}

}  // namespace

void Daemon::prepare_stop() {
    exit_timer();  // starts its thread, which a process at its limit of tasks could not do
    wait_for_signal();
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

// The control loop stops first, because it needs the other parts to transfer leadership.
void Daemon::stop(int code) {
    if (stopping_) return;
    stopping_ = true;
    if (reloader_) reloader_->stop();
    renewals_.stop();
    exit_code_ = code;
    service_manager_.stopping();
    logging::info("stopping OpConductor");
    const auto stop_the_rest = [this] {
        asio::co_spawn(core_, stop_parts(), [this](const std::exception_ptr& failure) {
            if (failure) std::rethrow_exception(failure);
            core_.stop();
        });
    };
    if (code == exit_store_failed) {
        exit_after(failed_store_limit, code);
        return stop_the_rest();
    }
    exit_after(stop_limit, exit_failed);
    control_->member().shut_down(stop_the_rest);
}

// After a failed start some parts do not exist. A thread that hangs in a disk call or in a plugin is abandoned;
// run() then exits without destructors.
asio::awaitable<void> Daemon::stop_parts() {
    co_await start_task_.stop();
    co_await public_watch_.stop();
    if (announcer_) co_await announcer_->stop();
    reports_.stop();
    if (relay_) {
        logging::info("stopping flashblocks handler");
        relay_->stop();
    }
    if (server_) {  // before Raft, which completes the pending commits
        co_await asio::co_spawn(net_.next(), server_->stop(), asio::use_awaitable);
        logging::info("Stopped RPC server");
    }
    if (opener_ && !opener_->stop(store_close_limit)) thread_stuck_ = true;
    co_await control_->stop();  // before Raft, which its tasks call

    if (raft_node_ && !raft_node_->stop(store_close_limit)) thread_stuck_ = true;
    if (links_) co_await links_->stop();

    const rpc::Pending<bool> plugins_closed{core_.get_executor()};
    plugins_->close([plugins_closed](bool ended) { plugins_closed.give(ended); });
    const auto all_ended = co_await plugins_closed.wait();
    if (all_ended != true) thread_stuck_ = true;

    if (metrics_server_) co_await asio::co_spawn(net_.next(), metrics_server_->stop(), asio::use_awaitable);
    logging::info("OpConductor stopped");
    signals_.cancel();
    service_manager_.end();
}

}  // namespace conductor::daemon
