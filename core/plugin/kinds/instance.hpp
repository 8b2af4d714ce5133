// One configured instance of a plugin. It is created, started, called and stopped on its own worker thread. The
// core thread submits calls and gets callbacks; nothing here blocks. All data that an abandoned call may use
// lives until that call returns. Only the wrappers of the plugin kinds use call().
#pragma once

#include <conductor/services.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>

#include "core/lib/base/result.hpp"
#include "core/plugin/kinds/worker.hpp"
#include "core/plugin/loading/options.hpp"
#include "core/plugin/loading/registry.hpp"
#include "core/plugin/services/ports.hpp"
#include "core/plugin/services/services.hpp"

namespace conductor::plugin {

/// Why a call has no result.
struct CallError {
    CallOutcome outcome{CallOutcome::finished};  ///< if `finished`, the plugin itself returned `status`
    conductor_status status{CONDUCTOR_INTERNAL};
    std::string text;  ///< printable and without secrets
};

/// Maps an unknown error status to INTERNAL and an unknown success status to OK.
[[nodiscard]] conductor_status known_status(conductor_status status) noexcept;
[[nodiscard]] const char* status_name(conductor_status status) noexcept;

struct InstanceSpec {
    std::string name;
    LoadedPlugin plugin;
    OptionValues options;
    bool patient{false};  ///< see RemoteLibrary::create
};

/// Which thread runs a status query of a driver with CONDUCTOR_CONCURRENT_QUERIES: a number below
/// `query_lanes`. Empty for any other call.
using QueryLane = std::optional<std::size_t>;
inline constexpr std::size_t query_lanes = 4;

class Instance {
public:
    using Limit = std::chrono::nanoseconds;

    Instance(InstanceSpec spec, Ports ports, const std::shared_ptr<TimerThread>& timer, const Post& post,
             WorkerLimits limits = {});
    /// Without a prior close(), the plugin is neither stopped nor destroyed, and its services are leaked.
    ~Instance() = default;
    Instance(const Instance&) = delete;
    Instance& operator=(const Instance&) = delete;

    /// Creates and starts the plugin. Call once. If the plugin fails or its tables are invalid, it is destroyed
    /// and `done` gets the error.
    void open(Limit limit, std::function<void(Result<void, CallError>)> done);
    /// Cancels the running call, then stops and destroys the plugin. `done` is always called. If the running
    /// call does not return, the plugin is not stopped and `ended` is false. Later calls are rejected.
    void close(Limit limit, std::function<void(bool ended)> done);
    /// Cancels the running call in the same way as its deadline.
    void cancel() { worker_->cancel(); }
    /// See PluginWorker::when_free.
    void when_free(std::function<void()> free) { worker_->when_free(std::move(free)); }
    /// Exchanges the plugins of two instances with the same name. References to this object stay valid and
    /// reach the other plugin from the next call on.
    void swap(Instance& other) noexcept;

    [[nodiscard]] const std::string& name() const noexcept { return state_->services->name(); }
    [[nodiscard]] const Descriptor& descriptor() const noexcept { return state_->services->descriptor(); }
    [[nodiscard]] const Library* library() const noexcept { return state_->plugin.library; }
    [[nodiscard]] const HostServices& services() const noexcept { return *state_->services; }
    /// True while the plugin is open and accepts queries next to its other calls.
    [[nodiscard]] bool concurrent_queries() const { return state_->concurrent_queries && !closing_; }
    /// Null if the plugin runs in this process.
    [[nodiscard]] const RemoteLibrary* remote() const noexcept { return state_->plugin.remote.get(); }
    /// See RpcClient.
    [[nodiscard]] SteadyTime server_free_at() const { return state_->services->server_free_at(); }
    [[nodiscard]] bool busy() const { return worker_->busy(); }
    /// Whether a call hangs on any of its threads.
    [[nodiscard]] bool hangs() const;

    /// For the `work` of a call: the plugin's table with this id, beside that of its kind. Null if it has none.
    [[nodiscard]] std::function<const void*()> further_table(const char* id) const;

    /// The state that is shared with the worker thread.
    struct State {
        std::unique_ptr<HostServices> services;
        LoadedPlugin plugin;
        bool patient{false};
        const conductor_plugin* instance{nullptr};    ///< null before create and after destroy
        const void* table{nullptr};                   ///< function table of the plugin's kind
        std::atomic<bool> concurrent_queries{false};  ///< set after `table`
        std::shared_mutex in_use;  ///< shared by the calls, so that the plugin is not destroyed under a query
        ~State();
    };

    /// Runs `work(table, self, call, *value)` on the worker thread. If it succeeds in time, `done` gets
    /// `read(*value, status)`, otherwise a CallError. `read` and `done` run on the core thread.
    template <class Table, class Value, class Work, class Read, class Done>
    void call(const char* call_name, Limit limit, const std::shared_ptr<Value>& value, Work work, Read read,
              Done done, QueryLane lane = {}) {
        auto run = [value, work = std::move(work)](State& state,
                                                   const conductor_call& frame) -> conductor_status {
            const std::shared_lock lock{state.in_use};
            if (state.table == nullptr) return CONDUCTOR_INTERNAL;
            return work(*static_cast<const Table*>(state.table), state.instance->self, frame, *value);
        };
        auto deliver = [value, read, done = std::move(done)](conductor_status status, const CallError* error) {
            if (error != nullptr) return done(*error);
            done(read(*value, status));
        };
        submit(job(call_name, limit, std::move(run), std::move(deliver)), lane);
    }

private:
    template <class Work, class Done>
    class CallJob;
    template <class Work, class Done>
    [[nodiscard]] std::shared_ptr<Job> job(const char* call_name, Limit limit, Work work, Done done) const {
        return std::make_shared<CallJob<Work, Done>>(call_name, limit, state_, std::move(work),
                                                     std::move(done));
    }

    void submit(std::shared_ptr<Job> job, QueryLane lane);

    std::shared_ptr<State> state_;
    std::unique_ptr<PluginWorker> worker_;
    std::array<std::unique_ptr<PluginWorker>, query_lanes> query_workers_;  ///< only of a driver
    bool closing_{false};
};

template <class Work, class Done>
class Instance::CallJob final : public Job {
public:
    CallJob(const char* name, Limit limit, std::shared_ptr<State> state, Work work, Done done)
        : Job{limit, name},
          state_{std::move(state)},
          work_{std::move(work)},
          done_{std::make_unique<Done>(std::move(done))} {}

    void run() override {
        try {
            status_ = known_status(work_(*state_, static_cast<const conductor_call&>(frame)));
        } catch (...) {
            // The contract forbids exceptions, but a third-party plugin may still throw.
            status_ = CONDUCTOR_INTERNAL;
            threw_ = true;
        }
    }
    // The callback may own the instance. The worker may be the last to hold this job, and cannot destroy
    // itself.
    void deliver(CallOutcome outcome) override {
        const auto done = std::move(done_);
        if (outcome == CallOutcome::finished && status_ >= 0) return (*done)(status_, nullptr);
        CallError error{outcome, CONDUCTOR_TIMED_OUT, to_text(outcome)};
        if (outcome == CallOutcome::finished) {
            error.status = status_;
            error.text = threw_ ? "an exception left the plugin" : state_->services->clean(frame.error_text());
            if (error.text.empty()) error.text = std::string{"failed: "} + status_name(status_);
        }
        (*done)(error.status, &error);
    }

private:
    std::shared_ptr<State> state_;
    Work work_;
    std::unique_ptr<Done> done_;
    conductor_status status_{CONDUCTOR_INTERNAL};
    bool threw_{false};
};

}  // namespace conductor::plugin
