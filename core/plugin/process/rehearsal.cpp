#include "core/plugin/process/rehearsal.hpp"

#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "core/config/load.hpp"
#include "core/config/remedies.hpp"
#include "core/plugin/process/withheld_variables.hpp"

namespace conductor::plugin {
namespace {

// These are as in the systemd unit.
constexpr const char* packaged_account = "conductord";
constexpr mode_t service_umask = 0077;

/// Empty if the daemon runs as root, or if nothing shows its user.
std::optional<Account> find_service_user(const config::Resolved& values) {
    const auto& configured = values.text("raft.storage.dir");
    const std::filesystem::path storage = configured.empty() ? config::packaged_storage : configured;
    const auto data = storage / values.text("raft.server.id");
    for (const auto& directory : {data, storage})
        if (auto owner = owner_unless_root(directory)) return owner;
    std::error_code absent;
    const bool root_has_run = !std::filesystem::is_empty(data, absent) && !absent;
    return root_has_run ? std::nullopt : account_named(packaged_account);
}

std::string who_runs_plugins(const std::optional<Account>& service_user) {
    const auto caller = own_account();
    if (!service_user) return caller.shown();
    if (caller.uid == 0 || caller.uid == service_user->uid) return service_user->shown();
    return caller.shown() + ", but in the daemon as " + service_user->shown();
}

void set_or_remove(const char* variable, const std::string& value) {
    if (value.empty())
        ::unsetenv(variable);
    else
        ::setenv(variable, value.c_str(), 1);
}

}  // namespace

Rehearsal::Rehearsal(const config::Resolved& values, const config::PluginTables& tables)
    : service_user_{find_service_user(values)}, secret_variables_{secret_variables(tables)} {
    static bool said = false;
    if (std::exchange(said, true)) return;
    std::fprintf(stderr, "note: plugins run as %s; a sandbox of the service does not apply here\n",
                 who_runs_plugins(service_user_).c_str());
}

Result<void, ErrorText> Rehearsal::drop_rights() const {
    if (!service_user_) return {};
    if (::geteuid() == 0) {
        set_or_remove("HOME", service_user_->home);
        set_or_remove("USER", service_user_->name);
        set_or_remove("LOGNAME", service_user_->name);
    }
    ::umask(service_umask);
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return ErrorText{"cannot forbid new privileges"};
    return become(*service_user_);
}

Result<void, ErrorText> Rehearsal::drop_rights_and_variables() const {
    for (const auto& [name, value] : config::process_environment())
        if (is_withheld(name) || secret_variables_.contains(name)) ::unsetenv(name.c_str());
    return drop_rights();
}

}  // namespace conductor::plugin
