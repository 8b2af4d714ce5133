// How a reload changes the instances (docs/plugins.md#reload). The new checks and observers start first. Only
// if all of them have started does anything else change.
#include <algorithm>
#include <ranges>
#include <utility>

#include "core/daemon/plugins/check_plan.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

struct PluginManager::Reload {
    void refuse(Problems problems) const {
        control::ReloadReport refused;
        refused.problems = std::move(problems);
        done(std::move(refused));
    }
    [[nodiscard]] bool waits_for_restart(const ResolvedPlugin& resolved) const {
        return std::ranges::count(report.needs_restart, resolved.name()) != 0;
    }

    PluginPlan plan;
    std::function<void(control::ReloadReport)> done;
    std::set<std::string> kept_endpoints{};  ///< they have moved, but are fixed
    std::size_t pending{1};                  ///< running rebuilds, plus one for commit() itself
    control::ReloadReport report{};
};

void PluginManager::apply_reload(PluginPlan updated, std::function<void(control::ReloadReport)> done) {
    const auto running = plan();
    const auto reload = std::make_shared<Reload>(Reload{std::move(updated), std::move(done)});
    auto& report = reload->report;
    report.needs_restart = instances_needing_restart(running, reload->plan);
    for (const auto& [name, id] : reload->plan.left_out) report.kept.push_back(name);
    for (const auto& name : moved_endpoints(running, reload->plan))
        if (running.fixed_endpoints.contains(name))
            reload->kept_endpoints.insert(name);
        else
            report.applied.push_back("endpoints." + name);

    std::vector<const ResolvedPlugin*> added;
    for (const auto& resolved : reload->plan.plugins)
        if (running.find(resolved) == nullptr && !reload->waits_for_restart(resolved))
            added.push_back(&resolved);
    // The secrets in effect stay masked, because the reload may fail, and calls are under way.
    std::set<std::string> secrets{first_secrets_.begin(), first_secrets_.end()};
    secrets.insert(running.secrets.begin(), running.secrets.end());
    secrets.insert(reload->plan.secrets.begin(), reload->plan.secrets.end());
    ports_.secrets->set({secrets.begin(), secrets.end()});
    // A plugin may call its endpoint while it starts.
    if (const auto set = set_endpoints(reload->plan, reload->kept_endpoints); !set)
        return reload->refuse({set.error().text});
    for (const auto* resolved : added) arriving_.push_back(make_slot(*resolved, Purpose::reload));
    open_slots(arriving_, [this, reload](Problems problems) {
        if (closing_) return;
        if (problems.empty()) return commit(reload);
        retire(std::exchange(arriving_, {}));
        if (const auto restored = set_endpoints(plan_, {}); !restored)
            problems.push_back(restored.error().text);
        reload->refuse(std::move(problems));
    });
}

void PluginManager::commit(const std::shared_ptr<Reload>& reload) {
    const auto& updated = reload->plan;
    auto& report = reload->report;
    for (const auto& [name, endpoint] : updated.endpoints)
        if (!reload->kept_endpoints.contains(name)) plan_.endpoints[name] = endpoint;

    plan_.endpoint_tables = updated.endpoint_tables;
    plan_.values = updated.values;
    plan_.missing = updated.missing;
    plan_.secrets = updated.secrets;
    Slots removed;
    for (auto next = slots_.begin(); next != slots_.end();) {
        const auto slot = next++;
        const auto& name = slot->resolved.name();
        const auto* wanted = updated.find(slot->resolved);
        slot->note = "its change waits for a restart";
        if (reload->waits_for_restart(slot->resolved)) continue;
        if (wanted == nullptr) {
            report.removed.push_back(name);
            removed.splice(removed.end(), slots_, slot);
        } else if (const auto difference = difference_of(slot->resolved, *wanted);
                   difference == Difference::restart) {
            report.needs_restart.push_back(name);
        } else {
            slot->note.clear();
            if (slot->queue) slot->queue->forgive();
            if (difference == Difference::live) rebuild(*slot, *wanted, reload);
        }
    }
    for (const auto& slot : arriving_) {
        report.added.push_back(slot.resolved.name());
        if (slot.queue) slot.queue->begin();
    }
    slots_.splice(slots_.end(), arriving_);
    const auto position = [&updated](const PluginSlot& slot) {
        const auto* wanted = updated.find(slot.resolved);
        return wanted == nullptr ? std::ssize(updated.plugins) : wanted - updated.plugins.data();
    };
    slots_.sort(
        [&](const PluginSlot& one, const PluginSlot& other) { return position(one) < position(other); });
    checks_changed_();
    retire(std::move(removed));
    end_step(*reload);
}

