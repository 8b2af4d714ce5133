#include "core/plugin/kinds/instance.hpp"

#include <algorithm>
#include <exception>
#include <mutex>
#include <utility>
#include <vector>

#include "core/lib/base/check.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

// Checks that all mandatory functions are present. Members beyond the table's `size` must not be read.
bool is_complete(std::string_view kind, const void* table) {
    if (table == nullptr) return false;
    if (kind == CONDUCTOR_HEALTH_CHECK) {
        const auto* t = static_cast<const conductor_health_check*>(table);
        return CONDUCTOR_HAS(conductor_health_check, t, judge) && t->judge != nullptr;
    }
    if (kind == CONDUCTOR_SEQUENCER_DRIVER) {
        const auto* t = static_cast<const conductor_sequencer_driver*>(table);
        return CONDUCTOR_HAS(conductor_sequencer_driver, t, post_payload) && t->start_sequencer != nullptr &&
               t->stop_sequencer != nullptr && t->active != nullptr && t->conductor_enabled != nullptr &&
               t->unsafe_head != nullptr && t->block_at != nullptr && t->post_payload != nullptr;
    }
    if (kind == CONDUCTOR_NETWORK_PROFILE) {
        const auto* t = static_cast<const conductor_network_profile*>(table);
        return CONDUCTOR_HAS(conductor_network_profile, t, resolve) && t->list != nullptr &&
               t->resolve != nullptr;
    }
    if (kind == CONDUCTOR_LEADER_TRANSFER) {
        const auto* t = static_cast<const conductor_leader_transfer*>(table);
        return CONDUCTOR_HAS(conductor_leader_transfer, t, rank) && t->rank != nullptr;
    }
    if (kind == CONDUCTOR_OBSERVER) {
        const auto* t = static_cast<const conductor_observer*>(table);
        return CONDUCTOR_HAS(conductor_observer, t, observe) && t->observe != nullptr;
    }
    return false;
}

void destroy(Instance::State& state) {
    state.table = nullptr;
    const auto* instance = std::exchange(state.instance, nullptr);
    if (instance != nullptr) instance->destroy(instance->self);
}

// Keeps intentionally leaked objects reachable, so that a leak checker reports only real leaks.
void leave_behind(const conductor_plugin* instance, const HostServices* services) noexcept {
    try {
        static auto& mutex = *new std::mutex;
        static auto& all = *new std::vector<std::pair<const conductor_plugin*, const HostServices*>>;
        const std::scoped_lock lock{mutex};
        all.emplace_back(instance, services);
    } catch (const std::exception&) {
        return;  // out of memory: the objects leak without a record
    }
}

conductor_status create_and_start(Instance::State& state, const conductor_call& call) {
    const auto& descriptor = *state.plugin.descriptor;
    const conductor_plugin* created = nullptr;
    const auto status =
        state.plugin.remote
            ? state.plugin.remote->create(*state.services, call, state.patient, &created)
            : state.plugin.library->entry->create(descriptor.id.c_str(), state.services.get(), &call, &created);
    if (status < 0) return status;
    if (created == nullptr || !CONDUCTOR_HAS(conductor_plugin, created, extension) ||
        created->destroy == nullptr || created->start == nullptr || created->stop == nullptr ||
        created->extension == nullptr) {
        write_to(call.error, "create returned a table that is empty or too short");
        return CONDUCTOR_INTERNAL;  // such a table cannot be used to destroy the instance either
    }
    state.instance = created;
    const auto* table = created->extension(created->self, descriptor.kind.c_str());
    if (!is_complete(descriptor.kind, table)) {
        write_to(call.error, "its table of " + descriptor.kind + " is missing, too short or has empty members");
        destroy(state);
        return CONDUCTOR_INTERNAL;
    }
    const auto started = created->start(created->self, &call);
    if (started < 0) {
        created->stop(created->self, &call);  // a failed start may have started a part of the plugin
        destroy(state);
        return started;
    }
    state.table = table;
    state.concurrent_queries =
        descriptor.kind == CONDUCTOR_SEQUENCER_DRIVER &&
        (static_cast<const conductor_sequencer_driver*>(table)->flags & CONDUCTOR_CONCURRENT_QUERIES) != 0;
    return CONDUCTOR_OK;
}

}  // namespace

