#include "core/plugin/isolation/isolated_library.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/plugin/isolation/supervisor.hpp"
#include "core/plugin/isolation/usage.hpp"

namespace conductor::plugin::isolation {
namespace {

/// Stands in for one instance. Its worker calls it like any plugin.
class Proxy {
public:
    Proxy(std::shared_ptr<Supervisor> supervisor, HostServices& services)
        : supervisor_{std::move(supervisor)}, number_{supervisor_->add(services)} {}
    ~Proxy() { supervisor_->remove(number_); }
    Proxy(const Proxy&) = delete;
    Proxy& operator=(const Proxy&) = delete;

    conductor_status create(const conductor_call& call, bool patient) {
        return status_of(supervisor_->create(number_, call, patient), call);
    }

    const conductor_plugin table{sizeof(conductor_plugin), 0, this, &start, &stop, &destroy, &extension};

private:
    static Returned forward(void* self, Request::Body body, const conductor_call* call) {
        const auto& proxy = *static_cast<Proxy*>(self);
        return proxy.supervisor_->call(proxy.number_, std::move(body), *call);
    }
    static conductor_status status_of(const Returned& returned, const conductor_call& call) {
        write_to(call.error, returned.error);
        return returned.status;
    }

    static conductor_status start(void*, const conductor_call*) { return CONDUCTOR_OK; }
    static void stop(void* self, const conductor_call* call) { forward(self, Stop{}, call); }
    static void destroy(void* self) { delete static_cast<Proxy*>(self); }
    static const void* extension(void*, const char* kind) {
        static constexpr conductor_health_check check{sizeof(conductor_health_check), 0, &judge};
        static constexpr conductor_observer observer{sizeof(conductor_observer), 0, &observe};
        if (std::string_view{kind} == CONDUCTOR_HEALTH_CHECK) return &check;
        return std::string_view{kind} == CONDUCTOR_OBSERVER ? &observer : nullptr;
    }

    static conductor_status judge(void* self, const conductor_call* call, conductor_finding* out) {
        // The daemon notices a shortage shortly before it ends the process that has caused it.
        const auto recently = SteadyTime::clock::now() - std::chrono::seconds{1};
        const auto returned = forward(self, Judge{}, call);
        // A shell that cannot fork exits with 2, which means unhealthy. That says nothing about the sequencer,
        // and would let advice that leaks processes move leadership. The daemon's own probe for free tasks may
        // have
        // held those of one script, hence the double number.
        if (returned.finding.status == control::CheckStatus::unhealthy &&
            (tasks_ran_out_since(recently) || !has_free_tasks(2 * tasks_of_a_script)))
            return status_of(
                {0, CONDUCTOR_INTERNAL,
                 "it has failed while the task limit (TasksMax) was exhausted: " + returned.finding.detail},
                *call);
        out->verdict = static_cast<std::uint32_t>(returned.finding.status);
        out->fault_class = static_cast<std::uint32_t>(returned.finding.fault);
        out->since_unix_ns = returned.finding.since_unix.count();
        write_to(out->reason, returned.finding.reason);
        write_to(out->detail, returned.finding.detail);
        return status_of(returned, *call);
    }
    static conductor_status observe(void* self, const conductor_call* call, const conductor_event* event) {
        const auto own = [](conductor_text text) { return std::string{as_view(text)}; };
        ObservedEvent copy{event->unix_ns / 1'000'000,
                           event->term,
                           event->planned != 0,
                           own(event->kind),
                           own(event->member),
                           own(event->reason),
                           own(event->by),
                           own(event->line),
                           own(event->json)};
        return status_of(forward(self, std::move(copy), call), *call);
    }

    std::shared_ptr<Supervisor> supervisor_;
    InstanceNumber number_;
};

class IsolatedLibrary final : public RemoteLibrary {
public:
    // The thread is not joined, because the end of a process can take any time, as with a core dump.
    explicit IsolatedLibrary(const std::shared_ptr<Supervisor>& supervisor) : supervisor_{supervisor} {
        start_thread([supervisor] { supervisor->run(); }).detach();  // tidy: it owns all that it uses
    }
    ~IsolatedLibrary() override { supervisor_->finish(); }
    IsolatedLibrary(const IsolatedLibrary&) = delete;
    IsolatedLibrary& operator=(const IsolatedLibrary&) = delete;

    conductor_status create(HostServices& services, const conductor_call& call, bool patient,
                            const conductor_plugin** out) override {
        auto proxy = std::make_unique<Proxy>(supervisor_, services);
        const auto status = is_described_ ? proxy->create(call, patient) : CONDUCTOR_OK;
        if (status >= 0) *out = &proxy.release()->table;
        return status;
    }
    [[nodiscard]] std::string failure() const override { return supervisor_->failure(); }
    [[nodiscard]] bool is_outdated() const override { return supervisor_->is_outdated(); }

    // The notes have passed the daemon's checks, so they count, whatever the process claims.
    const Library* described() override {
        if (is_described_) return &described_;
        const auto all = supervisor_->descriptors();
        if (all->empty()) return nullptr;
        described_ = by_notes;
        for (auto& descriptor : described_.plugins) {
            const auto told = std::ranges::find(*all, descriptor.id, &Descriptor::id);
            if (told == all->end()) continue;
            const auto noted = std::exchange(descriptor, *told);
            descriptor.kind = noted.kind;
            descriptor.version = noted.version;
        }
        is_described_ = true;
        return &described_;
    }

    Library by_notes;

private:
    Library described_;
    std::atomic<bool> is_described_{false};
    std::shared_ptr<Supervisor> supervisor_;
};

}  // namespace

Isolated isolate(const Launch& launch, const std::vector<Note>& notes, std::shared_ptr<PluginLog> log) {
    std::vector<std::string> ids;
    ids.reserve(notes.size());
    for (const auto& note : notes) ids.push_back(note.id);
    const auto supervisor = std::make_shared<Supervisor>(launch, text::join(ids, ","), std::move(log));
    const auto remote = std::make_shared<IsolatedLibrary>(supervisor);
    const auto described = supervisor->await_description();
    const auto refusal = described ? sanitize_text(described->error) : "";

    remote->by_notes = {launch.library->original, nullptr, {}, launch.library, abi_of(notes.front())};
    for (const auto& note : notes) {
        auto& descriptor = remote->by_notes.plugins.emplace_back();
        descriptor.id = note.id;
        descriptor.kind = note.kind;
        descriptor.version = note.version;
    }
    const auto* library = remote->described();
    return {library != nullptr ? library : &remote->by_notes, remote, library != nullptr, refusal};
}

}  // namespace conductor::plugin::isolation
