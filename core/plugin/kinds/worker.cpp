#include "core/plugin/kinds/worker.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <utility>
#include <vector>

#include "core/lib/resources/resources.hpp"
#include "core/plugin/process/process_guard.hpp"

namespace conductor::plugin {

CallFrame::CallFrame(std::chrono::nanoseconds limit)
    : conductor_call{}, deadline_{std::chrono::steady_clock::now() + limit} {
    size = sizeof(conductor_call);
    // On failure -1, which the ABI defines as "none".
    cancel_fd = open_or_use_spare([] { return ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); });
    deadline_ns = static_cast<std::uint64_t>(deadline_.time_since_epoch().count());
    cancelled = &CallFrame::is_cancelled;
    error = error_text_.sink();
}

CallFrame::~CallFrame() {
    if (cancel_fd >= 0) ::close(cancel_fd);
}

void CallFrame::cancel() noexcept {
    if (cancelled_.exchange(true)) return;
    if (cancel_fd >= 0) ::eventfd_write(cancel_fd, 1);
}

std::int32_t CallFrame::is_cancelled(const conductor_call* call) {
    const auto& frame = *static_cast<const CallFrame*>(call);
    return frame.cancelled_ || std::chrono::steady_clock::now() >= frame.deadline_ ? 1 : 0;
}

const char* to_text(CallOutcome outcome) noexcept {
    switch (outcome) {
        case CallOutcome::finished:
            return "finished";
        case CallOutcome::late:
            return "no answer in time";
        case CallOutcome::busy:
            return "its previous call is still running";
        case CallOutcome::stopped:
            return "stopped";
        case CallOutcome::no_thread:
            return "it has no thread, because the task limit (TasksMax) is exhausted";
    }
    return "";
}

// Shared with the thread, so that it outlives the PluginWorker if the thread is stuck.
struct WorkerState {
    WorkerState(Post to_core, CrashLabel crash_label, WorkerLimits bounds)
        : post{std::move(to_core)}, label{std::move(crash_label)}, limits{bounds} {}

    const Post post;
    const CrashLabel label;
    const WorkerLimits limits;

    std::mutex mutex;
    std::condition_variable changed;
    std::shared_ptr<Job> pending;
    std::shared_ptr<Job> running;
    std::vector<std::function<void()>> waiters;  ///< callbacks of when_free()
    TimerThread::Time alarm_at{TimerThread::never};
    bool closing{false};    ///< the PluginWorker is being destroyed
    bool finishing{false};  ///< finish() has submitted the final call

    // Posts the outcome of `job`. Returns false if an outcome was posted before.
    bool settle(const std::shared_ptr<Job>& job, CallOutcome outcome) const {
        if (job->settled_.exchange(true)) return false;
        post([job, outcome] { job->deliver(outcome); });
        return true;
    }

    // All calls of a worker share one alarm. Usually the call for which it was set has long returned.
    TimerThread::Time on_alarm(TimerThread::Time due) {
        const std::scoped_lock lock{mutex};
        if (due != alarm_at) return TimerThread::never;  // an earlier one has been set since
        alarm_at = TimerThread::never;
        for (const auto& job : {running, pending})
            if (job) alarm_at = std::min(alarm_at, check_deadline(job));
        return alarm_at;
    }
    // Returns the time of the next check. At the deadline the call is reported as late before the plugin is
    // cancelled, so that the plugin's reaction cannot count as a result.
    TimerThread::Time check_deadline(const std::shared_ptr<Job>& job) {
        const auto now = std::chrono::steady_clock::now();
        const auto deadline = job->frame.deadline();
        if (now < deadline) return deadline;
        (void)settle(job, CallOutcome::late);
        job->frame.cancel();
        return TimerThread::never;
    }

