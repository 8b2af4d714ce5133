// One thread that runs alarms, such as the deadlines of all plugin workers. An alarm delays all others. It
// must not own the TimerThread, which cannot be destroyed on its own thread. Any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

namespace conductor::plugin {

/// From now on the threads of start_thread() block all signals except their own faults. This is only for the
/// daemon, because a program that a plugin starts inherits the mask.
void keep_signals_from_threads();
/// Throws std::system_error if the limit of tasks is reached.
[[nodiscard]] std::thread start_thread(std::function<void()> work);

class TimerThread {
public:
    using Time = std::chrono::steady_clock::time_point;
    /// Returns the time of its next run, or `never`.
    using Alarm = std::function<Time()>;
    static constexpr Time never = Time::max();

    TimerThread();
    ~TimerThread();
    TimerThread(const TimerThread&) = delete;
    TimerThread& operator=(const TimerThread&) = delete;

    void at(Time when, Alarm alarm);

private:
    void run();

    std::mutex mutex_;
    std::condition_variable changed_;
    std::multimap<Time, Alarm> alarms_;
    bool ended_{false};
    std::thread thread_;
};

}  // namespace conductor::plugin
