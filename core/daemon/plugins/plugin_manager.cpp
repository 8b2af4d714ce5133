#include "core/daemon/plugins/plugin_manager.hpp"

#include <conductor/plugin.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <utility>

#include "core/daemon/plugins/plugin_log.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/plugin/process/crash.hpp"
#include "core/plugin/process/process_guard.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr auto open_limit = 5s;
// The wait for the observers, and `close_limit` twice in a row, take half of the limit of a shutdown.
constexpr auto close_limit = 2s;
constexpr auto observer_wait = 20ms;
constexpr int observer_waits = 150;

/// If the mark file is not writable, crashes are still reported but not counted.
void watch_for_crashes(const std::filesystem::path& marks) {
    if (plugin::install_crash_handler(marks)) return;
    logging::warn("crashes of plugins cannot be counted", {{"file", marks.string()}});
    (void)plugin::install_crash_handler({});
}

std::string failure_of_instance(const plugin::Instance& instance) {
    if (instance.remote() != nullptr) return instance.remote()->failure();
    return instance.hangs() ? "a call hangs; unless it returns, only a restart of the conductor ends it" : "";
}

/// Returns a callback. After `count` calls it calls `done` with true if all arguments were true.
std::function<void(bool)> after_all(std::size_t count, std::function<void(bool)> done) {
    struct Waiting {
        std::size_t left;
        bool all{true};
    };
    auto waiting = std::make_shared<Waiting>(Waiting{count});
    return [waiting, done = std::move(done)](bool good) {
        waiting->all = waiting->all && good;
        if (--waiting->left == 0) done(waiting->all);
    };
}

}  // namespace

Result<std::unique_ptr<PluginManager>, Problems> PluginManager::load(boost::asio::io_context& core,
                                                                     const config::Settings& settings,
                                                                     std::shared_ptr<metrics::Metrics> metrics,
                                                                     Purpose purpose) {
    const auto marks = crash_marks_file(settings);
    if (purpose == Purpose::start) {
        plugin::keep_signals_from_threads();
        watch_for_crashes(marks);
        plugin::arm_process_guard([](const std::string& line) {
            logging::error("plugin replaced a signal handler", {{"err", line}, {"event", "plugin_meddles"}});
        });
    } else {
        (void)plugin::install_crash_handler({});
    }
    if (settings.values.text("plugins.trust") == "user")
        logging::warn("plugins of this user are trusted: for development and tests only",
                      {{"option", "plugins.trust"}});
    auto plan = resolve_plugins(settings, {.crashes = plugin::CrashMarks::read(marks, std::time(nullptr)),
                                           .patient = purpose == Purpose::start});
    if (!plan) return plan.error();

    std::unique_ptr<PluginManager> manager{new PluginManager{core, std::move(metrics)}};
    manager->first_secrets_ = plan->secrets;
    manager->ports_.secrets->set(plan->secrets);
    if (const auto set = manager->set_endpoints(*plan, {}); !set) return Problems{set.error().text};
    for (const auto& resolved : std::exchange(plan->plugins, {})) {
        // The daemon may run beside --check-config, and hold what such a plugin needs for itself alone.
        if (purpose == Purpose::check && resolved.loaded.descriptor->single) continue;
        auto& instance = *manager->slots_.emplace_back(manager->make_slot(resolved, purpose)).instance;
        if (resolved.request.kind == CONDUCTOR_SEQUENCER_DRIVER) manager->driver_ = &instance;
        if (resolved.request.kind == CONDUCTOR_LEADER_TRANSFER) manager->transfer_.emplace(instance);
    }
    manager->plan_ = std::move(*plan);
    manager->purpose_ = purpose;
    if (purpose == Purpose::start) manager->library_watch_.emplace();
    manager->note_libraries();
    return manager;
}

PluginManager::PluginManager(boost::asio::io_context& core, std::shared_ptr<metrics::Metrics> metrics)
    : core_{core},
      metrics_{std::move(metrics)},
      ports_{.log = std::make_shared<PluginLogWriter>(), .metrics = gauges_} {}

Result<void, ErrorText> PluginManager::set_endpoints(const PluginPlan& plan,
                                                     const std::set<std::string>& kept) {
    for (const auto& resolved : plan.plugins) {
        if (clients_.contains(client_of(resolved))) continue;
        auto made = plugin::BlockingHttp::make(plan_.endpoints);
        if (!made) return made.error();
        clients_.emplace(client_of(resolved), std::move(*made));
    }
    for (const auto& [users, client] : clients_)
        if (auto renewed = client->renew(plan.endpoints, kept); !renewed) return renewed;
    return {};
}

