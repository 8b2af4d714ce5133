// Finds the configuration of the conductord on this host, for conductorctl: the packaged environment file, the
// TOML files and the caller's own variables. Flags of the daemon are not visible here. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/load.hpp"

namespace conductor::config {

inline constexpr const char* packaged_env_file = "/etc/conductord/conductord.env";

struct LocalDaemon {
    Settings settings;                  ///< not validated; required options may be empty
    std::string rpc_url;                ///< with a loopback address if the daemon listens on all addresses
    std::string rpc_source;             ///< the variable or file that sets the port; empty for the default
    std::vector<std::string> problems;  ///< files, lines and values that could not be read
    Environment variables;              ///< those of the caller and of the environment file
};

/// A variable in `environment` takes precedence over the same one in `env_file`, which may be absent.
/// Unless a variable names the TOML file, it is the `conductord.toml` beside `env_file`, or else the default.
/// `of_service` has the variables of the running daemon, and supplies those that the other two lack.
[[nodiscard]] LocalDaemon find_local_daemon(Environment environment, const Files& files,
                                            const std::string& env_file = packaged_env_file,
                                            Environment of_service = {});

/// Parses a file as systemd's `EnvironmentFile=` does; see systemd.exec(5). Adds `LINE: reason` to `ignored`
/// for each line that sets no variable, or that swallows the following ones.
[[nodiscard]] Environment parse_environment_file(std::string_view content,
                                                 std::vector<std::string>* ignored = nullptr);

}  // namespace conductor::config
