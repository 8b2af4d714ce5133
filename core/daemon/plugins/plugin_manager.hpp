// Owns the daemon's plugin instances and their services. It loads the libraries at the start, opens the
// instances, replaces them when a reload changes their options, and closes them at shutdown. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/health_scheduler.hpp"
#include "core/conductor/control/reload.hpp"
#include "core/conductor/control/status_provider.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/daemon/plugins/check_plan.hpp"
#include "core/daemon/plugins/plugin_plan.hpp"
#include "core/daemon/plugins/plugin_rebuild.hpp"
#include "core/opstack/bindings/node_gauges.hpp"
#include "core/plugin/blocking_http.hpp"
#include "core/plugin/leader_transfer.hpp"

namespace conductor::daemon {

class PluginManager {
public:
    /// With `check` (--check-config), a crash is reported but not recorded on disk.
    enum class Purpose : std::uint8_t { start, check };

    /// Loads the configured libraries, which runs their constructors. Blocks on the disk. On failure it returns
    /// all problems.
    [[nodiscard]] static Result<std::unique_ptr<PluginManager>, Problems> load(
        boost::asio::io_context& core, const config::Settings& settings,
        std::shared_ptr<metrics::Metrics> metrics, Purpose purpose = Purpose::start);
    PluginManager(const PluginManager&) = delete;
    PluginManager& operator=(const PluginManager&) = delete;

    /// Opens every instance within a time limit. `done` gets the errors.
    void open(std::function<void(Problems)> done);
    /// Cancels running calls and stops all instances within a time limit, the driver last. If `all_ended` is
    /// false, plugin code may still be running.
    void close(std::function<void(bool all_ended)> done);

    [[nodiscard]] const PluginPlan& plan() const { return plan_; }
    /// Applies a reloaded plan: replaces instances whose live options changed, updates the tokens of endpoints,
    /// and notes changes that need a restart. Call after open(), one at a time. `done` is called once, unless
    /// close() comes first.
    void apply_reload(PluginPlan plan, std::function<void(control::ReloadReport)> done);

    /// Null on a witness, which has no plugins.
    [[nodiscard]] plugin::Instance* driver() { return driver_; }
    [[nodiscard]] plugin::LeaderTransfer* transfer() { return transfer_ ? &*transfer_ : nullptr; }
    /// True if a gate check was left out after crashes. Sequencing must then wait for the operator.
    [[nodiscard]] bool gate_missing() const { return plan_.gate_missing; }
    /// Every instance; checks first, in the order of `plans()`.
    [[nodiscard]] std::vector<control::PluginRow> rows() const;
    /// In the order of `plans()`.
    [[nodiscard]] std::vector<control::HealthCheck*> checks();
    [[nodiscard]] const std::vector<control::CheckPlan>& plans() const { return plans_; }
    /// The node's head, head ages and peer counts, as measured by the bundled checks.
    [[nodiscard]] const opstack::NodeGauges& gauges() const { return *gauges_; }

private:
    PluginManager(boost::asio::io_context& core, PluginPlan plan) : core_{core}, plan_{std::move(plan)} {}
    /// One configured instance. `instance` keeps its address when a reload replaces the plugin in it.
    struct PluginSlot {
        ResolvedPlugin* resolved;  ///< in `plan_`
        std::unique_ptr<plugin::Instance> instance;
        std::unique_ptr<plugin::HealthCheck> check{};  ///< null for other kinds
        std::string note{};                            ///< shown after the state in `conductor_plugins`
    };
    struct Reload;  ///< one apply_reload()

    void add_slot(ResolvedPlugin& resolved, const config::Settings& settings);
    [[nodiscard]] std::unique_ptr<plugin::Instance> make(const ResolvedPlugin& resolved,
                                                         const plugin::OptionValues& options) const;
    void rebuild(PluginSlot& slot, const ResolvedPlugin& updated, const std::shared_ptr<Reload>& reload);

    boost::asio::io_context& core_;
    plugin::Ports ports_;
    std::shared_ptr<plugin::TimerThread> timer_{std::make_shared<plugin::TimerThread>()};
    std::shared_ptr<plugin::BlockingHttp> http_;
    std::shared_ptr<opstack::NodeGauges> gauges_;
    PluginPlan plan_;  ///< the plan that is in effect
    std::vector<PluginSlot> slots_;
    std::vector<std::unique_ptr<plugin::Instance>> replacements_;  ///< being started or stopped by a reload
    plugin::Instance* driver_{nullptr};
    std::optional<plugin::LeaderTransfer> transfer_;
    std::vector<control::CheckPlan> plans_;
    bool closing_{false};
};

}  // namespace conductor::daemon