// A plugin from before the first further table may ignore the id, and return the table of its kind.
std::function<const void*()> Instance::further_table(const char* id) const {
    return [state = state_, id]() -> const void* {
        const auto* found = state->instance->extension(state->instance->self, id);
        return found == state->table ? nullptr : found;
    };
}

conductor_status known_status(conductor_status status) noexcept {
    if (status < CONDUCTOR_NOT_FOUND) return CONDUCTOR_INTERNAL;
    return status > CONDUCTOR_ALREADY ? CONDUCTOR_OK : status;
}

const char* status_name(conductor_status status) noexcept {
    switch (status) {
        case CONDUCTOR_OK:
            return "ok";
        case CONDUCTOR_ALREADY:
            return "already";
        case CONDUCTOR_BAD_CONFIG:
            return "bad configuration";
        case CONDUCTOR_UNSUPPORTED:
            return "unsupported";
        case CONDUCTOR_TIMED_OUT:
            return "timed out";
        case CONDUCTOR_CANCELLED:
            return "cancelled";
        case CONDUCTOR_UNREACHABLE:
            return "unreachable";
        case CONDUCTOR_REMOTE_ERROR:
            return "remote error";
        case CONDUCTOR_TRUNCATED:
            return "answer cut";
        case CONDUCTOR_REFUSED:
            return "refused";
        case CONDUCTOR_NOT_FOUND:
            return "not found";
        default:
            return "internal error";
    }
}

Instance::State::~State() {
    // If the plugin was not destroyed, its threads may still be running and using the services.
    if (instance != nullptr) leave_behind(instance, services.release());
}

Instance::Instance(InstanceSpec spec, Ports ports, const std::shared_ptr<TimerThread>& timer, const Post& post,
                   WorkerLimits limits)
    : state_{std::make_shared<State>()} {
    const CrashLabel label{spec.name, spec.plugin.descriptor->id, spec.plugin.library->path.string(),
                           spec.plugin.bundled || spec.plugin.remote};
    const auto make_worker = [&] { return std::make_unique<PluginWorker>(timer, post, label, limits); };
    worker_ = make_worker();
    state_->services = std::make_unique<HostServices>(std::move(spec.name), *spec.plugin.descriptor,
                                                      std::move(spec.options), std::move(ports));
    state_->plugin = spec.plugin;
    state_->patient = spec.patient;
    // Not at the first query, because a handover must not need a new thread.
    if (spec.plugin.descriptor->kind == CONDUCTOR_SEQUENCER_DRIVER)
        for (auto& worker : query_workers_) worker = make_worker();
}

void Instance::open(Limit limit, std::function<void(Result<void, CallError>)> done) {
    auto opened = [done = std::move(done)](conductor_status, const CallError* error) {
        if (error != nullptr) return done(*error);
        done({});
    };
    worker_->submit(job("create", limit, &create_and_start, std::move(opened)));
}

void Instance::close(Limit limit, std::function<void(bool)> done) {
    state_->services->begin_stop();
    closing_ = true;
    for (const auto& worker : query_workers_)
        if (worker) worker->cancel();
    auto stop = [](State& state, const conductor_call& call) -> conductor_status {
        const std::scoped_lock lock{state.in_use};
        if (state.instance == nullptr) return CONDUCTOR_OK;
        state.instance->stop(state.instance->self, &call);
        destroy(state);
        return CONDUCTOR_OK;
    };
    auto stopped = [done = std::move(done)](conductor_status, const CallError* error) {
        done(error == nullptr || error->outcome == CallOutcome::no_thread);
    };
    worker_->finish(job("stop", limit, stop, std::move(stopped)));
}

void Instance::swap(Instance& other) noexcept {
    CONDUCTOR_CHECK(name() == other.name());
    std::swap(state_, other.state_);
    std::swap(worker_, other.worker_);
    std::swap(query_workers_, other.query_workers_);
    std::swap(closing_, other.closing_);
}

bool Instance::hangs() const {
    return worker_->hangs() ||
           std::ranges::any_of(query_workers_, [](const auto& one) { return one && one->hangs(); });
}

void Instance::submit(std::shared_ptr<Job> job, QueryLane lane) {
    if (!lane || !concurrent_queries()) return worker_->submit(std::move(job));
    query_workers_.at(*lane)->submit(std::move(job));
}

}  // namespace conductor::plugin