void PluginManager::end_step(Reload& reload) {
    if (--reload.pending > 0) return;
    checks_changed_();  // a replaced check may have new keys
    note_libraries();
    reload.plan = {};  // ends the processes that no instance has come to use
    reload.done(reload.report);
}

void PluginManager::retire(Slots slots) {
    for (auto& slot : slots) {
        if (slot.queue) slot.queue->end();
        auto* instance = replacements_.emplace_back(std::move(slot.instance)).get();
        instance->close(RebuildLimits{}.stop, [this, instance](bool stopped) {
            if (closing_) return;
            // Only now, because its last call may have set a gauge.
            const auto same_name = [instance](const PluginSlot& other) {
                return other.resolved.name() == instance->name();
            };
            if (std::ranges::none_of(slots_, same_name)) gauges_->remove(instance->name());
            end_replacement(replacements_, *instance, stopped);
        });
    }
}

// A reload could do this too, but it would also apply whatever an operator has edited meanwhile.
void PluginManager::start_late_instances() {
    for (auto& slot : slots_) {
        auto& resolved = slot.resolved;
        auto& loaded = resolved.loaded;
        if (!opened_ || closing_ || !resolved.awaits_load || loaded.remote->described() == nullptr) continue;
        const auto& wanted = resolved.request.instance;
        resolved.awaits_load = false;
        loaded.library = loaded.remote->described();
        loaded.descriptor =
            &*std::ranges::find(loaded.library->plugins, wanted.plugin, &plugin::Descriptor::id);
        const auto names = std::views::keys(plan_.endpoints);
        auto options =
            plugin::check_options(resolved.request.subject, wanted.place, *loaded.descriptor,
                                  wanted.options.entries, std::vector<std::string>{names.begin(), names.end()});
        if (!options) {
            plan_.do_without(wanted.name, text::join(options.error(), "; "));
            continue;
        }
        resolved.options = std::move(*options);
        resolved.check = plan_of(wanted, loaded, plan_.values);
        Slots unused;
        slot.instance->swap(
            *unused.emplace_back(PluginSlot{resolved, make(resolved, Purpose::start)}).instance);
        slot.instance->open(RebuildLimits{}.open, [this, name = wanted.name](const auto& opened) {
            if (!opened && !closing_) plan_.do_without(name, name + ": " + opened.error().text);
        });
        retire(std::move(unused));
        configure(slot);
        checks_changed_();
    }
}

void PluginManager::rebuild(PluginSlot& slot, const ResolvedPlugin& updated,
                            const std::shared_ptr<Reload>& reload) {
    ++reload->pending;
    const auto ended = [this, &slot, updated, reload](const std::string& why) {
        const auto& name = updated.name();
        if (why.empty()) {
            slot.resolved = updated;
            configure(slot);
            reload->report.reloaded.push_back(name);
        } else {
            logging::error("plugin keeps its old options", {{"plugin", name},
                                                            {"id", updated.request.instance.plugin},
                                                            {"err", why},
                                                            {"event", "reload_kept"}});
            slot.note = "it keeps its old options: " + why;
            reload->report.kept.push_back(name);
        }
        end_step(*reload);
    };
    begin_rebuild(core_, {*slot.instance, slot.check.get(), replacements_, closing_,
                          [this, &slot] { return make(slot.resolved, Purpose::start); },
                          [this, updated] { return make(updated, Purpose::reload); }, ended});
}

}  // namespace conductor::daemon
