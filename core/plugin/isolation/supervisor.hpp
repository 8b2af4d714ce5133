// Keeps the process of one library running (docs/plugins.md#isolation). A thread of its own starts the process,
// reads its messages, ends it if it hangs or passes a limit, and starts it again with the same instances. Only
// the workers of these instances wait for answers, each until its deadline. The mutex is never held during a
// wait. Any thread.
#pragma once

#include <future>
#include <mutex>

#include "core/lib/base/live.hpp"
#include "core/plugin/isolation/messages.hpp"
#include "core/plugin/isolation/process.hpp"

namespace conductor::plugin::isolation {

class Supervisor {
public:
    /// `id` names the library in the log.
    Supervisor(Launch launch, std::string id, std::shared_ptr<PluginLog> log);

    /// The work of its thread. It returns after finish().
    void run();
    /// Does not wait for the thread, which makes no further use of the log.
    void finish();
    /// Waits for the first message of the first process. Fails if that process fails before. Call once.
    [[nodiscard]] Result<Described, ErrorText> await_description();

    /// `services` gets the instance's log lines and metrics until remove().
    [[nodiscard]] InstanceNumber add(HostServices& services);
    /// See RemoteLibrary::create.
    [[nodiscard]] Returned create(InstanceNumber instance, const conductor_call& frame, bool patient);
    /// Fails at once while the process is down.
    [[nodiscard]] Returned call(InstanceNumber instance, Request::Body body, const conductor_call& frame);
    void remove(InstanceNumber instance);

    /// Empty until a process has loaded the library.
    [[nodiscard]] std::shared_ptr<const std::vector<Descriptor>> descriptors() const {
        return descriptors_.get();
    }
    [[nodiscard]] std::string failure() const { return *failure_.get(); }
    [[nodiscard]] bool is_outdated() const { return any_replaced(*linked_.get(), launch_.library->original); }

private:
    struct Guest {
        HostServices* services;
        bool wanted{false};   ///< each new process creates it
        bool created{false};  ///< in the present process
        bool suspect{false};  ///< a process has failed during its run, and no run has ended since
        std::optional<std::pair<std::uint32_t, std::uint64_t>> told{};  ///< role, and renewals of the endpoints
        std::string refusal{};  ///< why the present process could not create it
    };
    /// A call from which the plugin has not returned.
    struct OpenCall {
        InstanceNumber instance{0};
        std::string_view name{};
        SteadyTime deadline{};
        OwnedFd ended{};  ///< readable once the plugin has returned or the process has failed
        std::optional<Returned> returned{};
        int late_ticks{0};
    };
    struct Ending {
        std::string how{};        ///< the first known cause
        std::string backtrace{};  ///< of a crash, beginning with the signal
    };
    struct Life;  ///< the state of the thread while one process runs

    // These take the mutex as they need it.
    [[nodiscard]] Ending live_once();
    void await_work(Life& life);
    void read_channel(Life& life);
    bool read_output(Life& life);
    void tick(Life& life);
    [[nodiscard]] bool note_failure(const Ending& ending);

    // The caller holds the mutex.
    [[nodiscard]] std::optional<Returned> exchange(std::unique_lock<std::mutex>& lock, InstanceNumber instance,
                                                   Request::Body body, const conductor_call& frame);
    std::shared_ptr<OpenCall> begin_call(InstanceNumber instance, Request::Body body, SteadyTime deadline);
    void begin_create(InstanceNumber instance);
    void tell_surroundings(InstanceNumber instance);
    void flush();
    void take(Life& life, const Described& described);
    void take(Life& life, const Returned& returned);
    void take(Life& life, const Logged& logged);
    void take(Life& life, const Measured& measured);
    void take(Life& life, const Linked& linked);
    void take_line(Life& life, std::string_view line);
    /// For a text of the process, which any of its instances may have written.
    [[nodiscard]] std::string clean(std::string_view text) const;
    void log(LogLevel level, std::string_view message, const std::vector<LogPair>& pairs) const;

    const Launch launch_;
    const std::string id_;
    const std::shared_ptr<PluginLog> log_;
    const OwnedFd finish_signal_;
    std::promise<Result<Described, ErrorText>> description_;

    /// The core thread reads it, and must not wait for the mutex while a line is logged.
    Live<std::string> failure_;
    Live<LinkedFiles> linked_;
    Live<std::vector<Descriptor>> descriptors_;

    std::mutex mutex_;
    bool finished_{false};
    bool answered_{false};  ///< `description_` has its value
    int channel_{-1};       ///< while a process has the library loaded
    std::string unsent_;
    std::uint64_t last_number_{0};
    std::map<InstanceNumber, Guest> guests_;
    std::map<CallNumber, std::shared_ptr<OpenCall>> calls_;
    std::chrono::milliseconds pause_{};  ///< before the last restart; only the thread changes it
};

}  // namespace conductor::plugin::isolation
