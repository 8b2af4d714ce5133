// A chain's systemd service, and the other programs of the host that this tool runs. Every function blocks.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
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

struct UnitState {
    bool runs{false};  ///< also while it starts, stops or waits for a restart
    bool enabled{false};
    std::string process{};  ///< the id of its main process; empty without one
};
/// By instance: the plain unit, the given instances, and all others that systemd has loaded. Empty without
/// systemd, and for a user that cannot ask it.
[[nodiscard]] std::map<std::string, UnitState> unit_states(const std::vector<std::string>& instances);
[[nodiscard]] std::optional<UnitState> unit_state(const config::PackagedChain& chain);
[[nodiscard]] bool service_runs(const config::PackagedChain& chain);
/// Those of the running daemon, wherever it has them from. Empty if this user may not see them.
[[nodiscard]] config::Environment variables_of(const UnitState& unit);
/// The daemon sees an earlier folder of the instance, because that was replaced as a whole.
[[nodiscard]] bool sees_old_folder(const config::PackagedChain& chain, const UnitState& unit);

/// The file that gives an instance its own user.
[[nodiscard]] std::filesystem::path user_drop_in(const config::PackagedChain& chain);
[[nodiscard]] bool has_own_user(const config::PackagedChain& chain);

/// Whether `path` is that directory or lies below it, after links are resolved.
[[nodiscard]] bool lies_in(const std::filesystem::path& path, const std::filesystem::path& directory);

/// A new directory below /run that only root can enter. The destructor deletes it, also after Ctrl-C.
class ScratchFolder {
public:
    ScratchFolder();
    ~ScratchFolder();
    ScratchFolder(const ScratchFolder&) = delete;
    ScratchFolder& operator=(const ScratchFolder&) = delete;

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    std::filesystem::path path_;
};

}  // namespace conductor::conductorctl
