// Owns the daemon's plugin instances and their services. It loads the libraries at the start, opens the
// instances, adds, removes and replaces them at a reload, and closes them at shutdown. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/health_scheduler.hpp"
#include "core/conductor/control/reload.hpp"
#include "core/conductor/control/status_provider.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/daemon/plugins/library_watch.hpp"
#include "core/daemon/plugins/observer_queue.hpp"
#include "core/daemon/plugins/plugin_plan.hpp"
#include "core/daemon/plugins/plugin_rebuild.hpp"
#include "core/lib/base/live.hpp"
#include "core/opstack/bindings/node_gauges.hpp"
#include "core/plugin/kinds/leader_transfer.hpp"
#include "core/plugin/services/blocking_http.hpp"

namespace conductor::daemon {

class PluginManager {
public:
    /// Only the start accepts a check or an observer that crashes. With `check` (--check-config), a crash is
    /// not recorded on disk.
    enum class Purpose : std::uint8_t { start, reload, check };

    /// Loads the configured libraries, which runs their constructors. Blocks on the disk. On failure it returns
    /// all problems.
    [[nodiscard]] static Result<std::unique_ptr<PluginManager>, Problems> load(
        boost::asio::io_context& core, const config::Settings& settings,
        std::shared_ptr<metrics::Metrics> metrics, Purpose purpose = Purpose::start);
    PluginManager(const PluginManager&) = delete;
    PluginManager& operator=(const PluginManager&) = delete;

    /// Opens every instance within a time limit. `done` gets the errors. The start of a daemon goes on without
    /// the advice and the observers that fail.
    void open(std::function<void(Problems)> done);
    /// Gives the observers 3 s for their last events. Then it cancels running calls and stops all
    /// instances within a time limit, the driver last. If `all_ended` is false, plugin code may still be
    /// running.
    void close(std::function<void(bool all_ended)> done);

    /// The plan that is in effect.
    [[nodiscard]] PluginPlan plan() const;
    /// Applies a reloaded plan (docs/plugins.md#reload). Call after open(), one at a time. `done` is called
    /// once, unless close() comes first.
    void apply_reload(PluginPlan plan, std::function<void(control::ReloadReport)> done);
    /// Starts the instances whose library has failed its first load, and is loaded now. Call it regularly.
    void start_late_instances();
    /// `changed` must stop the use of the earlier checks(), which may be destroyed after it.
    void on_checks_changed(std::function<void()> changed) { checks_changed_ = std::move(changed); }

    [[nodiscard]] std::vector<std::string> observers() const;
    /// Queues the event for the observer of this name, or for all.
    void tell(const plugin::ObservedEvent& event, std::string_view observer = {}, const Receipt& receipt = {});
    /// CONDUCTOR_LEADER or CONDUCTOR_FOLLOWER.
    void set_role(std::uint32_t role) { *ports_.role = role; }
    [[nodiscard]] plugin::StoredBlocks& stored_blocks() { return *ports_.stored_blocks; }

    /// Null on a witness, which has only observers.
    [[nodiscard]] plugin::Instance* driver() { return driver_; }
    [[nodiscard]] plugin::LeaderTransfer* transfer() { return transfer_ ? &*transfer_ : nullptr; }
    [[nodiscard]] std::vector<report::PluginFault> faults() const;
    [[nodiscard]] std::vector<report::MissingPlugin> missing() const;
    /// See LibraryWatch::changed().
    [[nodiscard]] std::vector<std::string> changed() const;
    /// The files of the running libraries. Any thread may read the result.
    [[nodiscard]] std::shared_ptr<const Live<std::set<std::string>>> libraries() const { return libraries_; }
    [[nodiscard]] std::vector<control::PluginRow> rows() const;
    /// In the order of `plans()`.
    [[nodiscard]] std::vector<control::HealthCheck*> checks();
    [[nodiscard]] std::vector<control::CheckPlan> plans() const;
    /// The node's head, head ages and peer counts, as measured by the bundled checks.
    [[nodiscard]] const opstack::NodeGauges& gauges() const { return *gauges_; }

private:
    PluginManager(boost::asio::io_context& core, std::shared_ptr<metrics::Metrics> metrics);
    /// One configured instance. `instance` keeps its address when a reload replaces the plugin in it.
    struct PluginSlot {
        ResolvedPlugin resolved;
        std::unique_ptr<plugin::Instance> instance;
        std::unique_ptr<plugin::HealthCheck> check{};  ///< null for other kinds
        std::unique_ptr<ObserverQueue> queue{};        ///< null for other kinds
        std::string note{};                            ///< shown after the state in `conductor_plugins`
        std::string open_error{};
    };
    using Slots = std::list<PluginSlot>;
    struct Reload;  ///< one apply_reload()
    enum class ClientUsers : std::uint8_t { control, advice, observers };

    [[nodiscard]] static ClientUsers client_of(const ResolvedPlugin& resolved);
    [[nodiscard]] Result<void, ErrorText> set_endpoints(const PluginPlan& plan,
                                                        const std::set<std::string>& kept);
    [[nodiscard]] PluginSlot make_slot(const ResolvedPlugin& resolved, Purpose purpose);
    void configure(const PluginSlot& slot);
    void note_libraries();
    [[nodiscard]] std::unique_ptr<plugin::Instance> make(const ResolvedPlugin& resolved, Purpose purpose) const;
    void open_slots(Slots& slots, std::function<void(Problems)> done);
    /// Takes their errors out of `problems`.
    void leave_out_unopened(Problems& problems);
    void close_after_observers(int waits_left, std::function<void(bool)> done);
    void close_all(std::function<void(bool)> done);

    // plugin_manager_reload.cpp
    void commit(const std::shared_ptr<Reload>& reload);
    void end_step(Reload& reload);
    void retire(Slots slots);
    void rebuild(PluginSlot& slot, const ResolvedPlugin& updated, const std::shared_ptr<Reload>& reload);

    boost::asio::io_context& core_;
    std::shared_ptr<metrics::Metrics> metrics_;
    std::shared_ptr<opstack::NodeGauges> gauges_{std::make_shared<opstack::NodeGauges>(metrics_)};
    /// A client has one thread, and limits for its requests and lookups. With only one, a slow webhook or slow
    /// advice would hold up the gates and the driver. Each is made with its first user.
    std::map<ClientUsers, std::shared_ptr<plugin::BlockingHttp>> clients_;
    plugin::Ports ports_;
    std::shared_ptr<plugin::TimerThread> timer_{std::make_shared<plugin::TimerThread>()};
    PluginPlan plan_;                         ///< without its plugins, which are in `slots_`
    std::vector<std::string> first_secrets_;  ///< an option that waits for a restart still uses them
    Slots slots_;                             ///< in configured order
    Slots arriving_;                          ///< being started by a reload
    std::vector<std::unique_ptr<plugin::Instance>> replacements_;  ///< being started or stopped by a reload
    plugin::Instance* driver_{nullptr};
    std::optional<plugin::LeaderTransfer> transfer_;
    std::function<void()> checks_changed_{[] {}};
    boost::asio::steady_timer close_timer_{core_};
    std::shared_ptr<Live<std::set<std::string>>> libraries_{std::make_shared<Live<std::set<std::string>>>()};
    std::optional<LibraryWatch> library_watch_;  ///< only in a daemon that starts
    Purpose purpose_{Purpose::start};
    bool opened_{false};
    bool closing_{false};
};

}  // namespace conductor::daemon
