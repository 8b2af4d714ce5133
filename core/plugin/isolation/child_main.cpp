#include "core/plugin/isolation/child_main.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include <csignal>
#include <cstdio>
#include <fstream>

#include "core/plugin/isolation/init_process.hpp"
#include "core/plugin/isolation/messages.hpp"
#include "core/plugin/isolation/private_libraries.hpp"
#include "core/plugin/isolation/process.hpp"
#include "core/plugin/kinds/health_check.hpp"
#include "core/plugin/process/child.hpp"
#include "core/plugin/process/ordinary_signals.hpp"
#include "core/plugin/process/process_guard.hpp"
#include "core/plugin/services/blocking_http.hpp"

namespace conductor::plugin::isolation {
namespace {

/// Any thread. It blocks while the daemon does not read.
void notify(Notice notice) {
    static auto& mutex = *new std::mutex;
    const auto bytes = encode(std::move(notice));
    const std::scoped_lock lock{mutex};
    write_all(channel_fd, bytes);
}

/// A plugin may load further libraries in any call. One thread at a time.
void tell_linked_files() {
    static auto& linked = *new Linked;
    if (add_linked_files(linked.files)) notify(linked);
}

class Forwarder final : public PluginLog, public PluginMetrics {
public:
    explicit Forwarder(InstanceNumber instance) : instance_{instance} {}
    void write(LogLevel level, std::string_view, std::string_view, std::string_view message,
               std::span<const LogPair> pairs) override {
        notify(Logged{
            instance_, static_cast<std::int32_t>(level), std::string{message}, {pairs.begin(), pairs.end()}});
    }
    void gauge(const MetricSeries& series, double value) override {
        notify(Measured{instance_, std::string{series.name}, std::string{series.label_value}, value});
    }
    void count(const MetricSeries& series, std::uint64_t delta) override {
        notify(Measured{instance_, std::string{series.name}, std::string{series.label_value}, delta});
    }

private:
    InstanceNumber instance_;
};

template <class T>
Returned returned_of(CallNumber call, const Result<T, CallError>& outcome) {
    return outcome ? Returned{call} : Returned{call, outcome.error().status, outcome.error().text};
}

/// The instances of this process. All of it runs on one thread, which takes the place of the core thread.
class Guests {
public:
    explicit Guests(const Library& library) : library_{library} {}

    /// Any thread.
    void post(std::function<void()> work) {
        loop_.at(SteadyTime::clock::now(), [work = std::move(work)] {
            work();
            return TimerThread::never;
        });
    }
    void serve(const Request& request) {
        std::visit([&](const auto& body) { serve(request, body); }, request.body);
    }

private:
    static Instance::Limit time_left(const Request& request) {
        return request.deadline - SteadyTime::clock::now();
    }

    void serve(const Request&, const Surroundings& surroundings) {
        *ports_.role = surroundings.role;
        if (const auto set = http_->renew(surroundings.endpoints); !set) std::puts(set.error().text.c_str());
    }
    void serve(const Request& request, const Create& create) {
        const auto forwarder = std::make_shared<Forwarder>(request.instance);
        auto ports = ports_;
        ports.log = forwarder;
        ports.metrics = forwarder;
        const LoadedPlugin loaded{&library_, &*std::ranges::find(library_.plugins, create.id, &Descriptor::id)};
        const auto instance = instances_[request.instance] =
            std::make_shared<Instance>(InstanceSpec{create.name, loaded, create.options}, ports, deadlines_,
                                       std::bind_front(&Guests::post, this));
        instance->open(time_left(request), [instance, call = request.call](const auto& opened) {
            answer(instance, returned_of(call, opened));
        });
    }
    void serve(const Request& request, const Judge&) {
        const auto instance = instances_.at(request.instance);
        HealthCheck{*instance}.judge(time_left(request), [instance, call = request.call](const auto& found) {
            if (!found) return notify(Returned{call, CONDUCTOR_TIMED_OUT, to_text(CallOutcome::busy)});
            // A result that the plugin has given has a reason.
            const bool failed = found->status == control::CheckStatus::unknown && found->reason.empty();
            answer(instance, failed ? Returned{call, CONDUCTOR_INTERNAL, found->detail}
                                    : Returned{.call = call, .finding = *found});
        });
    }
    void serve(const Request& request, const ObservedEvent& event) {
        const auto instance = instances_.at(request.instance);
        observe(*instance, event, time_left(request), [instance, call = request.call](const auto& outcome) {
            answer(instance, outcome ? Returned{call, *outcome} : returned_of(call, outcome));
        });
    }
    void serve(const Request& request, const Stop&) {
        const auto entry = instances_.extract(request.instance);
        if (entry.empty()) return notify(Returned{request.call});
        const auto& instance = entry.mapped();
        instance->close(time_left(request),
                        [instance, call = request.call](bool) { answer(instance, {call}); });
    }