PluginManager::ClientUsers PluginManager::client_of(const ResolvedPlugin& resolved) {
    if (resolved.request.kind == CONDUCTOR_OBSERVER) return ClientUsers::observers;
    return is_advice(resolved.request) ? ClientUsers::advice : ClientUsers::control;
}

PluginManager::PluginSlot PluginManager::make_slot(const ResolvedPlugin& resolved, Purpose purpose) {
    PluginSlot slot{resolved, make(resolved, purpose)};
    if (resolved.request.kind == CONDUCTOR_HEALTH_CHECK)
        slot.check = std::make_unique<plugin::HealthCheck>(*slot.instance);
    if (resolved.request.kind == CONDUCTOR_OBSERVER)
        slot.queue = std::make_unique<ObserverQueue>(core_, *slot.instance, *metrics_);
    configure(slot);
    return slot;
}

void PluginManager::configure(const PluginSlot& slot) {
    const auto& resolved = slot.resolved;
    const auto& descriptor = *resolved.loaded.descriptor;
    if (slot.check && resolved.loaded.bundled) gauges_->add_bundled_check(resolved.name(), descriptor.id);
    if (slot.queue)
        slot.queue->set_timeout(
            resolved.request.instance.timeout.value_or(descriptor.timeout_or(plugin::observer_timeout)));
}

void PluginManager::note_libraries() {
    std::set<std::string> files;
    for (const auto& slot : slots_) files.insert(slot.resolved.loaded.library->path.string());
    libraries_->set(std::move(files));
    if (library_watch_) library_watch_->follow(plan());
}

std::unique_ptr<plugin::Instance> PluginManager::make(const ResolvedPlugin& resolved, Purpose purpose) const {
    plugin::InstanceSpec spec{resolved.name(), resolved.loaded, resolved.options, purpose == Purpose::start};
    auto ports = ports_;
    ports.http = clients_.at(client_of(resolved));
    return std::make_unique<plugin::Instance>(
        std::move(spec), std::move(ports), timer_,
        [core = &core_](std::function<void()> work) { boost::asio::post(*core, std::move(work)); });
}

void PluginManager::open(std::function<void(Problems)> done) {
    open_slots(slots_, [this, done = std::move(done)](Problems problems) {
        if (purpose_ == Purpose::start && !problems.empty() && !closing_) leave_out_unopened(problems);
        for (const auto& slot : slots_)
            if (slot.queue && problems.empty() && !closing_) slot.queue->begin();
        opened_ = true;
        done(std::move(problems));
    });
}

void PluginManager::leave_out_unopened(Problems& problems) {
    Slots unopened;
    for (auto next = slots_.begin(); next != slots_.end();) {
        const auto slot = next++;
        if (slot->open_error.empty() || !is_dispensable(slot->resolved.request)) continue;
        std::erase(problems, slot->open_error);
        plan_.do_without(slot->resolved.name(), slot->open_error);
        unopened.splice(unopened.end(), slots_, slot);
    }
    checks_changed_();
    retire(std::move(unopened));
    note_libraries();
}

void PluginManager::open_slots(Slots& slots, std::function<void(Problems)> done) {
    if (slots.empty()) return boost::asio::post(core_, [done = std::move(done)] { done({}); });
    const auto problems = std::make_shared<Problems>();
    const auto opened =
        after_all(slots.size(), [problems, done = std::move(done)](bool) { done(std::move(*problems)); });
    for (auto& slot : slots) {
        slot.instance->open(
            open_limit, [problems, opened, &slot](const Result<void, plugin::CallError>& result) {
                const auto* instance = slot.instance.get();
                if (!result)
                    slot.open_error =
                        problems->emplace_back("plugin \"" + instance->name() + "\" (" +
                                               instance->descriptor().id + "): " + result.error().text);
                if (result)
                    logging::debug("plugin opened", {{"plugin", instance->name()},
                                                     {"id", instance->descriptor().id},
                                                     {"version", instance->descriptor().version}});
                opened(result.has_value());
            });
    }
}

void PluginManager::close(std::function<void(bool)> done) {
    closing_ = true;
    close_after_observers(observer_waits, std::move(done));
}

// A leader that shuts down has handed over a moment ago, and its observers have not told that yet.
void PluginManager::close_after_observers(int waits_left, std::function<void(bool)> done) {
    const auto busy = [](const PluginSlot& slot) { return slot.queue && slot.queue->delivers(); };
    if (waits_left == 0 || std::ranges::none_of(slots_, busy)) return close_all(std::move(done));
    close_timer_.expires_after(observer_wait);
    close_timer_.async_wait([this, waits_left, done = std::move(done)](const auto& error) {
        if (!error) close_after_observers(waits_left - 1, done);
    });
}

