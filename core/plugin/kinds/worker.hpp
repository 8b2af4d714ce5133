// The worker thread of one plugin instance. It runs one call at a time, each with a deadline. The core thread
// submits a call and gets a callback without waiting. A late call is cancelled and its result is dropped; the
// job owns all data that the call may still use. Threads are never killed. Once a call has returned, however
// late, the worker serves the next one (docs/design/plugin-contract.md#time-limits).
#pragma once

#include <conductor/plugin.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

#include "core/plugin/common/text.hpp"
#include "core/plugin/common/timer_thread.hpp"
#include "core/plugin/process/crash.hpp"

namespace conductor::plugin {

/// Schedules a function on the core thread. Any thread.
using Post = std::function<void(std::function<void()>)>;

/// The host's implementation of `conductor_call`: deadline, cancellation and error text.
class CallFrame : public conductor_call {
public:
    explicit CallFrame(std::chrono::nanoseconds limit);
    ~CallFrame();
    CallFrame(const CallFrame&) = delete;
    CallFrame& operator=(const CallFrame&) = delete;

    /// Any thread. Cannot be undone.
    void cancel() noexcept;
    [[nodiscard]] std::chrono::steady_clock::time_point deadline() const noexcept { return deadline_; }
    [[nodiscard]] const std::string& error_text() const noexcept { return error_text_.text(); }

private:
    static std::int32_t is_cancelled(const conductor_call* call);

    std::chrono::steady_clock::time_point deadline_;
    std::atomic<bool> cancelled_{false};
    BoundedText error_text_{error_bound};
};

/// How a call ended.
enum class CallOutcome : std::uint8_t {
    finished,   ///< returned in time
    late,       ///< cancelled at its deadline; a later result is dropped
    busy,       ///< not started: the previous call is still running
    stopped,    ///< not started or abandoned: the worker is shutting down
    no_thread,  ///< not started: the worker could not get a thread
};
[[nodiscard]] const char* to_text(CallOutcome outcome) noexcept;

/// One call. It stays alive until the worker thread has finished with it.
class Job {
public:
    Job(std::chrono::nanoseconds limit, const char* name) : frame{limit}, call_name{name} {}
    virtual ~Job() = default;
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;

    virtual void run() = 0;                         ///< on the worker
    virtual void deliver(CallOutcome outcome) = 0;  ///< exactly once, through Post

    CallFrame frame;
    const char* call_name;  ///< name of the call, a constant

private:
    friend struct WorkerState;
    std::atomic<bool> settled_{false};  ///< the thread that sets it delivers the outcome
};

struct WorkerState;

struct WorkerLimits {
    /// The destructor waits so long for a cancelled call.
    std::chrono::milliseconds grace{50};
    /// A call that still runs so long after its deadline is reported as hanging.
    std::chrono::nanoseconds stuck{std::chrono::seconds{5}};
};

class PluginWorker {
public:
    /// All workers share `timer`. `label` identifies the instance in a crash report.
    PluginWorker(std::shared_ptr<TimerThread> timer, Post post, CrashLabel label, WorkerLimits limits = {});
    /// Cancels the running call. Joins the thread, or detaches it if it is stuck.
    ~PluginWorker();
    PluginWorker(const PluginWorker&) = delete;
    PluginWorker& operator=(const PluginWorker&) = delete;

    /// From any thread. `job` is delivered exactly once.
    void submit(std::shared_ptr<Job> job);
    /// Submits the final call. Cancels the running call and starts `job`
    /// when that has returned; the wait counts towards the job's deadline. Later calls are rejected.
    void finish(std::shared_ptr<Job> job);
    /// Posts `free` once when no call is running, before the result of the current call. If that call hangs,
    /// `free` is never posted.
    void when_free(std::function<void()> free);
    /// Cancels the running call. Its result is still delivered.
    void cancel();
    [[nodiscard]] bool busy() const;
    /// See WorkerLimits::stuck.
    [[nodiscard]] bool hangs() const;

private:
    void enqueue(std::shared_ptr<Job> job, std::unique_lock<std::mutex> lock);

    std::shared_ptr<TimerThread> timer_;
    std::shared_ptr<WorkerState> state_;
    std::thread worker_;
};

}  // namespace conductor::plugin
