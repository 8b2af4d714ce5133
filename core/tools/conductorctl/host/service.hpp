// A chain's systemd service, and the other programs of the host that this tool runs. Every function blocks.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/config/load.hpp"
#include "core/config/packaged_chain.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

struct ProgramResult {
    bool succeeded{false};
    std::string output{};  ///< standard output and standard error
};

/// Throws if the program cannot be started.
[[nodiscard]] ProgramResult try_program(std::vector<std::string> words,
                                        const config::Environment& variables = config::process_environment());
/// Returns the output, and throws unless the program succeeds.
std::string run_program(const std::vector<std::string>& words);

/// A path below the prefix of this installation, such as /usr.
[[nodiscard]] std::filesystem::path installed(const std::string& path);
void require_root(const Context& context);

/// False while an image is built, or in a container.
[[nodiscard]] bool systemd_runs();
/// Also while it starts, stops or waits for a restart.
[[nodiscard]] bool service_runs(const config::PackagedChain& chain);
/// Runs the daemon's `--check-config` with the user, the variables and the files of the service, and tries
/// whether that user can write to `storage`.
[[nodiscard]] ProgramResult check_as_service(const config::PackagedChain& chain,
                                             const std::filesystem::path& storage);

/// The file that gives an instance its own user.
[[nodiscard]] std::filesystem::path user_drop_in(const config::PackagedChain& chain);
[[nodiscard]] bool has_own_user(const config::PackagedChain& chain);

}  // namespace conductor::conductorctl
