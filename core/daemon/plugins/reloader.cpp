#include "core/daemon/plugins/reloader.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <ctime>
#include <iterator>
#include <mutex>
#include <optional>
#include <utility>

#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/plugins/table_values.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

void log_report(const control::ReloadReport& report) {
    for (const auto& problem : report.problems)
        logging::error("reload refused, everything stays as it was",
                       {{"err", problem}, {"event", "reload_refused"}});
    if (!report.problems.empty()) return;
    logging::info("configuration read again", {{"reloaded", text::join(report.reloaded, ",")},
                                               {"kept", text::join(report.kept, ",")},
                                               {"needs_restart", text::join(report.needs_restart, ",")},
                                               {"options", text::join(report.options, ",")},
                                               {"applied", text::join(report.applied, ",")},
                                               {"added", text::join(report.added, ",")},
                                               {"removed", text::join(report.removed, ",")},
                                               {"event", "reloaded"}});
}

bool is_live_option(std::string_view name) {
    const bool finds_libraries =
        name == "plugins.directories" || name == "plugins.allow" || name == "plugins.trust";
    return finds_libraries || opstack::is_live_plugin_flag(name) || is_lock_option(name);
}

/// Named as by `profile show`. Another network, file or override is a changed option already.
std::vector<std::string> changed_facts(const config::NetworkSettings& running,
                                       config::NetworkSettings updated) {
    if (running.profile != updated.profile || running.rollup_config_path != updated.rollup_config_path)
        return {};
    updated.overrides = running.overrides;
    std::vector<std::pair<std::string, std::string>> differing;
    std::ranges::set_symmetric_difference(facts_for(running, running.facts), facts_for(updated, updated.facts),
                                          std::back_inserter(differing));
    std::vector<std::string> out;
    for (const auto& [fact, value] : differing)
        if (out.empty() || out.back() != "facts." + fact) out.push_back("facts." + fact);
    return out;
}

}  // namespace

/// Shared with the reading thread, which may outlive the reloader.
struct DaemonReloader::Read {
    void post(std::function<void()> work) {
        const std::lock_guard lock{mutex};
        if (core != nullptr) boost::asio::post(*core, std::move(work));
    }

    void take(Result<LockFiles, Problems> files) {
        if (files) {
            locks = std::move(*files);
            return;
        }
        only_files_refused = plan->has_value();
        auto problems = *plan ? Problems{} : plan->error();
        for (const auto& problem : files.error()) problems.push_back(problem);
        plan.emplace(std::move(problems));
    }

    std::mutex mutex;
    boost::asio::io_context* core{nullptr};  ///< null once the reloader is destroyed
    std::optional<Result<PluginPlan, Problems>> plan;
    LockFiles locks;  ///< valid if `plan` is
    std::vector<std::string> options;
    std::string effective;
    bool only_files_refused{false};
};

DaemonReloader::~DaemonReloader() {
    if (!thread_.joinable()) return;
    const std::lock_guard lock{read_->mutex};
    read_->core = nullptr;
    thread_.detach();  // tidy: it may be blocked on the disk, and the process is about to exit
}

void DaemonReloader::reload(Done done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)]() mutable {
        queued_.push_back(std::move(done));
        begin();
    });
}

void DaemonReloader::allow() {
    allowed_ = true;
    begin();
}

std::string DaemonReloader::options_in_effect() const {
    const auto at_start = json::View::parse(deps_.effective)["options"];
    json::Object options;
    for (const auto& [name, latest] : json::View::parse(accepted_)["options"].members()) {
        const auto in_effect = is_live_option(name) ? latest : at_start[name];
        json::Object entry;
        for (const auto& [key, value] : in_effect.members()) entry.raw(key, value.raw());
        if (latest["value"].raw() != in_effect["value"].raw()) entry.raw("pending", latest["value"].raw());
        options.add(name, entry);
    }
    json::Object tables;
    for (const auto& [name, entry] : table_values(deps_.plugins.plan()))
        tables.add(name,
                   json::Object{}.add("value", entry.value).add("from", entry.from_file ? "file" : "default"));
    return json::Object{}.add("options", options).add("tables", tables).text();
}

void DaemonReloader::begin() {
    if (!allowed_ || stopped_ || queued_.empty() || !waiting_.empty()) return;
    waiting_ = std::exchange(queued_, {});
    deps_.began();
    // A reload would take what the daemon needs to keep the chain going.
    if (const auto limit = deps_.exhausted(); !limit.empty())
        return refuse({"the daemon's limit of " + limit + " is exhausted"});
    try {
        start_reading();
    } catch (const std::system_error&) {
        refuse({"the daemon's task limit (TasksMax) is exhausted"});
    }
}

void DaemonReloader::refuse(Problems problems, bool only_files) {
    control::ReloadReport refused;
    refused.problems = std::move(problems);
    end(std::move(refused), only_files);
}

void DaemonReloader::start_reading() {
    read_ = std::make_shared<Read>();
    read_->core = &deps_.core;

    thread_ = plugin::start_thread([read = read_, read_again = deps_.read, previous = deps_.effective,
                                    network = deps_.network, running = deps_.plugins.plan(), self = this] {
        auto reloaded = read_again();
        if (reloaded) {
            read->options = changed_options(previous, reloaded->effective);
            for (auto& fact : changed_facts(network, reloaded->settings.network))
                read->options.push_back(std::move(fact));
            read->effective = reloaded->effective;
            const auto crashes =
                plugin::CrashMarks::read(crash_marks_file(reloaded->settings), std::time(nullptr));
            read->plan.emplace(resolve_plugins(reloaded->settings, {crashes, &running}));
            read->take(read_lock_files(reloaded->settings.values));
        } else {
            read->plan.emplace(reloaded.error());
        }
        read->post([self, read] { self->apply(read); });
    });
}

void DaemonReloader::apply(const std::shared_ptr<Read>& read) {
    thread_.join();  // posting this call was its last step
    if (stopped_) return;
    auto& plan = *read->plan;
    if (!plan) return refuse(plan.error(), read->only_files_refused && read->effective == accepted_);
    deps_.plugins.apply_reload(std::move(*plan), [this, read](control::ReloadReport report) {
        report.options = read->options;
        // Last, because the plugins may still refuse the reload.
        if (report.problems.empty() && !stopped_) {
            for (auto& option : deps_.apply_locks(std::move(read->locks)))
                report.applied.push_back(std::move(option));
            accepted_ = read->effective;
        }
        end(std::move(report));
    });
}

void DaemonReloader::end(control::ReloadReport report, bool only_files) {
    for (auto* list : {&report.reloaded, &report.kept, &report.needs_restart}) std::ranges::sort(*list);
    deps_.ended(report, only_files);
    log_report(report);
    for (const auto& done : std::exchange(waiting_, {})) done(report);
    begin();
}

std::vector<std::string> changed_options(std::string_view previous, std::string_view updated) {
    const auto before = json::View::parse(previous)["options"];
    std::vector<std::string> out;
    for (const auto& [name, option] : json::View::parse(updated)["options"].members())
        if (option["value"].raw() != before[name]["value"].raw() && !is_live_option(name)) out.push_back(name);
    std::ranges::sort(out);
    return out;
}

}  // namespace conductor::daemon
