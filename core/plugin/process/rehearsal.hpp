// A rehearsal runs plugin code outside a daemon, as `plugin try` and `--check-config` do. The plugin must have
// no more rights than it has in the daemon, or it would pass where the daemon fails, and leave files that the
// daemon cannot write (docs/conductorctl.md#the-user-of-a-plugin). A daemon that starts never changes its user.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/config/file.hpp"
#include "core/config/resolved.hpp"
#include "core/plugin/process/account.hpp"

namespace conductor::plugin {

class Rehearsal {
public:
    /// Finds the service's user. The first rehearsal of a process names the plugins' user on standard error.
    Rehearsal(const config::Resolved& values, const config::PluginTables& tables);

    /// Limits this process to the rights of the service's user, if there is one. Call it before the plugin's
    /// library is loaded, and after reading what only the caller can read. After an error no plugin may run.
    [[nodiscard]] Result<void, ErrorText> drop_rights() const;
    /// The same for a process that stands for the plugin's own, and therefore also loses the withheld
    /// variables. It must have only one thread.
    [[nodiscard]] Result<void, ErrorText> drop_rights_and_variables() const;

private:
    std::optional<Account> service_user_;
    std::set<std::string> secret_variables_;
};

}  // namespace conductor::plugin