    void work() {
        use_alternate_stack();
        std::unique_lock lock{mutex};
        while (true) {
            changed.wait(lock, [&] { return pending || closing; });
            if (!pending) return;
            running = std::exchange(pending, nullptr);
            const auto job = running;
            lock.unlock();
            // On an overloaded machine a call may time out before it starts. It is then skipped.
            const bool wanted = !job->settled_;
            const CrashScope scope{label, job->call_name};
            if (wanted) {
                job->run();
                verify_descriptors(label, job->call_name);
            }
            lock.lock();
            running = nullptr;
            if (!pending)
                for (auto& free : std::exchange(waiters, {})) post(std::move(free));
            // `running` is cleared first, so that the callback can submit the next call.
            (void)settle(job, CallOutcome::finished);
            changed.notify_all();
            lock.unlock();
            if (wanted) restore_handlers(label, job->call_name);  // does not delay the result
            lock.lock();
        }
    }
};

PluginWorker::PluginWorker(std::shared_ptr<TimerThread> timer, Post post, CrashLabel label, WorkerLimits limits)
    : timer_{std::move(timer)},
      state_{std::make_shared<WorkerState>(std::move(post), std::move(label), limits)} {
    try {
        worker_ = start_thread([state = state_] { state->work(); });
    } catch (const std::system_error&) {
        return;  // each call reports it
    }
}

PluginWorker::~PluginWorker() {
    if (!worker_.joinable()) return;
    std::unique_lock lock{state_->mutex};
    state_->closing = true;
    for (const auto& job : {state_->pending, state_->running}) {
        if (!job) continue;
        job->frame.cancel();
        (void)state_->settle(job, CallOutcome::stopped);
    }
    state_->pending = nullptr;
    state_->changed.notify_all();
    const bool idle = state_->changed.wait_for(lock, state_->limits.grace, [this] { return !state_->running; });
    lock.unlock();
    if (idle) {
        worker_.join();
    } else {
        worker_.detach();
    }
}

void PluginWorker::submit(std::shared_ptr<Job> job) {
    std::unique_lock lock{state_->mutex};
    if (state_->finishing) return (void)state_->settle(job, CallOutcome::stopped);
    if (state_->running || state_->pending) return (void)state_->settle(job, CallOutcome::busy);
    enqueue(std::move(job), std::move(lock));
}

void PluginWorker::finish(std::shared_ptr<Job> job) {
    std::unique_lock lock{state_->mutex};
    if (std::exchange(state_->finishing, true)) return (void)state_->settle(job, CallOutcome::stopped);
    if (state_->running) state_->running->frame.cancel();
    if (state_->pending) (void)state_->settle(state_->pending, CallOutcome::stopped);
    enqueue(std::move(job), std::move(lock));
}

void PluginWorker::when_free(std::function<void()> free) {
    const std::scoped_lock lock{state_->mutex};
    if (!state_->running && !state_->pending) return state_->post(std::move(free));
    state_->waiters.push_back(std::move(free));
}

void PluginWorker::enqueue(std::shared_ptr<Job> job, std::unique_lock<std::mutex> lock) {
    if (!worker_.joinable()) return (void)state_->settle(job, CallOutcome::no_thread);
    const auto deadline = job->frame.deadline();
    state_->pending = std::move(job);
    const bool needs_earlier_alarm = deadline < state_->alarm_at;
    if (needs_earlier_alarm) state_->alarm_at = deadline;
    lock.unlock();
    state_->changed.notify_all();
    if (!needs_earlier_alarm) return;
    timer_->at(deadline, [state = std::weak_ptr{state_}, due = deadline]() mutable {
        const auto alive = state.lock();
        if (alive) due = alive->on_alarm(due);
        return alive ? due : TimerThread::never;
    });
}

void PluginWorker::cancel() {
    const std::scoped_lock lock{state_->mutex};
    if (state_->running) state_->running->frame.cancel();
    if (state_->pending) state_->pending->frame.cancel();
}

bool PluginWorker::busy() const {
    const std::scoped_lock lock{state_->mutex};
    return state_->running || state_->pending;
}

bool PluginWorker::hangs() const {
    const std::scoped_lock lock{state_->mutex};
    return state_->running &&
           std::chrono::steady_clock::now() - state_->limits.stuck > state_->running->frame.deadline();
}

}  // namespace conductor::plugin
