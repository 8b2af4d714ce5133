// One thread that runs the deadline alarms of all plugin workers. An alarm must be short and must not block. It
// must not own the TimerThread, which cannot be destroyed on its own thread. Any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

namespace conductor::plugin {

/// Starts a thread that blocks all signals except its own faults. The main thread handles the others.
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
