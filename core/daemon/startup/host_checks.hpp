// The checks of the configuration that depend on this host: plugins, certificates and listen addresses. They
// contact no node, listen on no port and do not touch the data directory.
#pragma once

#include <string>
#include <vector>

#include "core/config/settings.hpp"

namespace conductor::daemon {

/// For `--check-config`: the problems that would end a start. Loads the configured plugins, as a start does.
/// `as_service`: the process has the user and the view of the service, but cannot write to the data.
/// A process of root first becomes the service's user, and reads certificates and tokens as that user.
[[nodiscard]] std::vector<std::string> startup_problems(const config::Settings& settings,
                                                        bool as_service = false);

/// One problem for each listen address that this host does not have. Host names are not checked.
/// `--check-config` also accepts private addresses, because it may run on another host than the daemon.
[[nodiscard]] std::vector<std::string> listen_problems(const config::Resolved& values);

}  // namespace conductor::daemon
