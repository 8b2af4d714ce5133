#include "core/daemon/plugins/reload_state.hpp"

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

// The log has all problems.
std::string first_of(const std::vector<std::string>& problems) {
    if (problems.size() < 2) return text::join(problems);
    return problems.front() + " (and " + std::to_string(problems.size() - 1) + " more in the log)";
}

}  // namespace

ReloadState::ReloadState(metrics::Metrics& metrics) : metrics_{metrics} {
    if (const char* const folders = std::getenv("RUNTIME_DIRECTORY")) {
        const std::string_view all{folders};
        outcome_file_ = text::concat(all.substr(0, all.find(':')), "/reloads");
    }
    update_gauges();
    tell_service_manager({});
}

void ReloadState::reloaded(const control::ReloadReport& report, bool only_files) {
    auto refusal = first_of(report.problems);
    if (report.problems.empty()) {
        if (!report.kept.empty()) refusal = "the new instance of " + text::join(report.kept) + " has failed";
        files_refusal_.clear();
        pending_ = report.options;
        pending_.insert(pending_.end(), report.needs_restart.begin(), report.needs_restart.end());
    }
    // A usable set of files ends such a refusal without another reload.
    if (only_files) files_refusal_ = refusal;
    reload_refusal_ = only_files ? "" : refusal;
    update_gauges();
    ++reloads_;
    tell_service_manager(refusal);
}

void ReloadState::files_judged(const std::vector<std::string>& problems) {
    for (const auto& problem : problems)
        logging::error("changed certificates or credentials are refused, the old ones stay in effect",
                       {{"err", problem}, {"event", "renewal_refused"}});
    files_refusal_ = first_of(problems);
    update_gauges();
}

void ReloadState::fill(report::Report& report) const {
    report.reload_refused = reload_refusal_.empty() ? files_refusal_ : reload_refusal_;
    report.restart_pending = pending_;
}

void ReloadState::update_gauges() {
    metrics_.reload_refused.set(!reload_refusal_.empty() || !files_refusal_.empty());
    metrics_.restart_pending.set(!pending_.empty());
}

// A signal has no answer, so the unit's ExecReload reads this file (packaging/systemd/reload). systemd keeps
// the folder in memory, so the write does not wait for a disk.
void ReloadState::tell_service_manager(const std::string& refusal) {
    if (outcome_file_.empty()) return;
    const auto unfinished = outcome_file_ + ".new";
    const bool written =
        static_cast<bool>(std::ofstream{unfinished} << reloads_ << ' ' << refusal << std::endl);
    if (!written || std::rename(unfinished.c_str(), outcome_file_.c_str()) != 0)
        logging::warn("cannot report the outcome of a reload to the service manager",
                      {{"path", outcome_file_}});
}

}  // namespace conductor::daemon
