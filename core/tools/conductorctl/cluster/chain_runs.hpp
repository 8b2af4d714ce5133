// Runs the command for one chain on several chains at once (docs/conductorctl.md#several-chains).
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <sstream>
#include <string>

#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

struct LocalChain;

struct ChainRun {
    ChainRun(const Context& all, std::string network);

    std::string name;
    std::ostringstream out;  ///< the threads share no stream
    std::ostringstream err;
    Context context;                          ///< it selects this chain
    std::shared_ptr<const LocalChain> local;  ///< null for a network of the cluster file
    int code{exit_ok};
    std::optional<CommandError> error;  ///< a mistake in one chain hides no other
};

using ChainRuns = std::list<ChainRun>;

[[nodiscard]] ChainRuns chains_of_file(const Context& context);
[[nodiscard]] ChainRuns chains_of_host(const Context& context);
/// Those that `--all-networks` means. Throws if there is none, unless a drain or undrain may
/// then have nothing to do.
[[nodiscard]] ChainRuns all_networks(const Context& context);

/// Runs `command` on a thread for each chain, so that a frozen one delays no other, and prints the warnings.
/// Returns the chain with the worst exit code.
const ChainRun& run_on_each(const Context& context, ChainRuns& runs,
                            const std::function<int(ChainRun&)>& command);

}  // namespace conductor::conductorctl
