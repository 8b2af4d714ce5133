#include "core/plugin/common/timer_thread.hpp"

#include <atomic>
#include <csignal>

namespace conductor::plugin {

namespace {
std::atomic<bool> threads_block_signals{false};
}

void keep_signals_from_threads() {
    threads_block_signals = true;
}

std::thread start_thread(std::function<void()> work) {
    if (!threads_block_signals) return std::thread{std::move(work)};
    sigset_t blocked;
    ::sigfillset(&blocked);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) ::sigdelset(&blocked, fault);
    struct Restore {
        sigset_t before{};
        ~Restore() { ::pthread_sigmask(SIG_SETMASK, &before, nullptr); }  // also if no thread can be started
    } restore;
    ::pthread_sigmask(SIG_SETMASK, &blocked, &restore.before);
    return std::thread{std::move(work)};
}

TimerThread::TimerThread() {
    thread_ = start_thread([this] { run(); });
}

TimerThread::~TimerThread() {
    {
        const std::scoped_lock lock{mutex_};
        ended_ = true;
    }
    changed_.notify_one();
    thread_.join();
}

void TimerThread::at(Time when, Alarm alarm) {
    bool earliest = false;
    {
        const std::scoped_lock lock{mutex_};
        earliest = alarms_.empty() || when < alarms_.begin()->first;
        alarms_.emplace(when, std::move(alarm));
    }
    if (earliest) changed_.notify_one();  // for a later alarm the thread wakes up early enough anyway
}

void TimerThread::run() {
    std::unique_lock lock{mutex_};
    while (!ended_) {
        if (alarms_.empty()) {
            changed_.wait(lock);
            continue;
        }
        const auto next = alarms_.begin()->first;
        if (std::chrono::steady_clock::now() < next) {
            changed_.wait_until(lock, next);
            continue;
        }
        auto alarm = alarms_.extract(alarms_.begin());
        lock.unlock();
        const auto again = alarm.mapped()();
        if (again == never) alarm = {};  // destroyed without the lock: its captures may call at()
        lock.lock();
        if (again == never) continue;
        alarm.key() = again;
        alarms_.insert(std::move(alarm));
    }
}

}  // namespace conductor::plugin