void PluginManager::close_all(std::function<void(bool)> done) {
    const auto close_instance = [](plugin::Instance& instance, std::function<void(bool)> closed) {
        instance.close(close_limit, [&instance, closed = std::move(closed)](bool ended) {
            if (!ended)
                logging::warn(
                    "plugin did not stop, exiting anyway",
                    {{"plugin", instance.name()}, {"id", instance.descriptor().id}, {"event", "plugin_left"}});
            closed(ended);
        });
    };
    const auto driver = [this, close_instance, done = std::move(done)](bool others) {
        if (driver_ == nullptr) return done(others);
        close_instance(*driver_, [others, done](bool ended) { done(others && ended); });
    };
    std::vector<plugin::Instance*> first;
    for (const auto* slots : {&slots_, &arriving_})
        for (const auto& slot : *slots) {
            if (slot.queue) slot.queue->end();
            if (slot.instance.get() != driver_) first.push_back(slot.instance.get());
        }
    for (const auto& replacement : replacements_) first.push_back(replacement.get());
    if (first.empty()) return driver(true);
    const auto closed = after_all(first.size(), driver);
    for (auto* instance : first) close_instance(*instance, closed);
}

std::vector<std::string> PluginManager::observers() const {
    std::vector<std::string> names;
    for (const auto& slot : slots_)
        if (slot.queue) names.push_back(slot.resolved.name());
    return names;
}

void PluginManager::tell(const plugin::ObservedEvent& event, std::string_view observer,
                         const Receipt& receipt) {
    for (const auto& slot : slots_)
        if (slot.queue && (observer.empty() || observer == slot.resolved.name()))
            slot.queue->add(event, receipt);
}

// ---- status ------------------------------------------------------------------------------------------------

PluginPlan PluginManager::plan() const {
    auto out = plan_;
    for (const auto& slot : slots_) out.plugins.push_back(slot.resolved);
    return out;
}

std::vector<control::PluginRow> PluginManager::rows() const {
    std::vector<control::PluginRow> out;
    for (const auto& slot : slots_) {
        const auto& instance = *slot.instance;
        const auto& library = *instance.library();
        control::PluginRow row{instance.name(),
                               instance.descriptor().id,
                               instance.descriptor().kind,
                               instance.descriptor().version,
                               library.abi,
                               library.path.string(),
                               control::PluginRow::working,
                               slot.note};
        if (const auto failure = failure_of_instance(instance); !failure.empty())
            row.state = "failing: " + failure;
        if (const auto trouble = slot.queue ? slot.queue->trouble() : ""; !trouble.empty())
            row.state += "; " + trouble;
        out.push_back(std::move(row));
    }
    return out;
}

std::vector<report::PluginFault> PluginManager::faults() const {
    std::vector<report::PluginFault> out;
    for (const auto& slot : slots_) {
        const auto crash = failure_of_instance(*slot.instance);
        const auto error = crash.empty() && slot.queue ? slot.queue->failure() : crash;
        if (!error.empty())
            out.push_back({slot.resolved.name(), slot.instance->descriptor().id, !crash.empty(), error,
                           !crash.empty() && slot.instance->remote() == nullptr});
    }
    // A strategy that has crashed the daemon has no instance.
    for (const auto& [name, id] : plan_.left_out)
        out.push_back({name, id, true, "it has crashed the daemon twice, and is left out until a restart"});
    return out;
}

std::vector<report::MissingPlugin> PluginManager::missing() const {
    auto out = library_watch_ ? library_watch_->missing() : std::vector<report::MissingPlugin>{};
    for (const auto& [name, why] : plan_.missing) out.push_back({name, why});
    return out;
}

std::vector<std::string> PluginManager::changed() const {
    return library_watch_ ? library_watch_->changed() : std::vector<std::string>{};
}

std::vector<control::CheckPlan> PluginManager::plans() const {
    std::vector<control::CheckPlan> out;
    for (const auto& slot : slots_) {
        if (!slot.check) continue;
        auto& settings = out.emplace_back(slot.resolved.check).settings;
        if (settings.plugin != plugin::http_check_id) continue;
        settings.tests_certificate = std::ranges::any_of(plan_.endpoints, [&](const auto& endpoint) {
            return !endpoint.second.cert.empty() &&
                   slot.resolved.options.names_endpoint(*slot.resolved.loaded.descriptor, endpoint.first);
        });
    }
    return out;
}

std::vector<control::HealthCheck*> PluginManager::checks() {
    std::vector<control::HealthCheck*> out;
    for (const auto& slot : slots_)
        if (slot.check) out.push_back(slot.check.get());
    return out;
}

}  // namespace conductor::daemon
