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
#include "core/plugin/crash.hpp"
#include "core/plugin/process_guard.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr auto open_limit = 5s;
constexpr std::size_t left_behind_limit = 8;  // each holds a thread
constexpr auto close_limit = 2s;              // applies twice in a row; the total must stay below 5 s

/// If the mark file is not writable, crashes are still reported but not counted.
void watch_for_crashes(const std::filesystem::path& marks) {
    if (plugin::install_crash_handler(marks)) return;
    logging::warn("crashes of plugins cannot be counted", {{"file", marks.string()}});
    (void)plugin::install_crash_handler({});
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
    const auto marks = std::filesystem::path{settings.raft.storage_dir} / "plugin-crashes";
    if (purpose == Purpose::start) {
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
    auto plan = resolve_plugins(settings, plugin::CrashMarks::read(marks, std::time(nullptr)));
    if (!plan) return plan.error();
    auto http = plugin::BlockingHttp::make(plan->endpoints);
    if (!http) return Problems{http.error().text};

    std::unique_ptr<PluginManager> manager{new PluginManager{core, std::move(*plan)}};
    manager->gauges_ = std::make_shared<opstack::NodeGauges>(std::move(metrics));
    manager->http_ = *http;
    manager->ports_ = {.log = std::make_shared<PluginLogWriter>(), .metrics = manager->gauges_, .http = *http};
    for (auto& resolved : manager->plan_.plugins) manager->add_slot(resolved, settings);
    return manager;
}

void PluginManager::add_slot(ResolvedPlugin& resolved, const config::Settings& settings) {
    auto& slot = slots_.emplace_back(PluginSlot{&resolved, make(resolved, resolved.options)});
    if (resolved.request.kind == CONDUCTOR_SEQUENCER_DRIVER) driver_ = slot.instance.get();
    if (resolved.request.kind == CONDUCTOR_LEADER_TRANSFER) transfer_.emplace(*slot.instance);
    if (resolved.request.kind != CONDUCTOR_HEALTH_CHECK) return;
    slot.check = std::make_unique<plugin::HealthCheck>(*slot.instance);
    plans_.push_back(plan_of(resolved.request.instance, resolved.loaded, settings.values));
    if (resolved.loaded.bundled) gauges_->add_bundled_check(resolved.name(), resolved.loaded.descriptor->id);
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): `slots_` owns the instance and the check

std::unique_ptr<plugin::Instance> PluginManager::make(const ResolvedPlugin& resolved,
                                                      const plugin::OptionValues& options) const {
    plugin::InstanceSpec spec{resolved.name(), resolved.loaded, options};
    return std::make_unique<plugin::Instance>(
        std::move(spec), ports_, timer_,
        [core = &core_](std::function<void()> work) { boost::asio::post(*core, std::move(work)); });
}

void PluginManager::open(std::function<void(Problems)> done) {
    if (slots_.empty()) return boost::asio::post(core_, [done = std::move(done)] { done({}); });
    const auto problems = std::make_shared<Problems>();
    const auto opened =
        after_all(slots_.size(), [problems, done = std::move(done)](bool) { done(std::move(*problems)); });
    for (const auto& slot : slots_) {
        auto* instance = slot.instance.get();
        instance->open(open_limit, [problems, opened, instance](const Result<void, plugin::CallError>& result) {
            if (!result)
                problems->push_back("plugin \"" + instance->name() + "\" (" + instance->descriptor().id +
                                    "): " + result.error().text);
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
    if (slots_.empty()) return done(true);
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
        close_instance(*driver_, [others, done](bool ended) { done(others && ended); });
    };
    std::vector<plugin::Instance*> first;
    for (const auto& slot : slots_)
        if (slot.instance.get() != driver_) first.push_back(slot.instance.get());
    for (const auto& replacement : replacements_) first.push_back(replacement.get());
    if (first.empty()) return driver(true);
    const auto closed = after_all(first.size(), driver);
    for (auto* instance : first) close_instance(*instance, closed);
}

// ---- reload ------------------------------------------------------------------------------------------------

struct PluginManager::Reload {
    void ended() {
        if (--pending == 0) done(std::move(report));
    }

    std::size_t pending{1};      ///< running rebuilds, plus one for apply_reload() itself
    std::size_t left_behind{0};  ///< instances of earlier reloads that have not stopped
    control::ReloadReport report{};
    std::function<void(control::ReloadReport)> done;
};

void PluginManager::apply_reload(PluginPlan plan, std::function<void(control::ReloadReport)> done) {
    auto reload =
        std::make_shared<Reload>(Reload{.left_behind = replacements_.size(), .done = std::move(done)});
    auto& report = reload->report;
    if (const auto renewed = http_->renew(plan.endpoints); !renewed) {
        report.problems.push_back(renewed.error().text);
        return reload->ended();
    }
    plan_.endpoints.insert(plan.endpoints.begin(), plan.endpoints.end());  // adds only new endpoints
    report.needs_restart = instances_needing_restart(plan_, plan);
    for (auto& slot : slots_) {
        slot.note = "its change waits for a restart";
        if (std::ranges::count(report.needs_restart, slot.resolved->name()) != 0) continue;
        const auto& updated = *plan.find(*slot.resolved);
        const auto difference = difference_of(*slot.resolved, updated);
        if (difference == Difference::restart)
            report.needs_restart.push_back(updated.name());
        else
            slot.note.clear();
        if (difference == Difference::live) rebuild(slot, updated, reload);
    }
    reload->ended();
}

void PluginManager::rebuild(PluginSlot& slot, const ResolvedPlugin& updated,
                            const std::shared_ptr<Reload>& reload) {
    ++reload->pending;
    const auto ended = [&slot, updated, reload](const std::string& why) {
        const auto& name = updated.name();
        if (why.empty()) {
            slot.resolved->options = updated.options;
            reload->report.reloaded.push_back(name);
        } else {
            logging::error("plugin keeps its old options", {{"plugin", name},
                                                            {"id", updated.request.instance.plugin},
                                                            {"err", why},
                                                            {"event", "reload_kept"}});
            slot.note = "it keeps its old options: " + why;
            reload->report.kept.push_back(name);
        }
        reload->ended();
    };
    if (reload->left_behind >= left_behind_limit)
        return ended(std::to_string(reload->left_behind) +
                     " instances have failed to stop: restart conductord");
    const auto create = [this, &slot](const auto& options) { return make(*slot.resolved, options); };
    begin_rebuild(core_, {*slot.instance, slot.check.get(), replacements_, closing_, create,
                          slot.resolved->options, updated.options, ended});
}

// ---- status ------------------------------------------------------------------------------------------------

std::vector<control::PluginRow> PluginManager::rows() const {
    std::vector<control::PluginRow> out;
    for (const auto& slot : slots_) {
        const auto& instance = *slot.instance;
        const auto& library = *instance.library();
        control::PluginRow row{
            instance.name(),
            instance.descriptor().id,
            instance.descriptor().kind,
            instance.descriptor().version,
            std::to_string(library.entry->abi_major) + "." + std::to_string(library.entry->abi_minor),
            library.path.string(),
            control::PluginRow::working,
            slot.note};
        if (instance.out_of_service())
            row.state = "out of service: " + std::to_string(instance.abandoned()) + " calls abandoned";
        out.push_back(std::move(row));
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