    // A late call is answered only when the plugin returns, so that the daemon can tell a hang.
    static void answer(const std::shared_ptr<Instance>& instance, Returned returned) {
        returned.server_free_at = instance->server_free_at();
        instance->when_free([kept = instance, returned = std::move(returned)] {
            tell_linked_files();
            notify(returned);
        });
    }

    const Library& library_;
    std::shared_ptr<BlockingHttp> http_{std::make_shared<BlockingHttp>()};
    Ports ports_{.http = http_};
    std::shared_ptr<TimerThread> deadlines_{std::make_shared<TimerThread>()};
    std::map<InstanceNumber, std::shared_ptr<Instance>> instances_;
    TimerThread loop_;
};

void prepare_process(bool bundled) {
    ::prctl(PR_SET_NAME, std::string{child_name}.c_str());
    // A signal to the whole service must leave it running until the daemon has told its last events.
    use_ordinary_signals({SIGTERM, SIGINT, SIGQUIT});
    for (const int fd : {channel_fd, library_fd}) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
    if (const OwnedFd null{::open("/dev/null", O_RDONLY | O_CLOEXEC)}; null.get() >= 0)
        ::dup2(null.get(), STDIN_FILENO);
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    // If it spins or leaks, the daemon and the node must get the processor and the memory. An operator's script
    // keeps its priority, because it would time out beside a busy node.
    std::ofstream{"/proc/self/oom_score_adj"} << 1000;
    if (!bundled) {
        ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + 10);
        const rlimit descriptors{2 * descriptor_limit, 2 * descriptor_limit};
        ::setrlimit(RLIMIT_NOFILE, &descriptors);
    }
    restore_preload();
    (void)install_crash_handler({});
    arm_process_guard({});
}

Result<const Library*, ErrorText> load_inherited(const std::filesystem::path& file) {
    const auto copy = std::make_shared<const LibraryCopy>(LibraryCopy{file, OwnedFd{library_fd}});
    const auto notes = read_notes(copy->path());
    if (!notes) return notes.error();
    return load_library(copy, *notes);
}

}  // namespace

void run_child(std::span<char*> arguments) {
    fork_below_init(arguments[0]);
    prepare_process(arguments.size() > 2);
    const auto library = load_inherited(arguments[1]);
    tell_linked_files();
    notify(library ? Described{{}, (*library)->plugins} : Described{library.error().text});
    if (!library) ::_exit(1);
    Guests guests{**library};
    MessageReader<Request> reader;
    std::array<char, 16384> bytes{};
    while (true) {
        const auto size = ::read(channel_fd, bytes.data(), bytes.size());
        if (size < 0 && errno == EINTR) continue;
        if (size <= 0) ::_exit(1);
        auto requests = reader.take({bytes.data(), static_cast<std::size_t>(size)});
        if (!requests) ::_exit(1);
        for (auto& request : *requests)
            guests.post([&guests, request = std::move(request)] { guests.serve(request); });
    }
}

}  // namespace conductor::plugin::isolation
